#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Stopped zones and metadata on real processes. Most leases last an hour here, so that no result depends on speed."""

import contextlib
import json
import re
import subprocess
import tempfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from lib import notes
from lib.cluster import DEADLINE, EUROPE, TIDEMARK, USA, ApiError, Client, ClusterTest, item, main, wait_until
from lib.engine import COPIES

KEYS = [f"k{n}" for n in range(25)]


class Orders(ClusterTest):
    regions = (USA, EUROPE)

    def setUp(self):
        self.command = self.cluster.command
        self.pool = self.enterContext(ThreadPoolExecutor(len(KEYS)))
        self.addCleanup(self.command, "reset")
        self.addCleanup(self.cluster.clients.__dict__.clear)
        self.db = self.client(through_door=True)
        self.db.create("orders")

    def put(self, key):
        """Returns the time of the answer."""
        self.client(through_door=True).put("orders", pk=key)
        return time.monotonic()

    def shows(self, key):
        return "Item" in self.db.call("GetItem", TableName="orders", Key=item(pk=key))

    def waits(self):
        return int(re.search(rb"^tidemark_lease_waits_total (\d+)", self.client().http("GET", "/metrics")[2], re.M)[1])

    def stalled_keys(self):
        puts = [{"PutRequest": {"Item": item(pk=key)}} for key in KEYS]
        left = self.db.call("BatchWriteItem", RequestItems={"orders": puts})["UnprocessedItems"]
        return [put["PutRequest"]["Item"]["pk"]["S"] for put in left.get("orders", [])]

    def assert_fails(self, words, function, *arguments, **members):
        with self.assertRaises(ApiError) as caught:
            function(*arguments, **members)
        self.assertEqual((caught.exception.status, caught.exception.type), (500, "InternalServerError"))
        self.assertIn(words, caught.exception.message)

    def report(self):
        done = subprocess.run([TIDEMARK, "report", "--json", "--control", self.cluster.control], text=True,
                              capture_output=True, check=False, timeout=DEADLINE)
        self.assertIn(done.returncode, (0, 3), done)  # 3: some figure is unknown
        notes.check_explained(report := json.loads(done.stdout))
        return report

    def effect(self, scope):
        """The Region's own account of the stop."""
        return notes.one(self.report(), "fault", regions=[USA], scope=scope)["effect"]

    def restart(self):
        self.command("region", "kill", USA)
        self.command("region", "restart", USA)


