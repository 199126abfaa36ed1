# SPDX-License-Identifier: Apache-2.0
"""The process in which `tidemark-lambda` runs one handler. It reads events from a socket, as lines of JSON, and
replies to each with {result} or {error}. Its first reply says that the handler is loaded."""

import decimal
import importlib
import json
import logging
import os
import socket
import sys
import traceback

from ._lambda import LambdaContext


def _number_of(value: object) -> float:
    """Converts boto3's numbers, which Lambda accepts in a result."""
    if isinstance(value, decimal.Decimal):
        return int(value) if value == int(value) else float(value)
    raise TypeError(f"The result has a {type(value).__name__}, which is not JSON.")


def main(descriptor: str, arn: str, timeout: str) -> None:
    channel = socket.socket(fileno=int(descriptor))
    logging.basicConfig()
    sys.path.insert(0, os.getcwd())
    module, _, name = os.environ["_HANDLER"].rpartition(".")
    handler = getattr(importlib.import_module(module.replace("/", ".")), name)
    channel.sendall(b"{}\n")
    for line in channel.makefile("rb"):
        try:
            result = handler(json.loads(line), LambdaContext(arn, float(timeout)))
            reply = json.dumps({"result": result}, default=_number_of)
        except Exception:
            reply = json.dumps({"error": traceback.format_exc()})
        channel.sendall(f"{reply}\n".encode())


if __name__ == "__main__":
    main(*sys.argv[1:])
