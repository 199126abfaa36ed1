# SPDX-License-Identifier: Apache-2.0
"""A Lambda handler that shows what it was given, or does what the header x-do says. probe.cjs is its twin."""

import decimal
import json
import os


def handler(event, context):
    action = event["headers"].get("x-do")
    if action == "return":
        return json.loads(event["body"], parse_int=decimal.Decimal)
    if action == "raise":
        raise KeyError("planned")
    if action == "exit":
        os._exit(0)
    if action == "block":
        with open(event["body"]) as fifo:
            fifo.read()
    return {"statusCode": 200, "body": json.dumps({
        "event": event, "pid": os.getpid(), "arn": context.invoked_function_arn,
        "left_ms": context.get_remaining_time_in_millis()})}
