#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Secondary indexes over two Regions, as boto3 sees them: made with their table, added to a table that is
being written, removed, and built on after a kill -9.

What an index must hold is told by the table: each item that has the index's key attributes, and no other."""

import json
import os
import threading
import unittest

from lib.cluster import EUROPE, USA, Cluster, ClusterTest, main, wait_until
from lib.sessions import new_session

try:
    import boto3
    from boto3.dynamodb.conditions import Key
    from botocore.config import Config
    from botocore.exceptions import BotoCoreError, ClientError
except ImportError:
    boto3 = None

os.environ.update(AWS_ACCESS_KEY_ID="AKIDEXAMPLE", AWS_SECRET_ACCESS_KEY="secret")
REGIONS = (USA, EUROPE)
COLOURS = ("red", "green", "blue")


def key(*names):
    return [{"AttributeName": name, "KeyType": kind} for name, kind in zip(names, ("HASH", "RANGE"))]


def types(**attributes):
    return [{"AttributeName": name, "AttributeType": kind} for name, kind in attributes.items()]


def gsi(name, *names, projection="ALL"):
    return {"IndexName": name, "KeySchema": key(*names), "Projection": {"ProjectionType": projection}}


def resource(cluster, region):
    return new_session().resource(
        "dynamodb", region_name=region, endpoint_url=cluster.endpoint(region),
        config=Config(retries={"total_max_attempts": 1}, connect_timeout=5, read_timeout=30))


def every(read, **members):
    """The items of all pages of a Query or Scan."""
    found = []
    while True:
        page = read(**members)
        found += page["Items"]
        if "LastEvaluatedKey" not in page:
            return found
        members["ExclusiveStartKey"] = page["LastEvaluatedKey"]


def by_key(items):
    return sorted(items, key=lambda item: (item["pk"], item.get("sk", 0)))


def status(table, index):
    """None: there is no such index."""
    shown = table.meta.client.describe_table(TableName=table.name)["Table"]
    return next((i["IndexStatus"] for i in shown.get("GlobalSecondaryIndexes", [])
                 if i["IndexName"] == index), None)


def attempt(write, **members):
    """What a Region that may be starting answers, or None."""
    try:
        return write(**members)
    except (BotoCoreError, ClientError):
        return None


def check_index(test, table, index, attribute):
    """The index shows what the table holds. Both are read while nobody writes."""
    expected = [item for item in every(table.scan) if isinstance(item.get(attribute), str)]
    test.assertEqual(by_key(every(table.scan, IndexName=index, Limit=97)), by_key(expected))
    shown = table.meta.client.describe_table(TableName=table.name)["Table"]["GlobalSecondaryIndexes"]
    counts = {i["IndexName"]: i["ItemCount"] for i in shown}
    test.assertEqual(counts[index], len(expected))


