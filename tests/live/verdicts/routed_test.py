#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The measurement `routed`, clause by clause. Each case ends with the writes that make it true, where there are any."""

import json
import os
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

from lib import engine, notes
from lib.cluster import (BUILD, DEADLINE, EUROPE, LIVE, REGIONS, TIDEMARK, USA, ApiError, Client, Cluster, Unknown,
                         main, wait_until)
from lib.drill import Drill

TRUE, FALSE, REFUSED, UNKNOWN = 0, 1, 2, 3
VARIABLES = {"PYTHONPATH": LIVE, "TIDEMARK_BUILD": BUILD}  # for a program that imports lib.cluster
RULES = [f"pk=eu-*:{EUROPE}", f"pk=us-*:{USA}"]


def causes(report):
    notes.check_explained(report)
    return notes.doubts(report, "routed")


class Live(unittest.TestCase):
    regions = (USA, EUROPE)

    def setUp(self):
        self.cluster = self.enterContext(Cluster(self.regions))
        self.do = self.cluster.command
        self.cluster.make_global("orders")

    def begin(self, *options, settle="0s"):
        self.do("home", "orders", *RULES, "--settle", settle, *options)
        self.put(USA, "us-0")
        self.put(EUROPE, "eu-0")
        self.do("wait", "converged")

    def put(self, region, key, table="orders"):
        self.cluster.client(region, through_door=True).put(table, pk=key)

    def check(self, status, *codes, options=("--routed",)):
        report = self.do("report", "--json", *options, status=status)
        self.assertEqual(causes(report), list(codes), report["text"])
        return report


class Rules(Live):
    def test_each_rule_but_the_default_needs_a_write(self):
        self.put(USA, "early")
        self.check(UNKNOWN, "no_home_rules")
        self.do("home", "orders", RULES[0], USA)
        self.check(UNKNOWN, "routing_unwritten")
        self.put(EUROPE, "eu-1")
        self.assertIs(self.check(TRUE)["figures"]["routed"], True)
        self.do("home", "orders", f"PK=eu-*:{EUROPE}", USA)
        self.put(USA, "eu-1")
        notes.one(self.check(UNKNOWN, "rule_unmatched"), "rule_unmatched", rule=f"PK=eu-*:{EUROPE}")
        self.assertIn("PK=eu-*", *self.do("strays", "--json")["warnings"])

    def test_each_write_needs_a_rule(self):
        self.begin()
        self.assertEqual(self.do("strays", "--json")["warnings"], [])
        self.put(USA, "jp-1")
        self.check(UNKNOWN, "routing_no_rule")
        self.assertEqual(len(self.do("strays", "--json")["warnings"]), 1)

    def test_a_map_needs_a_write_for_each_region(self):
        with tempfile.NamedTemporaryFile("w") as file:
            print(f"a,{USA}\nb,{USA}\nc,{EUROPE}\nd,{EUROPE}", file=file, flush=True)
            self.do("home", "orders", "--map", f"pk={file.name}", f"pk=x*:{USA}")
        for region, key in (USA, "b"), (USA, "x"):
            self.put(region, key)
            self.check(UNKNOWN, "rule_unmatched")
        self.put(EUROPE, "d")
        self.check(TRUE)

    def test_a_stray_is_in_every_report(self):
        self.begin()
        self.put(USA, "eu-1")
        self.check(FALSE, "routing_strays")
        self.assertEqual(self.do("report", "--json")["figures"]["strays"], 1)
        notes.one(self.do("report", "--json", "--strays", "0", status=FALSE), "first_stray")
        self.do("report", "--json", "--strays", "1")

    def test_a_later_span_leaves_a_stray_out(self):
        self.begin()
        self.put(USA, "eu-1")
        since_ms = time.time_ns() // 10**6 + 20
        wait_until("the span has begun", lambda: time.time() * 1000 > since_ms + 20)
        self.put(USA, "us-1")
        path = f"/v1/live-report?format=json&max_strays=0&since_ms={since_ms}"
        for result in "pass", "wrong":
            report = json.loads(Client(None, self.cluster.control_port).http("GET", path)[2])
            self.assertEqual(report["result"] == "pass", result == "pass", report["text"])
            self.put(USA, "eu-2")

    def test_a_write_to_an_unknown_region_is_no_routing(self):
        self.begin()
        self.assertRaises(ApiError, self.cluster.client("eu-wset-1", through_door=True).get, "orders", pk="eu-1")
        notes.one(self.check(TRUE), "unknown_regions", count=1, names=["eu-wset-1"])
        self.assertRaises(ApiError, self.put, "eu-wset-1", "eu-1")
        self.check(UNKNOWN, "writes_to_unknown_region")

    def test_rules_for_a_mistyped_table(self):
        self.begin()
        self.do("home", "crats", USA)
        self.cluster.make_global("carts")
        self.cluster.client(USA).create("regional")
        self.put(USA, "a", "regional")
        self.check(TRUE)
        self.put(USA, "a", "carts")
        notes.one(self.check(UNKNOWN, "rules_without_table"), "rules_without_table", table="crats", written="carts")
        self.do("home", "crats", "--off")
        self.check(TRUE)

    def test_a_repeated_delete_is_a_stray_only_if_its_key_names_the_home(self):
        europe = self.cluster.client(EUROPE, through_door=True)
        for mode in "reject", "forward", "observe":
            self.do("home", "orders", RULES[1], f"market=eu:{EUROPE}", USA, "--mode", mode)
            self.put(USA, "us-1")
            europe.put("orders", pk=mode, market="eu")
            for _ in range(2):
                europe.delete("orders", pk=mode)
                self.do("wait", "converged")
            self.check(TRUE)
        europe.delete("orders", pk="us-2")
        self.check(FALSE, "routing_strays")

    def test_a_forwarded_write_is_no_routing(self):
        self.begin("--mode", "forward")
        self.put(USA, "eu-1")
        self.check(FALSE, "routing_forwarded")


