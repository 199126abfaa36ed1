#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""boto3 as Debian ships it, unchanged but for the endpoint: a global table over two Regions and over
three, operations on items, 5,000 items page by page, indexes, transactions, streams, expiry and tags."""

import os
import time

from lib.cluster import EUROPE, JAPAN, REGIONS, USA, ClusterTest, main, wait_until
from lib.schemas import definitions, keys
from lib.sessions import new_session

try:
    import boto3
    from boto3.dynamodb.conditions import Attr, Key
    from boto3.dynamodb.types import Binary
    from botocore.exceptions import ClientError
except ImportError:
    boto3 = None

from decimal import Decimal
import unittest

os.environ.update(AWS_ACCESS_KEY_ID="AKIDEXAMPLE", AWS_SECRET_ACCESS_KEY="secret")
ITEMS = 5000


def index(name, *key, **projection):
    return {"IndexName": name, "KeySchema": keys(*key), "Projection": projection or {"ProjectionType": "ALL"}}


@unittest.skipUnless(boto3, "boto3 is not installed (python3-boto3)")
class Boto3(ClusterTest):
    def resource(self, region):
        # The door tells Regions apart by what the client signs, as AWS's endpoints would by name.
        return new_session().resource("dynamodb", region_name=region,
                                      endpoint_url=self.cluster.endpoint())

    def dynamodb(self, region=USA):
        return self.resource(region).meta.client

    def make(self, regions, attributes=(), **members):
        usa = self.dynamodb(regions[0])
        made = usa.create_table(
            TableName=self.table, BillingMode="PAY_PER_REQUEST", AttributeDefinitions=definitions(
                pk="S", sk="N", **dict(attributes)), KeySchema=keys("pk", "sk"), **members)["TableDescription"]
        self.assertEqual(made["TableName"], self.table)
        usa.get_waiter("table_exists").wait(TableName=self.table, WaiterConfig={"Delay": 1})
        for region in regions[1:]:
            shown = usa.update_table(TableName=self.table,
                                     ReplicaUpdates=[{"Create": {"RegionName": region}}])
            self.assertEqual(shown["TableDescription"]["TableStatus"], "UPDATING")
            wait_until(f"{region} is a member", lambda: all(
                r["ReplicaStatus"] == "ACTIVE" for r in self.replicas(usa)) and
                region in {r["RegionName"] for r in self.replicas(usa)})
            self.dynamodb(region).get_waiter("table_exists").wait(
                TableName=self.table, WaiterConfig={"Delay": 1})
        return self.resource(regions[0]).Table(self.table)

    def replicas(self, client):
        return client.describe_table(TableName=self.table)["Table"].get("Replicas", [])

    def test_two_regions(self):
        self.global_table((USA, EUROPE))

    def test_three_regions(self):
        self.global_table(REGIONS)

    def global_table(self, regions):
        table = self.make(regions)
        table.put_item(Item={"pk": "hello", "sk": 1, "text": "from " + regions[0]})
        for region in regions[1:]:
            there = self.resource(region).Table(self.table)
            wait_until(f"{region} has it",
                       lambda: "Item" in there.get_item(Key={"pk": "hello", "sk": 1}))
            there.put_item(Item={"pk": region, "sk": 1})
        for region in regions:
            wait_until(f"{region} has all", lambda: self.resource(region).Table(
                self.table).scan()["Count"] == len(regions))
        self.every_operation(table)
        for region in regions[1:]:
            self.dynamodb(regions[0]).update_table(
                TableName=self.table, ReplicaUpdates=[{"Delete": {"RegionName": region}}])
            self.dynamodb(region).get_waiter("table_not_exists").wait(
                TableName=self.table, WaiterConfig={"Delay": 1})
            wait_until("it is no member", lambda: region not in {
                r["RegionName"] for r in self.replicas(self.dynamodb(regions[0]))})
        table.delete()
        table.meta.client.get_waiter("table_not_exists").wait(
            TableName=self.table, WaiterConfig={"Delay": 1})

    def every_operation(self, table):
        client = table.meta.client
        self.assertIn(self.table, [t for page in client.get_paginator("list_tables").paginate()
                                   for t in page["TableNames"]])
        self.assertGreater(client.describe_limits()["TableMaxReadCapacityUnits"], 0)
        self.assertTrue(client.describe_endpoints()["Endpoints"][0]["Address"])
        everything = {"pk": "all", "sk": Decimal("-1.5"), "n": Decimal("3.14159265358979323846264338327950288"),
                      "b": Binary(b"\x00\xff"), "yes": True, "nil": None, "ss": {"a", "b"},
                      "ns": {1, 2}, "bs": {Binary(b"1")}, "l": [1, "two", [3]], "m": {"k": {"deep": []}}}
        table.put_item(Item=everything)
        read = table.get_item(Key={"pk": "all", "sk": Decimal("-1.5")}, ConsistentRead=True,
                              ReturnConsumedCapacity="TOTAL")
        self.assertEqual(read["Item"], everything)
        self.assertEqual(read["ConsumedCapacity"]["CapacityUnits"], 1.0)
        key = {"pk": "all", "sk": Decimal("-1.5")}
        changed = table.update_item(
            Key=key, UpdateExpression="SET #m.k.deep = list_append(m.k.deep, :one), l[1] = :x, "
            "fresh = if_not_exists(fresh, :x) REMOVE nil ADD ns :more DELETE ss :less",
            ConditionExpression=Attr("yes").eq(True) & Attr("n").lt(4) & Attr("l").size().eq(3) &
            Attr("nope").not_exists() & Attr("b").attribute_type("B"),
            ExpressionAttributeNames={"#m": "m"},
            ExpressionAttributeValues={":one": [1], ":x": "x", ":more": {3}, ":less": {"a"}},
            ReturnValues="ALL_NEW")["Attributes"]
        self.assertEqual((changed["m"], changed["l"], changed["fresh"], changed["ns"], changed["ss"]),
                         ({"k": {"deep": [1]}}, [1, "x", [3]], "x", {1, 2, 3}, {"b"}))
        self.assertNotIn("nil", changed)
        with self.assertRaises(ClientError) as caught:
            table.put_item(Item={**key, "v": 1}, ConditionExpression=Attr("pk").not_exists())
        self.assertEqual(caught.exception.response["Error"]["Code"], "ConditionalCheckFailedException")
        with table.batch_writer() as batch:
            for number in range(60):
                batch.put_item(Item={"pk": "batch", "sk": number, "even": number % 2 == 0})
        got = client.batch_get_item(RequestItems={self.table: {
            "Keys": [{"pk": "batch", "sk": n} for n in (0, 1, 99)], "ProjectionExpression": "sk, even"}})
        self.assertEqual(sorted((i["sk"], i["even"]) for i in got["Responses"][self.table]),
                         [(0, True), (1, False)])
        self.assertEqual(got["UnprocessedKeys"], {})
        page = table.query(KeyConditionExpression=Key("pk").eq("batch") & Key("sk").between(10, 29),
                           FilterExpression=Attr("even").eq(True), ScanIndexForward=False,
                           ProjectionExpression="sk", Limit=15)
        self.assertEqual([int(i["sk"]) for i in page["Items"]], [28, 26, 24, 22, 20, 18, 16])
        self.assertEqual((page["ScannedCount"], page["LastEvaluatedKey"]), (15, {"pk": "batch", "sk": 15}))
        parts = [table.scan(Segment=s, TotalSegments=4, Select="COUNT")["Count"] for s in range(4)]
        self.assertEqual(sum(parts), table.scan(Select="COUNT")["Count"])
        gone = table.delete_item(Key=key, ReturnValues="ALL_OLD", ReturnItemCollectionMetrics="SIZE")
        self.assertEqual(gone["Attributes"]["fresh"], "x")
        self.assertNotIn("Item", table.get_item(Key=key))

    def test_five_thousand_items_page_by_page(self):
        table = self.make((USA, JAPAN))
        with table.batch_writer() as batch:
            for number in range(ITEMS):
                batch.put_item(Item={"pk": f"p{number % 2}", "sk": number, "pad": "x" * 600})
        client = table.meta.client
        scanned, pages = set(), 0
        for page in client.get_paginator("scan").paginate(TableName=self.table):
            pages += 1
            scanned.update(int(i["sk"]) for i in page["Items"])
        self.assertEqual((len(scanned), pages >= 3), (ITEMS, True))
        keys = [int(i["sk"]) for page in client.get_paginator("query").paginate(
            TableName=self.table, KeyConditionExpression=Key("pk").eq("p1"),
            ProjectionExpression="sk", PaginationConfig={"PageSize": 137}) for i in page["Items"]]
        self.assertEqual(keys, list(range(1, ITEMS, 2)))
        there = self.resource(JAPAN).Table(self.table)

        def all_there():
            pages = there.meta.client.get_paginator("scan").paginate(TableName=self.table, Select="COUNT")
            return sum(page["Count"] for page in pages) == ITEMS
        wait_until("all are in the other Region", all_there, poll=0.2)

    def fails(self, code, function, **members):
        with self.assertRaises(ClientError) as caught:
            function(**members)
        self.assertEqual(caught.exception.response["Error"]["Code"], code)
        return caught.exception.response

    def test_indexes(self):
        regions = (USA, EUROPE)
        table = self.make(
            regions, {"city": "S", "age": "N"}, LocalSecondaryIndexes=[index("by-age", "pk", "age")],
            GlobalSecondaryIndexes=[
                index("by-city", "city", "age", ProjectionType="INCLUDE", NonKeyAttributes=["name"])])
        with table.batch_writer() as batch:
            for n in range(40):
                batch.put_item(Item={"pk": f"p{n % 2}", "sk": n, "age": 100 - n, "name": f"n{n}", "note": "x",
                                     **({"city": "Oslo"} if n % 4 == 0 else {})})
        for region in regions:
            there = self.resource(region).Table(self.table)
            in_oslo = Key("city").eq("Oslo")
            wait_until(f"{region} has everyone in Oslo", lambda: there.query(
                IndexName="by-city", KeyConditionExpression=in_oslo, Select="COUNT")["Count"] == 10)
            found = [i for page in there.meta.client.get_paginator("query").paginate(
                TableName=self.table, IndexName="by-city", KeyConditionExpression=in_oslo & Key("age").lt(90),
                FilterExpression=Attr("name").ne("n20"), PaginationConfig={"PageSize": 3}) for i in page["Items"]]
            self.assertEqual([i["name"] for i in found], ["n36", "n32", "n28", "n24", "n16", "n12"])
            self.assertEqual(set(found[0]), {"pk", "sk", "city", "age", "name"})
            wait_until(f"{region} has all items", lambda: there.scan(Select="COUNT")["Count"] == 40)
            youngest = there.query(IndexName="by-age", KeyConditionExpression=Key("pk").eq("p1"), Limit=2,
                                   ConsistentRead=True)["Items"]
            self.assertEqual([i["sk"] for i in youngest], [39, 37])
            self.assertEqual(youngest[0]["note"], "x")
        table.update_item(Key={"pk": "p0", "sk": 0}, UpdateExpression="REMOVE city")
        wait_until("who has left is not found", lambda: table.scan(IndexName="by-city")["Count"] == 9)
        self.change_indexes(table, regions)

    def change_indexes(self, table, regions):
        """An index for a table in use: made in one Region, it fills and serves in all, and goes from all."""
        def shown(region):
            return {i["IndexName"]: i["IndexStatus"] for i in self.dynamodb(region).describe_table(
                TableName=self.table)["Table"].get("GlobalSecondaryIndexes", [])}
        table.meta.client.update_table(
            TableName=self.table, AttributeDefinitions=definitions(name="S"),
            GlobalSecondaryIndexUpdates=[{"Create": index("by-name", "name", ProjectionType="KEYS_ONLY")}])
        for region in regions:
            wait_until(f"the new index serves in {region}", lambda: shown(region).get("by-name") == "ACTIVE")
            found = self.resource(region).Table(self.table).query(
                IndexName="by-name", KeyConditionExpression=Key("name").eq("n7"))["Items"]
            self.assertEqual(found, [{"pk": "p1", "sk": 7, "name": "n7"}])
        table.meta.client.update_table(TableName=self.table, GlobalSecondaryIndexUpdates=[
            {"Delete": {"IndexName": "by-name"}}])
        for region in regions:
            wait_until(f"the index has left {region}", lambda: shown(region) == {"by-city": "ACTIVE"})
        self.fails("ValidationException", table.scan, IndexName="by-name")

    def test_transactions(self):
        table = self.make((USA, EUROPE))
        client = table.meta.client
        for number in range(3):
            table.put_item(Item={"pk": "stock", "sk": number, "left": 1})

        def order(number, article, token):
            return dict(ClientRequestToken=token, TransactItems=[
                {"Put": {"TableName": self.table, "Item": {"pk": "order", "sk": number, "article": article},
                         "ConditionExpression": "attribute_not_exists(pk)"}},
                {"Update": {"TableName": self.table, "Key": {"pk": "stock", "sk": article},
                            "UpdateExpression": "SET #l = #l - :one", "ConditionExpression": "#l >= :one",
                            "ExpressionAttributeNames": {"#l": "left"}, "ExpressionAttributeValues": {":one": 1},
                            "ReturnValuesOnConditionCheckFailure": "ALL_OLD"}},
                {"ConditionCheck": {"TableName": self.table, "Key": {"pk": "stock", "sk": 2},
                                    "ConditionExpression": "attribute_exists(pk)"}}])
        client.transact_write_items(**order(1, 0, "first"))
        client.transact_write_items(**order(1, 0, "first"))  # known by its token: done already
        self.fails("IdempotentParameterMismatchException", client.transact_write_items, **order(1, 1, "first"))
        refused = self.fails("TransactionCanceledException", client.transact_write_items, **order(2, 0, "second"))
        self.assertIn("[None, ConditionalCheckFailed, None]", refused["Error"]["Message"])
        reasons = refused["CancellationReasons"]
        self.assertEqual([r["Code"] for r in reasons], ["None", "ConditionalCheckFailed", "None"])
        self.assertEqual(reasons[1]["Item"]["left"], {"N": "0"})
        both = client.transact_get_items(TransactItems=[
            {"Get": {"TableName": self.table, "Key": {"pk": "order", "sk": n}}} for n in (1, 2)])["Responses"]
        self.assertEqual(both, [{"Item": {"pk": "order", "sk": 1, "article": 0}}, {}])
        there = self.resource(EUROPE).Table(self.table)
        wait_until("the transaction is in the other Region", lambda: (
            there.get_item(Key={"pk": "order", "sk": 1}).get("Item"),
            there.get_item(Key={"pk": "stock", "sk": 0})["Item"]["left"]) == (
                {"pk": "order", "sk": 1, "article": 0}, 0))

    def stream_of(self, region):
        """All that a Region's stream holds of the table, each shard from its oldest record."""
        client = boto3.client("dynamodbstreams", region_name=region, endpoint_url=self.cluster.endpoint())
        arn = client.list_streams(TableName=self.table)["Streams"][0]["StreamArn"]
        records, more = [], {}
        while True:
            stream = client.describe_stream(StreamArn=arn, **more)["StreamDescription"]
            for shard in stream["Shards"]:
                iterator = client.get_shard_iterator(
                    StreamArn=arn, ShardId=shard["ShardId"], ShardIteratorType="TRIM_HORIZON")["ShardIterator"]
                while iterator:
                    page = client.get_records(ShardIterator=iterator, Limit=10)
                    if not page["Records"]:
                        break  # an open shard never ends
                    records += page["Records"]
                    iterator = page.get("NextShardIterator")
            if "LastEvaluatedShardId" not in stream:
                return records
            more = {"ExclusiveStartShardId": stream["LastEvaluatedShardId"]}

    def test_streams(self):
        table = self.make((USA, EUROPE), StreamSpecification={
            "StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"})
        for number in range(25):
            table.put_item(Item={"pk": f"p{number}", "sk": 0, "v": 1})
            table.put_item(Item={"pk": f"p{number}", "sk": 0, "v": 1})  # changes nothing, so no record tells of it
        wait_until("all are in the other Region", lambda: self.resource(EUROPE).Table(
            self.table).scan(Select="COUNT")["Count"] == 25)
        for number in range(25):
            table.update_item(Key={"pk": f"p{number}", "sk": 0}, UpdateExpression="SET v = :two",
                              ExpressionAttributeValues={":two": 2})
            wait_until("the other Region has it", lambda: self.resource(EUROPE).Table(self.table).get_item(
                Key={"pk": f"p{number}", "sk": 0})["Item"]["v"] == 2)
            table.delete_item(Key={"pk": f"p{number}", "sk": 0})
        for region in (USA, EUROPE):
            records = wait_until(f"the stream of {region} tells all", lambda: (
                lambda found: len(found) >= 75 and found)(self.stream_of(region)))
            self.assertEqual({r["awsRegion"] for r in records}, {region})
            self.assertEqual(len({r["eventID"] for r in records}), 75)
            for number in range(25):
                changes = [r for r in records if r["dynamodb"]["Keys"]["pk"]["S"] == f"p{number}"]
                self.assertEqual([(r["eventName"], r["dynamodb"].get("OldImage", {}).get("v"),
                                   r["dynamodb"].get("NewImage", {}).get("v")) for r in changes],
                                 [("INSERT", None, {"N": "1"}), ("MODIFY", {"N": "1"}, {"N": "2"}),
                                  ("REMOVE", {"N": "2"}, None)])

    def test_expiry(self):
        table = self.make((USA, EUROPE), StreamSpecification={
            "StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"})
        client = table.meta.client
        wanted = {"AttributeName": "until", "Enabled": True}
        self.assertEqual(client.update_time_to_live(
            TableName=self.table, TimeToLiveSpecification=wanted)["TimeToLiveSpecification"], wanted)
        for region in (USA, EUROPE):
            wait_until(f"{region} knows of it", lambda: self.dynamodb(region).describe_time_to_live(
                TableName=self.table)["TimeToLiveDescription"] == {
                    "TimeToLiveStatus": "ENABLED", "AttributeName": "until"})
        now = int(time.time())
        for name, until in (("past", now - 60), ("future", now + 3600), ("ancient", now - 6 * 365 * 86400),
                            ("text", str(now - 60)), ("milliseconds", now * 1000)):
            table.put_item(Item={"pk": name, "sk": 0, "until": until})
        for region in (USA, EUROPE):
            wait_until(f"only what has expired has left {region}", lambda: {
                i["pk"] for i in self.resource(region).Table(self.table).scan()["Items"]} == {
                    "future", "ancient", "text", "milliseconds"})
        # The service is named where it deleted the item; elsewhere the deletion is an ordinary one.
        removals = wait_until("both streams tell of it", lambda: (lambda found: len(found) == 2 and found)(
            [r for region in (USA, EUROPE) for r in self.stream_of(region) if r["eventName"] == "REMOVE"]))
        self.assertEqual([r["userIdentity"] for r in removals if "userIdentity" in r],
                         [{"Type": "Service", "PrincipalId": "dynamodb.amazonaws.com"}])

    def tags(self, region):
        client = self.dynamodb(region)
        arn = client.describe_table(TableName=self.table)["Table"]["TableArn"]
        pages = client.get_paginator("list_tags_of_resource").paginate(ResourceArn=arn)
        return arn, {tag["Key"]: tag["Value"] for page in pages for tag in page["Tags"]}

    def test_tags(self):
        self.make((USA, EUROPE), Tags=[{"Key": "team", "Value": "shop"}, {"Key": "stage", "Value": "test"}])
        usa, europe = self.dynamodb(USA), self.dynamodb(EUROPE)
        there, tags = self.tags(EUROPE)
        self.assertEqual(tags, {})  # each Region has its own
        here, tags = self.tags(USA)
        self.assertEqual(tags, {"team": "shop", "stage": "test"})
        usa.tag_resource(ResourceArn=here, Tags=[{"Key": "stage", "Value": "live"}, {"Key": "new", "Value": ""}])
        usa.untag_resource(ResourceArn=here, TagKeys=["team", "unknown"])
        many = {f"key {i}": "clé" for i in range(50)}
        europe.tag_resource(ResourceArn=there, Tags=[{"Key": k, "Value": v} for k, v in many.items()])
        with self.assertRaisesRegex(ClientError, "Number of Tags exceed the current limit"):
            europe.tag_resource(ResourceArn=there, Tags=[{"Key": "one more", "Value": ""}])
        with self.assertRaisesRegex(ClientError, "Invalid TableArn"):
            europe.list_tags_of_resource(ResourceArn=here)
        for region in (USA, EUROPE):
            self.cluster.command("region", "restart", region)
        self.assertEqual(self.tags(USA)[1], {"stage": "live", "new": ""})
        self.assertEqual(self.tags(EUROPE)[1], many)


if __name__ == "__main__":
    main()
