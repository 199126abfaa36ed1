#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Figures of a program's service against its own stopwatch; `stop_if` for a program; `GET /v1/traffic`."""

import collections
import contextlib
import json
import sys
import time
import unittest

from lib import notes
from lib.cluster import EUROPE, PROGRAMS, USA, ApiError, Client, Cluster, Unknown, item, main, wait_until
from lib.program_run import Run
from lib.runs import PASS, SLOW

READER = """
import os, time
from lib.cluster import USA, Client, item
client = Client(USA, int(os.environ["TIDEMARK_ENDPOINT"].rpartition(":")[2]))
client.put(client.create("orders"), pk="a")
client.create("sessions")
while True:
    client.raw("GetItem", {"TableName": "sessions", "Key": item(pk="a")})
    client.raw("GetItem", {"TableName": "orders", "Key": item(pk="a"), "ConsistentRead": True})
    time.sleep(0.02)
"""


class HealthCheck(unittest.TestCase):
    def test_a_throttled_one_is_an_error(self):
        with Cluster((USA,)) as cluster:
            client = cluster.client(USA, through_door=True)
            client.put(client.create("orders"), pk="a")
            cluster.command("api", "throttle", USA)
            for _ in range(2):
                self.assertEqual(client.raw("DescribeTable", {"TableName": "orders"})[0], 400)
                time.sleep(0.3)
            self.assertGreater(cluster.command("report", "--json")["figures"]["error_span"], 0.3)


class Program(unittest.TestCase):
    def test_figures_agree_with_its_stopwatch(self):
        ran = Run(self.addCleanup, [f"{PROGRAMS}/stopwatch_program.py"],
                  expect={"failover": "<5m", "error_rate": {USA: ">0"}, "latency_p99": "<5m", "unknown_rate": 0})
        self.assertEqual(ran.verdict[0], PASS, ran.verdict[1])
        self.assertRegex(ran.verdict[1], r"Failover (between )?\d")
        with open(f"{ran.folder}/stopwatch.json") as own, open(f"{ran.folder}/out/result.json") as result:
            writes, told = json.load(own), {e["metric"]: e["actual"] for e in json.load(result)["expectations"]}
        # Each write's operation begins just before its first try, and ends just after its last.
        self.assertAlmostEqual(told["failover"], max(w[-1]["received"] - w[0]["sent"] for w in writes), delta=2e8)
        self.assertLessEqual(told["latency_p99"], max(w[-1]["received"] - w[-1]["sent"] for w in writes))
        at_home = [each["good"] for write in writes for each in write if each["region"] == USA]
        self.assertAlmostEqual(told["error_rate"], at_home.count(False) / len(at_home))

    def test_stop_if_by_class_and_table(self):
        fault = {"do": "api.throttle", "region": USA, "operations": ["GetItem"], "percent": 100}
        ran = Run(self.addCleanup, [], phases=[{"for": "1m", "faults": [fault]}],
                  workload={"kind": "exec", "exec": [sys.executable, "-c", f"exec({READER!r})"], "tables": ["orders"]},
                  stop_if={"error_rate": {"read_eventual": ">0", "write": ">0", "read_strong": ">50%"}})
        self.assertEqual(ran.verdict[0], SLOW, ran.verdict[1])
        self.assertIn("stop_if error_rate read_strong >50%", notes.one(ran.report(), "stopped")["why"])


class Traffic(unittest.TestCase):
    def ask(self, cluster, query=""):
        with contextlib.closing(Client(USA, cluster.control_port)) as control:
            status, _, body = control.http("GET", "/v1/traffic" + query)
        return status, json.loads(body).get("seconds")

    def await_sums(self, cluster, region, **wanted):
        def agree():
            seconds = self.ask(cluster)[1]
            self.assertEqual(sum((collections.Counter(s["regions"][region]) for s in seconds), collections.Counter()),
                             wanted)
            return True
        wait_until("the traffic is counted", agree)

    def count(self, cluster):
        door = cluster.client(USA, through_door=True)
        door.put(door.create("orders"), pk="a")
        door.get("orders", pk="a")
        self.assertRaises(ApiError, door.call, "DeleteItem", TableName="orders", Key=item(pk="a"),
                          ConditionExpression="attribute_not_exists(pk)")
        self.assertRaises(ApiError, door.put, "orders", no_key="a")
        self.assertRaises(ApiError, door.put, "ordres", pk="a")
        cluster.client(USA).put("orders", pk="direct")
        self.await_sums(cluster, USA, good_reads=1, good_writes=2, direct_writes=1)

        cluster.command("api", "throttle", USA)
        self.assertRaises(ApiError, door.put, "orders", pk="a")
        self.assertRaises(ApiError, door.call, "TransactWriteItems",
                          TransactItems=[{"Put": {"TableName": "orders", "Item": item(pk="a")}}])
        cluster.command("api", "heal", USA)
        cluster.command("region", "wipe", USA)
        self.assertRaises(Unknown, door.put, "orders", pk="a")
        cluster.command("region", "restart", USA)
        self.assertRaises(ApiError, door.get, "orders", pk="a")
        cluster.command("region", "pause", EUROPE)
        self.assertRaises(Unknown, cluster.client(EUROPE, True, timeout=0.1).put, "orders", pk="a")
        self.await_sums(cluster, EUROPE, bad_writes=1)
        self.await_sums(cluster, USA, good_reads=1, good_writes=2, direct_writes=1, bad_reads=1, bad_writes=3)
        cluster.command("region", "resume", EUROPE)

    def test_with_the_journal(self):
        began_ms = time.time() * 1000
        with Cluster([USA, EUROPE]) as cluster:
            self.count(cluster)
            (last,) = self.ask(cluster, "?seconds=1")[1]
            self.assertTrue(began_ms - 1000 < last["at_ms"] < time.time() * 1000)
            for wrong in "0", "901", "x":
                self.assertEqual(self.ask(cluster, f"?seconds={wrong}")[0], 400)

    def test_without_the_journal(self):
        with Cluster([USA, EUROPE], options=("--journal", "off")) as cluster:
            self.count(cluster)


if __name__ == "__main__":
    main()
