# SPDX-License-Identifier: Apache-2.0
"""Loyalty points. The bug: if the SDK sends the update again, the order's points are added twice."""

import uuid

from common import MENDED, shop


def award(customer, order, points):
    key = {"pk": customer, "sk": "points"}
    if not MENDED:
        shop.update_item(Key=key, UpdateExpression="ADD balance :points", ExpressionAttributeValues={":points": points})
        return
    try:
        shop.update_item(Key=key, UpdateExpression="ADD balance :points, orders :orders",
                         ConditionExpression="NOT contains(orders, :order)",
                         ExpressionAttributeValues={":points": points, ":orders": {order}, ":order": order})
    except shop.meta.client.exceptions.ConditionalCheckFailedException:
        pass  # the order has its points


def balance(customer):
    return shop.get_item(Key={"pk": customer, "sk": "points"}, ConsistentRead=True)["Item"]["balance"]


def test():
    customer = str(uuid.uuid4())
    award(customer, "order-1", 30)
    points = balance(customer)
    assert points == 30, f"the customer has {points} points"


test()