class Tables(Live):
    regions = REGIONS

    def test_tables_are_judged_apart(self):
        self.cluster.make_global("carts")
        self.cluster.make_strong("stock")
        self.begin()
        self.do("home", "stock", EUROPE)
        for table in "carts", "stock":
            self.put(USA, "a", table)
        report = self.check(TRUE)
        self.assertEqual(sorted(notes.one(report, "routing_skipped")["tables"]), ["carts", "stock"])
        notes.one(report, "rules_on_strong", table="stock")
        self.do("home", "carts", EUROPE)
        self.put(USA, "a", "carts")
        self.check(FALSE, "routing_strays")
        self.check(TRUE, options=("--routed", "--table", "orders"))
        self.check(UNKNOWN, "routing_unwritten", options=("--routed", "--table", "stock"))
        self.do("report", "--routed", "--table", "typo", status=REFUSED)


class Moves(Live):
    def move(self, *options, delay="20ms"):
        self.do("link", "delay", USA, EUROPE, delay)
        self.do("home", "move", "orders", "--from", USA, "--to", EUROPE, *options)

    def test_a_moved_item_must_be_written(self):
        self.begin()
        self.move("--now")
        self.put(EUROPE, "eu-1")
        self.check(UNKNOWN, "move_unwritten")
        self.put(EUROPE, "us-1")
        self.check(TRUE)

    def test_a_settling_write_needs_one_after_the_settle_time(self):
        self.begin(settle="10m")
        self.move("--now")
        self.put(USA, "us-1")
        self.put(EUROPE, "us-2")
        self.check(UNKNOWN, "move_settling")
        self.do("clock", "offset", EUROPE, "1h")
        self.put(EUROPE, "us-2")
        self.check(UNKNOWN, "move_settling")

    def test_tidemarks_own_drain_proves_nothing(self):
        self.begin()
        self.move()
        self.put(EUROPE, "us-1")
        self.check(UNKNOWN, "move_drained")

    def test_nor_does_a_link_without_a_delay(self):
        self.begin()
        self.move("--now", delay="0")
        self.put(EUROPE, "us-1")
        self.check(UNKNOWN, "move_undelayed")

    def test_a_late_write_is_awaited(self):
        self.begin()
        self.cluster.cut(USA, EUROPE)
        self.put(USA, "us-1")
        self.move("--now")
        self.put(EUROPE, "us-2")
        self.check(UNKNOWN, "move_draining")
        self.cluster.heal(USA, EUROPE)
        self.do("wait", "converged")
        notes.one(self.check(FALSE, "routing_late"), "routing_late", count=1, to=EUROPE)

    def test_a_wipe_does_not_hide_a_missing_drain(self):
        self.begin(settle="10m")
        self.cluster.cut(USA, EUROPE)
        self.put(USA, "us-1")
        self.move("--now")
        self.put(EUROPE, "us-2")
        self.do("region", "wipe", USA)
        self.check(UNKNOWN, "move_draining")
        self.cluster.stop(check=False)  # keeps the data
        self.cluster.start()
        self.cluster.clients.__dict__.clear()  # the ports are new
        self.put(EUROPE, "us-2")
        self.check(UNKNOWN, "move_draining")

    def test_a_home_that_was_down_could_not_be_drained(self):
        self.begin()
        self.cluster.cut(USA, EUROPE)
        self.put(USA, "us-1")
        self.do("region", "kill", USA)
        self.move("--now", delay="0")
        self.put(EUROPE, "us-2")
        self.do("heal")
        self.do("wait", "converged")
        self.check(TRUE)


