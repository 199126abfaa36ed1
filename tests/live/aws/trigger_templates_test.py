#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""What the status and the counts say of a template's triggers that a load has left out."""

import re
import tempfile
import unittest
from pathlib import Path

from lib.cluster import EUROPE, USA, Cluster, main
from lib.triggers import TABLE, TRIGGERS


class LeftOut(unittest.TestCase):
    def test_a_trigger_that_was_left_out_is_told(self):
        path = Path(self.enterContext(tempfile.TemporaryDirectory()), "template.yaml")
        path.write_text(TABLE + TRIGGERS.replace("FunctionName: other", "FunctionName: other, KmsKeyArn: a"))
        with Cluster((USA, EUROPE), options=("--tables", str(path), "--function", "sam=none,other=none")) as cluster:
            cluster.command("reset")
            cluster.client(USA, through_door=True).put("orders", pk="a")
            cluster.command("wait", "triggers")
            for name in "never_handled", "handled_twice", "handled_lost":
                self.assertIsNone(cluster.command("report", "--json")["bounds"][name]["at_most"])
            for verb in "kill", "wipe", "restart":
                cluster.command("region", verb, USA)
                self.assertIn(f"trigger Unknown in {USA} was left out", " ".join(cluster.command("status").split()))

    def test_a_function_without_a_trigger_is_named(self):
        path = Path(self.enterContext(tempfile.TemporaryDirectory()), "template.yaml")
        path.write_text(TABLE + TRIGGERS.replace("FunctionName: other", "FunctionName: other, MetricsConfig: {}"))
        functions = f"sam=none,other=none,idle=none,{EUROPE}:idle=none"
        with Cluster((USA, EUROPE), options=("--tables", str(path), "--function", functions)) as cluster:
            cluster.client(USA, through_door=True).put("orders", pk="a")
            cluster.command("wait", "converged")
            report = " ".join(cluster.command("report", "--out", f"{path}.html").split())
            self.assertEqual(re.findall(r"No stream trigger of function (\w+)", report), ["idle"])

    def test_a_trigger_past_the_limit_of_a_load_is_told(self):
        path = Path(self.enterContext(tempfile.TemporaryDirectory()), "template.yaml")
        circle = "".join(f"  A{number}: {{Type: AWS::CloudWatch::Alarm, DependsOn: A0}}\n" for number in range(500))
        path.write_text(f"Resources:\n{circle}---\n" * 4 + TABLE + TRIGGERS)
        with Cluster((USA, EUROPE), options=("--tables", str(path), "--function", "sam=none")) as cluster:
            for _ in range(2):
                report = cluster.command("report", "--out", f"{path}.html", status=3)
                self.assertIn(f"trigger Mapping in {USA} was left out", " ".join(report.split()))
                cluster.command("reset")

    def test_each_way_to_leave_out_a_trigger_makes_the_count_a_bound(self):
        path = Path(self.enterContext(tempfile.TemporaryDirectory()), "template.yaml")
        stream = "!GetAtt Orders.StreamArn"

        def write(function, source):
            path.write_text(TABLE + f"""
  sam:
    Type: AWS::Serverless::Function
    Properties: {{Events: {{E: {{Type: DynamoDB, Properties: {{Stream: {stream}, StartingPosition: LATEST}}}}}}}}
  other: {{Type: AWS::Serverless::Function, Properties: {{AutoPublishAlias: live}}}}
  Queue: {{Type: AWS::SQS::Queue}}
  Second:
    Type: AWS::Lambda::EventSourceMapping
    Properties: {{FunctionName: {function}, EventSourceArn: {source}, StartingPosition: LATEST}}""")

        for function, source, exact in (("!Ref other.Alias", stream, True), ("absent", stream, False),
                                        ("!ImportValue f", stream, False), ("!Ref sam.Alias", stream, False),
                                        ("other", "!Ref Orders", False),
                                        ("!ImportValue f", "!GetAtt Queue.Arn", True)):
            write(function, source)
            with self.subTest(function=function, source=source), Cluster(
                    (USA, EUROPE), options=("--tables", str(path), "--function", "sam=none,other=none")) as cluster:
                cluster.client(USA, through_door=True).put("orders", pk="a")
                cluster.command("wait", "converged")
                cluster.command("wait", "triggers")
                self.assertEqual("never_handled" not in cluster.command("report", "--json").get("bounds", {}), exact)

    def test_a_trigger_that_is_hidden_or_doubled_is_told(self):
        path = Path(self.enterContext(tempfile.TemporaryDirectory()), "template.yaml")
        event = "{Type: DynamoDB, Properties: {Stream: !GetAtt Orders.StreamArn, StartingPosition: LATEST}}"
        function = "sam: {Type: AWS::Serverless::Function, Properties: {%s}}"
        merged = "sam: {<<: {Type: AWS::Serverless::Function}, Properties: {%s}}"
        for resource, told in ((function % f"Events: {{A: {event}, B: {event}}}", True),
                               (function % f"<<: {{Events: {{A: {event}}}}}", True),
                               (function % f"<<: {{Runtime: x}}, Events: {{A: {event}}}", False),
                               (function % f"Events: {{A: {event.replace('DynamoDB', 'Dynamodb')}}}", True),
                               (function % f"Events: {{A: {event.replace('DynamoDB', 'Kinesis')}}}", False),
                               (function.replace("Properties", "Events") % f"A: {event}", True),
                               (function % f"Events: {{}}, Events: {{A: {event}}}", True),
                               (function % f"Events: {{A: {event}, A: {event.replace('LATEST', 'x')}}}", True),
                               (function % f"events: {{A: {event}}}", True),
                               (merged % f"Events: {{A: {event}}}", True),
                               (function % "" + "\n  M: {Type: Maping, Properties: {EventSourceArn: a}}", True),
                               ("Fn::ForEach::All: [X, [a], {%s}]" % (function % f"Events: {{A: {event}}}"), True)):
            path.write_text(f"{TABLE}  {resource}")
            with self.subTest(resource), Cluster((USA, EUROPE),
                                                 options=("--tables", str(path), "--function", "sam=none")) as cluster:
                self.assertEqual("left out when the template" in " ".join(cluster.command("status").split()), told)

    def test_only_the_same_mapping_ends_the_doubt(self):
        path = Path(self.enterContext(tempfile.TemporaryDirectory()), "template.yaml")
        cluster = self.enterContext(Cluster((USA, EUROPE), options=("--function", "sam=none")))
        for table, size, count in (("bills", -1, 1), ("cars", 5, 1), ("bills", 5, 0), ("bills", 5, 0), ("bills", 6, 1),
                                   ("dogs", "!ImportValue size", 2), ("eels", 5, 2), ("dogs", 5, 1),
                                   ("dogs", "!ImportValue size", 2), ("dogs", 5, 1)):
            path.write_text(TABLE.replace("orders", table) + f"""
  Mapping:
    Type: AWS::Lambda::EventSourceMapping
    Properties: {{FunctionName: sam, EventSourceArn: !GetAtt Orders.StreamArn, StartingPosition: LATEST,
                 BatchSize: {size}}}""")
            cluster.command("tables", "load", str(path))
            self.assertEqual(" ".join(cluster.command("status").split()).count("was left out"), count, (table, size))

    def test_a_table_of_another_account_is_noted(self):
        path = Path(self.enterContext(tempfile.TemporaryDirectory()), "template.yaml")
        arn = f"arn:aws:dynamodb:{USA}:123456789012:table/orders/stream/a"
        path.write_text(TABLE + TRIGGERS.replace("!GetAtt Orders.StreamArn", arn, 1))
        with Cluster((USA, EUROPE), options=("--tables", str(path))) as cluster:
            self.assertEqual(cluster.log_tail(100).count("it names a table of another account"), 1)


if __name__ == "__main__":
    main()
