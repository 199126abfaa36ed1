# SPDX-License-Identifier: Apache-2.0
"""Requests of HTTP/1.1 and frames of HTTP/2 as bytes, for what no client library would send."""

import json
import socket
import struct

from lib.cluster import DEADLINE, USA, authorization

PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"


def frame(kind, flags, stream, payload):
    return struct.pack(">I", len(payload))[1:] + bytes((kind, flags)) + struct.pack(">I", stream) + payload


def request(operation, region=USA, **members):
    body = json.dumps({"TableName": "orders", **members})
    return (f"POST / HTTP/1.1\r\nHost: 127.0.0.1\r\nX-Amz-Target: DynamoDB_20120810.{operation}\r\n"
            f"Authorization: {authorization(region)}\r\nContent-Type: application/x-amz-json-1.0\r\n"
            f"Content-Length: {len(body)}\r\n\r\n{body}").encode()


def send(port, operation, **members):
    connection = socket.create_connection(("127.0.0.1", port), DEADLINE)
    connection.sendall(request(operation, **members))
    return connection
