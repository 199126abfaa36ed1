# SPDX-License-Identifier: Apache-2.0
"""The process in which `tidemark-lambda` runs one handler. It reads {event, trace} from a socket, as lines of JSON,
and replies to each with {result} or {error}. A result is the text that Lambda would pass to API Gateway. The first
reply says that the handler is loaded."""

import decimal
import importlib
import json
import logging
import os
import socket
import sys
import traceback
from typing import Any

from ._lambda import LambdaContext

_encode = json.JSONEncoder(ensure_ascii=sys.version_info < (3, 12)).encode  # Lambda's later runtimes write UTF-8


def _key_of(key: object) -> str:
    if isinstance(key, (str, bytes)):
        return _json_of(key)
    if key is None or isinstance(key, (int, float)):
        return f'"{_encode(key)}"'
    raise TypeError(f"The result has a key of the type {type(key).__name__}, which is not JSON.")


def _json_of(value: Any) -> str:
    """Encodes a value as AWS's runtime client does with simplejson. Unlike the module json, that keeps each digit of
    a Decimal, reads bytes as UTF-8, and makes an object of a named tuple."""
    if isinstance(value, decimal.Decimal):
        return "NaN" if value.is_nan() else str(value)
    if callable(getattr(value, "_asdict", None)):
        value = value._asdict()
    if isinstance(value, dict):
        return "{" + ", ".join(f"{_key_of(key)}: {_json_of(member)}" for key, member in value.items()) + "}"
    if isinstance(value, (list, tuple)):
        return "[" + ", ".join(map(_json_of, value)) + "]"
    return _encode(value.decode() if isinstance(value, bytes) else value)


class _RequestFilter(logging.Filter):
    """Gives each log record the attributes that a format may use on Lambda."""

    request_id = ""

    def filter(self, record: logging.LogRecord) -> bool:
        vars(record).update(aws_request_id=self.request_id, tenant_id=None)
        return True


def main(descriptor: str, arn: str, timeout: str) -> None:
    channel = socket.socket(fileno=int(descriptor))
    logging.basicConfig()
    logging.root.handlers[0].addFilter(log_filter := _RequestFilter())
    sys.path.insert(0, os.getcwd())
    module, _, name = os.environ["_HANDLER"].rpartition(".")
    handler = getattr(importlib.import_module(module.replace("/", ".")), name)
    channel.sendall(b"{}\n")
    for call in map(json.loads, channel.makefile("rb")):
        context = LambdaContext(arn, float(timeout), os.environ)
        os.environ["_X_AMZN_TRACE_ID"], log_filter.request_id = call["trace"], context.aws_request_id
        try:
            result = handler(call["event"], context)
            reply = {"result": result.decode() if isinstance(result, bytes) else _json_of(result)}
        except Exception:
            reply = {"error": traceback.format_exc()}
        channel.sendall(f"{json.dumps(reply)}\n".encode())


if __name__ == "__main__":
    main(*sys.argv[1:])
