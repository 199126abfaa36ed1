#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""A program that also uses a table outside `workload.tables`."""

import sys
import unittest
from pathlib import Path

from lib import notes
from lib.cluster import EUROPE, USA, main
from lib.program_run import Run
from lib.runs import PASS, UNKNOWN

START = """
import contextlib, os, subprocess
from lib.cluster import TIDEMARK, USA, ApiError, Client
def command(*words):
    subprocess.run([TIDEMARK, *words], check=True)
client = Client(USA, int(os.environ["TIDEMARK_ENDPOINT"].rpartition(":")[2]))
client.create("vault", SSESpecification={"SSEType": "KMS", "KMSMasterKeyId": "alias/vault"})
client.get("vault", pk="a")
client.put(client.create("orders"), pk="a")
"""


class Unjudged(unittest.TestCase):
    def play(self, program, expect, code, **more):
        """Also checks that the saved run gives the same verdict."""
        words = [sys.executable, "-c", f"exec({START + program!r})"]
        ran = Run(self.addCleanup, [], expect=expect,
                  cluster={"regions": [USA], "capacity": "declared", "functions": ["f=none"]},
                  workload={"kind": "exec", "exec": words, "tables": ["orders"]}, **more)
        self.assertEqual(ran.verdict[0], code, ran.verdict[1])
        self.assertEqual(ran.chaos("recheck", "out"), ran.verdict)
        return ran.report()

    def test_the_cost_of_a_lost_disk_names_its_scope(self):
        words = [sys.executable, "-c", f"exec({START!r})"]
        ran = Run(self.addCleanup, [], workload={"kind": "exec", "exec": words, "tables": ["orders"]},
                  phases=[{"for": "2s"}, {"for": "1s", "faults": [{"do": "disk.wipe", "region": EUROPE}]}])
        self.assertIn("lost no acknowledged write in `workload.tables`",
                      Path(ran.folder, "out/events.ndjson").read_text())

    def test_its_errors_are_counted_apart(self):
        report = self.play("""
command("api", "throttle", USA, "--table", "vault")
with contextlib.suppress(ApiError):
    client.put("vault", pk="a")
command("api", "heal", USA)""", {"error_rate": 0}, PASS)
        notes.one(report, "unjudged_errors", count=1)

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


if __name__ == "__main__":
    main()
