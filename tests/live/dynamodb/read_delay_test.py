#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The read delay on real processes. It lasts an hour here, so that no result depends on the machine's speed."""

import contextlib
import json
import os
import random
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

from lib import notes
from lib.cluster import DEADLINE, EUROPE, TIDEMARK, USA, Client, ClusterTest, item, main, wait_until
from lib.engine import COPIES

READS = 1000
KEY = item(pk="a", sk="a")
QUERY = {"KeyConditionExpression": "pk = :a", "ExpressionAttributeValues": item(**{":a": "a"})}
WAYS = {"get": ("GetItem", {"Key": KEY}), "batch": ("BatchGetItem", {"Keys": [KEY]}), "query": ("Query", QUERY),
        "scan": ("Scan", {}), "index": ("Query", {**QUERY, "IndexName": "by-n"})}


def create(client, table="orders"):
    def schema(sort):
        return [{"AttributeName": "pk", "KeyType": "HASH"}, {"AttributeName": sort, "KeyType": "RANGE"}]
    client.call("CreateTable", TableName=table, BillingMode="PAY_PER_REQUEST", KeySchema=schema("sk"),
                AttributeDefinitions=[{"AttributeName": name, "AttributeType": kind}
                                      for name, kind in (("pk", "S"), ("sk", "S"), ("n", "N"))],
                LocalSecondaryIndexes=[{"IndexName": "by-n", "KeySchema": schema("n"),
                                        "Projection": {"ProjectionType": "ALL"}}])
    wait_until("the table is ACTIVE", lambda: client.describe(table)["TableStatus"] == "ACTIVE")
    write(client, 0, table)


def write(client, n, table="orders"):
    client.put(table, pk="a", sk="a", n=n)


def read(client, way="get", consistent=False):
    """The number in the table's only item."""
    operation, members = WAYS[way]
    members = {**members, "ConsistentRead": consistent}
    if way == "batch":
        found, = client.call(operation, RequestItems={"orders": members})["Responses"]["orders"]
    else:
        answer = client.call(operation, TableName="orders", **members)
        found, = [answer["Item"]] if way == "get" else answer["Items"]
    return int(found["n"]["N"])


class Orders(ClusterTest):
    regions = (USA, EUROPE)

    def setUp(self):
        self.run_command = self.cluster.command
        self.addCleanup(self.run_command, "reset")
        self.addCleanup(self.cluster.clients.__dict__.clear)
        self.db = self.client(through_door=True)
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        create(self.db)

    def delay(self, *keys, region=USA):
        return self.run_command("fault", "read.delay", f"region={region}", "delay=1h", *keys).strip()

    def count_stale(self, reads):
        n = read(self.db, consistent=True) + 1
        write(self.db, n)
        return sum(read(self.db) != n for _ in range(reads))

    def assert_a_third_is_stale(self):
        """The deviation is 15, so chance leaves these bounds less than once in 10^10 runs."""
        self.assertIn(self.count_stale(READS), range(230, 436))

    def tidemark(self, code, *words):
        done = subprocess.run([TIDEMARK, *words], cwd=self.folder, text=True, capture_output=True, check=False,
                              timeout=4 * DEADLINE)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr


