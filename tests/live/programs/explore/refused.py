# SPDX-License-Identifier: Apache-2.0
"""Bills a tenant for the capacity that its reads consume. The bug: the meter listens to every try, and a throttled try
has no ConsumedCapacity. The meter's exception ends the call before the SDK can retry."""

from common import MENDED, shop

consumed = []


def meter_try(parsed_response, **_):
    consumed.append(parsed_response["ConsumedCapacity"]["CapacityUnits"])


def meter_call(parsed, **_):
    consumed.append(parsed.get("ConsumedCapacity", {}).get("CapacityUnits", 0))


if MENDED:
    shop.meta.client.meta.events.register("after-call.dynamodb.GetItem", meter_call)
else:
    shop.meta.client.meta.events.register("response-received.dynamodb.GetItem", meter_try)


def plan_of(tenant):
    answer = shop.get_item(Key={"pk": tenant, "sk": "plan"}, ConsistentRead=True, ReturnConsumedCapacity="TOTAL")
    return answer.get("Item", {}).get("plan", "free")


def test():
    assert plan_of("acme") == "free"
    assert sum(consumed) == 1, f"the tenant pays for {consumed}"


test()