@unittest.skipUnless(boto3, "boto3 is not installed (python3-boto3)")
class Indexes(ClusterTest):
    regions = REGIONS

    def make(self, **members):
        usa = resource(self.cluster, USA)
        usa.create_table(TableName=self.table, BillingMode="PAY_PER_REQUEST",
                         KeySchema=key("pk", "sk"), **members)
        return usa.Table(self.table)

    def replicate(self, table):
        self.cluster.make_global(table.name, REGIONS, create=False)
        return resource(self.cluster, EUROPE).Table(table.name)

    def test_made_with_the_table(self):
        table = self.make(
            AttributeDefinitions=types(pk="S", sk="N", colour="S", weight="N"),
            GlobalSecondaryIndexes=[gsi("by-colour", "colour", "weight")],
            LocalSecondaryIndexes=[gsi("by-weight", "pk", "weight", projection="KEYS_ONLY")])
        europe = self.replicate(table)
        for i in range(60):
            item = {"pk": f"p{i % 3}", "sk": i, "text": "x" * i, "weight": 100 - i}
            if i % 4:
                item["colour"] = COLOURS[i % 3]
            table.put_item(Item=item)
        table.update_item(Key={"pk": "p1", "sk": 1}, UpdateExpression="SET colour = :c REMOVE weight",
                          ExpressionAttributeValues={":c": "red"})
        table.update_item(Key={"pk": "p2", "sk": 2}, UpdateExpression="SET colour = :c",
                          ExpressionAttributeValues={":c": "red"})
        table.delete_item(Key={"pk": "p0", "sk": 3})
        wait_until("Europe has all", lambda: by_key(every(europe.scan)) == by_key(every(table.scan)))
        for each in (table, europe):
            items = every(each.scan)
            for colour in COLOURS:
                expected = sorted((i for i in items if i.get("colour") == colour and "weight" in i),
                                  key=lambda i: i["weight"])
                self.assertEqual(every(each.query, IndexName="by-colour", Limit=7,
                                       KeyConditionExpression=Key("colour").eq(colour)), expected)
            # A local index is consistent, and gets from the table what it does not hold.
            expected = sorted((i for i in items if i["pk"] == "p1" and "weight" in i),
                              key=lambda i: i["weight"])
            self.assertEqual(every(each.query, IndexName="by-weight", ConsistentRead=True,
                                   Select="ALL_ATTRIBUTES",
                                   KeyConditionExpression=Key("pk").eq("p1")), expected)

    def test_added_while_the_table_is_written(self):
        table = self.make(AttributeDefinitions=types(pk="S", sk="N"))
        europe = self.replicate(table)
        with table.batch_writer() as batch:
            for i in range(1500):
                batch.put_item(Item={"pk": f"p{i % 100}", "sk": i, "colour": COLOURS[i % 3]})
        stop, trouble = threading.Event(), []

        def write(region, first):
            own = resource(self.cluster, region).Table(table.name)
            number = first
            try:
                while not stop.is_set():
                    number += 2
                    where = {"pk": f"p{number % 100}", "sk": number % 3000}
                    if number % 7 == first:
                        own.delete_item(Key=where)
                    else:
                        own.put_item(Item=where | {"colour": COLOURS[number % 3], "n": number})
            except (ClientError, BotoCoreError) as error:
                trouble.append(error)

        writers = [threading.Thread(target=write, args=(region, first))
                   for first, region in enumerate(REGIONS)]
        for writer in writers:
            writer.start()
        try:
            shown = table.meta.client.update_table(
                TableName=table.name, AttributeDefinitions=types(colour="S"),
                GlobalSecondaryIndexUpdates=[{"Create": gsi("by-colour", "colour")}])
            index = shown["TableDescription"]["GlobalSecondaryIndexes"][0]
            self.assertEqual((index["IndexStatus"], index["Backfilling"]), ("CREATING", False))
            for each in (table, europe):
                wait_until("the index is built", lambda: status(each, "by-colour") == "ACTIVE")
        finally:
            stop.set()
            for writer in writers:
                writer.join()
        self.assertEqual(trouble, [])
        self.cluster.wait_converged(table.name, REGIONS)
        for each in (table, europe):
            check_index(self, each, "by-colour", "colour")
        table.meta.client.update_table(
            TableName=table.name, GlobalSecondaryIndexUpdates=[{"Delete": {"IndexName": "by-colour"}}])
        for each in (table, europe):
            wait_until("the index is gone", lambda: status(each, "by-colour") is None)

    def test_throughput(self):
        usa = resource(self.cluster, USA).meta.client
        units = {"ReadCapacityUnits": 5, "WriteCapacityUnits": 6}
        usa.create_table(TableName=self.table, KeySchema=key("pk"), ProvisionedThroughput=units,
                         AttributeDefinitions=types(pk="S", colour="S"),
                         GlobalSecondaryIndexes=[gsi("by-colour", "colour") | {"ProvisionedThroughput": units}])

        def shown(description):
            index = description["GlobalSecondaryIndexes"][0]
            provisioned = index["ProvisionedThroughput"]
            return index["IndexStatus"], provisioned["ReadCapacityUnits"], provisioned["WriteCapacityUnits"]

        later = {"ReadCapacityUnits": 7, "WriteCapacityUnits": 8}
        answer = usa.update_table(TableName=self.table, GlobalSecondaryIndexUpdates=[
            {"Update": {"IndexName": "by-colour", "ProvisionedThroughput": later}}])
        self.assertEqual(shown(answer["TableDescription"]), ("UPDATING", 5, 6))
        self.assertEqual(shown(usa.describe_table(TableName=self.table)["Table"]), ("ACTIVE", 7, 8))

    def test_follows_late(self):
        table = self.make(AttributeDefinitions=types(pk="S", sk="N", colour="S", weight="N"),
                          GlobalSecondaryIndexes=[gsi("by-colour", "colour")],
                          LocalSecondaryIndexes=[gsi("by-weight", "pk", "weight")])

        def in_index(colour):
            return every(table.query, IndexName="by-colour",
                         KeyConditionExpression=Key("colour").eq(colour))

        def follow_after(ms):
            answered, _, answer = self.client(USA).http("PUT", "/tidemark/index-delay", json.dumps({"ms": ms}))
            self.assertEqual((answered, json.loads(answer)), (200, {"ms": ms}))

        old = {"pk": "p", "sk": 1, "colour": "red", "weight": 1}
        new = {"pk": "p", "sk": 1, "colour": "blue", "weight": 2}
        table.put_item(Item=old)
        self.assertEqual(in_index("red"), [old])
        follow_after(3600000)
        table.put_item(Item=new)
        self.assertEqual((in_index("red"), in_index("blue")), ([old], []))
        self.assertEqual(every(table.query, IndexName="by-weight", ConsistentRead=True,
                               KeyConditionExpression=Key("pk").eq("p"),
                               Select="ALL_ATTRIBUTES"), [new])
        follow_after(0)
        wait_until("the index has followed", lambda: in_index("blue") == [new])
        self.assertEqual(in_index("red"), [])
        for wrong in ({}, {"ms": -1}, {"ms": "1"}, {"ms": 3600001}, {"delay": 1}):
            self.assertEqual(self.client(USA).http("PUT", "/tidemark/index-delay",
                                                   json.dumps(wrong))[0], 400, wrong)


