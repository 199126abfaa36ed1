# SPDX-License-Identifier: Apache-2.0
"""A Lambda handler that writes an order to us-east-1, and after TRIES failures there to eu-west-1."""

import os
import time

import boto3
from botocore.config import Config
from botocore.exceptions import BotoCoreError, ClientError

first, second = (boto3.client("dynamodb", region, config=Config(retries={"total_max_attempts": 1}))
                 for region in ("us-east-1", "eu-west-1"))


def create(event, context):
    order = {"TableName": "orders", "Item": {"id": {"S": event["pathParameters"]["id"]}}}
    for _ in range(int(os.environ["TRIES"])):
        try:
            first.put_item(**order)
            return {"statusCode": 201}
        except (BotoCoreError, ClientError):
            time.sleep(0.1)
    second.put_item(**order)
    return {"statusCode": 201}