class Zones(Orders):
    options = ("--limits", "lease-ms=3600000")

    def test_only_the_zones_ranges_wait_and_the_report_counts_them(self):
        self.assertIn("a:stopped b:up c:up", self.command("zone", "stop", USA, "a"))
        stalled = self.stalled_keys()
        self.assertIn(len(stalled), range(2, len(KEYS)))
        puts = {key: self.pool.submit(self.put, key) for key in KEYS}
        wait_until("the others are answered", lambda: [key for key in KEYS if not puts[key].done()] == stalled)
        wait_until("all wait", lambda: self.waits() == len(stalled))
        self.assertEqual([key for key in KEYS if not self.shows(key)], stalled)
        self.command("zone", "start", USA, "a")
        for put in puts.values():
            put.result(DEADLINE)
        self.assertRegex(self.effect("zone a"), r"^[12] of 4 ranges of orders had no leader for "
                         rf".+ s, and {len(stalled)} requests waited; batches left {len(stalled)} keys unprocessed")

    def test_a_batch_of_statements_is_one_request(self):
        self.command("zone", "stop", USA, "a")
        inserts = [{"Statement": f"INSERT INTO orders VALUE {{'pk': '{key}'}}"} for key in KEYS]
        batch = self.pool.submit(self.db.call, "BatchExecuteStatement", Statements=inserts)
        wait_until("it waits", self.waits)
        self.command("zone", "stop", USA, "b")
        batch.result(DEADLINE)
        self.assertRegex(self.effect("zone a") + self.effect("zone b"), "1 request waited.* and 1 request failed")

    def test_many_waiters_do_not_block_the_front_door(self):
        self.command("zone", "stop", USA, "a")
        stalled, count = self.stalled_keys(), 300

        def put(key):
            with contextlib.closing(Client(USA, self.db.port)) as client:
                client.put("orders", pk=key)

        with ThreadPoolExecutor(count) as pool:
            puts = pool.map(put, stalled[:1] * count)
            wait_until("all wait", lambda: self.waits() == count)
            put(min(set(KEYS) - set(stalled)))
            self.command("zone", "start", USA, "a")
            self.assertEqual(len(list(puts)), count)

    def test_a_table_that_is_deleted_meanwhile_is_not_found(self):
        self.command("fault", "zone.stop", f"region={USA}", "zone=c")
        put = self.pool.submit(self.put, self.stalled_keys()[0])
        wait_until("it waits", self.waits)
        self.db.call("DeleteTable", TableName="orders")
        for words in ("fault", "list"), ("status",):
            self.assertIn(f"zone.stop  {USA}  zone c", self.command(*words))
        self.command("zone", "start", USA, "c")
        self.assertEqual(put.exception(DEADLINE).type, "ResourceNotFoundException")
        self.assertIn("and 1 request waited", self.effect("zone c"))

    @unittest.skipIf(COPIES, "copies without a quorum hold up replication too; see replication/copies_test.py")
    def test_two_zones_refuse_clients_but_not_replication_until_healed(self):
        self.cluster.make_global("orders", create=False)
        list(self.pool.map(lambda zone: self.command("zone", "stop", USA, zone), "ab"))
        self.command("zone", "stop", USA, "c", status=1)
        self.command("fault", "zone.stop", f"region={USA}", "zone=c", status=1)
        self.assert_fails("zones are stopped", self.put, "refused")
        self.assertRegex(self.effect("zone a") + self.effect("zone b"),
                         r"no quorum for (less than )?[\d.]+ s, and 1 request failed \(.* both zones\)")
        notes.none(self.report(), "fault_ended")
        self.restart()
        self.assertIn("zones a:stopped b:stopped c:up, no quorum of zones", self.command("status"))
        self.assert_fails("zones are stopped", self.put, "refused")
        self.client(EUROPE).put("orders", pk="replicated")
        wait_until("it is replicated", lambda: self.shows("replicated"))
        self.assertFalse(self.shows("refused"))
        self.command("heal")
        self.assertEqual(self.stalled_keys(), [])
        self.assertIn("before the Region's restart is unknown; afterwards 1 request failed",
                      self.effect("zone a") + self.effect("zone b"))

    def test_without_metadata_only_a_table_in_use_is_served(self):
        self.db.create("unused")
        for key in KEYS[:3]:
            self.put(key)
        self.command("metadata", "stop", USA)
        for key in KEYS * 4:
            self.put(key)
            self.assert_fails("metadata", self.db.get, "unused", pk=key)
        self.assert_fails("metadata", self.db.describe, "orders")
        self.assertIn("101 requests failed", notes.one(self.report(), "fault", verb="metadata.stop")["effect"])
        self.restart()
        self.assert_fails("metadata", self.put, "cold")
        self.command("metadata", "start", USA)
        self.put("warm")

    def test_wrong_requests_change_nothing(self):
        self.command("zone", "stop", USA, "d", status=2)
        control = Client(None, self.cluster.control_port)
        self.addCleanup(control.close)
        for body in ({}, {"zone": "ab"}, {"zone": ""}, {"zone": 1}, {"zone": "a", "more": 1}, []):
            self.assertEqual(control.http("POST", f"/v1/regions/{USA}/zone-stop", json.dumps(body))[0], 400, body)
        for body in ({"stop": 16}, {"stop": -1}, {"stop": 1, "start": 1}, {"stop": "a"}, {"zone": 1}, [], None):
            self.assertEqual(self.client().http("PUT", "/tidemark/zones", json.dumps(body))[0], 400, body)
        self.assertEqual(self.client().http("PUT", "/tidemark/zones", '{"stop": 7}')[0], 409)
        self.assertEqual(self.cluster.region_status(USA)["zones"], {"stopped": 0, "effects": [""] * 4})


class Lease(Orders):
    regions = (USA,)

    def test_the_ranges_are_served_when_the_lease_has_ended(self):
        before = time.monotonic()
        self.command("zone", "stop", USA, "b")
        stall = max(self.pool.map(self.put, KEYS)) - before
        print(f"the stall took {stall:.3f} s, and {self.waits()} of {len(KEYS)} writes waited")
        self.assertGreaterEqual(stall, 2)


class Scenario(unittest.TestCase):
    def test_a_strong_table_stays_linearizable(self):
        out = Path(self.enterContext(tempfile.TemporaryDirectory()), "run")
        for words in (("run", "zone-loss", "--out", out), ("recheck", out, "--out", out / "again")):
            done = subprocess.run([TIDEMARK, "chaos", *words], text=True, capture_output=True, check=False,
                                  timeout=4 * DEADLINE)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            notes.one(report := notes.of_run(words[-1]), "linearizable")
            stop = notes.one(report, "fault", regions=[EUROPE], scope="zone c")
            self.assertRegex(stop["effect"], r"^\d of 4 ranges")
            self.assertIn(stop["text"], (words[-1] / "report.html").read_text())


if __name__ == "__main__":
    main()
