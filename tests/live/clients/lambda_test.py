#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The command `tidemark-lambda`. The pip and the npm package must pass the same cases."""

import contextlib
import json
import os
import random
import re
import shutil
import socket
import sys
import tempfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest.mock import ANY

from lib.cluster import DEADLINE, EUROPE, main, wait_until
from lib.lambda_command import HANDLERS, HEADERS, NODE_COMMAND, TARGET, Served
from lib.processes import children_of, is_running

DEFAULT, ORDER = "$default=probe.handler", "POST /orders/{id}=probe.handler"
EVENT_MAX, RESULT_MAX = 6_291_456, 6_291_556
ROOT_ID = "Root=1-5759e988-bd862e3fe1be46a994272793"
FORWARDED = {"X-Amzn-Trace-Id": ANY, "X-Forwarded-For": "127.0.0.1", "X-Forwarded-Port": "443",
             "X-Forwarded-Proto": "https"}
CONTEXT = {"accountId": "000000000000", "apiId": "tidemark", "domainName": ANY, "domainPrefix": "127",
           "requestId": ANY, "stage": "$default"}


class Cases(Served):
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
            "headers": {"host": ANY, "content-type": "application/json", "content-length": "4", "x-twice": "1,2",
                        **{name.lower(): value for name, value in FORWARDED.items()}},
            "pathParameters": {"id": "a b"}, "body": '"é"', "isBase64Encoded": False})
        self.assertEqual(context, {**CONTEXT, "routeKey": "POST /orders/{id}", "time": ANY, "timeEpoch": ANY, "http": {
            "method": "POST", "path": "/orders/a%20b", "protocol": "HTTP/1.1", "sourceIp": "127.0.0.1",
            "userAgent": ""}})
        self.assertEqual(seen["arn"].split(":")[3], EUROPE)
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
        headers, lists, context = map(event.pop, ("headers", "multiValueHeaders", "requestContext"))
        for name, value in {**FORWARDED, "X-Twice": "2"}.items():
            self.assertEqual((headers[name], lists[name]), (value, ["1", "2"] if name == "X-Twice" else [value]))
        self.assertEqual(context, {
            **CONTEXT, "extendedRequestId": ANY, "httpMethod": "POST", "path": "/orders/a%20b", "protocol": "HTTP/1.1",
            "requestTime": ANY, "requestTimeEpoch": ANY, "resourceId": ANY, "resourcePath": "/orders/{id}",
            "identity": {"accessKey": None, "accountId": None, "caller": None, "cognitoAuthenticationProvider": None,
                         "cognitoAuthenticationType": None, "cognitoIdentityId": None, "cognitoIdentityPoolId": None,
                         "principalOrgId": None, "sourceIp": "127.0.0.1", "user": None, "userAgent": "",
                         "userArn": None}})
        same, other = (self.seen("POST", path)["event"]["requestContext"] for path in ("/orders/c", "/"))
        self.assertTrue(context["resourceId"] == same["resourceId"] != other["resourceId"])
        self.assertNotEqual(context["extendedRequestId"], same["extendedRequestId"])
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

    def test_variables_and_context(self):
        self.serve(DEFAULT, AWS_EXECUTION_ENV="AWS_ECS_EC2")
        first, second = self.seen(), self.seen()
        variables = first["variables"]
        expected = {"AWS_LAMBDA_FUNCTION_NAME": "tidemark-handler", "AWS_LAMBDA_FUNCTION_VERSION": "$LATEST",
                    "AWS_LAMBDA_FUNCTION_MEMORY_SIZE": "128",
                    "AWS_LAMBDA_LOG_GROUP_NAME": "/aws/lambda/tidemark-handler",
                    "AWS_LAMBDA_LOG_STREAM_NAME": second["function"][-1]}
        self.assertEqual((first["function"], first["absent"]), (list(expected.values()), [None, None]))
        expected |= {"AWS_LAMBDA_INITIALIZATION_TYPE": "on-demand", "AWS_XRAY_CONTEXT_MISSING": "LOG_ERROR",
                     "AWS_XRAY_DAEMON_ADDRESS": "127.0.0.1:2000", "LAMBDA_TASK_ROOT": os.path.realpath(HANDLERS),
                     "LAMBDA_RUNTIME_DIR": ANY, "TZ": os.environ.get("TZ", ":UTC"), "_HANDLER": "probe.handler"}
        self.assertEqual({name: variables[name] for name in expected}, expected)
        self.assertRegex(variables["AWS_EXECUTION_ENV"], rf"^AWS_Lambda_{self.runtime}$")

        self.serve(DEFAULT, AWS_LAMBDA_FUNCTION_MEMORY_SIZE="1024", TZ="Asia/Tokyo")
        seen = self.seen()
        self.assertEqual((seen["function"][2], seen["variables"]["TZ"]), ("1024", "Asia/Tokyo"))

    def test_a_request_keeps_its_trace_or_begins_one(self):
        def traces(*headers):
            seen = self.seen("GET", "/", b"", headers)
            variable = seen["variables"]["_X_AMZN_TRACE_ID"]
            self.assertEqual(seen.get("trace", variable), variable)
            return seen["event"]["headers"], variable
        self.serve(DEFAULT)
        for sent, sampled in (ROOT_ID, 0), (f"Sampled=1; {ROOT_ID};Parent={'1' * 16}", 1), (f"{ROOT_ID};Sampled=?", 0):
            headers, variable = traces(("X-AMZN-Trace-Id", sent))
            self.assertEqual(headers["x-amzn-trace-id"], sent)
            self.assertRegex(variable, f"^{ROOT_ID};Parent=[0-9a-f]{{16}};Sampled={sampled}$")
        roots = {ROOT_ID}
        for sent in [], [], [("x-amzn-trace-id", f"{ROOT_ID}0;Sampled=1")]:
            headers, variable = traces(*sent)
            roots.add(root := headers["x-amzn-trace-id"])
            self.assertRegex(root, "^Root=1-[0-9a-f]{8}-[0-9a-f]{24}$")
            self.assertAlmostEqual(int(root[7:15], 16), time.time(), delta=DEADLINE + 1)
            self.assertRegex(variable, f"^{root};Parent=[0-9a-f]{{16}};Sampled=0$")
        self.assertEqual(len(roots), 4)
        headers, _ = traces(("x-forwarded-for", "192.0.2.1"), ("x-forwarded-proto", "http"))
        self.assertEqual((headers["x-forwarded-for"], headers["x-forwarded-proto"]), ("192.0.2.1, 127.0.0.1", "https"))
        self.assertEqual(traces(("x-forwarded-for", "127.0.0.1"))[0]["x-forwarded-for"], "127.0.0.1")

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
        self.assertIn("--concurrency", self.log.read_text())

    def test_the_sizes_of_events_and_results(self):
        self.serve(DEFAULT)
        text = "é" * (EVENT_MAX // 2 - 1000)
        text += "x" * (EVENT_MAX - int(self.do("measure", text)[1]))
        self.assertEqual(self.do("measure", text)[:2], (200, str(EVENT_MAX).encode()))
        self.assertEqual(self.do("measure", text + "x")[0], 413)
        self.assertEqual(self.send("POST", "/", bytes(EVENT_MAX * 3 // 4))[0], 413)  # grows in base64
        self.assertEqual(self.send("POST", "/", bytes(EVENT_MAX + (1 << 20)))[0], 413)  # is not kept whole
        self.assertEqual([self.do("pad", str(RESULT_MAX - len('""') + more))[0] for more in (0, 1)], [200, 500])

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
                (2, "required"), (2, "'/a=", "/a=probe.handler"), (2, "'GET /{a+}/b", "GET /{a+}/b=a.b"),
                (2, "twice", ORDER, ORDER), (2, "at most 30", "--timeout=31", ORDER), (2, "1.0", "--payload=3", ORDER),
                (1, "Cannot load probe.absent", "GET /=probe.absent"), (1, "Cannot load a/b.c", "GET /=a/b.c")):
            self.launch(*words)
            self.assertEqual(self.process.wait(DEADLINE), status, words)
            self.assertIn(text, self.log.read_text())
        self.launch(ORDER, PORT="")
        self.assertEqual(self.process.wait(DEADLINE), 2)


class Python(Cases):
    command, runtime = (sys.executable, "-m", "tidemark._serve"), rf"python3\.{sys.version_info.minor}"

    def test_results_are_encoded_as_by_awslambdaric(self):
        self.serve(DEFAULT)
        digits = "0.12345678901234567890123456789012345678"
        for result, response in {
                f"[D('{digits}'), D('1.10'), D('1E+3')]": (200, f"[{digits}, 1.10, 1E+3]"),
                "{b'a': b'b', 1: Pair(2, (3,)), None: 0.5}": (200, '{"a": "b", "1": {"a": 2, "b": [3]}, "null": 0.5}'),
                "['é']": (200, '["é"]' if sys.version_info >= (3, 12) else r'["\u00e9"]'),
                """b'{"statusCode": 201, "body": "raw"}'""": (201, "raw"), "b'[1,2]'": (200, "[1,2]"),
                "{'statusCode': D('201.0'), 'body': b'YQ==', 'isBase64Encoded': True}": (201, "a")}.items():
            status, body, _ = self.do("evaluate", result)
            self.assertEqual((status, body.decode()), response)
        self.assertEqual(self.do("evaluate", f"{{'statusCode': 200, 'headers': {{'n': D('{digits}')}}}}")[2]["n"],
                         digits)
        for result in ("b'text'", r"[b'\xff']", "{1}", "{D(1): 1}", "bytearray()", "[D('-NaN')]",
                       "{'statusCode': 200, 'body': 0.5}"):
            self.assertEqual(self.do("evaluate", result)[0], 500, result)

    def test_logs_have_the_request_id_and_the_contexts_text(self):
        self.serve(DEFAULT)
        self.assertIn(f"<{self.do('log')[1].decode()} None>\n{{}}", self.log.read_text())


@unittest.skipUnless(shutil.which("node"), "Node is not installed")
class Node(Cases):
    command, runtime = (NODE_COMMAND,), r"nodejs\d+\.x"

    def serve_as(self, version, *routes):
        """Serves under a Node that claims this major version."""
        preload = Path(self.enterContext(tempfile.TemporaryDirectory()), "version.cjs")
        preload.write_text(f"Object.defineProperty(process.versions, 'node', {{ value: '{version}.0.0' }});")
        self.serve(*routes, NODE_OPTIONS=f"--require {preload}")

    def warned(self):
        """Returns the handler of each warning."""
        return re.findall(r"(?m)^tidemark-lambda: (\S+): warning: ", self.log.read_text())

    def test_handlers_are_found_as_by_aws_lambda_ric(self):
        go = "async () => 'found'"
        right = {"nested.api.go": ("nested.mjs", f"export const api = {{ go: {go} }};"),
                 "a.b/compiled.default": ("a.b/compiled.js", f"exports.__esModule = true; exports.default = {go};"),
                 "computed.$go": ("computed.cjs", f"Object.assign(exports, {{ $go: {go} }});"),
                 "folder.go": ("folder/index.js", "exports.go = require('bare').go;"),
                 "bare.go": ("bare", f"exports.go = {go};"),
                 "package.go": ("node_modules/package/index.js", f"exports.go = {go};")}
        wrong = {"nested.v2.go": ("nested.v2.js", f"exports.go = {go};"),
                 "a.b/../up.go": ("up.js", f"exports.go = {go};"),
                 "inside.go": ("inside.mjs", f"export default {{ go: {go} }};")}
        self.handlers = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name, text in (right | wrong).values():
            (self.handlers / name).parent.mkdir(parents=True, exist_ok=True)
            (self.handlers / name).write_text(text)
        self.serve_as(22, *(f"GET /{number}={handler}" for number, handler in enumerate(right | wrong)))
        for number, handler in enumerate(right | wrong):
            self.assertEqual(self.send("GET", f"/{number}")[:2], (200, b"found"), handler)
        self.assertEqual(self.warned(), list(wrong))

    def test_a_style_that_the_runtime_lacks_works_with_a_warning(self):
        for version, at_start, after_return, after_succeed in (22, 0, 1, 1), (24, 1, 1, 2):
            self.serve_as(version, "$default=probe.synchronous", "GET /callback=probe.withCallback")
            self.assertEqual(self.warned(), ["probe.withCallback"] * at_start)
            self.assertEqual([self.send()[1] for _ in range(2)], [b"returned"] * 2)
            self.assertEqual(len(self.warned()), after_return)
            self.assertEqual(self.send("GET", "/later")[1], b"succeeded")
            self.assertEqual(len(self.warned()), after_succeed)

    def test_the_first_outcome_counts_and_an_error_does_not_wait(self):
        self.serve("$default=probe.twice")
        self.assertEqual((self.send()[1], self.send("GET", "/error")[0]), (b"first", 500))
        self.assertIn("planned", self.log.read_text())

    def test_a_callback_waits_for_the_event_loop(self):
        self.serve("$default=probe.withCallback")
        self.assertEqual([self.seen("GET", path)["waited"] for path in ("/", "/now", "/")], [True, False, True])


del Cases  # runs only as Python and as Node

if __name__ == "__main__":
    main()
