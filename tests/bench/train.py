#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The workload that the profile-guided build learns from; chaos/package/guided.sh runs it.

wrk keeps the Regions busy, so that requests share rounds and groups. A client adds what applications send besides:
an SDK's headers, items of every type and of many sizes, expressions, batches, transactions and refusals. Both go to
plain, indexed, replicated and strong tables, directly and through the front door. Nothing is measured here."""

import base64
import contextlib
import os
import random
import uuid
from typing import Any

from compare import create_table
from door import SDK_HEADERS
from load import WORK, DiskCluster, fill, run, wrk_command, wrk_load
from lib.cluster import EUROPE, REGIONS, USA, ApiError, Client, Cluster, item

SECONDS, ROUNDS = 1, 400
WORDS = ("order", "shipped", "Zürich", "東京", 'a "quoted" word', "two\nlines", "x" * 40, "2026-01-01T00:00:00Z")


def draw_item(rng: random.Random, key: dict[str, Any]) -> dict[str, Any]:
    lines = [{"M": item(sku=f"sku-{rng.randrange(10**6)}", count=rng.randrange(9), gift=rng.random() < 0.5)}
             for _ in range(rng.randrange(6))]
    optional = item(note=" ".join(rng.choices(WORDS, k=2 ** rng.randrange(8))), lines={"L": lines},
                    price={"N": f"{rng.uniform(-5, 500):.2f}"}, tags={"SS": rng.sample(WORDS, 3)},
                    digest={"B": base64.b64encode(rng.randbytes(32)).decode()}, coupon={"NULL": True})
    return {**key, **item(n=rng.randrange(10**9)), **dict(rng.sample(list(optional.items()), rng.randrange(7)))}


def application(client: Client, transactions: bool) -> None:
    rng = random.Random(1)

    def call(operation: str, **members: Any) -> None:
        client.call(operation, {**SDK_HEADERS, "amz-sdk-invocation-id": str(uuid.uuid4())}, **members)

    for _ in range(ROUNDS):
        customer = f"customer-{rng.randrange(50)}"
        keys = [item(pk=customer, sk=f"order-{n}") for n in rng.sample(range(40), 5)]
        first = {"TableName": "bench", "Key": keys[0]}
        add = {"UpdateExpression": "SET #s = :s ADD n :one", "ExpressionAttributeNames": {"#s": "status"},
               "ExpressionAttributeValues": item(**{":s": rng.choice(WORDS), ":one": 1})}
        call("PutItem", TableName="bench", Item=draw_item(rng, keys[0]), ReturnConsumedCapacity="TOTAL")
        with contextlib.suppress(ApiError):
            call("PutItem", TableName="bench", Item=draw_item(rng, keys[1]),
                 ConditionExpression="attribute_not_exists(pk)")
        call("GetItem", **first, ConsistentRead=True)
        call("GetItem", TableName="bench", Key=keys[2], ProjectionExpression="price, tags")
        call("UpdateItem", **first, **add, ReturnValues="ALL_NEW")
        call("Query", TableName="bench", KeyConditionExpression="pk = :p AND begins_with(sk, :s)",
             FilterExpression="attribute_exists(price)", ExpressionAttributeValues=item(**{":p": customer, ":s": "o"}))
        call("Scan", TableName="bench", Limit=25, ExclusiveStartKey=keys[0])
        call("BatchGetItem", RequestItems={"bench": {"Keys": keys}})
        call("BatchWriteItem", RequestItems={"bench": [{"PutRequest": {"Item": draw_item(rng, key)}} for key in keys]})
        call("DeleteItem", TableName="bench", Key=keys[3])
        if transactions:
            call("TransactWriteItems", TransactItems=[
                {"Update": {**first, **add}}, {"Put": {"TableName": "bench", "Item": draw_item(rng, keys[4])}}])


def saturate(port: int, *operations: str, region: str = USA) -> None:
    for operation in operations:
        wrk_load(operation, run(wrk_command(port, operation, SECONDS, region=region)))


def train(cluster: Cluster, *operations: str, transactions: bool = True) -> None:
    saturate(cluster.port(USA), *operations)
    application(cluster.client(USA, through_door=True), transactions)


def main() -> None:
    """A program writes its profile when it ends, so each cluster is stopped in good order."""
    os.makedirs(WORK, exist_ok=True)
    with DiskCluster([USA], "os") as cluster:
        create_table(cluster.client(USA), index=False, stream=False)
        fill(cluster.client(USA))
        train(cluster, "get", "put", "get", "update", "query")
        saturate(cluster.front, "get", "put")
    with DiskCluster(REGIONS, "fsync") as cluster:
        create_table(cluster.client(USA), index=True, stream=True)
        fill(cluster.client(USA))
        cluster.make_global("bench", create=False)
        train(cluster, "put", "query-index")
        saturate(cluster.port(EUROPE), "put", region=EUROPE)
        cluster.wait_converged("bench")
    with DiskCluster(REGIONS, "os") as cluster:
        cluster.make_strong("bench", sort=True)
        train(cluster, "put", "get", transactions=False)
        saturate(cluster.port(EUROPE), "put", "put", region=EUROPE)  # by way of the leader


if __name__ == "__main__":
    main()