class Reads(Orders):
    def test_each_read_is_stale_unless_it_is_consistent(self):
        self.delay()
        db = self.client()
        for n in range(1, 11):
            write(db, n)
            for way in list(WAYS) * (READS // 10):
                self.assertEqual((read(db, way), read(db, way, consistent=True)), (0, n), way)

    def test_percent_delays_a_share(self):
        self.run_command("read", "delay", USA, "1h", "--percent", "33")
        for wrong in ("0", "101", "1.5"):
            self.run_command("read", "delay", USA, "1h", "--percent", wrong, status=2)
        self.assert_a_third_is_stale()
        self.run_command("region", "kill", USA)
        self.run_command("region", "restart", USA)
        self.assert_a_third_is_stale()

    def test_the_share_outlives_a_restart_and_the_latest_fault_holds(self):
        self.delay("percent=33")
        later = self.delay()
        self.assertEqual(self.count_stale(50), 50)
        self.run_command("fault", "end", later)
        self.run_command("region", "kill", USA)
        self.run_command("region", "restart", USA)
        self.assert_a_third_is_stale()
        self.assertIn("reads 3600000 ms late (33% of them)", self.run_command("status"))


class Harness(Orders):
    def check_ends(self, begin):
        for end in ("heal", "reset"):
            begin()
            self.assertEqual(self.count_stale(1), 1)
            self.run_command(end)
            if end == "reset":
                self.db.close()
                create(self.db)
            self.assertEqual(self.count_stale(1), 0)
            self.assertNotIn("ms late", self.run_command("status"))

    def test_heal_and_reset_end_the_fault(self):
        self.check_ends(self.delay)

    def test_heal_and_reset_end_the_command(self):
        self.check_ends(lambda: self.run_command("read", "delay", USA, "1h"))

    def test_the_command_ends_the_fault_of_the_verb_too(self):
        self.assertEqual(self.run_command("read", "delay", USA, "2s"),
                         f"{USA}: 100% of eventually consistent reads lag by 2000 ms\n")
        self.delay()
        self.run_command("read", "delay", USA, "0")
        self.assertEqual((self.count_stale(1), self.run_command("fault", "list")), (0, ""))

    def test_tidemark_itself_reads_the_present(self):
        self.cluster.make_global("orders", create=False)
        self.delay(region="all")
        write(self.db, 4711)
        self.run_command("wait", "converged")
        self.assertEqual((read(self.db), read(self.client(EUROPE, through_door=True))), (0, 0))
        self.assertEqual(self.run_command("report", "--json")["figures"]["missing"], 0)
        self.run_command("tables", "save", str(self.folder))
        self.assertIn('"4711"', "".join(path.read_text() for path in self.folder.rglob("*") if path.is_file()))
        self.cluster.cut(USA, EUROPE)
        write(self.db, 4712)
        self.run_command("diff", "orders", USA, EUROPE, status=1)
        self.run_command("region", "wipe", USA)
        figures = self.run_command("report", "--json")["figures"]
        self.assertEqual((figures["rpo_count"], figures["lost_other"]), (1, 0))

    def test_built_in_workloads_pass_if_the_delay_lasts_to_the_end(self):
        for mode, kind in (("eventual", "set"), ("eventual", "lww-conflict"), ("strong", "append")):
            (self.folder / "s.yaml").write_text(json.dumps({
                "name": "s", "cluster": {"mode": mode, "regions": [USA, EUROPE, "us-west-2"], "durability": "os",
                                         "links": {"default": {"rtt": "2ms"}}},
                "workload": {"kind": kind, "rate": "100/s", "mix": {"write": 0.5, "read_eventual": 0.5}},
                "phases": [{"for": "1s", "faults": [{"do": "read.delay", "region": "all", "delay": "1h"}]}],
                "expect": {"rpo_count": 0, "phantoms": 0, "converged": True}}))
            self.tidemark(0, "chaos", "run", "s.yaml", "--out", kind)


class Measurement(Orders):
    options = ("--journal", "8MiB")

    def report(self, since_ms=0):
        with contextlib.closing(Client(None, self.cluster.control_port)) as control:
            report = json.loads(control.http("GET", f"/v1/live-report?format=json&since_ms={since_ms}")[2])
        notes.check_explained(report)
        return report["figures"]["stale_reads"], report["bounds"].get("stale_reads")

    @unittest.skipIf(COPIES, "with copies the count is a lower bound")
    def test_it_equals_the_count_of_the_program(self):
        for seed in range(20):
            self.run_command("read", "delay", USA, ("1h", "2ms")[seed % 2], "--percent", str(100 - 4 * seed))
            time.sleep(0.02)  # since_ms is rounded, so no request may be near it
            since_ms = time.time_ns() // 10**6
            time.sleep(0.02)
            stale = work(self.db, seed)
            self.assertEqual(self.report(since_ms), (stale, None), seed)

    @unittest.skipIf(COPIES, "with copies the count is a lower bound")
    def test_the_report_names_the_operations(self):
        self.assertEqual(self.report(), (0, None))
        self.delay()
        self.count_stale(2)
        self.db.call("ExecuteStatement", Statement="SELECT * FROM orders")
        note = notes.one(self.run_command("report", "--since", "1h", "--json"), "stale_reads", count=3, table="orders")
        self.assertEqual([(each["count"], each["operation"]) for each in note["operations"]],
                         [(2, "GetItem"), (1, "ExecuteStatement")])

    def test_a_read_that_misses_a_new_item_has_a_staleness(self):
        self.delay()
        self.db.put("orders", pk="new", sk="a")
        self.assertEqual(self.db.call("GetItem", TableName="orders", Key=item(pk="new", sk="a")), {})
        stale = self.cluster.command("report", "--json")["figures"]["staleness_max"]
        self.assertGreater(stale, 0)
        self.db.call("UpdateTimeToLive", TableName="orders",
                     TimeToLiveSpecification={"Enabled": True, "AttributeName": "end"})
        self.assertEqual(self.cluster.command("report", "--json")["bounds"]["staleness_max"],
                         {"at_least": 0, "at_most": stale})

    def test_a_cut_journal_gives_a_lower_bound(self):
        self.delay()
        self.count_stale(2)
        for i in range(200):  # the journal keeps the bodies of refused requests
            self.db.raw("PutItem", {"TableName": "absent", "Item": item(pk=os.urandom(30000).hex())})
            if i % 20 == 19:
                self.report()  # waits for the journal's writer
        self.count_stale(3)
        self.assertEqual(self.report(), (None, {"at_least": 3, "at_most": None}))

    def play(self, code, expect, **workload):
        """figures.json and the program's count. A recheck must agree."""
        out = self.folder / f"run-{code}"
        (self.folder / "s.yaml").write_text(json.dumps({
            "name": "s", "cluster": {"regions": [USA], "durability": "os"}, "expect": expect, "phases": [{"for": "1h"}],
            "workload": {"exec": [sys.executable, os.path.abspath(__file__), "--program"], **workload}}))
        self.tidemark(code, "chaos", "run", "s.yaml", "--out", out)
        self.tidemark(code, "chaos", "recheck", out, "--out", out / "again")
        notes.check_explained(report := notes.of_run(out / "again"))
        self.assertEqual(report["verdict"], notes.of_run(out)["verdict"])
        self.assertIn("Stale reads", (out / "report.html").read_text())
        return report, int((out / "exec.log").read_text())

    def test_only_an_expectation_fails_a_run(self):
        told, stale = self.play(0, {"missing": 0})
        self.assertEqual(told["figures"]["stale_reads"], stale)
        self.assertIn(notes.one(told, "stale_reads", count=stale)["text"], told["verdict"])
        told, stale = self.play(1, {"stale_reads": 0}, tables=["orders"])
        self.assertEqual(told["bounds"]["stale_reads"], {"at_least": stale - 2, "at_most": stale - 1})
        self.assertEqual(notes.limit(told, "stale_reads")["code"], "limit_broken")


def work(client, seed):
    """Writes and reads at random, and returns the number of reads that missed the last write."""
    draw, n, stale = random.Random(seed), read(client, consistent=True), 0
    for _ in range(60):
        if draw.random() < 0.3:
            n += 1
            write(client, n)
        stale += read(client, draw.choice(list(WAYS)), consistent=draw.random() < 0.2) != n
    return stale


def program():
    """Of its stale reads, one is of another table, and one is of both tables."""
    client = Client(USA, int(os.environ["TIDEMARK_ENDPOINT"].rpartition(":")[2]))
    create(client)
    create(client, "other")
    subprocess.run([TIDEMARK, "read", "delay", USA, "1h"], stdout=subprocess.DEVNULL, check=True)
    write(client, 1, "other")
    for tables in (["other"], ["other", "orders"]):
        client.call("BatchGetItem", RequestItems={table: {"Keys": [KEY]} for table in tables})
    print(2 + work(client, 1))
    subprocess.run([TIDEMARK, "read", "delay", USA, "0"], stdout=subprocess.DEVNULL, check=True)  # or the phase lasts


if __name__ == "__main__":
    program() if "--program" in sys.argv else main()
