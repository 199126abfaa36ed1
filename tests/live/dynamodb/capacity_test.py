#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Declared capacity and the faults that throttle, on real Regions with an unchanged boto3."""

import json
import os
import subprocess
import tempfile
import time
import unittest

from lib import notes
from lib.cluster import DEADLINE, EUROPE, TIDEMARK, USA, Client, ClusterTest, item, main, wait_until

try:
    import boto3
except ImportError:
    boto3 = None

os.environ.update(AWS_ACCESS_KEY_ID="AKIDEXAMPLE", AWS_SECRET_ACCESS_KEY="secret")
HOT_WRITE = "TableWriteKeyRangeThroughputExceeded"
SCENARIO = """
name: hot
cluster: {regions: [us-east-1], durability: os, capacity: declared}
workload: {kind: lww-conflict, keys: 4, rate: 100/s, clients_per_region: 2}
phases:
  - for: 700ms
    faults: [{at: 0s, for: 600ms, do: api.throttle, region: us-east-1, reason: TableWriteAccountLimitExceeded}]
expect: {lost_other: 0}
"""


@unittest.skipUnless(boto3, "boto3 is not installed (python3-boto3)")
class Capacity(ClusterTest):
    regions, options = (USA, EUROPE), ("--capacity", "declared")

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.sdk = boto3.client("dynamodb", region_name=USA, endpoint_url=cls.cluster.endpoint())

    def provision(self, read, write):
        self.sdk.create_table(
            TableName=self.table, KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
            AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"}],
            ProvisionedThroughput={"ReadCapacityUnits": read, "WriteCapacityUnits": write})

    def count(self, region=USA):
        return self.client(region).describe(self.table)["ItemCount"]

    def batch(self, count):
        return {self.table: [{"PutRequest": {"Item": item(pk=str(i))}} for i in range(count)]}

    def test_an_application_with_the_sdks_retries_gets_through(self):
        self.provision(1, 100)
        retries = written = 0
        while retries < 5:  # however slow this machine is, the items soon cost more than the table has
            self.assertLess(written, 1000)
            answer = self.sdk.put_item(TableName=self.table, Item=item(pk=str(written), fill="x" * 20000))
            retries, written = retries + answer["ResponseMetadata"]["RetryAttempts"], written + 1
        self.assertEqual(self.count(), written)

    def test_an_application_that_forgets_unprocessed_items_loses_them(self):
        self.provision(100, 1)
        answer = self.sdk.batch_write_item(RequestItems=self.batch(25))
        forgotten = {each["PutRequest"]["Item"]["pk"]["S"] for each in answer["UnprocessedItems"][self.table]}
        stored = {each["pk"]["S"] for each in self.client().scan(self.table)}
        print(f"{len(forgotten)} of 25 items lost ... ", end="", flush=True)
        self.assertTrue(forgotten and stored)
        self.assertEqual(stored, {str(i) for i in range(25)} - forgotten)

    def test_table_files_are_not_throttled(self):
        maxima = {"MaxReadRequestUnits": 1, "MaxWriteRequestUnits": 1}
        self.client().create(self.table, OnDemandThroughput=maxima,  # as an interrupted load leaves it
                             Tags=[{"Key": "tidemark:loading", "Value": "true"}])
        with tempfile.TemporaryDirectory() as folder:
            with open(f"{folder}/table.json", "w") as file:
                json.dump({"TableName": self.table, "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
                           "AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}],
                           "BillingMode": "PAY_PER_REQUEST", "OnDemandThroughput": maxima,
                           "Replicas": [{"RegionName": USA}, {"RegionName": EUROPE}]}, file)
            with open(f"{folder}/items.json", "w") as file:
                json.dump([item(pk=str(i), fill="x" * 4000) for i in range(200)], file)
            self.cluster.command("tables", "load", f"{folder}/table.json",
                                 "--items", f"{self.table}={folder}/items.json")
        shown = self.client(EUROPE).describe(self.table)
        self.assertEqual((shown["ItemCount"], shown["OnDemandThroughput"]["MaxWriteRequestUnits"]), (200, 1))
        self.assertEqual(self.client(EUROPE).call("ListTagsOfResource", ResourceArn=shown["TableArn"])["Tags"], [])
        self.client(EUROPE).put(self.table, pk="first")

    def test_replication_waits_for_capacity(self):
        self.client().create(self.table, OnDemandThroughput={"MaxWriteRequestUnits": 1})
        self.cluster.make_global(self.table, create=False)
        self.addCleanup(lambda: [self.cluster.set_clock(region, 0) for region in self.regions])
        self.cluster.set_clock(USA, 300_000)  # only this Region has its burst
        for i in range(100):
            self.client().put(self.table, pk=str(i))

        def metrics():
            return self.client(EUROPE).http("GET", "/metrics")[2].decode()
        wait_until("replication waits", lambda: "\ntidemark_replication_throttled_total 0\n" not in metrics())
        self.assertLess(self.count(EUROPE), 100)
        self.cluster.set_clock(EUROPE, 300_000)
        wait_until("all items have arrived", lambda: self.count(EUROPE) == 100)
        self.assertIn(f'ConsumedWriteCapacityUnits{{Source="GlobalTable",TableName="{self.table}"}} 100\n', metrics())

    def test_the_verb_throttles_one_key_with_its_reason(self):
        client, key = self.client(EUROPE), 'a "hot" key'
        client.create(self.table)
        said = self.cluster.command("api", "throttle", EUROPE, "--table", self.table, "--key", key,
                                    "--reason", HOT_WRITE)
        self.assertIn(f"{HOT_WRITE} for 100% of requests to table {self.table}, key {json.dumps(key)}", said)
        self.cluster.command("region", "restart", EUROPE)
        wait_until("the Region serves", lambda: client.put(self.table, pk="cold") == {})
        error = self.refused("ThrottlingException", "hot key", client.put, self.table, pk=key)
        self.assertEqual(error.body["throttlingReasons"],
                         [{"reason": HOT_WRITE, "resource": client.describe(self.table)["TableArn"]}])
        self.assertIsNone(client.get(self.table, pk=key))
        self.assertIn(HOT_WRITE, self.cluster.command("api", "heal", EUROPE, "--key", "another"))
        self.cluster.command("api", "heal", EUROPE, "--reason", HOT_WRITE)
        client.put(self.table, pk=key)

    def throttle(self, *options, status=0):
        """Gives the command's standard error."""
        self.addCleanup(self.cluster.command, "api", "heal", USA)
        done = subprocess.run([TIDEMARK, "api", "throttle", USA, *options, "--control", self.cluster.control],
                              text=True, capture_output=True, timeout=DEADLINE, check=False)
        self.assertEqual(done.returncode, status, done)
        return done.stderr

    def begin_report(self):
        """Gives a function that fetches the report, with its page, on all requests from now on."""
        self.client().create(self.table)
        self.door = Client(USA, self.cluster.front)
        since_ms = int(time.time() * 1000) + 2
        wait_until("the clock has moved on", lambda: time.time() * 1000 > since_ms + 1, poll=0.001)
        self.door.put(self.table, pk="first")

        def report():
            path = f"/v1/live-report?format=both&since_ms={since_ms}"
            return json.loads(Client(None, self.cluster.control_port).http("GET", path)[2])
        return report

    def test_the_report_counts_unprocessed_items_exactly(self):
        report, keys = self.begin_report(), [item(pk="hot"), item(pk="cold")]
        self.throttle("--table", self.table, "--key", "hot")
        for _ in range(10):
            self.door.call("BatchGetItem", RequestItems={self.table: {"Keys": keys}})
        notes.one(report(), "unprocessed", count=10)
        for _ in range(10):
            self.door.call("BatchExecuteStatement", Statements=[
                {"Statement": f'SELECT * FROM "{self.table}" WHERE pk = ?', "Parameters": [key["pk"]]} for key in keys])
        notes.one(report(), "unprocessed", count=20)

    def test_the_report_counts_throttled_requests(self):
        report = self.begin_report()
        self.throttle("--table", self.table, "--key", "hot")
        self.refused("ThrottlingException", "hot key", self.door.get, self.table, pk="hot")
        self.refused("TransactionCanceledException", "ThrottlingError", self.door.call, "TransactGetItems",
                     TransactItems=[{"Get": {"TableName": self.table, "Key": item(pk=str(key))}}
                                    for key in [*range(60), "hot"]])
        notes.one(report(), "errors", count=2, requests=3, throttled=2)

    def test_the_report_names_what_was_throttled(self):
        report = self.begin_report()
        self.throttle("--table", self.table, "--key", "<i>", "--reason", HOT_WRITE)
        self.throttle("--index", "by-day")
        for scope in f'table {self.table}, key "<i>", reason {HOT_WRITE}', 'index "by-day"':
            notes.one(report(), "fault", verb="api.throttle", scope=scope)
        page = report()["html"]
        self.assertIn(f"--key &#39;&lt;i&gt;&#39; --reason {HOT_WRITE}", page)
        self.assertNotIn("&quot;<i>", page)

    def test_a_fault_that_can_strike_nothing_is_not_silent(self):
        def key(*names):
            return [{"AttributeName": name, "KeyType": kind} for name, kind in zip(names, ("HASH", "RANGE"))]
        every = {"ProjectionType": "ALL"}
        self.client().call(
            "CreateTable", TableName=self.table, KeySchema=key("pk", "sk"), BillingMode="PAY_PER_REQUEST",
            AttributeDefinitions=[{"AttributeName": name, "AttributeType": "S"} for name in ("pk", "sk", "day")],
            GlobalSecondaryIndexes=[{"IndexName": "far", "KeySchema": key("day"), "Projection": every}],
            LocalSecondaryIndexes=[{"IndexName": "near", "KeySchema": key("pk", "day"), "Projection": every}])
        self.client(EUROPE).create("elsewhere")
        for status, expected, *options in (
                (0, "^$", "--table", self.table, "--index", "far", "--operations", "GetItem,Query"),
                (0, "us-east-1 has no table elsewhere", "--table", "elsewhere"),
                (0, "has no global index fra", "--table", self.table, "--index", "fra"),
                (2, "near is a local index", "--table", self.table, "--index", "near"),
                (2, "can throttle .GetItem", "--operations", "PutItem", "--reason", "TableReadAccountLimitExceeded"),
                (2, "can throttle", "--operations", "Scan", "--key", "a"),
                (2, "only the partition key", "--key", '{"pk":{"S":"a"},"sk":{"S":"b"}}'),
                (2, f'begins with Index.*, but got "{HOT_WRITE}"$', "--index", "far", "--reason", HOT_WRITE)):
            with self.subTest(options):
                self.assertRegex(self.throttle(*options, status=status), expected)
        self.cluster.command("api", "heal", USA)
        self.throttle("--key", '{"pk":{"S":"a#1"}}')
        self.refused("ThrottlingException", "hot key", self.client().get, self.table, pk="a#1", sk="b")

    def test_wrong_options_are_refused(self):
        for expected, *arguments in (
                ("off, declared or ranges", "up", "--capacity", "on"),
                ("Table or Index", "api", "throttle", USA, "--reason", "Hot"),
                ("only with throttle", "api", "fail", USA, "--key", "a"),
                ("the reason decides", "api", "throttle", USA, "--key", "a", "--error", "ThrottlingException"),
                ("--index", "status", "--index", "abc")):
            done = subprocess.run([TIDEMARK, *arguments, "--control", self.cluster.control], text=True,
                                  capture_output=True, timeout=DEADLINE, check=False)
            self.assertEqual(done.returncode, 2, done)
            self.assertIn(expected, done.stderr)

    def test_a_scenario_proves_the_effect_of_its_fault(self):
        with tempfile.TemporaryDirectory() as folder:
            with open(f"{folder}/hot.yaml", "w") as file:
                file.write(SCENARIO)
            done = subprocess.run([TIDEMARK, "chaos", "run", "hot.yaml", "--out", "out"], cwd=folder, text=True,
                                  capture_output=True, timeout=DEADLINE, check=False)
            self.assertEqual(done.returncode, 0, done)
            self.assertIn("api.throttle us-east-1, reason TableWriteAccountLimitExceeded", done.stdout)
            with open(f"{folder}/out/result.json") as file:
                self.assertRegex(file.read(), r"[1-9]\d* requests? throttled")


if __name__ == "__main__":
    main()
