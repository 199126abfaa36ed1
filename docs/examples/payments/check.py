#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Checks after a drill that app.py has charged each order once. Only a lost write excuses an unpaid order."""

import collections
import json
import os
import sys

import boto3

client = boto3.client("dynamodb", endpoint_url=os.environ["TIDEMARK_ENDPOINT"])
pages = client.get_paginator("scan").paginate(TableName="payments", ConsistentRead=True)
payments = {payment for page in pages for batch in page["Items"] for payment in batch["payments"]["SS"]}
charges = collections.Counter(int(payment.partition("/")[0]) for payment in payments)
twice = sum(count > 1 for count in charges.values())
unpaid = max(charges, default=0) + 1 - len(charges)
with open(os.environ["TIDEMARK_LOST"], encoding="utf-8") as missing:
    lost = sum(json.loads(line)["why"] == "lost_with_disk" for line in missing)
print(f"Orders charged twice: {twice}. Unpaid: {unpaid}. Lost with the Region: {lost}.")
sys.exit(twice > 0 or unpaid > lost)
