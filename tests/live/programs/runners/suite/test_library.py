# SPDX-License-Identifier: Apache-2.0
"""A library and its tests, for pytest. BUGS lists the functions that have their bug."""

import os
import time
import uuid
from concurrent.futures import ThreadPoolExecutor

import boto3
import pytest
from boto3.dynamodb.table import BatchWriter
from botocore.config import Config
from botocore.exceptions import BotoCoreError, ClientError

BUGS = os.environ.get("BUGS", "").split(",")
SETTINGS = {"region_name": "us-east-1", "endpoint_url": os.environ["TIDEMARK_ENDPOINT"]}
DB = boto3.resource("dynamodb", **SETTINGS).meta.client
ONCE = boto3.client("dynamodb", config=Config(retries={"total_max_attempts": 1}), **SETTINGS)


@pytest.fixture
def table():
    name = f"books-{uuid.uuid4()}"
    DB.create_table(TableName=name, BillingMode="PAY_PER_REQUEST",
                    KeySchema=[{"AttributeName": "id", "KeyType": "HASH"}],
                    AttributeDefinitions=[{"AttributeName": "id", "AttributeType": "S"}])
    yield name
    DB.delete_table(TableName=name)


def change_copies(bug, table, book, count):
    update = {"TableName": table, "Key": {"id": book}, "UpdateExpression": "ADD copies :n",
              "ExpressionAttributeValues": {":n": count}}
    if bug in BUGS:
        DB.update_item(**update)
    else:
        DB.transact_write_items(TransactItems=[{"Update": update}])


def shelve(table, book):
    DB.put_item(TableName=table, Item={"id": book})


def note_loan(table, book):
    """It has a loop of its own in place of the SDK's."""
    for last in False, True:
        try:
            return ONCE.put_item(TableName=table, Item={"id": {"S": book}, "at": {"N": str(time.time())}})
        except (BotoCoreError, ClientError):
            if last:
                raise


def find(table, book, consistent=True):
    return DB.get_item(TableName=table, Key={"id": book}, ConsistentRead=consistent).get("Item")


def look_up(table, books):
    found, rest = [], {table: {"Keys": [{"id": book} for book in books], "ConsistentRead": True}}
    for _ in range(1 if "look_up" in BUGS else 3):
        if rest:
            answer = DB.batch_get_item(RequestItems=rest)
            found, rest = found + answer["Responses"][table], answer["UnprocessedKeys"]
    return sorted(item["id"] for item in found)


def count(table):
    return sum(page["Count"] for page in DB.get_paginator("scan").paginate(TableName=table, ConsistentRead=True))


def test_a_gift_adds_copies(table):
    change_copies("gift", table, "emma", 2)
    assert find(table, "emma")["copies"] == 2


def test_a_loss_takes_a_copy(table):
    change_copies("loss", table, "emma", -1)
    assert find(table, "emma")["copies"] == -1


def test_books_are_looked_up_together(table):
    for book in "abc":
        shelve(table, book)
    assert look_up(table, "abc") == list("abc")


def test_a_new_book_can_be_reserved(table):
    shelve(table, "emma")
    assert find(table, "emma", consistent="reserve" not in BUGS), "there is no such book"


def test_a_hundred_books_come_at_once(table):
    with ThreadPoolExecutor(100) as pool:
        list(pool.map(shelve, [table] * 100, map(str, range(100))))
    assert count(table) == 100


def test_loans_are_noted(table):
    for book in [*range(20), 0]:
        note_loan(table, str(book))
    assert count(table) == 20


def test_a_batch_writer_shelves_all(table):
    with BatchWriter(table, DB) as writer:
        for book in range(30):
            writer.put_item({"id": str(book)})
    assert count(table) == 30


@pytest.mark.parametrize("books", range(4))
def test_books_are_counted(table, books):
    for book in range(books):
        shelve(table, str(book))
    assert count(table) == books


@pytest.mark.skipif("SHOP_BROKEN" not in os.environ, reason="it always fails")
def test_fines():
    raise NotImplementedError