class Returns(Live):
    def fail_over_and_return(self, verb="kill"):
        self.do("region", verb, USA)
        self.put(EUROPE, "us-1")
        self.do("region", "restart", USA)
        self.do("wait", "converged")

    def test_each_return_needs_a_write(self):
        self.begin()
        for verb in "kill", "wipe":
            self.fail_over_and_return(verb)
            self.check(UNKNOWN, "return_unwritten")
            self.put(USA, "us-1")
            self.check(TRUE)

    def test_a_request_that_hung_in_a_pause_is_no_failback(self):
        self.begin()
        self.do("region", "pause", USA)
        for key in "us-1", "us-2", "us-3":
            self.assertRaises(Unknown, self.cluster.client(USA, through_door=True, timeout=0.2).put, "orders", pk=key)
        self.do("region", "resume", USA)
        self.do("wait", "converged")
        self.check(UNKNOWN, "return_unwritten")
        self.put(USA, "us-1")
        self.check(TRUE)

    def test_a_missing_failback_does_not_hide_in_the_settle_time(self):
        self.begin(settle="10m")
        self.fail_over_and_return()
        self.put(EUROPE, "us-1")
        self.check(UNKNOWN, "return_settling")
        self.assertEqual(len(self.do("strays", "--json")["warnings"]), 1)

    def test_nor_behind_the_start_of_the_span(self):
        self.begin(settle="10m")
        self.do("region", "kill", USA)
        self.put(EUROPE, "us-1")
        since_ms = time.time_ns() // 10**6 + 20
        wait_until("the span has begun", lambda: time.time() * 1000 > since_ms + 20)
        self.do("region", "restart", USA)
        self.put(EUROPE, "us-1")
        path = f"/v1/live-report?format=json&routed=true&since_ms={since_ms}"
        report = json.loads(Client(None, self.cluster.control_port).http("GET", path)[2])
        self.assertEqual(causes(report), ["return_settling"])

    @engine.leveldb_only("a store in PostgreSQL is not read while its Region is down")
    def test_the_counts_of_a_stopped_region_are_read_from_its_store(self):
        self.begin()
        for verb in "pause", "kill":
            self.do("region", verb, USA)
            self.put(EUROPE, "us-1")
            notes.one(self.check(TRUE), "home_counts", at_home=2)
        self.do("region", "restart", USA)
        self.put(USA, "us-2")
        notes.one(self.check(TRUE), "home_counts", at_home=3, failover=2)

    @engine.leveldb_only("a store in PostgreSQL is not read while its Region is down")
    def test_a_stray_does_not_hide_in_a_dead_region(self):
        self.begin()
        self.cluster.cut(USA, EUROPE)
        self.put(USA, "eu-1")
        self.do("region", "kill", USA)
        self.check(FALSE, "routing_strays")
        self.do("region", "wipe", USA)
        self.check(FALSE, "routing_strays")


# Writes each of its keys in turn: to its home, or to the other Region if that fails.
PROGRAM = f"""
import os, sys, time
from lib.cluster import ApiError, Client, Unknown
while True:
    for key in sys.argv[1:]:
        for region in ({USA!r}, {EUROPE!r})[::-1 if key == "eu-1" else 1]:
            try:
                Client(region, int(os.environ["TIDEMARK_ENDPOINT"].rpartition(":")[2])).put("orders", pk=key)
                break
            except (ApiError, Unknown):
                pass
    time.sleep(0.02)
"""
ORDERS = {"TableName": "orders", "BillingMode": "PAY_PER_REQUEST",
          "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
          "AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}],
          "Replicas": [{"Region": USA}, {"Region": EUROPE}],
          "StreamSpecification": {"StreamViewType": "NEW_AND_OLD_IMAGES"}}


class Runs(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="tidemark-routed-")))
        self.write("tables.json", {"Resources": {"T": {"Type": "AWS::DynamoDB::GlobalTable", "Properties": ORDERS}}})
        (self.folder / "program.py").write_text(PROGRAM)

    def write(self, name, value):
        (self.folder / name).write_text(json.dumps(value))

    def check(self, status, codes, out, *words):
        done = subprocess.run([TIDEMARK, *words], cwd=self.folder, text=True, capture_output=True, timeout=3 * DEADLINE,
                              env=os.environ | VARIABLES, check=False)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        self.assertEqual(causes(notes.of_run(self.folder / out)), codes)

    def test_a_scenario_and_its_recheck(self):
        for out, keys, routed, status, codes in (("a", ["us-1", "eu-1"], {"orders": True}, TRUE, []),
                                                 ("b", ["us-1"], True, UNKNOWN, ["rule_unmatched"]),
                                                 ("c", ["us-1", "eu-2"], True, FALSE, ["routing_strays"])):
            self.write("s.json", {"name": "s", "homes": {"orders": {"rules": RULES}}, "expect": {"routed": routed},
                                  "cluster": {"regions": [USA, EUROPE], "durability": "os", "tables": ["tables.json"]},
                                  "workload": {"kind": "exec", "exec": [sys.executable, "program.py", *keys]},
                                  "phases": [{"name": "load", "until": {"writes": 4}}]})
            self.check(status, codes, out, "chaos", "run", "s.json", "--out", out)
            self.check(status, codes, out + "2", "chaos", "recheck", out, "--out", out + "2")

    def test_a_drill(self):
        self.write("homes.json", {"regions": [USA, EUROPE], "homes": {"orders": {"rules": RULES, "settle": "1s"}}})
        drill = Drill(self.folder, "--tables", "tables.json", "--cluster", "homes.json", "--routed", "--lose", USA,
                      "--before", "300ms", "--for", "300ms", "--after", "3s", "--instant", "--", sys.executable,
                      "program.py", "us-1", "eu-1", env=VARIABLES)
        self.assertEqual(causes(drill.finish(TRUE).report()), [])


if __name__ == "__main__":
    main()
