#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""One template as a stack in each of two Regions, and the notes on resources that cannot work in their Region."""

import json
import subprocess
import tempfile
import threading
import unittest
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from lib.cluster import DEADLINE, EUROPE, ROOT, USA, ApiError, item, main, wait_until
from lib.minutes import Minutes
from lib.triggers import TABLE

STACK = """
Parameters: {Role: {Type: String, Default: primary}, Stream: {Type: String, Default: ""}}
Conditions: {Primary: !Equals [!Ref Role, primary]}
""" + TABLE.replace("    Properties:", "    Condition: Primary\n    Properties:") + """
  Refusals:
    Type: AWS::CloudWatch::Alarm
    Properties: {AlarmName: !Ref Role, Namespace: AWS/DynamoDB, MetricName: ConditionalCheckFailedRequests,
                 Dimensions: [{Name: TableName, Value: orders}], Statistic: Sum, Period: 60, Threshold: 0,
                 EvaluationPeriods: 1, ComparisonOperator: GreaterThanThreshold}
  Mapping:
    Type: AWS::Lambda::EventSourceMapping
    Properties: {FunctionName: notify, StartingPosition: LATEST,
                 EventSourceArn: !If [Primary, !GetAtt Orders.StreamArn, !Ref Stream]}
"""
STANDBY = (f"--parameters={EUROPE}:Role=standby",
           f"--parameters={EUROPE}:Stream=arn:aws:dynamodb:{EUROPE}:000000000000:table/orders/stream/latest")
SERVICE = """
service: shop
provider: {name: aws}
functions:
  audit:
    events:
      - stream:
          arn: arn:aws:dynamodb:${aws:region}:${aws:accountId}:table/orders/stream/latest
          maximumRetryAttempts: 1
          functionResponseType: ReportBatchItemFailures
          filterPatterns: [{dynamodb: {Keys: {pk: {S: [audited]}}}}]
"""
PRINT_ALARMS = f"""
import json, os, sys
sys.path.insert(0, "{ROOT}/tests/live")
from lib.minutes import CLOUDWATCH, EUROPE, USA, Client
door = Client(USA, int(os.environ["TIDEMARK_ENDPOINT"].rpartition(":")[2]))
for region in USA, EUROPE:
    answer = door.http("POST", "/", b"{{}}", {{"host": region + ".localhost",
        "x-amz-target": CLOUDWATCH + ".DescribeAlarms", "content-type": "application/x-amz-json-1.0"}})[2]
    print(region, *(alarm["AlarmName"] for alarm in json.loads(answer)["MetricAlarms"]), flush=True)
door.put("orders", pk="done")
"""


class Function(BaseHTTPRequestHandler):
    def do_POST(self):
        for record in json.loads(self.rfile.read(int(self.headers["Content-Length"])))["Records"]:
            self.server.calls.append((self.path.split("/")[3], record["awsRegion"], record["dynamodb"]["Keys"]["pk"]))
        self.send_response(200)
        self.end_headers()

    def log_message(self, *_):
        pass


def metric(name, namespace="AWS/DynamoDB", **dimensions):
    return {"Namespace": namespace, "MetricName": name,
            "Dimensions": [{"Name": key, "Value": value} for key, value in dimensions.items()]}


def alarm(**source):
    return {"Type": "AWS::CloudWatch::Alarm", "Properties": {
        "Threshold": 0, "EvaluationPeriods": 1, "ComparisonOperator": "GreaterThanThreshold",
        **({} if "Metrics" in source else {"Statistic": "Sum", "Period": 60}), **source}}


