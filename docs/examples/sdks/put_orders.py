# SPDX-License-Identifier: Apache-2.0
"""Writes an order for each key on standard input, and prints the outcome.

Arguments: ENDPOINT REGION [--fail-fast]. Under --sandbox, ENDPOINT can be "aws", which sets none."""

import sys

import boto3
from botocore.config import Config
from botocore.exceptions import BotoCoreError, ClientError

endpoint, region, *flags = sys.argv[1:]
fail_fast = Config(retries={"total_max_attempts": 1}, connect_timeout=0.2, read_timeout=0.5)
client = boto3.client("dynamodb", region, endpoint_url=None if endpoint == "aws" else endpoint,
                      config=fail_fast if "--fail-fast" in flags else None)
for key in sys.stdin:
    try:
        client.put_item(TableName="orders", Item={"pk": {"S": key.strip()}})
        print("written", flush=True)
    except (BotoCoreError, ClientError) as error:
        print(f"failed: {error!r}", flush=True)
