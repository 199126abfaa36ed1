#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Kinesis and the destinations of tables, with @aws-sdk/client-kinesis and the AWS CLI."""

import base64
import hashlib
import http.server
import json
import os
import shutil
import subprocess
import tempfile
import threading
import unittest

from aws_call import SCHEMA, ServiceTest
from cluster import DEADLINE, EUROPE, REGIONS, USA, Cluster, authorization, item, main, wait_until

SHARD = "shardId-000000000000"


def arn(region=USA, name="changes"):
    return f"arn:aws:kinesis:{region}:000000000000:stream/{name}"


def keys(changes):
    return [int(change["dynamodb"]["Keys"]["pk"]["S"]) for change in changes]


class StreamTest(ServiceTest):
    service = "Kinesis"

    def destination(self, verb, region=USA, stream=None):
        return self.client(region).call(f"{verb}KinesisStreamingDestination", TableName=self.table,
                                        StreamArn=stream or arn(region))

    def connect(self, region=USA, **members):
        self.call("createStream", region, StreamName="changes", **members)
        wait_until("it is enabled", lambda: self.destination("Enable", region))

    def write(self, numbers, **more):
        for at in range(0, len(numbers), 25):
            answer = self.client().call("BatchWriteItem", RequestItems={self.table: [
                {"PutRequest": {"Item": item(pk=str(number), **more)}} for number in numbers[at:at + 25]]})
            self.assertFalse(answer["UnprocessedItems"])

    def iterator(self, kind="TRIM_HORIZON", region=USA, shard=SHARD, **more):
        return self.call("getShardIterator", region, StreamARN=arn(region), ShardId=shard, ShardIteratorType=kind,
                         **more)["ShardIterator"]

    def read(self, kind="TRIM_HORIZON", region=USA, **more):
        return self.call("getRecords", region, ShardIterator=self.iterator(kind, region, **more))["Records"]

    def changes(self, count, region=USA):
        shards = self.call("listShards", region, StreamARN=arn(region))["Shards"]

        def enough():
            found = [record for shard in shards for record in self.read(region=region, shard=shard["ShardId"])]
            return len(found) >= count and found
        return [json.loads(record["Data"]) for record in wait_until(f"{region} has {count}", enough, poll=0.1)]


