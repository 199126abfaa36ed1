# SPDX-License-Identifier: Apache-2.0
"""A monthly job that bills a subscriber once. The bug: it marks the month as billed before it writes the invoice."""

from common import MENDED, shop


def find(subscriber, name):
    return shop.get_item(Key={"pk": subscriber, "sk": name}, ConsistentRead=True).get("Item")


def bill(subscriber, month):
    if find(subscriber, f"billed#{month}"):
        return
    mark = {"pk": subscriber, "sk": f"billed#{month}"}
    invoice = {"pk": subscriber, "sk": f"invoice#{month}", "cents": 900}
    for item in (invoice, mark) if MENDED else (mark, invoice):
        shop.put_item(Item=item)


def test():
    bill("ada", "2026-03")
    assert find("ada", "invoice#2026-03"), "the month has no invoice"


test()
