#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""form_app.py [MISTAKE]: a service with forms, cookies and redirects. Its notes hold hostile texts, which it wants
back unchanged in a path, a form, JSON and a header. With a mistake, the second Region knows no cookie of the first."""

import json
import os
import random
import string
import sys
import urllib.request
import uuid
from http.cookies import SimpleCookie
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs, unquote

HOSTILE = 'hush", "admin": true, "a": "\\ &admin=1 /../?# é\r\n\r\nGET /admin HTTP/1.1\r\n\r\n'
REGION = os.environ["AWS_REGION"]
SIGNATURE = "hush-" + (REGION if sys.argv[1:] else "everywhere")
TRIED = set()


def put(key):
    urllib.request.urlopen(urllib.request.Request(
        os.environ["TIDEMARK_ENDPOINT"], json.dumps({"TableName": "store", "Item": {"id": {"S": key}}}).encode(),
        {"X-Amz-Target": "DynamoDB_20120810.PutItem", "Content-Type": "application/x-amz-json-1.0",
         "Authorization": f"AWS4-HMAC-SHA256 Credential=any/20200101/{REGION}/dynamodb/aws4_request"}),
        timeout=1).close()


class App(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def route(self, body):
        cookies = {name: each.value for name, each in SimpleCookie(self.headers.get("Cookie", "")).items()}
        if self.path == "/ping":
            return 200, {}, {}
        if self.path == "/login":
            return 303, {"Location": "/home", "Set-Cookie": f"sid={SIGNATURE}; Path=/; HttpOnly; Secure"}, {}
        if cookies.get("sid") != SIGNATURE:
            return 302, {"Location": "/login?next=1"}, {}
        if self.path == "/notes":
            code = "".join(random.choices(string.ascii_uppercase, k=6))  # looks like a word
            put(f"note#{code}")
            put(str(uuid.uuid4()))  # belongs to no journey
            return 303, {"Location": f"https://notes.example/notes/{code}?fresh=1"}, {}
        if self.path.startswith("/notes/"):
            return 200, {}, {"notes": [{"text": HOSTILE, "stars": 4.5}], "word": "hush-word"}
        if self.path == "/busy":
            first = self.headers["x-tidemark-operation"] not in TRIED
            TRIED.add(self.headers["x-tidemark-operation"])
            return 429 if first else 200, {}, {}
        if self.path == "/large":
            return 200, {}, {"text": "x" * (4 << 20)}
        if self.path == "/form":
            return 200, {}, {"same": parse_qs(body) == {"text": [HOSTILE], "n": ["1"]}}
        if self.path.startswith("/json/"):
            return 200, {}, {"same": json.loads(body) == {"text": f"<{HOSTILE}>", "all": HOSTILE, "stars": 4.5}
                             and unquote(self.path) == f"/json/{HOSTILE}/hush-word"
                             and self.headers["X-Key"] == "of-the-file hush-word"}
        return 404, {}, {}

    def do_GET(self):
        try:
            status, headers, result = self.route(self.rfile.read(int(self.headers.get("Content-Length", 0))).decode())
        except OSError:
            status, headers, result = 503, {}, {}
        content = json.dumps(result).encode()
        lines = "".join(f"{name}: {value}\r\n" for name, value in {**headers, "Content-Length": len(content)}.items())
        self.wfile.write(f"HTTP/1.1 {status} -\r\n{lines}\r\n".encode() + content)

    do_POST = do_GET


ThreadingHTTPServer.request_queue_size = 128
ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), App).serve_forever()
