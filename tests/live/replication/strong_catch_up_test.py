#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""A distant member of a strong table returns, and needs a snapshot while the table goes on taking writes, or
after its stream's records were trimmed.

TIDEMARK_CATCH_UP is `megabytes in one partition, delay in ms each way, megabytes written a second`."""

import itertools
import os
import time

from lib.cluster import EUROPE, JAPAN, USA, ClusterTest, item, main, wait_until
from lib.strong_check import groups_of, wait_same_index

MEGABYTES, DELAY_MS, RATE = map(float, os.environ.get("TIDEMARK_CATCH_UP", "20,100,3").split(","))
ITEM_MEGABYTES = 0.39
ITEMS = int(MEGABYTES / ITEM_MEGABYTES)


class CatchUp(ClusterTest):
    options = ("--log-level", "info")

    def put(self, number):
        self.client().call("PutItem", TableName=self.table,
                           Item=item(pk="one", sk=str(number % ITEMS), data=str(number).ljust(390_000, "x")))

    def snapshots(self):
        return self.cluster.log_tail(100_000).count("has the snapshot of")

    def test_one_snapshot_is_enough_under_load(self):
        self.cluster.make_strong(self.table, sort=True)
        for near in (USA, EUROPE):
            for pair in itertools.permutations((near, JAPAN)):
                self.cluster.command("link", "delay", *pair, str(int(DELAY_MS)))
        self.cluster.command("region", "kill", JAPAN)
        wait_until("the other two serve", lambda: self.put(0) or True)
        numbers = itertools.count()
        for number in itertools.islice(numbers, ITEMS):
            self.put(number)
        self.cluster.command("region", "restart", JAPAN)
        began, memory = time.monotonic(), [self.cluster.resident_kib(USA)]

        def follows():
            self.put(next(numbers))
            memory.append(self.cluster.resident_kib(USA))
            time.sleep(max(0, began + (len(memory) - 1) * ITEM_MEGABYTES / RATE - time.monotonic()))
            groups = groups_of(self.cluster, self.table)
            applied = max(group["applied"] for group in groups if group["region"] == JAPAN)
            return self.snapshots() > 1 or max(group["commit"] for group in groups) - applied < 10

        wait_until("the member follows the log", follows, deadline=120, poll=0)
        print(f"{time.monotonic() - began:.1f} s and {len(memory) - 1} writes later; "
              f"us-east-1 grew from {memory[0] >> 10} to {max(memory) >> 10} MiB")
        wait_same_index(self.cluster, self.table)
        self.assertEqual(self.snapshots(), 1)
        for number in range(0, ITEMS, 7):
            near, far = (self.client(region).call("GetItem", TableName=self.table, Key=item(pk="one", sk=str(number)))
                         for region in (USA, JAPAN))
            self.assertTrue(near["Item"] == far["Item"], number)


class Trimmed(ClusterTest):
    options = ("--limits", "history-bytes-max=2000000")

    def ask(self, operation, **members):
        return self.client(JAPAN).call("DynamoDBStreams_20120810." + operation, **members)

    def read(self, kind):
        """An iterator for each shard."""
        arn = self.client(JAPAN).describe(self.table)["LatestStreamArn"]
        return [self.ask("GetShardIterator", StreamArn=arn, ShardId=shard["ShardId"], ShardIteratorType=kind)
                ["ShardIterator"] for shard in self.ask("DescribeStream", StreamArn=arn)["StreamDescription"]["Shards"]]

    def records(self, iterators):
        return [record for at in iterators for record in self.ask("GetRecords", ShardIterator=at)["Records"]]

    def put(self, number, size):
        return self.client().call("PutItem", TableName=self.table, Item=item(pk="one", data=str(number).ljust(size)))

    def test_a_reader_learns_of_records_that_were_trimmed_while_its_region_was_away(self):
        self.cluster.make_strong(self.table)
        self.client(JAPAN).call("UpdateTable", TableName=self.table,
                                StreamSpecification={"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"})
        reader = self.read("LATEST")
        self.cluster.command("region", "kill", JAPAN)
        wait_until("the other two serve", lambda: self.put(0, 1) is not None)
        for number in range(50):
            self.put(number, 390_000)
        self.cluster.command("region", "restart", JAPAN)
        wait_same_index(self.cluster, self.table)
        self.refused("TrimmedDataAccessException", "", self.records, reader)
        self.cluster.command("region", "kill", JAPAN)
        self.cluster.command("region", "restart", JAPAN)
        wait_same_index(self.cluster, self.table)
        self.refused("TrimmedDataAccessException", "", self.records, reader)
        reader = self.read("LATEST")
        self.put(0, 1)
        wait_until("a new record is read", lambda: len(self.records(reader)) == 1)


if __name__ == "__main__":
    main()
