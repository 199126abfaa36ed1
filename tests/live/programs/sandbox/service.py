# SPDX-License-Identifier: Apache-2.0
"""A service that runs the Python expression in a request's body, so that a test can look around in the sandbox.
The response has the value, or the class of the error with status 500."""

import ctypes
import http.server
import json
import os
import socket
import ssl
import struct
import threading
import time
import urllib.request

TLS = ssl.create_default_context()
INVOKED = []


def get(url):
    with urllib.request.urlopen(url, timeout=60, context=TLS) as response:
        return response.status


def connect(host, port):
    socket.create_connection((host, port), 60).close()
    return True


def put(region, key):
    """Returns the seconds that the write took."""
    body = json.dumps({"TableName": "orders", "Item": {"id": {"S": key}}}).encode()
    headers = {"X-Amz-Target": "DynamoDB_20120810.PutItem", "Content-Type": "application/x-amz-json-1.0",
               "Authorization": f"AWS4-HMAC-SHA256 Credential=a/20240101/{region}/dynamodb/aws4_request, "
                                "SignedHeaders=host, Signature=0"}
    began = time.monotonic()
    urllib.request.urlopen(urllib.request.Request(f"https://dynamodb.{region}.amazonaws.com", body, headers),
                           timeout=60, context=TLS).close()
    return time.monotonic() - began


def curl(url):
    """Returns the result code of libcurl with its defaults, or None on a machine without it."""
    try:
        library = ctypes.CDLL("libcurl.so.4")
    except OSError:
        return None
    library.curl_easy_init.restype = ctypes.c_void_p
    handle = ctypes.c_void_p(library.curl_easy_init())
    library.curl_easy_setopt(handle, 10002, url.encode())  # CURLOPT_URL
    return library.curl_easy_perform(handle)


def lookup_by_tcp(*names, idle=0):
    """Sends the queries byte by byte, after some connections that stay idle. Returns an address or None for each."""
    others = [socket.create_connection(("127.0.0.1", 53), 60) for _ in range(idle)]
    with socket.create_connection(("127.0.0.1", 53), 60) as connection, connection.makefile("rb") as responses:
        for name in names:
            labels = b"".join(bytes([len(label)]) + label.encode() for label in f"{name}.".split("."))
            query = struct.pack(">6H", 7, 0x100, 1, 0, 0, 0) + labels + struct.pack(">2H", 1, 1)
            for byte in struct.pack(">H", len(query)) + query:
                connection.send(bytes([byte]))
        found = [responses.read(struct.unpack(">H", responses.read(2))[0]) for _ in names]
    assert not others or others[0].recv(1) == b""  # the oldest had to go
    return [socket.inet_ntoa(response[-4:]) if response[7] else None for response in found]


def serve(port):
    server = http.server.ThreadingHTTPServer(("127.0.0.1", port), Handler)
    threading.Thread(target=server.serve_forever).start()


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        try:
            status, value = 200, INVOKED.append(json.loads(body)) if self.path == "/function" else eval(body)
        except OSError as error:
            status, value = 500, type(getattr(error, "reason", error)).__name__
        text = json.dumps(value).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)


serve(int(os.environ["PORT"]))
threading.Event().wait()
