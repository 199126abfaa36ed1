# SPDX-License-Identifier: Apache-2.0
"""A Lambda handler with Powertools' parser and tracer. It writes an order to us-east-1, and after TRIES failures there
to eu-west-1. orders.ts is its twin."""

import os
import time

import boto3
from aws_lambda_powertools import Tracer
from aws_lambda_powertools.utilities.parser import BaseModel, envelopes, event_parser
from botocore.config import Config
from botocore.exceptions import BotoCoreError, ClientError

tracer = Tracer(service="orders")
first, second = (boto3.client("dynamodb", region, config=Config(retries={"total_max_attempts": 1}))
                 for region in ("us-east-1", "eu-west-1"))


class Order(BaseModel):
    id: str


@tracer.capture_lambda_handler
@event_parser(model=Order, envelope=envelopes.ApiGatewayV2Envelope)
def create(event, context):
    order = {"TableName": "orders", "Item": {"id": {"S": event.id}}}
    for _ in range(int(os.environ["TRIES"])):
        try:
            first.put_item(**order)
            return {"statusCode": 201}
        except (BotoCoreError, ClientError):
            time.sleep(0.1)
    second.put_item(**order)
    return {"statusCode": 201}
