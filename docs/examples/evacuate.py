#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The program of replication-lag.md: it moves its writes to the other Region ten times, and drains in one of two ways.

It uses the table of chaos/clients/examples/orders.yaml, and exits with 1 if an acknowledged update has vanished."""

import argparse
import os
import sys
import time
import uuid
from typing import Any

import boto3

EVACUATIONS, DRAIN_SECONDS_MAX = 10, 60
ENDPOINT = os.environ.get("TIDEMARK_ENDPOINT", "http://127.0.0.1:8000")
RUN = uuid.uuid4().hex[:4]
ORDERS = [f"{RUN}-{number}" for number in range(20)]


def connect(region: str) -> Any:
    return boto3.resource("dynamodb", region, endpoint_url=ENDPOINT, aws_access_key_id="test",
                          aws_secret_access_key="test").Table("orders")


def read(table: Any, key: str) -> Any:
    return table.get_item(Key={"id": key}, ConsistentRead=True).get("Item")


def serve(table: Any) -> None:
    """Adds one article to each order. It is the only writer, so the Region is fenced once it returns."""
    for key in ORDERS:
        table.update_item(Key={"id": key}, UpdateExpression="ADD articles :one", ExpressionAttributeValues={":one": 1})


def wait_until_equal(old: Any, new: Any, key: str) -> None:
    deadline = time.monotonic() + DRAIN_SECONDS_MAX
    while read(new, key) != read(old, key):
        if time.monotonic() > deadline:
            sys.exit(f"{key} has not replicated")
        time.sleep(0.01)


def drain_by_marker(old: Any, new: Any) -> None:
    marker = f"marker-{uuid.uuid4()}"
    old.put_item(Item={"id": marker})
    wait_until_equal(old, new, marker)


def drain_by_items(old: Any, new: Any) -> None:
    for key in ORDERS:  # all that were written recently
        wait_until_equal(old, new, key)


def main() -> None:
    drains = {"marker": drain_by_marker, "items": drain_by_items}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("drain", choices=drains, help="what an evacuation waits for")
    drain = drains[parser.parse_args().drain]
    active, standby = connect("us-east-1"), connect("eu-west-1")
    serve(active)
    for _ in range(EVACUATIONS):
        drain(active, standby)
        active, standby = standby, active
        serve(active)
    added, kept = (EVACUATIONS + 1) * len(ORDERS), sum(read(active, key)["articles"] for key in ORDERS)
    print(f"{added} articles were added, and the orders have {kept}")
    sys.exit(kept != added)


if __name__ == "__main__":
    main()
