#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The AWS CLI, unchanged but for the endpoint: a global table over two Regions and over three, operations
on items, 5,000 items page by page, indexes, transactions, streams, expiry and tags."""

import json
import tempfile
import time

from lib.aws_cli import CliTest, CommandFailed
from lib.cluster import EUROPE, JAPAN, REGIONS, USA, item, main, wait_until

ITEMS = 5000


class Cli(CliTest):
    def make(self, regions, attributes=(), **options):
        self.aws(regions[0], "create-table", "--attribute-definitions",
                 "AttributeName=pk,AttributeType=S", "AttributeName=sk,AttributeType=S", *attributes,
                 "--key-schema", "AttributeName=pk,KeyType=HASH", "AttributeName=sk,KeyType=RANGE",
                 table_name=self.table, billing_mode="PAY_PER_REQUEST", **options)
        wait_until("the table serves", lambda: self.client(regions[0]).describe(self.table)["TableStatus"] == "ACTIVE")
        for region in regions[1:]:
            self.aws(regions[0], "update-table", table_name=self.table,
                     replica_updates=[{"Create": {"RegionName": region}}])
            self.cluster.wait_members(self.table, regions[:regions.index(region) + 1])

    def test_two_regions(self):
        self.global_table((USA, EUROPE))

    def test_three_regions(self):
        self.global_table(REGIONS)

    def global_table(self, regions):
        home = regions[0]
        self.make(regions)
        self.aws(home, "wait", "table-exists", table_name=self.table)
        shown = self.aws(regions[-1], "describe-table", table_name=self.table)["Table"]
        self.assertEqual({r["RegionName"] for r in shown["Replicas"]}, set(regions[:-1]))
        self.aws(home, "put-item", table_name=self.table, item=item(pk="hello", sk="1", v=1))
        for region in regions[1:]:
            wait_until(f"{region} has it", lambda: self.aws(
                region, "get-item", table_name=self.table, key=item(pk="hello", sk="1")).get("Item") ==
                item(pk="hello", sk="1", v=1))
        self.every_operation(home)
        for region in regions[1:]:
            self.aws(home, "update-table", table_name=self.table,
                     replica_updates=[{"Delete": {"RegionName": region}}])
            self.aws(region, "wait", "table-not-exists", table_name=self.table)
            wait_until("it is no member", lambda: region not in {
                r["RegionName"] for r in self.client(home).describe(self.table).get("Replicas", [])})
        self.aws(home, "delete-table", table_name=self.table)
        self.aws(home, "wait", "table-not-exists", table_name=self.table)

    def every_operation(self, home):
        aws = lambda command, *arguments, **options: self.aws(home, command, *arguments, **options)
        self.assertIn(self.table, aws("list-tables")["TableNames"])
        self.assertGreater(aws("describe-limits")["AccountMaxWriteCapacityUnits"], 0)
        self.assertTrue(aws("describe-endpoints")["Endpoints"])
        key = item(pk="k", sk="1")
        changed = aws("update-item", table_name=self.table, key=key, return_values="ALL_NEW",
                      update_expression="SET #c = if_not_exists(#c, :zero) + :one, l = :l",
                      expression_attribute_names={"#c": "count"},
                      expression_attribute_values={":zero": {"N": "0"}, ":one": {"N": "1"},
                                                   ":l": {"L": [{"S": "a"}, {"NULL": True}]}})
        self.assertEqual(changed["Attributes"]["count"], {"N": "1"})
        with self.assertRaisesRegex(CommandFailed, "ConditionalCheckFailedException"):
            aws("put-item", table_name=self.table, item=key,
                condition_expression="attribute_not_exists(pk)")
        with self.assertRaisesRegex(CommandFailed, "ResourceNotFoundException"):
            aws("describe-table", table_name="nowhere")
        aws("batch-write-item", request_items={self.table: [
            {"PutRequest": {"Item": item(pk="batch", sk=f"{n:02}", even=n % 2 == 0)}} for n in range(25)]})
        got = aws("batch-get-item", request_items={self.table: {
            "Keys": [item(pk="batch", sk=sk) for sk in ("00", "24", "99")]}})
        self.assertEqual(len(got["Responses"][self.table]), 2)
        found = aws("query", "--no-scan-index-forward", table_name=self.table,
                    key_condition_expression="pk = :p AND begins_with(sk, :s)",
                    filter_expression="even = :t", projection_expression="sk",
                    expression_attribute_values={":p": {"S": "batch"}, ":s": {"S": "1"},
                                                 ":t": {"BOOL": True}})
        self.assertEqual([i["sk"]["S"] for i in found["Items"]], ["18", "16", "14", "12", "10"])
        counts = [aws("scan", table_name=self.table, select="COUNT", segment=str(s),
                      total_segments="2", return_consumed_capacity="TOTAL")["Count"] for s in range(2)]
        self.assertEqual(sum(counts), 27)
        gone = aws("delete-item", table_name=self.table, key=key, return_values="ALL_OLD")
        self.assertEqual(gone["Attributes"]["count"], {"N": "1"})
        self.assertEqual(aws("get-item", "--consistent-read", table_name=self.table, key=key), {})

    def test_five_thousand_items_page_by_page(self):
        self.cluster.make_global(self.table, (USA, JAPAN), sort=True)
        # A process per 25 items would measure Python's start: the CLI writes the first batch from a
        # file, as its users do, and the rest are put by the test's own client.
        batch = lambda first: {self.table: [{"PutRequest": {"Item": item(
            pk=f"p{n % 2}", sk=f"{n:05}", pad="x" * 600)}} for n in range(first, first + 25)]}
        with tempfile.NamedTemporaryFile("w", suffix=".json") as file:
            json.dump(batch(0), file)
            file.flush()
            self.aws(USA, "batch-write-item", request_items="file://" + file.name)
        for first in range(25, ITEMS, 25):
            answer = self.client(USA).call("BatchWriteItem", RequestItems=batch(first))
            self.assertEqual(answer["UnprocessedItems"], {})
        scanned = self.aws(USA, "scan", table_name=self.table, projection_expression="sk")
        self.assertEqual((scanned["Count"], len({i["sk"]["S"] for i in scanned["Items"]})),
                         (ITEMS, ITEMS))
        queried = self.aws(USA, "query", "--page-size", "500", table_name=self.table,
                           key_condition_expression="pk = :p", projection_expression="sk",
                           expression_attribute_values={":p": {"S": "p1"}})
        self.assertEqual([i["sk"]["S"] for i in queried["Items"]],
                         [f"{n:05}" for n in range(1, ITEMS, 2)])
        # By hand, with the token that the CLI gives: it wraps LastEvaluatedKey.
        seen, token = 0, []
        while True:
            page = self.aws(USA, "scan", "--max-items", "2000", *token, table_name=self.table,
                            projection_expression="sk")
            seen += len(page["Items"])
            if "NextToken" not in page:
                break
            token = ["--starting-token", page["NextToken"]]
        self.assertEqual(seen, ITEMS)
        self.assertEqual(len(self.cluster.wait_converged(self.table, (USA, JAPAN))), ITEMS)
        self.assertEqual(self.aws(JAPAN, "scan", table_name=self.table, select="COUNT")["Count"], ITEMS)

    def test_indexes(self):
        regions = (USA, EUROPE)
        self.make(regions, ["AttributeName=city,AttributeType=S", "AttributeName=age,AttributeType=N"],
                  global_secondary_indexes="IndexName=by-city,KeySchema=[{AttributeName=city,KeyType=HASH},"
                  "{AttributeName=age,KeyType=RANGE}],Projection={ProjectionType=KEYS_ONLY}",
                  local_secondary_indexes="IndexName=by-age,KeySchema=[{AttributeName=pk,KeyType=HASH},"
                  "{AttributeName=age,KeyType=RANGE}],Projection={ProjectionType=ALL}")
        self.aws(USA, "batch-write-item", request_items={self.table: [{"PutRequest": {"Item": item(
            pk="p", sk=f"{n:02}", age=50 - n, **({"city": "Oslo"} if n % 5 == 0 else {}))}} for n in range(20)]})
        for region in regions:
            # The test's own client waits, for a start of the CLI takes a second.
            wait_until(f"the index of {region} holds four", lambda: self.client(
                region).call("Scan", TableName=self.table, IndexName="by-city")["Count"] == 4)
            self.assertEqual([
                i["sk"]["S"] for i in self.aws(
                    region, "query", "--page-size", "1", table_name=self.table, index_name="by-city",
                    key_condition_expression="city = :c AND age < :a",
                    expression_attribute_values={":c": {"S": "Oslo"}, ":a": {"N": "50"}})["Items"]],
                ["15", "10", "05"])
        youngest = self.aws(USA, "query", "--consistent-read", "--max-items", "2", table_name=self.table,
                            index_name="by-age", key_condition_expression="pk = :p",
                            expression_attribute_values={":p": {"S": "p"}})
        self.assertEqual([i["sk"]["S"] for i in youngest["Items"]], ["19", "18"])
        shown = lambda region: {i["IndexName"]: i["IndexStatus"] for i in self.client(
            region).describe(self.table).get("GlobalSecondaryIndexes", [])}
        self.aws(USA, "update-table", "--attribute-definitions", "AttributeName=sk,AttributeType=S",
                 table_name=self.table, global_secondary_index_updates=[{"Create": {
                     "IndexName": "by-sk", "KeySchema": [{"AttributeName": "sk", "KeyType": "HASH"}],
                     "Projection": {"ProjectionType": "ALL"}}}])
        wait_until("the new index serves in the other Region", lambda: shown(EUROPE).get("by-sk") == "ACTIVE")
        self.assertEqual(self.aws(EUROPE, "scan", table_name=self.table, index_name="by-sk",
                                  select="COUNT")["Count"], 20)
        wait_until("the new index serves", lambda: shown(USA).get("by-sk") == "ACTIVE")
        self.aws(USA, "update-table", table_name=self.table,
                 global_secondary_index_updates=[{"Delete": {"IndexName": "by-sk"}}])
        wait_until("the index has left the other Region", lambda: shown(EUROPE) == {"by-city": "ACTIVE"})

    def test_transactions(self):
        self.cluster.make_global(self.table, (USA, EUROPE), sort=True)
        new = lambda sk: {"Put": {"TableName": self.table, "Item": item(pk="order", sk=sk),
                                  "ConditionExpression": "attribute_not_exists(pk)"}}
        self.aws(USA, "transact-write-items", transact_items=[new("1"), new("2")])
        with self.assertRaisesRegex(CommandFailed, r"TransactionCanceledException.*\[None, ConditionalCheckFailed\]"):
            self.aws(USA, "transact-write-items", transact_items=[new("3"), new("2")])
        read = self.aws(USA, "transact-get-items", transact_items=[
            {"Get": {"TableName": self.table, "Key": item(pk="order", sk=sk)}} for sk in "123"])
        self.assertEqual(read["Responses"], [{"Item": item(pk="order", sk="1")},
                                             {"Item": item(pk="order", sk="2")}, {}])
        wait_until("both orders are in the other Region", lambda: len(self.client(EUROPE).scan(self.table)) == 2)

    def test_streams(self):
        self.make((USA,), stream_specification="StreamEnabled=true,StreamViewType=NEW_AND_OLD_IMAGES")
        for n in range(20):  # so that no shard is empty
            self.client(USA).put(self.table, pk=f"p{n}", sk="1", v=n)
        streams = lambda command, **options: self.aws(USA, command, service="dynamodbstreams", **options)
        arn = streams("list-streams", table_name=self.table)["Streams"][0]["StreamArn"]
        shard = streams("describe-stream", stream_arn=arn)["StreamDescription"]["Shards"][0]["ShardId"]
        iterator = streams("get-shard-iterator", stream_arn=arn, shard_id=shard,
                           shard_iterator_type="TRIM_HORIZON")["ShardIterator"]
        records = streams("get-records", shard_iterator=iterator)["Records"]
        self.assertEqual({r["eventName"] for r in records}, {"INSERT"})
        for record in records:
            image = record["dynamodb"]["NewImage"]
            self.assertEqual(image["pk"]["S"], "p" + image["v"]["N"])

    def test_expiry(self):
        self.cluster.make_global(self.table, (USA, EUROPE), sort=True)
        self.aws(USA, "update-time-to-live", table_name=self.table,
                 time_to_live_specification="Enabled=true,AttributeName=until")
        wait_until("the other Region knows of it", lambda: self.aws(
            EUROPE, "describe-time-to-live", table_name=self.table)["TimeToLiveDescription"] ==
            {"TimeToLiveStatus": "ENABLED", "AttributeName": "until"})
        now = int(time.time())
        for sk, until in (("old", now - 60), ("new", now + 3600)):
            self.client(USA).put(self.table, pk="p", sk=sk, until=until)
        for region in (USA, EUROPE):
            wait_until(f"only the old item has left {region}", lambda: [
                i["sk"]["S"] for i in self.client(region).scan(self.table)] == ["new"])

    def test_tags(self):
        self.make((USA,), tags="Key=team,Value=shop")
        arn = self.aws(USA, "describe-table", table_name=self.table)["Table"]["TableArn"]
        self.aws(USA, "tag-resource", "--tags", "Key=stage,Value=test", resource_arn=arn)
        self.aws(USA, "untag-resource", "--tag-keys", "team", resource_arn=arn)
        wait_until("the tags have changed", lambda: self.aws(
            USA, "list-tags-of-resource", resource_arn=arn)["Tags"] == [{"Key": "stage", "Value": "test"}])


if __name__ == "__main__":
    main()
