# SPDX-License-Identifier: Apache-2.0
"""A suite on moto, with the lines that the guide shows. Its counter is not safe to retry."""

import contextlib
import os
from collections.abc import Iterator

import boto3
from moto import mock_aws


@contextlib.contextmanager
def aws() -> Iterator[None]:
    os.environ.pop("AWS_ENDPOINT_URL", None)  # other services stay with moto
    if os.environ.get("TIDEMARK_EXPLORE") == "1":  # each test begins without tables, as in moto
        for table in boto3.resource("dynamodb", endpoint_url=os.environ["TIDEMARK_ENDPOINT"]).tables.all():
            table.delete()
            table.wait_until_not_exists(WaiterConfig={"Delay": 0.1})
    with mock_aws():
        yield


@aws()
def test_a_visit_counts_once() -> None:
    boto3.client("sqs").create_queue(QueueName="visits")
    table = boto3.resource("dynamodb").create_table(
        TableName="visits", BillingMode="PAY_PER_REQUEST", KeySchema=[{"AttributeName": "id", "KeyType": "HASH"}],
        AttributeDefinitions=[{"AttributeName": "id", "AttributeType": "S"}])
    item = table.update_item(Key={"id": "a"}, UpdateExpression="ADD n :n", ExpressionAttributeValues={":n": 1},
                             ReturnValues="ALL_NEW")["Attributes"]
    assert item["n"] == 1, "counted twice"


for _ in range(2):
    test_a_visit_counts_once()
