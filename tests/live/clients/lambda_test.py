#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The command `tidemark-lambda`. The pip and the npm package must pass the same cases."""

import contextlib
import http.client
import json
import os
import random
import shutil
import socket
import subprocess
import sys
import tempfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest.mock import ANY

from lib.cluster import DEADLINE, EUROPE, PROGRAMS, ROOT, main, wait_until
from lib.processes import children_of, free_ports, is_running

HANDLERS = f"{PROGRAMS}/handlers"
PYTHON_PATH, NODE_COMMAND = f"{ROOT}/chaos/clients/python", f"{ROOT}/chaos/clients/node/lib/serve.js"
DEFAULT, ORDER = "$default=probe.handler", "POST /orders/{id}=probe.handler"
HEADERS = [("Content-Type", "application/json"), ("X-Twice", "1"), ("X-Twice", "2"), ("Cookie", "a=1; b=2")]
TARGET = "/orders/a%20b?x=1&x=%C3%A9&empty="
PAYLOAD_MAX = 6 << 20


class Python(unittest.TestCase):
    command = sys.executable, "-m", "tidemark._serve"
    maxDiff = None

    def launch(self, *words, **variables):
        self.folder, self.port = Path(self.enterContext(tempfile.TemporaryDirectory())), free_ports(1)
        self.log = self.folder / "log"
        variables = {"PYTHONPATH": PYTHON_PATH, "PORT": str(self.port), "AWS_REGION": EUROPE, **variables}
        with open(self.log, "w") as log:
            self.process = self.enterContext(subprocess.Popen([*self.command, *words], cwd=HANDLERS, stderr=log,
                                                              env={**os.environ, **variables}))
        self.addCleanup(self.process.terminate)

    def serve(self, *words):
        def listens():
            assert self.process.poll() is None, self.log.read_text()
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", self.port)) == 0
        self.launch("--timeout", "30", *words)
        wait_until("the command listens", listens)
        self.connection = self.connect()

    def connect(self):
        return self.enterContext(contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, DEADLINE)))

    def send(self, method="GET", target="/", body=b"", headers=(), connection=None):
        """Returns the status, the body and the headers. A body that is a list goes in chunks."""
        connection, chunked = connection or self.connection, isinstance(body, list)
        connection.putrequest(method, target, skip_accept_encoding=True)
        for header in *headers, ("Transfer-Encoding", "chunked") if chunked else ("Content-Length", len(body)):
            connection.putheader(*header)
        connection.endheaders(body, encode_chunked=chunked)
        response = connection.getresponse()
        return response.status, response.read(), response.headers

    def seen(self, *request):
        status, body, _ = self.send(*request)
        self.assertEqual(status, 200, self.log.read_text())
        return json.loads(body)

    def do(self, action, text="", **options):
        return self.send("POST", "/", text.encode(), [("x-do", action), ("content-type", "text/plain")], **options)

    def returning(self, result):
        return self.do("return", json.dumps(result))

    def fifo(self, name):
        os.mkfifo(self.folder / name)
        return str(self.folder / name)

    def test_payload_2(self):
        self.serve(ORDER, DEFAULT)
        seen = self.seen("POST", TARGET, '"é"'.encode(), HEADERS)
        context = seen["event"].pop("requestContext")
        self.assertEqual(seen["event"], {
            "version": "2.0", "routeKey": "POST /orders/{id}", "rawPath": "/orders/a%20b", "cookies": ["a=1", "b=2"],
            "rawQueryString": "x=1&x=%C3%A9&empty=", "queryStringParameters": {"x": "1,é", "empty": ""},
            "headers": {"host": ANY, "content-type": "application/json", "content-length": "4", "x-twice": "1,2"},
            "pathParameters": {"id": "a b"}, "body": '"é"', "isBase64Encoded": False})
        self.assertEqual((context["http"]["method"], seen["arn"].split(":")[3]), ("POST", EUROPE))
        time.strptime(context["time"], "%d/%b/%Y:%H:%M:%S +0000")
        self.assertTrue(3000 < seen["left_ms"] <= 30_000, seen)
        self.assertFalse(self.seen()["event"].keys() & {"body", "cookies", "pathParameters", "queryStringParameters"})
        form = self.seen("PUT", "/", [b"a", b"=1"], [("content-type", "application/x-www-form-urlencoded")])["event"]
        self.assertEqual((form["body"], form["isBase64Encoded"]), ("YT0x", True))

        for result, body in ("text", b"text"), ([1], b"[1]"), (None, b"null"):
            self.assertEqual(self.returning(result)[:2], (200, body))
        self.assertEqual(self.returning({"statusCode": 204, "body": "dropped"})[:2], (204, b""))
        self.assertEqual(self.send("HEAD")[:2], (200, b""))
        status, body, headers = self.returning({"statusCode": 201, "cookies": ["a=1", "b=2"], "isBase64Encoded": True,
                                                "body": "/wA=", "headers": {"Content-Length": 1, "X-On": True}})
        self.assertEqual((status, body, headers.get_all("set-cookie"), headers["x-on"], headers["content-type"]),
                         (201, b"\xff\0", ["a=1", "b=2"], "true", "application/json"))

    def test_payload_1(self):
        self.serve("--payload", "1.0", ORDER, "ANY /=probe.handler")
        event = self.seen("POST", TARGET, b"\xff\0", HEADERS)["event"]
        self.assertEqual((event.pop("headers")["X-Twice"], event.pop("multiValueHeaders")["X-Twice"],
                          event.pop("requestContext")["identity"]["sourceIp"]), ("2", ["1", "2"], "127.0.0.1"))
        self.assertEqual(event, {
            "version": "1.0", "resource": "/orders/{id}", "path": "/orders/a%20b", "httpMethod": "POST",
            "queryStringParameters": {"x": "é", "empty": ""}, "pathParameters": {"id": "a%20b"},
            "multiValueQueryStringParameters": {"x": ["1", "é"], "empty": [""]}, "body": "/wA=",
            "isBase64Encoded": True, "stageVariables": None})
        event = self.seen()["event"]
        self.assertEqual([event["body"], event["pathParameters"], event["queryStringParameters"]], [None] * 3)
        self.assertEqual(self.send("GET", TARGET)[0], 403)

        status, _, headers = self.returning({"statusCode": "404", "headers": {"A": "1", "B": "3"},
                                             "multiValueHeaders": {"A": ["1", "2"]}})
        self.assertEqual((status, headers.get_all("a"), headers["b"]), (404, ["1", "2"], "3"))
        wrong = ({"statusCode": 99}, {"body": {}}, {"cookies": []}, {"headers": {"a": "1\r\nb: 2"}},
                 {"headers": {"a: b": "1"}}, {"multiValueHeaders": {"a": 1}})
        for result in None, "text", *({"statusCode": 200, **members} for members in wrong):
            self.assertEqual(self.returning(result)[0], 502, result)

    def test_the_most_specific_route_wins(self):
        requests = {"GET /{all+}": "GET /aXb/c", "GET /a.b/{rest+}": "GET /a.b/c/d", "ANY /a.b/{id}": "PUT /a.b/d",
                    "GET /a.b/{id}": "GET /a.b/d", "GET /a.b/c": "GET /a.b/c"}
        self.serve(*(f"{route}=probe.handler" for route in requests))
        for route, request in requests.items():
            self.assertEqual(self.seen(*request.split())["event"]["routeKey"], route)
        self.assertEqual(self.seen("GET", "/a.b/c/d")["event"]["pathParameters"], {"rest": "c/d"})
        self.assertEqual(self.send("PUT", "/a.b/c/d")[0], 404)

    def test_a_process_is_frozen_between_events_and_outlives_an_error(self):
        self.serve(DEFAULT)
        pid = self.seen()["pid"]
        wait_until("it is frozen", lambda: "(stopped)" in Path(f"/proc/{pid}/status").read_text())
        self.assertEqual((self.do("raise")[0], self.seen()["pid"]), (500, pid))
        self.assertIn("planned", self.log.read_text())
        self.assertEqual(self.do("exit")[0], 500)
        pid = self.seen()["pid"]
        self.process.terminate()
        wait_until("it has ended with the command", lambda: not is_running(pid))

    def test_the_timeout_kills_a_handler_that_never_yields(self):
        self.serve("--timeout", "0.3", "--concurrency", "1", DEFAULT)
        pid, = children_of(self.process.pid)
        self.assertEqual(self.do("block", self.fifo("never"))[0], 500)
        self.assertIn("probe.handler: Task timed out after 0.30 seconds", self.log.read_text())
        wait_until("the handler has ended", lambda: not is_running(pid))
        wait_until("a new process serves", self.seen)

    def test_limits(self):
        self.serve("--concurrency", "2", DEFAULT)
        with ThreadPoolExecutor() as pool:
            fifos = self.fifo("a"), self.fifo("b")
            calls = [pool.submit(self.do, "block", fifo, connection=self.connect()) for fifo in fifos]
            with open(fifos[0], "w"), open(fifos[1], "w"):
                self.assertEqual(self.send()[0], 500)
        self.assertEqual(len({json.loads(call.result()[1])["pid"] for call in calls}), 2)
        self.assertEqual([self.do("show", "x" * (PAYLOAD_MAX + more))[0] for more in (1, 0)], [413, 500])
        self.assertRegex(self.log.read_text(), r"--concurrency.*\n.*result is larger")

    def test_it_survives_broken_requests(self):
        self.serve("--concurrency", "1", ORDER, DEFAULT)
        rng, head = random.Random(1), f"POST {TARGET} HTTP/1.1\r\nHost: a\r\n".encode()
        for _ in range(200):
            request = bytearray(head + rng.choice((b"Transfer-Encoding: chunked\r\n\r\n02;a\r\nab\r\n0\r\nA: b\r\n\r\n",
                                                   b"Content-Length: 02\r\n\r\nab")))
            for _ in range(2):
                request[rng.randrange(len(request))] = rng.choice(b"-%9f\r\n \0\xff")
            with socket.create_connection(("127.0.0.1", self.port), DEADLINE) as user:
                user.sendall(request)
                with contextlib.suppress(OSError):
                    user.shutdown(socket.SHUT_WR)
                    user.recv(1)
        wait_until("it still serves", self.seen)
        self.assertNotIn("Traceback", self.log.read_text())

    def test_refusals(self):
        for status, text, *words in (
                (2, "required"), (2, "is no route", "/a=probe.handler"), (2, "is no route", "GET /{a+}/b=a.b"),
                (2, "twice", ORDER, ORDER), (2, "at most 30", "--timeout=31", ORDER), (2, "1.0", "--payload=3", ORDER),
                (1, "Cannot load probe.absent", "GET /=probe.absent"), (1, "Cannot load a/b.c", "GET /=a/b.c")):
            self.launch(*words)
            self.assertEqual(self.process.wait(DEADLINE), status, words)
            self.assertIn(text, self.log.read_text())
        self.launch(ORDER, PORT="")
        self.assertEqual(self.process.wait(DEADLINE), 2)


@unittest.skipUnless(shutil.which("node"), "Node is not installed")
class Node(Python):
    command = NODE_COMMAND,

    def test_a_callback_waits_for_the_event_loop(self):
        self.serve("$default=probe.withCallback")
        self.assertEqual([self.seen("GET", path)["waited"] for path in ("/", "/now", "/")], [True, False, True])


if __name__ == "__main__":
    main()
