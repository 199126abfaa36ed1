# SPDX-License-Identifier: Apache-2.0
"""The base of the tests of CloudWatch's alarms."""

import json
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from lib.cluster import DEADLINE, USA, ApiError, item
from lib.minutes import CLOUDWATCH, Minutes

# AWS's two tables in "How alarm state is evaluated when data is missing": points to alarm, the points (oldest first),
# and the state for each treatment. K: the alarm keeps its state.
os.environ.update(AWS_ACCESS_KEY_ID="any", AWS_SECRET_ACCESS_KEY="any", AWS_EC2_METADATA_DISABLED="true")
TREATMENTS = ("missing", "ignore", "breaching", "notBreaching")
ROWS = [(3, "0-X-X", "OOOO"), (3, "0----", "OOOO"), (3, "-----", "IKAO"), (3, "0XX-X", "AAAA"), (3, "--X--", "AKAO"),
        (2, "0-X-X", "AAAA"), (2, "00X0X", "AAAA"), (2, "0-X--", "OOAO"), (2, "----0", "OOAO"), (2, "---X-", "AKAO")]


def alarm(name, metric="SystemErrors", dimensions=None, **more):
    return {"AlarmName": name, "Namespace": "AWS/DynamoDB", "MetricName": metric, "Statistic": "Sum", "Period": 60,
            "Dimensions": [{"Name": key, "Value": value} for key, value in (dimensions or {}).items()],
            "EvaluationPeriods": 3, "Threshold": 1, "ComparisonOperator": "GreaterThanThreshold", **more}


class Case(unittest.TestCase):
    def start(self, *options, **more):
        self.cluster = self.enterContext(Minutes(*options, **more))
        return self.cluster

    def folder(self):
        return Path(self.enterContext(tempfile.TemporaryDirectory()))

    def put(self, *arguments, region=USA, **more):
        self.cluster.aws(CLOUDWATCH, "PutMetricAlarm", region, **alarm(*arguments, **more))

    def publish(self, value, region=USA):
        self.cluster.aws(CLOUDWATCH, "PutMetricData", region, Namespace="Shop",
                         MetricData=[{"MetricName": "Late", "Value": value}])

    def states(self, region=USA):
        return {name: found["StateValue"] for name, found in self.cluster.alarms(region).items()}

    def cli(self, *arguments):
        if not shutil.which("aws"):
            self.skipTest("the AWS CLI is not installed")
        return json.loads(subprocess.check_output(
            ["aws", "cloudwatch", *arguments, "--endpoint-url", self.cluster.endpoint(), "--region", USA,
             "--output", "json"], timeout=DEADLINE) or "null")

    def play_rows(self):
        """Gives the names of the alarms in order, each with the state that AWS's tables give it."""
        cluster, expected = self.start(regions=(USA,)), []
        client = cluster.client(USA)
        for row in range(len(ROWS)):
            client.create(f"row{row}")
        for minute in range(5):
            cluster.tick(USA)
            for row, (_, points, _) in enumerate(ROWS):
                for _ in range("-0X".index(points[minute])):
                    self.assertRaises(ApiError, client.call, "PutItem", TableName=f"row{row}", Item=item(pk="k"),
                                      ConditionExpression="attribute_exists(pk)")
        for row, (to_alarm, points, states) in enumerate(ROWS):
            for treatment, state in zip(TREATMENTS, states):
                name, before = f"{row} {treatment}", "ALARM" if points == "-----" else "INSUFFICIENT_DATA"
                self.put(name, "ConditionalCheckFailedRequests", {"TableName": f"row{row}"},
                         DatapointsToAlarm=to_alarm, TreatMissingData=treatment)
                if state != "A":
                    cluster.aws(CLOUDWATCH, "SetAlarmState", AlarmName=name, StateValue=before, StateReason="")
                expected.append([name, {"O": "OK", "A": "ALARM", "I": "INSUFFICIENT_DATA", "K": before}[state]])
        cluster.tick(USA)
        return sorted(expected)

    def write(self):
        self.cluster.client(USA).put("orders", pk="k")
        self.cluster.wait_converged("orders")
