# SPDX-License-Identifier: Apache-2.0
"""Stores each order in its home Region, which the start of its id names. For another Region's order, it calls that
Region's host. With FALLBACK, it stores the order itself if that call fails. GET /call/HOST/PATH calls any host."""

import json
import os
import time
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import boto3

HERE = os.environ["AWS_REGION"]
dynamodb = boto3.client("dynamodb")


def call(url, method):
    with urllib.request.urlopen(urllib.request.Request(url, method=method), timeout=10) as response:
        return json.load(response)


def order(name):
    if name[:2] != HERE[:2]:
        try:
            return call(f"https://{name[:2]}.api.example.com/orders/{name}", "POST")
        except OSError:
            if "FALLBACK" not in os.environ:
                raise
    dynamodb.put_item(TableName="orders", Item={"id": {"S": name}})
    return {"region": HERE}


class Orders(BaseHTTPRequestHandler):
    def serve(self, work):
        try:
            status, body = 200, work()
        except OSError as error:
            status, body = 502, {"error": repr(error)}
        self.send_response(status)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

    def get(self):
        began = time.monotonic()
        if self.path.startswith("/call/"):
            return {**call(f"https://{self.path.removeprefix('/call/')}", "GET"), "took": time.monotonic() - began}
        return {"region": HERE, "path": self.path}

    def do_GET(self):
        self.serve(self.get)

    def do_POST(self):
        self.serve(lambda: order(self.path.rpartition("/")[2]))

    def log_message(self, *_):
        pass


ThreadingHTTPServer.request_queue_size = 128
ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Orders).serve_forever()
