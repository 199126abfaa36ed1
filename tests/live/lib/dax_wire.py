# SPDX-License-Identifier: Apache-2.0
"""A few requests of DAX's protocol as bytes, for what AWS's clients cannot show: broken frames, and speed."""

import socket

from lib.cluster import DEADLINE

GREETING = b"\x67J7yne5G\0\xf6\xa0\0"
ENDPOINTS = bytes.fromhex("011a1b2bcf02")
NO_ITEM = b"\x80\xf6"


def connect(url: str) -> socket.socket:
    connection = socket.create_connection(("127.0.0.1", int(url.rpartition(":")[2])), DEADLINE)
    connection.sendall(GREETING)
    return connection


def get_item(table: str, key: str, method: str = "1a0fb0cc6a") -> bytes:
    """For a table whose only key is a text."""
    strings = b"".join(bytes([0x58, len(text)]) + text.encode() for text in (table, key))
    return bytes.fromhex("01" + method) + strings + b"\xf6"


def delete_item(table: str, key: str) -> bytes:
    return get_item(table, key, "1a3c696221")


def ask(connection: socket.socket, request: bytes) -> bytes:
    """A short answer. Empty: the server has closed the connection."""
    try:
        connection.sendall(request)
        return connection.recv(65536)
    except ConnectionError:
        return b""
