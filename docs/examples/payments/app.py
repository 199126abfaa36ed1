#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""A payment service for `tidemark drill`. It charges ten orders a second, and logs each as a line of JSON.

Each charge is an operation, which the service reports to Tidemark. Orders arrive on a schedule, as users do, so they
queue up behind a slow call. That time counts as part of their wait.

Payments are collected in a batch, which is one item. A payment keeps its id over all tries, so it counts once.
After a failover the service opens a new batch, because the other Region may lack the old one's last payments.
A failback is planned, so the service waits until its home has the whole batch, and then continues it.

Each option switches on one common mistake."""

import argparse
import itertools
import json
import os
import socket
import sys
import time
import uuid
from typing import Any

import boto3
from botocore.config import Config
from botocore.exceptions import BotoCoreError, ClientError

HOME, STANDBY = "us-east-1", "eu-west-1"
ORDERS_A_SECOND = 10
TRIES = 2  # in one Region
PROBE_SECONDS = 2
CATCH_UP_SECONDS = 1.5
MISTAKES = {
    "--no-timeouts": "keep boto3's timeouts of 60 s",
    "--no-connect-timeout": "set only a read timeout",
    "--fatal-lookup": "take a failed DNS lookup for a wrong setting, and exit",
    "--trust-500": "take a 500 for 'not written', and charge again under a new id",
    "--early-failback": "return home as soon as it responds",
}


def report(**line: object) -> None:
    """Appends the start or the end of an operation. Tidemark measures the failover time from these lines."""
    with open(os.environ["TIDEMARK_OPERATIONS"], "a", encoding="utf-8") as file:
        file.write(json.dumps(line) + "\n")


def open_table(region: str, connect_timeout: float, read_timeout: float) -> Any:
    if "TIDEMARK_SEED" not in os.environ:
        sys.exit("Run this example under `tidemark drill`. It must not reach AWS by accident.")
    # A drill leaves this variable unset only in its sandbox, where AWS's own host names lead to the cluster.
    in_sandbox = "AWS_ENDPOINT_URL_DYNAMODB" not in os.environ
    endpoint = None if in_sandbox else os.environ["TIDEMARK_ENDPOINT_" + region.upper().replace("-", "_")]
    config = Config(connect_timeout=connect_timeout, read_timeout=read_timeout, retries={"max_attempts": 0})
    return boto3.resource("dynamodb", region, endpoint_url=endpoint, config=config).Table("payments")


def new_id() -> str:
    return uuid.uuid4().hex[:8]


def is_lookup_error(error: BaseException | None) -> bool:
    return error is not None and (isinstance(error, socket.gaierror) or is_lookup_error(error.__context__))


class Payments:
    def __init__(self, mistakes: argparse.Namespace) -> None:
        connect_timeout = 60 if mistakes.no_timeouts or mistakes.no_connect_timeout else 1
        read_timeout = 60 if mistakes.no_timeouts else 1.5
        self.mistakes = mistakes
        self.tables = {region: open_table(region, connect_timeout, read_timeout) for region in (HOME, STANDBY)}
        self.region, self.batch, self.probed = HOME, new_id(), 0.0

    def charge(self, order: int) -> str:
        """Tries until a Region takes the payment, and returns it."""
        payment = f"{order}/{new_id()}"
        while True:
            for _ in range(TRIES):
                try:
                    self.tables[self.region].update_item(
                        Key={"id": self.batch}, UpdateExpression="ADD payments :set",
                        ConditionExpression="NOT contains(payments, :one)",
                        ExpressionAttributeValues={":set": {payment}, ":one": payment})
                    return payment
                except ClientError as error:
                    if error.response["Error"]["Code"] == "ConditionalCheckFailedException":
                        return payment  # an earlier try has taken effect
                    if self.mistakes.trust_500:
                        payment = f"{order}/{new_id()}"
                except BotoCoreError as error:
                    self.check_lookup(error)
            self.region = STANDBY if self.region == HOME else HOME
            self.batch, self.probed = new_id(), time.monotonic()

    def check_lookup(self, error: Exception) -> None:
        if self.mistakes.fatal_lookup and is_lookup_error(error):
            sys.exit(f"unknown host, so the Region's name must be wrong: {error}")

    def try_failback(self, last_payment: str) -> None:
        deadline = time.monotonic() + CATCH_UP_SECONDS
        try:
            while time.monotonic() < deadline:
                batch = self.tables[HOME].get_item(Key={"id": self.batch}, ConsistentRead=True).get("Item", {})
                if last_payment in batch.get("payments", ()) or self.mistakes.early_failback:
                    self.region = HOME
                    break
                time.sleep(0.1)
        except (BotoCoreError, ClientError) as error:
            self.check_lookup(error)
        self.probed = time.monotonic()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    for option, effect in MISTAKES.items():
        parser.add_argument(option, action="store_true", help=effect)
    service = Payments(parser.parse_args())
    opened = time.time()
    for order in itertools.count():
        arrived = opened + order / ORDERS_A_SECOND
        time.sleep(max(0, arrived - time.time()))
        report(id=order, name="charge", start=arrived)  # before the work, so that a call that hangs is seen
        payment = service.charge(order)
        report(id=order, end=time.time(), ok=True)  # a service that gives up reports ok=False
        print(json.dumps({"payment": payment, "region": service.region, "waited": time.time() - arrived}), flush=True)
        if service.region != HOME and time.monotonic() > service.probed + PROBE_SECONDS:
            service.try_failback(payment)


if __name__ == "__main__":
    main()
