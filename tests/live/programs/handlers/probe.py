# SPDX-License-Identifier: Apache-2.0
"""A Lambda handler that shows what it was given, or does what the header x-do says. probe.cjs is its twin."""

import collections
import contextlib
import decimal
import json
import logging
import os
import sys


def handler(event, context):
    action = event["headers"].get("x-do")
    if action == "return":
        return json.loads(event["body"], parse_int=decimal.Decimal)
    if action == "evaluate":
        return eval(event["body"], {"D": decimal.Decimal, "Pair": collections.namedtuple("Pair", "a b")})
    if action == "log":
        logging.root.handlers[0].setFormatter(logging.Formatter("<%(aws_request_id)s %(tenant_id)s>"))
        logging.error("")
        with contextlib.redirect_stdout(sys.stderr):
            context.log(context.w3c())
        return context.aws_request_id
    if action == "pad":
        return "x" * int(event["body"])
    if action == "measure":
        return len(json.dumps(event, ensure_ascii=False, separators=(",", ":")).encode())
    if action == "raise":
        raise KeyError("planned")
    if action == "exit":
        os._exit(0)
    if action == "block":
        with open(event["body"]) as fifo:
            fifo.read()
    return {"statusCode": 200, "body": json.dumps({
        "event": event, "pid": os.getpid(), "arn": context.invoked_function_arn,
        "left_ms": context.get_remaining_time_in_millis(), "variables": dict(os.environ),
        "absent": [context.client_context, context.tenant_id],
        "function": [context.function_name, context.function_version, context.memory_limit_in_mb,
                     context.log_group_name, context.log_stream_name]})}
