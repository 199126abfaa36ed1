#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Beside another client's trouble, a small write passes and the front door's memory stays bounded.
tests/bench/neighbours.py measures the times."""

import gzip
import json
import select
import unittest
from pathlib import Path

from lib import followers
from lib.cluster import EUROPE, JAPAN, SANITIZED, USA, Cluster, item, main, wait_until
from lib.processes import peak_kib
from lib.raw_requests import send


class Neighbours(unittest.TestCase):
    def start(self, *options):
        self.cluster = self.enterContext(Cluster(options=options))
        self.door = self.cluster.client(USA, through_door=True)
        self.door.create("orders")

    def crowd(self, count, operation, **members):
        return [self.enterContext(send(self.cluster.front, operation, **members)) for _ in range(count)]

    def assert_peak_below(self, mib):
        if not SANITIZED:
            self.assertLess(peak_kib(self.cluster.process.pid) // 1024, mib)

    def test_a_write_passes_300_that_wait_for_a_quorum(self):
        self.start("--limits", "mrsc.request-timeout-ms=60000")
        self.cluster.make_strong("strong")
        for region in EUROPE, JAPAN:
            self.cluster.command("region", "pause", region)
        waiting = [self.crowd(1, "PutItem", TableName="strong", Item=item(pk=str(key)))[0] for key in range(300)]
        for key in range(50):  # each is a round of the door, which has read the crowd by the last
            self.door.put("orders", pk=str(key))
        self.assertEqual(select.select(waiting, [], [], 0)[0], [])
        self.cluster.command("heal")

    def test_a_large_call_of_an_unknown_operation_is_given_up(self):
        self.start()
        self.cluster.command("region", "pause", USA)
        send(self.cluster.front, "NoSuchOperation", pad="x" * 100_000).close()
        for _ in range(20):  # each is a round of the door
            self.assertEqual(self.cluster.client(EUROPE, through_door=True).call("ListTables"), {"TableNames": []})
        self.cluster.command("heal")

    def test_900_megabytes_of_unread_answers_stay_within_the_budget(self):
        self.start()
        for key in range(40):
            self.door.put("orders", pk=str(key), pad="x" * 390_000)
        readers = self.crowd(60, "BatchGetItem", RequestItems={"orders": {"Keys": [
            item(pk=str(key)) for key in range(40)]}})
        while len(select.select(readers, [], [], 0)[0]) < len(readers):
            self.door.put("orders", pk="small")
        self.assert_peak_below(640)

    def test_a_trail_builds_no_tree_of_the_items_in_an_error(self):
        self.start()
        keys = [str(key) for key in range(8)]
        for key in keys:
            self.cluster.client(USA).put("orders", pk=key, maps={"L": [{"M": {}}] * 100_000})
        for operation, members in (
                ("CreateTrail", {"Name": "items", "S3BucketName": "logs"}),
                ("PutEventSelectors", {"TrailName": "items", "EventSelectors": [{
                    "IncludeManagementEvents": False,
                    "DataResources": [{"Type": "AWS::DynamoDB::Table", "Values": ["arn:aws:dynamodb"]}]}]}),
                ("StartLogging", {"Name": "items"})):
            followers.call(self.cluster, "cloudtrail", f"CloudTrail_20131101.{operation}", **members)
        answer = self.door.raw("TransactWriteItems", {"TransactItems": [{"ConditionCheck": {
            "TableName": "orders", "Key": item(pk=key), "ConditionExpression": "attribute_not_exists(pk)",
            "ReturnValuesOnConditionCheckFailure": "ALL_OLD"}} for key in keys]})[2]
        self.assertEqual(answer.count(b"{}"), 800_000)
        file, = wait_until("the trail's file", lambda: list(Path(self.cluster.data).glob("regions/s3/logs/**/*.gz")))
        self.assertEqual([event["errorCode"] for event in json.loads(gzip.decompress(file.read_bytes()))["Records"]],
                         ["TransactionCanceledException"])
        self.assert_peak_below(128)


if __name__ == "__main__":
    main()
