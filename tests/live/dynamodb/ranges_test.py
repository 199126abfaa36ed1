#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Key ranges: their commands, shards that fork under real readers, and splits under `--capacity ranges`.

TIDEMARK_RANGES_FULL=1 makes 20,000 writes, and measures the rates of hot keys, which needs an idle machine."""

import collections
import json
import os
import random
import subprocess
import sys
import tempfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from lib import notes
from lib.cluster import (DEADLINE, EUROPE, PROGRAMS, TIDEMARK, USA, ApiError, ClusterTest, Unknown, item, main,
                         wait_until)
from lib.streams import BOTH, StreamsTest

HERE = Path(PROGRAMS)
sys.path.insert(0, str(HERE / "../../../chaos/clients/python"))
import tidemark  # noqa: E402

FULL = bool(os.environ.get("TIDEMARK_RANGES_FULL"))
KEYS = 100
SCENARIO = """
name: ranges
cluster: {regions: [us-east-1], durability: os, capacity: ranges}
workload: {kind: lww-conflict, keys: 4, rate: 100/s, clients_per_region: 2}
phases:
  - for: 500ms
    faults: [{at: 0s, do: range.split, region: us-east-1, table: tidemark-chaos}]
expect: {lost_other: 0}
"""


def values(records):
    return [int(record["dynamodb"]["NewImage"]["v"]["N"]) for record in records]


def key_schema(sort_key):
    return [{"AttributeName": "pk", "KeyType": "HASH"}, {"AttributeName": sort_key, "KeyType": "RANGE"}]


def by_item(numbers):
    """Keeps the order of each item's values."""
    return sorted(numbers, key=lambda number: number % KEYS)


class RangesTest(ClusterTest):
    def ranges(self, region=USA):
        return self.cluster.command("ranges", region, self.table, "--json")["ranges"]

    def cut(self, *options, status=0):
        done = subprocess.run(
            [TIDEMARK, "range", "split", USA, self.table, *options, "--control", self.cluster.control],
            text=True, capture_output=True, timeout=DEADLINE, check=False)
        self.assertEqual(done.returncode, status, done)
        return done.stdout + done.stderr


