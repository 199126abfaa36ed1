# SPDX-License-Identifier: Apache-2.0
"""Imports a price list in one batch. The bug: it takes the answer 200 for success, and ignores UnprocessedItems."""

from common import MENDED, dynamodb, shop


def import_prices(supplier, prices):
    pending = {"shop": [{"PutRequest": {"Item": {"pk": supplier, "sk": article, "cents": cents}}}
                        for article, cents in prices.items()]}
    pending = dynamodb.batch_write_item(RequestItems=pending)["UnprocessedItems"]
    while MENDED and pending:
        pending = dynamodb.batch_write_item(RequestItems=pending)["UnprocessedItems"]


def prices_of(supplier):
    pages = shop.meta.client.get_paginator("query").paginate(
        TableName="shop", KeyConditionExpression="pk = :pk", ExpressionAttributeValues={":pk": supplier},
        ConsistentRead=True)
    return {item["sk"]: item["cents"] for page in pages for item in page["Items"]}


def test():
    prices = {"bolt": 12, "nut": 5, "washer": 2}
    import_prices("acme", prices)
    stored = prices_of("acme")
    assert stored == prices, f"{len(stored)} of 3 prices were imported"


test()
