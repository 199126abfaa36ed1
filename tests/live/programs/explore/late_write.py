# SPDX-License-Identifier: Apache-2.0
"""Tracks a parcel. The bug: a write has no condition, so an old try that arrives late takes the parcel a step back."""

import uuid

from common import MENDED, shop

STEPS = ("packed", "shipped", "delivered")


def report(parcel, step):
    item = {"pk": parcel, "sk": "tracking", "step": STEPS.index(step)}
    if MENDED:
        shop.put_item(Item=item, ConditionExpression="attribute_not_exists(pk) OR step <= :step",
                      ExpressionAttributeValues={":step": item["step"]})
    else:
        shop.put_item(Item=item)


def step_of(parcel):
    return STEPS[int(shop.get_item(Key={"pk": parcel, "sk": "tracking"}, ConsistentRead=True)["Item"]["step"])]


def test():
    parcel = str(uuid.uuid4())
    report(parcel, "shipped")
    report(parcel, "delivered")
    step = step_of(parcel)
    assert step == "delivered", f"the parcel is only {step}"


test()
