# SPDX-License-Identifier: Apache-2.0
"""A Lambda handler that writes an order, and announces it in SQS. Outside a sandbox it would call AWS."""

import os

import boto3

dynamodb, sqs = boto3.client("dynamodb"), boto3.client("sqs", "us-east-1")


def create(event, context):
    order = event["pathParameters"]["id"]
    dynamodb.put_item(TableName="orders", Item={"id": {"S": order}})
    sqs.send_message(QueueUrl=os.environ["QUEUE_URL"], MessageBody=order)
    return {"statusCode": 201}
