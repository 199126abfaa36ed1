# SPDX-License-Identifier: Apache-2.0
"""A service that runs the Python expression in a request's body, so that a test can look around in the sandbox.
The response has the value, or the class of the error with status 500."""

import http.server
import json
import os
import socket
import ssl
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
