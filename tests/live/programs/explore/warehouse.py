# SPDX-License-Identifier: Apache-2.0
"""A correct service: a warehouse that takes in stock, reserves it for orders and ships them. Its tests make about 50
calls. No fault at a request may fail them, so any finding is a bug of Tidemark."""

import time
import uuid
from concurrent.futures import ThreadPoolExecutor


class Warehouse:
    def __init__(self, dynamodb, table):
        self.db, self.table = dynamodb.meta.client, table  # threads may share a client

    def create_table(self):
        self.db.create_table(
            TableName=self.table, BillingMode="PAY_PER_REQUEST",
            AttributeDefinitions=[{"AttributeName": name, "AttributeType": "S"} for name in ("pk", "sk")],
            KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}, {"AttributeName": "sk", "KeyType": "RANGE"}])
        self.db.get_waiter("table_exists").wait(TableName=self.table, WaiterConfig={"Delay": 0.01, "MaxAttempts": 6000})

    def list_articles(self, articles):
        pending = {self.table: [{"PutRequest": {"Item": {"pk": "catalog", "sk": name}}} for name in articles]}
        while pending:
            pending = self.db.batch_write_item(RequestItems=pending)["UnprocessedItems"]

    def take_in(self, article, delivery, count):
        try:
            self.db.update_item(
                TableName=self.table, Key={"pk": article, "sk": "stock"},
                UpdateExpression="ADD pieces :count, deliveries :set",
                ConditionExpression="NOT contains(deliveries, :id)",
                ExpressionAttributeValues={":count": count, ":set": {delivery}, ":id": delivery})
        except self.db.exceptions.ConditionalCheckFailedException:
            pass  # the delivery is counted

    def reserve(self, order, article, count):
        """False if the stock is too small."""
        while True:
            try:
                self.db.transact_write_items(TransactItems=[
                    {"Update": {"TableName": self.table, "Key": {"pk": article, "sk": "stock"},
                                "UpdateExpression": "SET pieces = pieces - :count",
                                "ConditionExpression": "pieces >= :count",
                                "ExpressionAttributeValues": {":count": count}}},
                    {"Put": {"TableName": self.table, "Item": {"pk": "orders", "sk": order, "shipped": False}}}])
                return True
            except self.db.exceptions.TransactionCanceledException as error:
                if error.response["CancellationReasons"][0]["Code"] == "ConditionalCheckFailed":
                    return False
                time.sleep(0.01)

    def ship(self, order):
        self.db.update_item(TableName=self.table, Key={"pk": "orders", "sk": order},
                            UpdateExpression="SET shipped = :yes", ExpressionAttributeValues={":yes": True})

    def wait_until_shipped(self, order):
        """Polls with the cheaper, eventually consistent read."""
        while not self.db.get_item(TableName=self.table,
                                   Key={"pk": "orders", "sk": order}).get("Item", {}).get("shipped"):
            time.sleep(0.01)

    def stock(self, articles):
        found = {}
        pending = {self.table: {"Keys": [{"pk": name, "sk": "stock"} for name in articles], "ConsistentRead": True}}
        while pending:
            answer = self.db.batch_get_item(RequestItems=pending)
            found.update({item["pk"]: item["pieces"] for item in answer["Responses"].get(self.table, [])})
            pending = answer["UnprocessedKeys"]
        return found

    def names(self, partition, values=None, **more):
        pages = self.db.get_paginator("query").paginate(
            TableName=self.table, KeyConditionExpression="pk = :pk", ConsistentRead=True,
            ExpressionAttributeValues={":pk": partition, **(values or {})}, **more)
        return {item["sk"] for page in pages for item in page["Items"]}

    def open_orders(self):
        return self.names("orders", {":no": False}, FilterExpression="shipped = :no")


def trade(warehouse, articles, each):
    def sell(article):
        warehouse.take_in(article, "monday", 4)
        warehouse.take_in(article, "friday", 6)
        assert warehouse.reserve(f"first-{article}", article, 7), "7 of 10 were refused"
        assert not warehouse.reserve(f"large-{article}", article, 4), "4 of 3 were reserved"
        assert warehouse.reserve(f"second-{article}", article, 2), "2 of 3 were refused"
        warehouse.ship(f"first-{article}")
        warehouse.wait_until_shipped(f"first-{article}")

    warehouse.list_articles(articles)
    list(each(sell, articles))
    assert warehouse.names("catalog") == set(articles), "the catalog differs"
    assert warehouse.stock(articles) == dict.fromkeys(articles, 1), "the stock differs"
    assert warehouse.open_orders() == {f"second-{article}" for article in articles}, "the open orders differ"


def test_in_turn(dynamodb):
    trade(Warehouse(dynamodb, "books"), ["bolt", "hinge", "nail", "nut", "rivet", "screw", "washer"], map)


def test_drawn_and_parallel(dynamodb):
    warehouse = Warehouse(dynamodb, f"warehouse-{uuid.uuid4()}")
    warehouse.create_table()
    with ThreadPoolExecutor(4) as threads:
        trade(warehouse, [str(uuid.uuid4()) for _ in range(4)], threads.map)
