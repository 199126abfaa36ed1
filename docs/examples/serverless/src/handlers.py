# SPDX-License-Identifier: Apache-2.0
"""The handlers of template.yaml."""

import json
import os
from typing import Any

import boto3
from botocore.config import Config

Json = dict[str, Any]

TABLE, REGION = os.environ["TABLE"], os.environ["AWS_REGION"]
dynamodb = boto3.client("dynamodb", config=Config(connect_timeout=1, read_timeout=1, retries={"max_attempts": 0}))


def place_order(event: Json, context: object) -> Json:
    order = json.loads(event["body"])
    dynamodb.put_item(TableName=TABLE, Item={"id": {"S": order["id"]}, "region": {"S": REGION}})
    return {"statusCode": 201}


def health(event: Json, context: object) -> Json:
    for _ in range(3):  # a single read would often pass in a Region that fails half of its requests
        dynamodb.get_item(TableName=TABLE, Key={"id": {"S": "health"}})
    return {"statusCode": 200}


def send_receipt(event: Json, context: object) -> None:
    for record in event["Records"]:
        print("receipt for", record["dynamodb"]["Keys"]["id"]["S"])