class Streams(StreamTest):
    def test_a_dead_region_may_have_a_destination_that_was_never_read(self):
        self.call("createStream", StreamName="changes")
        self.cluster.command("region", "kill", USA)
        status = self.shown("status")
        self.cluster.command("region", "restart", USA)
        self.assertIn("waiting for Kinesis there is unknown", status)

    def test_each_replica_sends_every_change_that_it_sees(self):
        self.cluster.make_global(self.table, (USA, EUROPE))
        self.connect()
        self.connect(EUROPE)
        self.write(range(1000))
        for region in USA, EUROPE:
            self.assertEqual(sorted(keys(self.changes(1000, region))), list(range(1000)))
        self.cluster.cut(USA, EUROPE)
        for version in 1, 2, 3:
            self.write(range(10), v=version)
        self.restart(USA)
        self.assertEqual(len({change["eventID"] for change in self.changes(1030)}), 1030)
        self.assertEqual(len(self.changes(1000, EUROPE)), 1000)
        self.cluster.heal(USA, EUROPE)
        wait_until("the last changes arrive", lambda: sum(
            change["dynamodb"]["NewImage"].get("v") == {"N": "3"} for change in self.changes(1010, EUROPE)) == 10)
        self.assertIn(f"in {USA} has sent 1030 changes", self.shown("report", "--out", self.file({})))

    def test_a_report_counts_the_latest_changes(self):
        self.client().create(self.table)
        self.connect()
        for count in range(1, 6):
            self.write([count])
            self.assertIn(f"has sent {count} change", self.shown("report", "--out", self.file({})))

    def test_states_and_their_texts(self):
        self.client().create(self.table)
        self.refused("ValidationException", "Table is not in a valid state to enable Kinesis Streaming Destination: "
                     "KinesisStreamingDestination must be ACTIVE to perform DISABLE operation.",
                     self.destination, "Disable")
        self.refused("ValidationException", "StreamArn", self.destination, "Enable", stream="x" * 40)
        for stream in arn(name="absent"), arn(EUROPE):
            self.assertEqual(self.destination("Enable", stream=stream)["DestinationStatus"], "ENABLING")
        self.connect(ShardCount=1)
        self.refused("ValidationException", "EnableKinesisStreamingDestination must be DISABLED or ENABLE_FAILED to "
                     "perform ENABLE operation.", self.destination, "Enable")
        self.write([1])
        self.destination("Disable")
        self.write([2])
        self.destination("Enable")
        self.write([3])
        self.assertEqual(keys(self.changes(2)), [1, 3])
        self.call("deleteStream", StreamName="changes")
        self.write([4])
        wait_until("the loss shows", lambda: "Lost because the stream was deleted: 1." in self.shown("status"))
        self.assertEqual([(entry["DestinationStatus"], entry.get("DestinationStatusDescription"))
                          for entry in self.destination("Describe")["KinesisDataStreamDestinations"]], [
            ("ACTIVE", None),
            ("ENABLE_FAILED", "The kinesis Arn used to enable kinesis replication belongs to a stream which is not in "
                              "the current region"),
            ("ENABLE_FAILED", "User does not have a permission to use kinesis stream")])

    def test_a_template_and_the_form_of_a_record(self):
        self.load(changes=("Kinesis::Stream", {"ShardCount": 1}), orders=("DynamoDB::GlobalTable", {
            **SCHEMA, "Replicas": [{"Region": USA, "KinesisStreamSpecification": {
                "StreamArn": {"Fn::GetAtt": "changes.Arn"}, "ApproximateCreationDateTimePrecision": "MICROSECOND"}}]}))
        image = {"B": {"B": "AQ=="}, "BS": {"BS": ["AQ==", "Ag=="]}, **item(pk="1", t='{"B":"\0"}')}
        self.client().call("PutItem", TableName=self.table, Item=image)
        self.client().delete(self.table, pk="1")
        change = self.changes(2)[1]
        self.assertRegex(f'{change.pop("eventID")} {change["dynamodb"].pop("ApproximateCreationDateTime")} '
                         f'{change["dynamodb"].pop("SizeBytes")} {self.read()[0]["PartitionKey"]}',
                         r"^[0-9a-f-]{36} \d{16} 2\d [0-9A-F]{32}$")
        self.assertEqual(change, {
            "awsRegion": USA, "eventName": "REMOVE", "userIdentity": None, "recordFormat": "application/json",
            "tableName": self.table, "eventSource": "aws:dynamodb", "dynamodb": {
                "ApproximateCreationDateTimePrecision": "MICROSECOND", "Keys": item(pk="1"),
                "OldImage": {**image, "B": {"B": "QVE9PQ=="}, "BS": {"BS": ["QVE9PQ==", "QWc9PQ=="]}}}})

    def test_the_fault_repeats_and_swaps(self):
        self.client().create(self.table)
        self.connect(ShardCount=1)
        with self.helper.fault("kinesis.duplicate", region=USA, table=self.table):
            self.write(range(25))
            found = keys(self.changes(50))
        self.assertEqual(sorted(found), sorted(2 * list(range(25))))
        self.assertTrue(any(a == d != b == c for a, b, c, d in zip(found, found[1:], found[2:], found[3:])), found)
        self.write([25])
        self.assertEqual(len(self.changes(51)), 51)

    def test_positions(self):
        for region in USA, EUROPE:
            self.call("createStream", region, StreamName="changes", ShardCount=3)
        page = self.call("listShards", StreamName="changes", MaxResults=2)
        shards = page["Shards"] + self.call("listShards", NextToken=page["NextToken"])["Shards"]
        self.assertEqual([int(shard["HashKeyRange"]["EndingHashKey"]) + 1 for shard in shards],
                         [2**128 // 3, 2**128 // 3 * 2, 2**128])
        results = self.call("putRecords", EUROPE, StreamName="changes",
                            Records=[{"PartitionKey": key, "Data": ""} for key in "abcdefgh"])["Records"]
        self.assertEqual([int(result["ShardId"][-1]) for result in results],
                         [int(hashlib.md5(key.encode()).hexdigest(), 16) * 3 >> 128 for key in "abcdefgh"])

        def put(data):
            return self.call("putRecord", StreamARN=arn(), PartitionKey="k", ExplicitHashKey="0", Data=data)
        first, latest = {"StartingSequenceNumber": put("a")["SequenceNumber"]}, self.iterator("LATEST")
        self.cluster.command("clock", "offset", USA, "60s")
        put("b")
        both = self.read("AT_SEQUENCE_NUMBER", **first)
        self.assertEqual([record["Data"] for record in both], ["a", "b"])
        self.assertEqual(self.read("AFTER_SEQUENCE_NUMBER", **first), both[1:])
        self.assertEqual(self.read("AT_TIMESTAMP", Timestamp=both[1]["ApproximateArrivalTimestamp"]), both[1:])
        self.assertEqual(self.call("getRecords", ShardIterator=latest)["Records"], both[1:])
        self.refused("InvalidArgumentException", "did not come from", self.read, "AT_SEQUENCE_NUMBER", EUROPE, **first)
        self.refused("InvalidArgumentException", "ShardIterator", self.call, "getRecords", ShardIterator="1+2")
        self.cluster.command("clock", "offset", USA, "25h")
        self.refused("ExpiredIteratorException", "expired", self.call, "getRecords", ShardIterator=latest)
        self.assertEqual(self.read(), [])

    def test_cbor(self):
        def send(operation, **members):
            def string(value):
                raw = value if isinstance(value, bytes) else value.encode()
                return bytes([0x58 if raw is value else 0x78, len(raw)]) + raw
            body = b"\xbf" + b"".join(string(name) + string(value) for name, value in members.items()) + b"\xff"
            return self.client().raw(f"Kinesis_20131202.{operation}", body, {
                "Content-Type": "application/x-amz-cbor-1.1",
                "Authorization": authorization(USA).replace("dynamodb", "kinesis")})[2]
        self.call("createStream", StreamName="changes", ShardCount=1)
        send("PutRecord", StreamName="changes", PartitionKey="k", Data=b"\0hi!")
        self.assertEqual(self.read()[0]["Data"], "\0hi!")
        self.assertRegex(send("GetRecords", ShardIterator=self.iterator()),
                         b"(?s)Timestamp\xc1\x1b\0\0[\1-\3].{5}dDataD\0hi!")


class Wipe(StreamTest):
    def test_the_table_returns_without_its_destination(self):
        self.cluster.make_global(self.table, (USA, EUROPE))
        self.connect(EUROPE)
        self.write([1])
        self.changes(1, EUROPE)
        for verb in "wipe", "restart":
            self.cluster.command("region", verb, EUROPE)
        wait_until("the item is back", lambda: self.client(EUROPE).get(self.table, pk="1"))
        self.assertIn("That destination ended when the table was deleted or the Region lost", self.shown("status"))


class Long(StreamTest):
    def test_a_strong_table_without_a_stream(self):
        self.cluster.make_strong(self.table)
        for region in REGIONS:
            self.connect(region)
        for number in range(0, 1000, 25):
            wait_until("it is written", lambda: not self.write(range(number, number + 25)))
        for region in REGIONS:
            self.assertEqual(sorted(keys(self.changes(1000, region))), list(range(1000)))

    @unittest.skipUnless(shutil.which("aws"), "the AWS CLI is not installed")
    def test_the_aws_cli(self):
        def aws(*words):
            return json.loads(subprocess.run(
                ["aws", *words, "--endpoint-url", self.cluster.endpoint(), "--region", USA, "--output", "json"],
                env={**os.environ, "AWS_ACCESS_KEY_ID": "test", "AWS_SECRET_ACCESS_KEY": "test",
                     "AWS_EC2_METADATA_DISABLED": "true"},
                check=True, stdout=subprocess.PIPE, timeout=2 * DEADLINE).stdout or "{}")
        self.client().create(self.table)
        aws("kinesis", "create-stream", "--stream-name", "changes", "--shard-count", "1")
        aws("dynamodb", "enable-kinesis-streaming-destination", "--table-name", self.table, "--stream-arn", arn())
        self.write(range(1000))
        self.changes(1000)
        self.assertEqual(len(aws("kinesis", "get-records", "--shard-iterator", self.iterator())["Records"]), 1000)

    def test_the_limit_of_memory_is_told(self):
        self.client().create(self.table)
        self.connect()
        self.write(range(150), filler="x" * 400_000)
        wait_until("all are sent", lambda: "has sent 150 changes" in self.shown("status"), poll=0.3)
        self.assertIn("has dropped its oldest records early, 25 in all", self.shown("status"))

    def test_an_outside_server_gets_all_after_it_has_failed(self):
        taken, works, answers = [], threading.Event(), threading.Event()

        class Server(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                answers.wait(DEADLINE)
                request, good = json.loads(self.rfile.read(int(self.headers["Content-Length"]))), works.is_set()
                if good and request["StreamName"] == "changes":
                    taken.extend(json.loads(base64.b64decode(record["Data"])) for record in request["Records"])
                self.wfile.write(b'HTTP/1.0 200 OK\r\n\r\n{"Records": [], "FailedRecordCount": %d}' % (not good))
        server = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Server))
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        setup = {"data": self.enterContext(tempfile.TemporaryDirectory()),
                 "options": ("--kinesis", f"{USA}=http://127.0.0.1:{server.server_port}")}
        with Cluster((USA,), **setup) as self.cluster:
            self.refused("InvalidArgumentException", "--kinesis", self.connect)
            self.client().create(self.table)
            self.destination("Enable")
            self.write(range(1000))
            wait_until("the wait shows", lambda: "wait for an answer of its Kinesis" in self.shown("status"))
            answers.set()
            wait_until("it shows", lambda: "Not delivered yet: 1000. The last PutRecords" in self.shown("status"))
        works.set()
        with Cluster((USA,), **setup) as self.cluster:
            wait_until("all arrive", lambda: "has sent 1000 changes" in self.shown("status"))
            self.assertEqual(sorted(keys(taken)), list(range(1000)))
            works.clear()
            self.write([1000])
            self.cluster.command("clock", "offset", USA, "25h")
            wait_until("the loss shows", lambda: "changes may be missing" in self.shown("status"))
            self.write([1001])
            wait_until("it waits", lambda: "Not delivered yet: 1." in self.shown("status"))
            self.client().call("DeleteTable", TableName=self.table)
            wait_until("its end shows", lambda: "not sent again: " in self.shown("status"))
            self.assertIn("That destination ended", self.shown("status"))


if __name__ == "__main__":
    main()
