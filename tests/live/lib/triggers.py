# SPDX-License-Identifier: Apache-2.0
"""The base of the tests of Lambda triggers: a template, and a server that plays its functions."""

import json
import shutil
import subprocess
import tempfile
import threading
import time
import unittest
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from lib.cluster import DEADLINE, EUROPE, PROGRAMS, TIDEMARK, USA, Client, ClusterTest, item, wait_until
from lib.openapi_check import OpenApiCheck

JS = Path(PROGRAMS, "js")
TABLE = """
Resources:
  Orders:
    Type: AWS::DynamoDB::GlobalTable
    Properties:
      TableName: orders
      BillingMode: PAY_PER_REQUEST
      AttributeDefinitions: [{AttributeName: pk, AttributeType: S}]
      KeySchema: [{AttributeName: pk, KeyType: HASH}]
      StreamSpecification: {StreamViewType: NEW_AND_OLD_IMAGES}
      Replicas: [{Region: us-east-1}, {Region: eu-west-1}]
"""
TRIGGERS = """
  Plain: {Type: AWS::Lambda::Function, Properties: {FunctionName: sam, Role: !ImportValue role}}
  Mapping:
    Type: AWS::Lambda::EventSourceMapping
    Properties: {FunctionName: !Ref Plain, EventSourceArn: !GetAtt Orders.StreamArn, StartingPosition: LATEST}
  Unknown:
    Type: AWS::Lambda::EventSourceMapping
    Properties: {FunctionName: other, EventSourceArn: !GetAtt Orders.StreamArn, StartingPosition: LATEST}
  emulator:
    Type: AWS::Serverless::Function
    Properties:
      AutoPublishAlias: live
      Events:
        Web: {Type: Api, Properties: {Path: /, Method: get, RestApiId: !ImportValue api}}
        Far: {Type: DynamoDB, Properties: {Stream: !ImportValue stream}}
        Changes: {Type: DynamoDB, Properties: {Stream: !GetAtt Orders.StreamArn, StartingPosition: LATEST}}
"""


def number(record):
    return int(record["dynamodb"]["NewImage"]["n"]["N"])


def only_from(region):
    return {"Filters": [{"Pattern": json.dumps({"dynamodb": {"NewImage": {"by": {"S": [region]}}}})}]}


class Server(ThreadingHTTPServer):
    request_queue_size = 128

    def handle_error(self, *_):
        """A killed Region hangs up."""


class Function(BaseHTTPRequestHandler):
    def do_POST(self):
        test, name = self.server.test, self.path.split("/")[3].replace("function", "emulator")
        records = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["Records"]
        if name == "emulator":
            test.running.append(self)
            time.sleep(0.001)
            test.overlaps += len(test.running) > 1
            test.running.remove(self)
        answer = test.function(records)
        test.calls.append((name, records, answer))
        self.send_response(answer if isinstance(answer, int) else 200)
        if answer == "error" and name == "sam":
            self.send_header("X-Amz-Function-Error", "Unhandled")
        self.end_headers()
        self.wfile.write(json.dumps({"errorType": "E"} if (name, answer) == ("emulator", "error") else answer).encode())

    def log_message(self, *_):
        pass


@unittest.skipUnless(shutil.which("node") and (JS / "node_modules/@aws-sdk/client-lambda").is_dir(),
                     "the SDK is not installed (npm ci in tests/live/programs/js)")
class Triggers(ClusterTest):
    regions = (USA, EUROPE)

    @classmethod
    def setUpClass(cls):
        cls.sdk = cls.enterClassContext(subprocess.Popen(
            ["node", "--no-warnings", "lambda.mjs"], cwd=JS, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        cls.server = cls.enterClassContext(Server(("127.0.0.1", 0), Function))
        threading.Thread(target=cls.server.serve_forever, args=(0.05,), daemon=True).start()
        cls.addClassCleanup(cls.server.shutdown)
        cls.template = Path(cls.enterClassContext(tempfile.TemporaryDirectory()), "template.yaml")
        cls.template.write_text(TABLE)
        url = f"http://127.0.0.1:{cls.server.server_port}"
        cls.options = ("--tables", str(cls.template), "--function", f"sam={url}", "--function", f"{EUROPE}:far=none",
                       "--function", f"emulator={url}/2015-03-31/functions/function/invocations")
        cls.check = OpenApiCheck()
        super().setUpClass()

    def setUp(self):
        self.server.test, self.command = self, self.cluster.command
        self.calls, self.running, self.overlaps, self.function = [], [], 0, lambda records: None
        self.addCleanup(self.command, "reset")
        self.addCleanup(self.cluster.clients.__dict__.clear)

    def call(self, operation, region=USA, **members):
        print(json.dumps([self.cluster.endpoint(), region, operation, members]), file=self.sdk.stdin, flush=True)
        return json.loads(self.sdk.stdout.readline())

    def create(self, region=USA, table="orders", **members):
        return self.call("createEventSourceMapping", region, **{
            "FunctionName": "sam", "StartingPosition": "TRIM_HORIZON",
            "EventSourceArn": self.client(region).describe(table)["LatestStreamArn"], **members})

    def write(self, numbers, region=USA, keys=25, table="orders"):
        for at in range(0, len(numbers), keys):
            self.client(region, through_door=True).call("BatchWriteItem", RequestItems={table: [
                {"PutRequest": {"Item": item(pk=f"{region}{n % keys}", n=n, by=region)}}
                for n in numbers[at:at + keys]]})

    def settle(self, *options):
        self.command("wait", "converged", *options)
        self.command("wait", "triggers", *options)

    def handled(self, region=USA, function="sam"):
        return [number(record) for name, records, answer in self.calls for record in records
                if (name, record["awsRegion"], answer) == (function, region, None)]

    def assert_in_order(self, numbers, count):
        self.assertEqual(sorted(numbers, key=lambda n: n % 25), sorted(range(count), key=lambda n: n % 25))

    def control(self, method, path):
        with closing(Client(None, self.cluster.control_port)) as client:
            return self.check.exchange(method, path, None, *client.http(method, path))

    def counts(self, index=0):
        changes = self.control("GET", "/v1/triggers")["functions"][index]["changes"]
        return changes and {name: count for name, count in changes.items() if count}

    def expect_counts(self, **counts):
        wait_until(f"the counts are {counts}", lambda: self.assertEqual(self.counts(), counts) or True)

    def output(self, *words):
        done = subprocess.run([TIDEMARK, *words, "--control", self.cluster.control], text=True, capture_output=True,
                              cwd=self.template.parent, timeout=DEADLINE, check=False)
        return " ".join((done.stdout + done.stderr).split())
