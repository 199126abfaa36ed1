#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""DynamoDB Streams as consumers use them: boto3's own client, unchanged but for the endpoint; shards in the
order of their lineage; each acknowledged write exactly once, through kill -9, restarts and splits."""

import itertools
import os
import random
import threading
import time
import unittest

from lib.cluster import EUROPE, REGIONS, USA, ApiError, Unknown, item, main, wait_until
from lib.streams import BOTH, StreamsTest

try:
    import boto3
    from botocore.exceptions import BotoCoreError, ClientError
except ImportError:
    boto3 = None

os.environ.update(AWS_ACCESS_KEY_ID="AKIDEXAMPLE", AWS_SECRET_ACCESS_KEY="secret")
INVALID = "One or more parameter values were invalid: "
HOUR_MS = 3600 * 1000
KILLS = int(os.environ.get("TIDEMARK_STREAM_KILLS", "4"))
SEED = int(os.environ.get("TIDEMARK_SEED", "0")) or random.SystemRandom().randrange(1, 1 << 31)


def changes(records):
    """What happened to `v` of each item, in order."""
    told = {}
    for record in records:
        change = record["dynamodb"]
        told.setdefault(change["Keys"]["pk"]["S"], []).append(
            (record["eventName"], *(change.get(image, {}).get("v", {}).get("S")
                                    for image in ("OldImage", "NewImage"))))
    return told


@unittest.skipUnless(boto3, "boto3 is not installed (python3-boto3)")
class Streams(StreamsTest):
    regions = (USA, EUROPE)

    def test_a_consumer_sees_each_change(self):
        client = self.client()
        client.create(self.table, StreamSpecification=BOTH)
        for v in ("1", "1", "2"):
            client.put(self.table, pk="a", v=v)
        client.update(self.table, {"pk": "a"}, "SET v = :v", {"v": "2"})  # changes nothing
        client.delete(self.table, pk="a")
        client.delete(self.table, pk="a")
        client.put(self.table, pk="b", v="3")
        records = self.consumer().drain()
        self.assertEqual(changes(records), {
            "a": [("INSERT", None, "1"), ("MODIFY", "1", "2"), ("REMOVE", "2", None)],
            "b": [("INSERT", None, "3")]})
        self.assertEqual(len({r["eventID"] for r in records}), 4)
        self.assertEqual([r["eventID"] for r in self.consumer().drain()], [r["eventID"] for r in records])
        one = next(r for r in records if r["eventName"] == "MODIFY")
        self.assertEqual((one["eventVersion"], one["eventSource"], one["awsRegion"]),
                         ("1.1", "aws:dynamodb", USA))
        self.assertEqual(one["dynamodb"]["StreamViewType"], "NEW_AND_OLD_IMAGES")
        self.assertEqual(one["dynamodb"]["SizeBytes"], 3 + 5 + 5)
        self.assertRegex(one["dynamodb"]["SequenceNumber"], r"^\d{21}$")
        self.assertLess(abs(one["dynamodb"]["ApproximateCreationDateTime"].timestamp() - time.time()), 3600)
        self.assertNotIn("userIdentity", one)

    def test_sequence_numbers_belong_to_one_shard(self):
        client = self.client()
        client.create(self.table, StreamSpecification=BOTH)
        for number in range(40):
            client.put(self.table, pk=f"k{number}")
        consumer = self.consumer()
        numbers = {record["dynamodb"]["SequenceNumber"] for record in consumer.drain()}
        self.assertEqual(len(numbers), 40)
        starts = {s["ShardId"]: s["SequenceNumberRange"]["StartingSequenceNumber"] for s in consumer.shards()}
        self.assertLessEqual(set(starts.values()), numbers)
        for shard, other in itertools.permutations(starts, 2):
            self.refused("ValidationException", "Invalid SequenceNumber", client.call,
                         "DynamoDBStreams_20120810.GetShardIterator", StreamArn=consumer.arn, ShardId=shard,
                         ShardIteratorType="AFTER_SEQUENCE_NUMBER", SequenceNumber=starts[other])

    def test_views(self):
        client = self.client()
        seen = {"KEYS_ONLY": (), "NEW_IMAGE": ("NewImage",), "OLD_IMAGE": ("OldImage",),
                "NEW_AND_OLD_IMAGES": ("NewImage", "OldImage")}
        for view, images in seen.items():
            table = f"{self.table}-{view}"
            client.create(table, StreamSpecification={"StreamEnabled": True, "StreamViewType": view})
            client.put(table, pk="a", v="1")
            client.put(table, pk="a", v="2")
            change = self.consumer(arn=self.arn(table=table)).drain()[1]["dynamodb"]
            self.assertEqual(change["Keys"], item(pk="a"))
            self.assertEqual(tuple(n for n in ("NewImage", "OldImage") if n in change), images)
            self.assertEqual(change["SizeBytes"], 3 + 5 * len(images))

    def test_switching(self):
        client, table = self.client(), self.table

        def update(**members):
            return client.call("UpdateTable", TableName=table, **members)

        def refuse(text, stream, function=update, **more):
            error = self.refused("ValidationException", text, function, StreamSpecification=stream, **more)
            self.assertEqual(error.message, text)

        create = lambda **members: client.create(table, **members)
        refuse(INVALID + "Table is being created with a stream enabled, UpdateViewType is required",
               {"StreamEnabled": True}, create)
        refuse(INVALID + "Table is being created with a stream disabled, UpdateViewType should not be specified",
               {"StreamEnabled": False, "StreamViewType": "KEYS_ONLY"}, create)
        client.create(table)
        refuse(INVALID + "If stream is being enabled then UpdateViewType is required", {"StreamEnabled": True})
        refuse(INVALID + "If stream is being disabled, then UpdateViewType must not be specified",
               {"StreamEnabled": False, "StreamViewType": "KEYS_ONLY"})
        refuse(f"Table has no stream to disable: TableName: {table}", {"StreamEnabled": False})
        refuse(INVALID + "You cannot modify stream status while updating table IOPS", BOTH,
               BillingMode="PROVISIONED",
               ProvisionedThroughput={"ReadCapacityUnits": 1, "WriteCapacityUnits": 1})
        shown = update(StreamSpecification=BOTH, BillingMode="PAY_PER_REQUEST")["TableDescription"]
        self.assertEqual(shown["StreamSpecification"], BOTH)
        first = shown["LatestStreamArn"]
        self.assertRegex(first, rf"^arn:aws:dynamodb:{USA}:\d{{12}}:table/{table}/stream/"
                                r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}$")
        self.assertTrue(first.endswith(shown["LatestStreamLabel"]))
        for view in ("KEYS_ONLY", "NEW_AND_OLD_IMAGES"):
            refuse(f"Table already has an enabled stream: TableName: {table}",
                   {"StreamEnabled": True, "StreamViewType": view})
        client.put(table, pk="a", v="1")
        update(StreamSpecification={"StreamEnabled": False})
        shown = client.describe(table)
        self.assertNotIn("StreamSpecification", shown)
        self.assertEqual(shown["LatestStreamArn"], first)
        client.put(table, pk="a", v="2")
        second = update(StreamSpecification=BOTH)["TableDescription"]["LatestStreamArn"]
        self.assertNotEqual(first, second)
        client.put(table, pk="a", v="3")
        self.assertEqual(changes(self.consumer(arn=first).drain()), {"a": [("INSERT", None, "1")]})
        self.assertEqual(changes(self.consumer(arn=second).drain()), {"a": [("MODIFY", "2", "3")]})
        client.call("DeleteTable", TableName=table)
        wait_until("the table is gone",
                   lambda: table not in client.call("ListTables")["TableNames"])
        self.assertEqual(changes(self.consumer(arn=second).drain()), {"a": [("MODIFY", "2", "3")]})
        listed = self.ask("ListStreams", TableName=table)["Streams"]
        self.assertEqual([s["StreamArn"] for s in listed], [first, second])
        self.assertEqual(listed[0]["TableName"], table)
        for arn in (first, second):
            self.assertEqual(self.ask("DescribeStream", StreamArn=arn)["StreamDescription"]["StreamStatus"],
                             "DISABLED")

    def test_listing(self):
        client, names = self.client(), [f"{self.table}-{n}" for n in range(3)]
        for name in names:
            client.create(name, StreamSpecification=BOTH)
        self.assertEqual(self.ask("ListStreams", TableName="nothing"), {"Streams": []})
        found, more = [], {}
        while True:
            page = self.ask("ListStreams", Limit=2, **more)
            self.assertLessEqual(len(page["Streams"]), 2)
            found += [s["StreamArn"] for s in page["Streams"]]
            if "LastEvaluatedStreamArn" not in page:
                break
            self.assertEqual(page["LastEvaluatedStreamArn"], found[-1])
            more = {"ExclusiveStartStreamArn": found[-1]}
        self.assertEqual(len(set(found)), len(found))
        for name in names:
            self.assertIn(self.arn(table=name), found)

    def test_refusals(self):
        self.client().create(self.table, StreamSpecification=BOTH)
        self.client().put(self.table, pk="a", v="1")
        arn = self.arn()
        shard = self.ask("DescribeStream", StreamArn=arn)["StreamDescription"]["Shards"][0]["ShardId"]
        other = arn[:-3] + ("000" if arn[-3:] != "000" else "001")

        def refuse(error_type, text, operation, **members):
            return self.refused(error_type, text, self.ask, operation, **members)

        def iterate(**members):
            return {"StreamArn": arn, "ShardId": shard, "ShardIteratorType": "TRIM_HORIZON", **members}

        self.assertRegex(shard, r"^shardId-\d{20}-[0-9a-f]{8}$")
        refuse("ResourceNotFoundException", f"Requested resource not found: Stream: {other} not found",
               "DescribeStream", StreamArn=other)
        refuse("ResourceNotFoundException", "not found", "DescribeStream", StreamArn=arn.replace(USA, EUROPE))
        refuse("ValidationException", "Invalid StreamArn", "DescribeStream", StreamArn="x" * 40)
        for limit in (0, 101):
            refuse("ValidationException", "'limit'", "DescribeStream", StreamArn=arn, Limit=limit)
            refuse("ValidationException", "'limit'", "ListStreams", Limit=limit)
        refuse("ResourceNotFoundException", "Requested resource not found: Shard does not exist",
               "GetShardIterator", **iterate(ShardId="shardId-00000000000000000001-00000000"))
        refuse("ValidationException", "shardIteratorType", "GetShardIterator", **iterate(ShardIteratorType="OLD"))
        refuse("ValidationException", "SequenceNumber", "GetShardIterator",
               **iterate(ShardIteratorType="AT_SEQUENCE_NUMBER"))
        refuse("ValidationException", "SequenceNumber", "GetShardIterator", **iterate(SequenceNumber="1" + "0" * 20))
        refuse("ValidationException", "Invalid SequenceNumber", "GetShardIterator",
               **iterate(ShardIteratorType="AT_SEQUENCE_NUMBER", SequenceNumber="1" + "9" * 20))
        iterator = self.ask("GetShardIterator", **iterate())["ShardIterator"]
        self.assertTrue(iterator.startswith(arn + "|1|"))
        for bad in (iterator[:-1], iterator[:-1] + ("0" if iterator[-1] != "0" else "1"), "x",
                    iterator.replace(self.table, self.table[:-1] + "9")):
            error = refuse("ValidationException", "", "GetRecords", ShardIterator=bad)
            self.assertEqual(error.message, "Invalid ShardIterator")
        refuse("ValidationException", "'limit'", "GetRecords", ShardIterator=iterator, Limit=1001)
        for members in ({"Type": "CHILD_SHARDS"}, {"ShardId": shard}, {"Type": "OTHER", "ShardId": shard},
                        {"Type": "CHILD_SHARDS", "ShardId": "shard" * 7}):
            refuse("ValidationException", "", "DescribeStream", StreamArn=arn, ShardFilter=members)
        again = [self.ask("GetRecords", ShardIterator=iterator)["Records"] for _ in range(2)]
        self.assertEqual(again[0], again[1])  # the next iterators tell when each was asked for

    def test_splits(self):
        client = self.client()
        client.create(self.table, StreamSpecification=BOTH)
        consumer = self.consumer()
        for round_number in range(3):
            for key in range(20):
                client.put(self.table, pk=f"k{key}", v=str(round_number))
            shards = len(consumer.shards())
            self.split()
            wait_until("there are children", lambda: len(consumer.shards()) > shards)
        for key, told in changes(consumer.drain()).items():
            self.assertEqual(told, [("INSERT", None, "0"), ("MODIFY", "0", "1"), ("MODIFY", "1", "2")], key)
        shards = consumer.shards()
        closed = [s["ShardId"] for s in shards if "EndingSequenceNumber" in s["SequenceNumberRange"]]
        children = {s["ShardId"]: s["ParentShardId"] for s in shards if "ParentShardId" in s}
        self.assertEqual(sorted(closed), sorted(children.values()))
        for parent in closed:
            found = self.ask("DescribeStream", StreamArn=consumer.arn, ShardFilter={
                "Type": "CHILD_SHARDS", "ShardId": parent})["StreamDescription"]["Shards"]
            self.assertEqual([children[s["ShardId"]] for s in found], [parent])

    def test_the_number_before_a_shards_start_stands_for_that_start(self):
        client = self.client()
        client.create(self.table, StreamSpecification=BOTH)
        consumer = self.consumer()
        parents = len(consumer.shards())
        for key in range(40):
            client.put(self.table, pk=f"k{key}")
            if key == 20:
                self.split()
                wait_until("there are children", lambda: len(consumer.shards()) > parents)

        def read(shard, kind, number):
            iterator = self.ask("GetShardIterator", StreamArn=consumer.arn, ShardId=shard["ShardId"],
                                ShardIteratorType=f"{kind}_SEQUENCE_NUMBER", SequenceNumber=f"{number:021}")
            return self.ask("GetRecords", **iterator)["Records"]

        records = 0
        for shard in consumer.shards():
            start = int(shard["SequenceNumberRange"]["StartingSequenceNumber"])
            whole = read(shard, "AT", start)
            self.assertEqual([read(shard, kind, start - 1) for kind in ("AT", "AFTER")], [whole, whole])
            self.refused("ValidationException", "SequenceNumber", read, shard, "AFTER", start - 2)
            records += len(whole)
        self.assertEqual(records, 40)

    def test_pages(self):
        client = self.client()
        client.create(self.table, StreamSpecification=BOTH)
        for number in range(12):
            client.put(self.table, pk="large", v=str(number), fill="x" * 200000)
        consumer = self.consumer()
        for shard in consumer.shards():
            page = consumer.client.get_records(ShardIterator=consumer.iterator(shard["ShardId"]))
            self.assertLessEqual(sum(r["dynamodb"]["SizeBytes"] for r in page["Records"]), 1 << 20)
        self.assertEqual([told[2] for told in changes(consumer.drain())["large"]],
                         [str(number) for number in range(12)])

    def test_time_passes(self):
        client = self.client(EUROPE)
        client.create(self.table, StreamSpecification=BOTH)
        client.put(self.table, pk="a", v="1")
        consumer = self.consumer(EUROPE)
        self.assertEqual(len(consumer.drain()), 1)
        shard, number = next(iter(consumer.last.items()))
        at = {"StreamArn": consumer.arn, "ShardId": shard, "ShardIteratorType": "AT_SEQUENCE_NUMBER",
              "SequenceNumber": number}
        iterator = consumer.client.get_shard_iterator(**at)["ShardIterator"]
        self.addCleanup(self.cluster.set_clock, EUROPE, 0)

        def refused(name, function, **members):
            with self.assertRaises(ClientError) as caught:
                function(**members)
            self.assertEqual(caught.exception.response["Error"]["Code"], name)
            return caught.exception.response["Error"]["Message"]

        self.cluster.set_clock(EUROPE, HOUR_MS)
        self.assertEqual(refused("ExpiredIteratorException", consumer.client.get_records, ShardIterator=iterator),
                         "The provided iterator exceeds the maximum age allowed.")
        self.cluster.set_clock(EUROPE, 25 * HOUR_MS)
        wait_until("the record is removed", lambda: not self.consumer(EUROPE).drain())
        self.assertEqual(refused("TrimmedDataAccessException", consumer.client.get_shard_iterator, **at),
                         "The data you are trying to access has been trimmed.")
        client.put(self.table, pk="a", v="2")
        self.assertEqual(changes(self.consumer(EUROPE).drain()), {"a": [("MODIFY", "1", "2")]})

    def test_global_table(self):
        self.cluster.make_global(self.table)
        usa, europe = self.client(USA), self.client(EUROPE)
        for client in (usa, europe):
            self.assertEqual(client.describe(self.table)["StreamSpecification"], BOTH)
            self.refused("ValidationException", INVALID + "Disabling Stream is not allowed for a Global Table replica.",
                         client.call, "UpdateTable", TableName=self.table,
                         StreamSpecification={"StreamEnabled": False})
        usa.put(self.table, pk="usa", v="1")
        europe.put(self.table, pk="europe", v="1")
        self.cluster.wait_converged(self.table)
        usa.delete(self.table, pk="europe")
        self.cluster.wait_converged(self.table)
        told = {"usa": [("INSERT", None, "1")], "europe": [("INSERT", None, "1"), ("REMOVE", "1", None)]}
        seen = {region: self.consumer(region).drain() for region in self.regions}
        for region, records in seen.items():
            self.assertEqual(changes(records), told, region)
            self.assertEqual({r["awsRegion"] for r in records}, {region})
        self.assertFalse({r["eventID"] for r in seen[USA]} & {r["eventID"] for r in seen[EUROPE]})

    def test_a_refill_gives_no_records(self):
        self.cluster.make_global(self.table)
        for region in self.regions:
            self.client(region).put(self.table, pk=region, v="1")
        self.cluster.wait_converged(self.table)
        for verb in ("wipe", "restart"):
            self.cluster.command("region", verb, EUROPE)
        self.cluster.wait_members(self.table, self.regions)
        self.client(USA).put(self.table, pk="new", v="1")
        self.cluster.wait_converged(self.table)
        self.assertEqual(changes(self.consumer(EUROPE).drain()), {"new": [("INSERT", None, "1")]})


class Writer(threading.Thread):
    """Puts items with numbers that it never uses again; remembers which were acknowledged."""

    def __init__(self, test, region, name):
        super().__init__(daemon=True)
        self.client, self.table, self.name_of_key = test.client(region, timeout=20), test.table, name
        self.acknowledged, self.unknown, self.over, self.trouble = [], set(), False, None

    def run(self):
        number = 0
        try:
            while not self.over:
                number += 1
                v = f"{self.name_of_key}-{number}"
                try:
                    self.client.put(self.table, pk=f"{self.name_of_key}-{number % 7}", v=v)
                    self.acknowledged.append(v)
                except (Unknown, ApiError) as error:
                    if isinstance(error, ApiError) and error.status < 500:
                        raise
                    self.unknown.add(v)
                    time.sleep(0.01)  # the Region is down: do not spin on refused connections
        except Exception as error:  # pylint: disable=broad-except
            self.trouble = error
        finally:
            self.client.close()


@unittest.skipUnless(boto3, "boto3 is not installed (python3-boto3)")
class Killed(StreamsTest):
    regions = (USA, EUROPE)

    def test_exactly_once(self):
        """Writers in both Regions, a consumer in each, Regions killed and streams split between them."""
        print(f"seed {SEED}: {KILLS} kills")
        rng = random.Random(SEED)
        self.cluster.make_global(self.table)
        consumers = {region: self.consumer(region) for region in self.regions}
        writers = [Writer(self, region, f"{region}-{n}") for region in self.regions for n in range(2)]
        for writer in writers:
            writer.start()
        done = lambda: sum(len(writer.acknowledged) for writer in writers)
        try:
            for _ in range(KILLS):
                victim, goal = rng.choice(self.regions), done() + rng.randrange(100, 400)
                self.read_until(consumers, lambda: done() >= goal)
                self.split(rng.choice(self.regions))
                self.cluster.command("region", "kill", victim)
                self.cluster.command("region", "restart", victim)
                wait_until(f"{victim} serves", lambda: self.cluster.region_status(victim)["ready"])
        finally:
            for writer in writers:
                writer.over = True
            for writer in writers:
                writer.join(60)
        self.assertEqual([writer.trouble for writer in writers], [None] * len(writers))
        self.cluster.wait_converged(self.table)
        for region, consumer in consumers.items():
            self.check(region, consumer.drain(), writers)
            self.check(region, self.consumer(region).drain(), writers)  # another one, from the beginning
        print(f"{done()} acknowledged writes, {sum(len(w.unknown) for w in writers)} unanswered")

    def read_until(self, consumers, condition):
        def met():
            for consumer in consumers.values():
                try:
                    consumer.poll()
                except (BotoCoreError, ClientError):
                    consumer.iterators.clear()  # the Region was away: on from the last number
            return condition()
        wait_until("the writers go on", met)

    def check(self, region, records, writers):
        seen, images = [], {}
        for record in records:
            change = record["dynamodb"]
            key = change["Keys"]["pk"]["S"]
            self.assertEqual(change.get("OldImage"), images.get(key), f"{region}: not what was there before")
            images[key] = change["NewImage"]
            seen.append(change["NewImage"]["v"]["S"])
        self.assertEqual(len(seen), len(set(seen)), f"{region}: a write is there twice")
        expected = {v for writer in writers for v in writer.acknowledged}
        possible = expected | {v for writer in writers for v in writer.unknown}
        self.assertEqual(expected - set(seen), set(), f"{region}: acknowledged writes are missing")
        self.assertEqual(set(seen) - possible, set(), region)


@unittest.skipUnless(boto3, "boto3 is not installed (python3-boto3)")
class Strong(StreamsTest):
    regions = REGIONS

    def test_equal_records_in_equal_order(self):
        self.cluster.make_strong(self.table)
        for region in self.regions:  # each for itself
            self.assertNotIn("StreamSpecification", self.client(region).describe(self.table))
            self.client(region).call("UpdateTable", TableName=self.table, StreamSpecification=BOTH)
        for number in range(30):
            self.client(self.regions[number % 3]).put(self.table, pk=f"k{number % 5}", v=str(number))
        told = []
        for region in self.regions:
            consumer = self.consumer(region)
            wait_until("all writes are there", lambda: len(consumer.drain()) == 30)
            told.append(changes(consumer.records))
        self.assertEqual(told[0], told[1])
        self.assertEqual(told[0], told[2])
        self.client().call("UpdateTable", TableName=self.table, StreamSpecification={"StreamEnabled": False})
        self.assertIn("StreamSpecification", self.client(EUROPE).describe(self.table))


if __name__ == "__main__":
    main()