class Commands(RangesTest):
    regions = (USA, EUROPE)

    def test_cuts_belong_to_one_region_and_return_to_the_baseline(self):
        self.cluster.make_global(self.table)
        self.assertEqual(self.cut(), f"{USA}: 4 ranges of {self.table} split\n")
        self.assertEqual([each["hash"] for each in self.ranges()], [f"{i << 61:016x}" for i in range(8)])
        self.assertEqual(len(self.ranges(EUROPE)), 4)
        self.assertNotIn("write_units", self.ranges()[0])
        self.assertRegex(self.cluster.command("status"),
                         rf"{self.table} +{USA} +8 +4 ranges were split by command")
        tidemark.attach(self.cluster.control).request("POST", "/v1/baseline")
        self.assertIn("1 range of", self.cut("--key", 'a"%s\x1b'))
        self.assertIn("the cut exists", self.cut("--key", 'a"%s\x1b'))
        self.assertIn(r'a\"%s\u001', self.cluster.command("ranges", USA, self.table))
        wait_until("no range is left to split", lambda: "split: the limit of 16 ranges" in self.cut())
        self.assertIn("split: the limit of 16 ranges", self.cut("--key", "new"))
        self.assertIn("split: the cut exists\n", self.cut("--key", 'a"%s\x1b'))
        self.cluster.command("reset")
        self.assertEqual(len(self.ranges()), 8)

    def test_ranges_follow_zones_and_metadata(self):
        self.client().create(self.table)
        self.assertEqual({each["leader"] for each in self.ranges()}, set("abc"))
        self.addCleanup(self.cluster.command, "heal")
        self.cluster.command("zone", "stop", USA, "a")
        self.cluster.command("metadata", "stop", USA)
        self.assertIn("metadata service is stopped", self.cut(status=1))
        wait_until("the other zones lead", lambda: {each.get("leader") for each in self.ranges()} == set("bc"))

    def test_a_key_has_the_type_of_its_table(self):
        self.assertIn("no table of that name", self.cut(status=1))
        self.cluster.command("ranges", USA, self.table, status=1)
        for kind, good, bad in (("N", "1.5", "x"), ("B", "AAE=", "A=E="), ("S", "x" * 2048, "x" * 2049)):
            self.table += kind
            self.client().call("CreateTable", TableName=self.table, BillingMode="PAY_PER_REQUEST",
                               KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
                               AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": kind}])
            for key in (bad, ""):
                self.assertIn("expected a value of the table's partition key", self.cut("--key", key, status=1))
            self.cut("--key", good)
            self.assertIn("the cut exists", self.cut("--key", json.dumps({"pk": {kind: good}})))
            self.assertEqual([each["key"] for each in self.ranges() if "key" in each], [{"pk": {kind: good}}])

    def test_a_new_table_does_not_inherit_splits(self):
        def report():
            return self.cluster.command("report", "--json", status=3)

        def latest():
            return notes.every(report(), "cluster_event")[-1]["event"]

        def create_and_split():
            self.client().create(self.table)
            self.client().call("PutItem", TableName=self.table, Item={"pk": {"S": "a"}})
            self.cut()
            self.assertIn(f"{self.table} in {USA}, since its creation: 4 ranges", latest())
        self.cluster.command("reset")
        create_and_split()
        self.client().call("DeleteTable", TableName=self.table)
        wait_until("the table is gone", lambda: self.table not in self.cluster.command("status"))
        self.assertIn(f"{self.table} in {USA}, before it was deleted or lost: 4 ranges", latest())
        notes.one(report(), "fault", verb="range.split", regions=[USA], scope=f"table {self.table}")
        create_and_split()
        self.cluster.command("reset")
        self.assertNotIn(self.table, str(report()))

    def test_a_run_reports_its_splits(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "ranges.yaml").write_text(SCENARIO)
        done = subprocess.run([TIDEMARK, "chaos", "run", "ranges.yaml", "--out", "out"], cwd=folder, text=True,
                              capture_output=True, timeout=DEADLINE, check=False)
        self.assertEqual(done.returncode, 0, done)
        self.assertIn(f"Table tidemark-chaos in {USA}, since its creation: 4 ranges were split by command.",
                      (folder / "out/figures.json").read_text())


class Forks(RangesTest, StreamsTest):
    regions = (USA,)

    def setUp(self):
        super().setUp()
        self.client().create(self.table, StreamSpecification=BOTH)

    def write(self, numbers):
        """A repeated put changes nothing, and so has no second record."""
        client = self.client()

        def put(number):
            try:
                return client.put(self.table, pk=f"k{number % KEYS}", v=number) is not None
            except (ApiError, Unknown, OSError):
                return False
        for number in numbers:
            wait_until("the write is acknowledged", lambda: put(number))

    def test_a_reader_gets_each_record_once_through_splits_and_kills(self):
        rounds, writes = (20, 1000) if FULL else (6, 200)
        reader, trigger, delivered = self.consumer(), tidemark.attach(self.cluster.control).trigger(
            self.table, lambda event, context: None), []
        with ThreadPoolExecutor(1) as pool:
            for i in range(rounds):
                writing = pool.submit(self.write, range(i * writes, (i + 1) * writes))
                self.assertIn("1 range of", self.cut("--key", f"k{i}"))
                if i % 3 == 1:
                    self.cluster.command("region", "kill", USA)
                    self.cluster.command("region", "restart", USA)
                reader.poll()
                delivered += trigger.deliver().records
                writing.result()
        expected = by_item(range(rounds * writes))
        self.assertEqual(len(self.ranges()), 4 + rounds)
        self.assertEqual(by_item(values(self.read_all(reader))), expected)
        self.assertEqual(by_item(values(delivered + trigger.deliver().records)), expected)

        careless, shards = self.consumer(), reader.shards()
        one_child = {shard.get("ParentShardId", id(shard)): shard["ShardId"] for shard in shards}
        careless.ended = {shard["ShardId"] for shard in shards} - set(one_child.values())
        self.assertLess(len(self.read_all(careless)), len(expected))
        if FULL:
            print(f"{len(shards)} shards: {len(reader.records)} records, {len(careless.records)} with one child each")

    def read_all(self, reader):
        wait_until("all closed shards are read", lambda: not reader.poll() and all(
            shard["ShardId"] in reader.ended for shard in reader.shards()
            if "EndingSequenceNumber" in shard["SequenceNumberRange"]), poll=0)
        return reader.records

    @unittest.skipUnless((HERE / "js/node_modules/dynamodb-stream").is_dir(), "npm ci in tests/live/programs/js")
    def test_readers_in_javascript_follow_forks(self):
        node = self.enterContext(subprocess.Popen(
            ["node", "--no-warnings", HERE / "js/forks.mjs", self.cluster.control, self.cluster.endpoint(),
             USA, self.table, self.arn()], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))

        def poll():
            print(file=node.stdin, flush=True)
            return [by_item(numbers) for numbers in json.loads(node.stdout.readline())]
        self.assertEqual(poll(), [[], []])
        for first in (0, 200, 400):
            self.write(range(first, first + 200))
            self.cut(*(("--key", "k7") if first else ()))
            self.assertEqual(poll(), [by_item(range(first, first + 200))] * 2)
        # The package dynamodb-stream opens new shards at LATEST, so it misses what they got before its next poll.
        self.cut()
        self.write([600])
        self.assertEqual(poll(), [[], [600]])


class Splits(RangesTest):
    regions, options = (USA,), ("--capacity", "ranges", "--limits", "range-bytes-max=1048576")

    def put(self, client, pk, sk, units):
        try:
            client.call("PutItem", TableName=self.table, Item=item(pk=pk, sk=sk, v="x" * (units * 1024 - 50)))
            return True
        except ApiError as error:
            self.assertIn("KeyRangeThroughputExceeded", json.dumps(error.body))
            return False

    def test_for_throughput(self):
        self.client().create(self.table, WarmThroughput={"WriteUnitsPerSecond": 9000})
        wait_until("the ranges are halved twice", lambda: len(self.ranges()) == 16)
        self.assertEqual(self.ranges()[1]["cause"], "throughput")

    def test_a_load_is_unknown_until_its_first_window_ends(self):
        client = self.client()
        client.create(self.table, sort=True)

        def is_unknown():
            self.cluster.command("range", "split", USA, self.table)
            self.put(client, "k", "a", 8)
            return any("write_units" not in each for each in self.ranges())
        wait_until("a new range has no figure", is_unknown)
        wait_until("all have one", lambda: all("write_units" in each for each in self.ranges()))

    def test_for_size(self):
        client = self.client()
        client.create(self.table, sort=True)
        for i in range(128):
            wait_until("the write is served", lambda: self.put(client, f"k{i}", "a", 64))
        wait_until("8 MiB are in 8 ranges", lambda: len(self.ranges()) >= 8)
        self.assertIn("size", [each.get("cause") for each in self.ranges()])
        if FULL:
            print(self.cluster.command("status").splitlines()[-1])

    def test_for_heat_until_each_item_has_a_range(self):
        client = self.client()
        client.create(self.table, sort=True)
        text = "1 range was split for heat; 2 hot ranges were not split, because most load was on one item"

        def heat():
            for sk in "abab":
                self.put(client, "hot", sk, 300)
            return text in str(self.cluster.status())
        wait_until("both items are hot", heat)
        self.assertEqual([each["key"] for each in self.ranges() if "key" in each],
                         [{"pk": {"S": "hot"}, "sk": {"S": "b"}}])
        self.assertIn("was not split, because most load was on one item",
                      self.cluster.command("ranges", USA, self.table))
        report = self.cluster.command("report", "--json", status=3)
        self.assertIn(text, notes.every(report, "cluster_event")[-1]["event"])


class Rates(RangesTest):
    regions, options, put = (USA,), ("--capacity", "ranges"), Splits.put

    def served(self, sort_key, names=("pk", "sk"), **members):
        """Asks for 1,800 units a second. Gives the served and the throttled units of each of 15 seconds."""
        client, units = self.client(), collections.Counter()
        client.call("CreateTable", TableName=self.table, BillingMode="PAY_PER_REQUEST", KeySchema=key_schema("sk"),
                    AttributeDefinitions=[{"AttributeName": name, "AttributeType": "S"} for name in names], **members)
        began = time.monotonic()
        for i in range(15 * 300):
            time.sleep(max(0, began + i / 300 - time.monotonic()))
            units[self.put(client, "hot", sort_key(i), 6), int(time.monotonic() - began)] += 6
        seconds = [[units[served, second] for second in range(15)] for served in (True, False)]
        print(self.id(), seconds, len(self.ranges()), "ranges")
        return seconds

    def test_random_sort_keys(self):
        served, throttled = self.served(lambda _: str(random.random()))
        self.assertGreater(sum(throttled[:3]), 0)
        self.assertEqual(sum(throttled[10:]), 0)
        self.assertAlmostEqual(sum(served[10:]) / 5, 1800, delta=90)

    def test_one_item(self):
        self.assertAlmostEqual(sum(self.served(lambda _: "a")[0][5:]) / 10, 1000, delta=50)

    def test_a_rising_sort_key(self):
        self.assertAlmostEqual(sum(self.served("{:05}".format)[0][5:]) / 10, 1000, delta=50)

    def test_a_local_index(self):
        index = {"IndexName": "local", "Projection": {"ProjectionType": "KEYS_ONLY"}, "KeySchema": key_schema("l")}
        seconds = self.served(lambda _: str(random.random()), ("pk", "sk", "l"), LocalSecondaryIndexes=[index])
        self.assertAlmostEqual(sum(seconds[0][5:]) / 10, 1000, delta=50)


if not FULL:
    del Rates

if __name__ == "__main__":
    main()
