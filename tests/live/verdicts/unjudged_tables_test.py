#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The failover time of a program that depends on a table outside `workload.tables`."""

import sys
import unittest
from pathlib import Path

from lib import notes
from lib.cluster import EUROPE, USA, main
from verdicts.journal_test import PASS, UNKNOWN, Run

START = """
import contextlib, os, subprocess, time
from lib.cluster import TIDEMARK, USA, ApiError, Client
def command(*words):
    subprocess.run([TIDEMARK, *words], check=True)
client = Client(USA, int(os.environ["TIDEMARK_ENDPOINT"].rpartition(":")[2]))
client.create("vault", SSESpecification={"SSEType": "KMS", "KMSMasterKeyId": "alias/vault"})
client.get("vault", pk="a")
client.put(client.create("orders"), pk="a")
"""
THROTTLED = """
command("api", "throttle", USA, "--table", "vault")
for _ in range(20):
    with contextlib.suppress(ApiError):
        client.put("vault", pk="a")
    client.put("orders", pk="other")
    time.sleep(0.1)
command("api", "heal", USA)
"""
RECOVERS = """
client.put("vault", pk="a")
client.put("orders", pk="b")
"""


class Waits(unittest.TestCase):
    def play(self, program, expect, code, **more):
        """Also checks that the saved run gives the same verdict."""
        words = [sys.executable, "-c", f"exec({START + program!r})"]
        ran = Run(self.addCleanup, [], expect=expect,
                  cluster={"regions": [USA], "capacity": "declared", "functions": ["f=none"]},
                  workload={"kind": "exec", "exec": words, "tables": ["orders"]}, **more)
        self.assertEqual(ran.verdict[0], code, ran.verdict[1])
        self.assertEqual(ran.chaos("recheck", "out"), ran.verdict)
        return ran.report()

    def bounds(self, program, expect, code, reason="unjudged_table", **more):
        figures = self.play(program, expect, code, **more)
        notes.one(figures, reason)
        self.assertEqual(figures["figures"]["error_rate"], 0)
        return figures["bounds"]["failover"]["at_most"], figures["failover_from"]

    def test_the_cost_of_a_lost_disk_names_its_scope(self):
        words = [sys.executable, "-c", f"exec({START!r})"]
        ran = Run(self.addCleanup, [], workload={"kind": "exec", "exec": words, "tables": ["orders"]},
                  phases=[{"for": "2s"}, {"for": "1s", "faults": [{"do": "disk.wipe", "region": EUROPE}]}])
        self.assertIn("lost no acknowledged write in `workload.tables`",
                      Path(ran.folder, "out/events.ndjson").read_text())

    def test_a_table_that_recovers_gives_an_upper_bound(self):
        most, start = self.bounds(THROTTLED + RECOVERS, {"failover": "<5m", "rto": "<5m"}, PASS)
        self.assertGreater(most, 1.8)
        self.assertEqual(start["table"], "vault")

    def test_a_table_that_keeps_failing_gives_none(self):
        self.assertIsNone(self.bounds(THROTTLED, {"failover": "<5m"}, UNKNOWN, "unjudged_errors")[0])

    def test_a_transaction_that_checks_a_judged_table_is_a_request(self):
        figures = self.play("""
key = {"pk": {"S": "a"}}
def send():
    client.call("TransactWriteItems", TransactItems=[{"Put": {"TableName": "vault", "Item": key}},
        {"ConditionCheck": {"TableName": "orders", "Key": key, "ConditionExpression": "attribute_exists(pk)"}}])
for begin, end in (f"api throttle {USA}", f"api heal {USA}"), (f"kms disable {USA} vault", f"kms enable {USA} vault"):
    command(*begin.split())
    with contextlib.suppress(ApiError):
        send()
    command(*end.split()); send()""", {}, PASS)
        self.assertEqual(figures["figures"]["error_rate"], 2 / 5)

    def test_the_changes_of_its_trigger_do_not_count(self):
        figures = self.play("""
import boto3
client.create("log", StreamSpecification={"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"})
boto3.client("lambda", USA, endpoint_url=os.environ["TIDEMARK_ENDPOINT"]).create_event_source_mapping(
    FunctionName="f", EventSourceArn=client.describe("log")["LatestStreamArn"], StartingPosition="TRIM_HORIZON")
client.put("log", pk="a")""", {"handled_twice": 0}, UNKNOWN)
        self.assertIn("leave out function f on table log", " ".join(figures["summary"]))

    def test_a_batch_that_is_served_in_part_has_failed(self):
        program = """
client.create("small", OnDemandThroughput={"MaxWriteRequestUnits": 1})
puts = [{"PutRequest": {"Item": {"pk": {"S": "a"}, "v": {"S": "x" * 100000}}}}]
assert any(client.call("BatchWriteItem", RequestItems={"small": puts, "vault": puts})["UnprocessedItems"]
           for _ in range(20))"""
        self.assertEqual(self.bounds(program, {"failover": "<5m"}, UNKNOWN)[1]["table"], "small")

    def test_too_many_requests_leave_the_waits_unknown(self):
        program = """
for _ in range(50):
    client.call("BatchWriteItem",
                RequestItems={"vault": [{"PutRequest": {"Item": {"pk": {"S": str(i)}}}} for i in range(25)]})
command("api", "throttle", USA, "--table", "vault")
client.put("orders", pk="b")
command("api", "heal", USA)"""
        self.bounds(program, {"failover": "<5m"}, UNKNOWN, "too_many_items", budgets={"operations": 1000})


if __name__ == "__main__":
    main()