@unittest.skipUnless(boto3, "boto3 is not installed (python3-boto3)")
class Killed(unittest.TestCase):
    def test_the_build_goes_on_after_a_kill(self):
        """Each Region dies twice while the index is built, and takes the build up where it was."""
        with Cluster(REGIONS) as cluster:
            usa = resource(cluster, USA)
            usa.create_table(TableName="killed", BillingMode="PAY_PER_REQUEST", KeySchema=key("pk", "sk"),
                             AttributeDefinitions=types(pk="S", sk="N"))
            cluster.make_global("killed", create=False)
            table = usa.Table("killed")
            with table.batch_writer() as batch:
                for i in range(6000):
                    batch.put_item(Item={"pk": f"p{i % 500}", "sk": i, "colour": COLOURS[i % 3]})
            cluster.wait_converged("killed")
            table.meta.client.update_table(
                TableName="killed", AttributeDefinitions=types(colour="S"),
                GlobalSecondaryIndexUpdates=[{"Create": gsi("by-colour", "colour")}])
            for turn in range(4):
                region = REGIONS[turn % 2]
                cluster.command("region", "kill", region)
                cluster.command("region", "restart", region)
                there = resource(cluster, region).Table("killed")
                for i in range(50):
                    item = {"pk": f"p{i}", "sk": turn, "colour": COLOURS[turn % 3]}
                    wait_until("it takes a write again", lambda: attempt(there.put_item, Item=item))
            for region in REGIONS:
                there = resource(cluster, region).Table("killed")
                wait_until("the index is built", lambda: status(there, "by-colour") == "ACTIVE")
            cluster.wait_converged("killed")
            for region in REGIONS:
                check_index(self, resource(cluster, region).Table("killed"), "by-colour", "colour")


if __name__ == "__main__":
    main()