class Stacks(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = cls.enterClassContext(ThreadingHTTPServer(("127.0.0.1", 0), Function))
        cls.server.calls = []
        threading.Thread(target=cls.server.serve_forever, args=(0.05,), daemon=True).start()
        cls.addClassCleanup(cls.server.shutdown)
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        url = f"http://127.0.0.1:{cls.server.server_port}"
        (cls.folder / "stack.yaml").write_text(STACK)
        cls.cluster = cls.enterClassContext(Minutes(
            f"--function=notify={url},shop-dev-audit={url}", f"--tables={cls.folder}/stack.yaml",
            f"--parameters=AWS::Region={EUROPE}", *STANDBY))

    def load(self, content, *options):
        """Gives the notes, by the name of their resource."""
        path = self.folder / "stack.yaml"
        path.write_text(content if isinstance(content, str) else json.dumps(content))
        done = subprocess.run([self.cluster.program, "tables", "load", path, *options, "--control",
                               self.cluster.control], text=True, capture_output=True, timeout=DEADLINE, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        notes = dict(line.split(": ", 3)[2:] for line in done.stderr.splitlines())
        self.assertEqual(len(notes), len(done.stderr.splitlines()), f"a resource has two notes:\n{done.stderr}")
        return notes

    def test_1_a_standby_that_is_loaded_first_is_told_that_its_table_is_missing(self):
        for note in "Refusals: is made, but .* gets no data", "Mapping: left out":
            self.assertRegex(self.cluster.log_tail(100), f"{note}: the stack's Region, {EUROPE}, has no table orders")

    def test_2_after_a_failover_the_standby_has_its_alarm_and_its_triggers(self):
        cluster = self.cluster
        self.assertEqual(self.load(STACK, f"--parameters=AWS::Region={EUROPE},{USA}", *STANDBY), {})
        self.assertEqual(self.load(SERVICE, f"--parameters=AWS::Region={EUROPE}"), {})
        self.assertEqual([list(cluster.alarms(region)) for region in (USA, EUROPE)], [["primary"], ["standby"]])
        self.assertNotIn("left out", cluster.command("status"))
        cluster.command("region", "kill", USA)
        self.addCleanup(cluster.command, "reset")
        cluster.tick(EUROPE)
        client = cluster.client(EUROPE, through_door=True)
        for key in "plain", "audited":
            client.put("orders", pk=key)
        self.assertRaises(ApiError, client.call, "PutItem", TableName="orders", Item=item(pk="plain"),
                          ConditionExpression="attribute_not_exists(pk)")
        wait_until("the functions are called", lambda: len(self.server.calls) >= 3)
        self.assertCountEqual(self.server.calls, [
            ("notify", EUROPE, {"S": "plain"}), ("notify", EUROPE, {"S": "audited"}),
            ("shop-dev-audit", EUROPE, {"S": "audited"})])
        cluster.tick(EUROPE)
        self.assertEqual(cluster.alarms(EUROPE)["standby"]["StateValue"], "ALARM")

    def test_3_a_resource_that_cannot_work_in_its_region_gets_the_cause(self):
        def mapping(table=None, arn=None):
            return {"Type": "AWS::Lambda::EventSourceMapping", "Properties": {
                "FunctionName": "notify", "StartingPosition": "LATEST",
                "EventSourceArn": {"Fn::GetAtt": [table, "StreamArn"]} if table else arn}}

        self.load(STACK)
        lag, reads = "ReplicationLatency", "ConsumedReadCapacityUnits"
        elsewhere = f"{USA}, has no table far; for a stack beside each replica, give --parameters AWS::Region={EUROPE}"
        abroad = f"arn:aws:dynamodb:{EUROPE}:000000000000:table/orders/stream/latest"
        rows = [
            (alarm(**metric(lag, TableName="orders", ReceivingRegion=EUROPE)), None),
            (alarm(**metric("SystemErrors", TableName="orders", Operation="PutItem")), None),
            (alarm(**metric(lag, TableName="orders", ReceivingRegion=USA)), "the stack's own Region"),
            (alarm(**metric(lag, TableName="orders", ReceivingRegion="us-west-2")), "no replica in us-west-2"),
            (alarm(**metric(reads, TableName="far")), elsewhere),
            (alarm(**metric(reads, TableName="orders", GlobalSecondaryIndexName="a")), "has no global index a"),
            (alarm(**metric(reads, TableName="orders"), Unit="Bytes"), "its Unit is Count"),
            (alarm(**metric("SystemErrors", TableName="orders")), "it needs the dimension Operation"),
            (alarm(**metric("SystemErrors", TableName="orders", Operation="putItem")), "is never 'putItem'"),
            (alarm(**metric("SystemErrors", TableName="orders", Operation="CreateTable")), "is never 'CreateTable'"),
            (alarm(**metric("ConsumedWriteCapacityUnits", TableName="orders", Source="Customer")), None),
            (alarm(**metric("ConsumedWriteCapacityUnits", TableName="orders", Source="Me")), "Source is never 'Me'"),
            (alarm(**metric("UserErrors", TableName="orders")), "it has no dimension TableName"),
            (alarm(**metric("PendingReplicationCount")), "gets no data: Tidemark does not publish it"),
            (alarm(**metric("Errors", "AWS/Lambda")), "AWS/Lambda"),
            (alarm(Metrics=[{"Id": "a", "MetricStat": {"Metric": metric(reads, TableName="cats"), "Period": 60,
                                                       "Stat": "Sum"}}]), "has no table cats"),
            (mapping(arn=""), f"stream in {USA}, but it is ''."),
            (mapping(arn=abroad), f"but it is '{abroad}'."),
            (mapping(arn="arn:aws:sqs:::q"), "such as SQS"),
            (mapping("Far"), elsewhere),
            (mapping("Near"), f"left out: table Near has no stream in {USA}")]
        notes = self.load({"Resources": {
            "Near": {"Type": "AWS::Serverless::SimpleTable"},
            "Far": {"Type": "AWS::DynamoDB::GlobalTable", "Properties": {
                "TableName": "far", "BillingMode": "PAY_PER_REQUEST", "Replicas": [{"Region": EUROPE}],
                "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
                "AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}]}},
            **{f"Row{number}": resource for number, (resource, _) in enumerate(rows)}}})
        for number, (resource, cause) in enumerate(rows):
            if cause is not None:
                self.assertIn(cause, notes.pop(f"Row{number}", ""), resource)
        self.assertEqual(notes, {})

    def test_4_up_and_a_scenario_make_a_stack_in_each_region_of_a_list(self):
        (self.folder / "both.yaml").write_text(STACK)
        options = (f"--parameters=AWS::Region={EUROPE},{USA}", *STANDBY)
        with Minutes(f"--tables={self.folder}/both.yaml", *options) as cluster:
            self.assertEqual([list(cluster.alarms(region)) for region in (USA, EUROPE)], [["primary"], ["standby"]])
        (self.folder / "run.json").write_text(json.dumps({
            "name": "stacks", "cluster": {"regions": [USA, EUROPE], "tables": ["both.yaml"],
                                          "parameters": [option.partition("=")[2] for option in options]},
            "workload": {"kind": "exec", "exec": ["/usr/bin/python3", "-B", "-c", PRINT_ALARMS]},
            "phases": [{"for": "100ms", "until": {"writes": 1}}]}))
        done = subprocess.run([cluster.program, "chaos", "run", "run.json", "--out", "out"], cwd=self.folder,
                              text=True, capture_output=True, timeout=DEADLINE, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertRegex((self.folder / "out/exec.log").read_text(), f"{USA} primary\n.*{EUROPE} standby\n")


if __name__ == "__main__":
    main()
