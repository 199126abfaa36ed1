# SPDX-License-Identifier: Apache-2.0
"""The base of the tests of DynamoDB Streams, with a consumer on boto3."""

from lib.cluster import USA, ClusterTest
from lib.sessions import needs_boto3, new_session

BOTH = {"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"}


class Consumer:
    """Reads a stream as Lambda and the Kinesis adapter do: all shards without an unread parent at once, each
    to its end, then its children. It keeps the last sequence number of each shard, and begins there again
    when the Region was away."""

    def __init__(self, client, arn):
        self.client, self.arn = client, arn
        self.records, self.last, self.ended, self.iterators = [], {}, set(), {}

    def shards(self):
        found, more = [], {}
        while True:
            page = self.client.describe_stream(StreamArn=self.arn, Limit=3, **more)["StreamDescription"]
            found += page["Shards"]
            if "LastEvaluatedShardId" not in page:
                return found
            more = {"ExclusiveStartShardId": page["LastEvaluatedShardId"]}

    def iterator(self, shard):
        if shard in self.last:
            return self.client.get_shard_iterator(
                StreamArn=self.arn, ShardId=shard, ShardIteratorType="AFTER_SEQUENCE_NUMBER",
                SequenceNumber=self.last[shard])["ShardIterator"]
        return self.client.get_shard_iterator(
            StreamArn=self.arn, ShardId=shard, ShardIteratorType="TRIM_HORIZON")["ShardIterator"]

    def poll(self):
        """One round over the shards that may be read; how many records came."""
        shards, before = self.shards(), len(self.records)
        present = {shard["ShardId"] for shard in shards}
        for shard in shards:
            name, parent = shard["ShardId"], shard.get("ParentShardId")
            if name in self.ended or (parent in present and parent not in self.ended):
                continue
            self.read(name)
        return len(self.records) - before

    def read(self, name):
        if name not in self.iterators:
            self.iterators[name] = self.iterator(name)
        page = self.client.get_records(ShardIterator=self.iterators[name], Limit=50)
        for record in page["Records"]:
            number = record["dynamodb"]["SequenceNumber"]
            assert int(number) > int(self.last.get(name, "0")), "the numbers of a shard must rise"
            self.last[name] = number
            self.records.append(record)
        if "NextShardIterator" in page:
            self.iterators[name] = page["NextShardIterator"]
        else:
            self.ended.add(name)

    def drain(self):
        """All that is there now. An empty answer is no end, so it asks once more."""
        empty = 0
        while empty < 2:
            empty = 0 if self.poll() else empty + 1
        return self.records


@needs_boto3
class StreamsTest(ClusterTest):
    def streams(self, region=USA):
        from botocore.config import Config
        # The front door tells Regions apart by what the client signs, as AWS's endpoints would by name.
        return new_session().client(
            "dynamodbstreams", region_name=region, endpoint_url=self.cluster.endpoint(),
            config=Config(retries={"total_max_attempts": 1}, connect_timeout=5, read_timeout=20))

    def arn(self, region=USA, table=None):
        return self.client(region).describe(table or self.table)["LatestStreamArn"]

    def consumer(self, region=USA, arn=None):
        return Consumer(self.streams(region), arn or self.arn(region))

    def ask(self, operation, **members):
        return self.client().call("DynamoDBStreams_20120810." + operation, **members)

    def split(self, region=USA, table=None):
        status, _, content = self.client(region).http(
            "PUT", "/tidemark/stream-split", f'{{"table": "{table or self.table}"}}',
            {"Content-Type": "application/json"})
        self.assertEqual(status, 200, content)
