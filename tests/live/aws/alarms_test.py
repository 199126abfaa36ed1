#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""CloudWatch's alarms on a real cluster, and through them the base of chaos/aws: files, resets, templates, --auth."""

import concurrent.futures
import json
import os
import subprocess
import time
import unittest
from pathlib import Path

from lib.alarms import Case, alarm
from lib.cluster import DEADLINE, EUROPE, ROOT, USA, ApiError, main, wait_until
from lib.minutes import CLOUDWATCH
from lib.triggers import TABLE, TRIGGERS

JS = Path(ROOT, "tests/live/programs/js")
try:
    import boto3
except ImportError:
    boto3 = None

TEMPLATE = """
Conditions: {Never: !Equals [a, b]}
Resources:
  Second:
    Type: AWS::CloudWatch::Alarm
    Properties: {AlarmName: !Sub "after-${First}", AlarmDescription: !Sub "${First.Arn} ${Orders.Arn}", RULE}
  First:
    Type: AWS::CloudWatch::Alarm
    Properties: {AlarmActions: [!Ref Pager], ActionsEnabled: no, Tags: [{Key: team, Value: 7}], RULE}
  Unknown: {Type: AWS::CloudWatch::Alarm, Properties: {AlarmName: !ImportValue Pager, RULE}}
  Refused: {Type: AWS::CloudWatch::Alarm, Properties: {ThresholdMetricId: band, RULE}}
  Dependent: {Type: AWS::CloudWatch::Alarm, DependsOn: Refused, Properties: {RULE}}
  Circle: {Type: AWS::CloudWatch::Alarm, Properties: {AlarmName: !Ref Circle, RULE}}
  Part: {Type: AWS::CloudWatch::Alarm, Properties: {AlarmName: !Select [0, !Split [/, !GetAtt Orders.Arn]], RULE}}
  Skipped: {Type: AWS::CloudWatch::Alarm, Condition: Never, Properties: {RULE}}
  Pager: {Type: AWS::SNS::Topic}
  Orders: {Type: AWS::Serverless::SimpleTable}
""".replace("RULE", "Namespace: AWS/DynamoDB, MetricName: UserErrors, Statistic: Sum, Period: 60, Threshold: 0.5, "
                    "EvaluationPeriods: 1, ComparisonOperator: GreaterThanThreshold")

LATENCY = ("ReplicationLatency", {"TableName": "orders", "ReceivingRegion": EUROPE})


class Alarms(Case):
    @unittest.skipUnless((JS / "node_modules").exists(), "the SDK for JavaScript is not installed")
    def test_the_rows_of_aws_and_all_calls_by_the_sdk(self):
        states = json.dumps(self.play_rows())
        done = subprocess.run(
            ["node", "--test-reporter=tap", "alarms.test.mjs"], cwd=JS, text=True, capture_output=True, check=False,
            timeout=DEADLINE,
            env={**os.environ, "AWS_ENDPOINT_URL_CLOUDWATCH": self.cluster.endpoint(), "STATES": states})
        self.assertIn("# pass 3\n", done.stdout, done.stdout + done.stderr)

    def test_alarms_on_custom_metrics_tell_their_reason(self):
        cluster = self.start(regions=(USA,))
        cluster.tick(USA)
        self.put("late", "Late", Namespace="Shop", Threshold=1234567, EvaluationPeriods=2)
        self.put("silent", TreatMissingData="breaching")
        path = self.folder() / "stack.yaml"
        path.write_text(TABLE + "  foreign: " + json.dumps({"Type": "AWS::CloudWatch::Alarm", "Properties": alarm(
            "foreign", "Errors", Namespace="AWS/Lambda", TreatMissingData="breaching")}))
        load = [cluster.program, "tables", "load", str(path), "--control", cluster.control]
        self.assertIn("foreign: Tidemark does not measure", subprocess.run(load, text=True, capture_output=True).stderr)
        for value in 2e6, 3e6:
            self.publish(value)
            cluster.tick(USA)
        self.assertEqual(self.states(), {"late": "ALARM", "silent": "ALARM", "foreign": "INSUFFICIENT_DATA"})
        self.assertIn("does not measure the metrics of AWS/Lambda", cluster.command("status"))
        late, silent = (cluster.alarms()[name] for name in ("late", "silent"))
        self.assertIn("(1234567)", late["StateReason"])
        self.assertEqual(silent["StateReason"], "Threshold Crossed: no datapoints were received for 3 periods and 3 "
                                                "missing datapoints were treated as [Breaching].")
        now, last, first = (time.strftime("%FT%T.000+0000", time.gmtime((cluster.minute[USA] - back) * 60))
                            for back in range(3))
        data = {"version": "1.0", "queryDate": now, "startDate": first, "statistic": "Sum", "period": 60,
                "recentDatapoints": [2e6, 3e6], "threshold": 1234567,
                "evaluatedDatapoints": [{"timestamp": last, "value": 3e6}, {"timestamp": first, "value": 2e6}]}
        self.assertEqual(json.loads(late["StateReasonData"]), data)
        change = cluster.aws(CLOUDWATCH, "DescribeAlarmHistory", AlarmName="late")["AlarmHistoryItems"][0]
        self.assertEqual(json.loads(change["HistoryData"])["newState"]["stateReasonData"], data)
        cluster.tick(USA, minutes=4)  # unlike DynamoDB's, these alarms do not ignore missing data
        self.assertEqual(cluster.alarms()["late"]["StateReason"], "Insufficient Data: 2 datapoints were unknown.")
        for words in ("reset",), ("region", "restart", USA), ("region", "wipe", USA):
            self.publish(1)
            self.assertEqual(len(cluster.aws(CLOUDWATCH, "ListMetrics", Namespace="Shop")["Metrics"]), 1)
            cluster.command(*words)
            if "wipe" in words:
                cluster.command("region", "restart", USA)
            self.assertEqual(cluster.aws(CLOUDWATCH, "ListMetrics", Namespace="Shop")["Metrics"], [])

    def test_a_backlog_from_before_a_restart_has_a_latency(self):
        cluster = self.start()
        cluster.make_global("orders")
        self.put("lag", *LATENCY, Statistic="Minimum", Threshold=30000, EvaluationPeriods=1)
        cluster.cut(USA, EUROPE)
        cluster.client(USA).put("orders", pk="k")
        cluster.tick(USA, minutes=2)
        cluster.command("region", "restart", USA)
        cluster.heal(USA, EUROPE)
        cluster.wait_converged("orders")
        cluster.tick(USA)
        self.assertEqual(cluster.alarms(USA)["lag"]["StateValue"], "ALARM")
        self.assertRegex(cluster.summary(), "(?s)^(?!.*long jump).*lack the samples from before its restart")
        cluster.tick(USA, minutes=200)
        self.assertIn("in the middle of a long jump", cluster.summary())

    def test_alarms_go_on_while_clients_are_blocked(self):
        cluster = self.start()
        cluster.make_global("orders")
        cluster.command("fault", "client.block", f"region={EUROPE}")
        cluster.tick(EUROPE)
        self.put("busy", "ConsumedWriteCapacityUnits", {"TableName": "orders"}, region=EUROPE, Threshold=0,
                 EvaluationPeriods=1)
        cluster.client(USA).put("orders", pk="k")
        cluster.command("wait", "converged")
        cluster.tick(EUROPE)
        self.assertEqual(self.states(EUROPE), {"busy": "ALARM"})

    def jump_with_many_alarms(self):
        cluster = self.start(regions=(USA,))
        cluster.tick(USA)
        for number in range(200):
            self.put(f"idle{number}", EvaluationPeriods=30, TreatMissingData="breaching", Threshold=-1,
                     ComparisonOperator="LessThanThreshold")
        cluster.api("POST", f"/v1/regions/{USA}/clock", offset_ms=3 * 3600 * 1000)
        return cluster

    def test_a_report_waits_for_the_skipped_minutes_or_says_so(self):
        self.assertRegex(self.jump_with_many_alarms().summary(), r"195 last in state ALARM|still being\sevaluated")

    def test_minutes_that_a_clock_has_left_again_are_told(self):
        cluster = self.jump_with_many_alarms()
        cluster.api("POST", f"/v1/regions/{USA}/clock", offset_ms=0)
        self.assertIn("were not evaluated", " ".join(cluster.summary().split()))

    def test_a_cut_leaves_the_default_alarm_ok(self):
        cluster = self.start()
        cluster.make_global("orders")
        cluster.tick(USA)
        self.put("default", *LATENCY, Threshold=1e9)
        self.put("breaching", *LATENCY, Threshold=1e9, TreatMissingData="breaching")
        self.write()
        cluster.cut(USA, EUROPE)
        cluster.client(USA).put("orders", pk="stuck")
        cluster.tick(USA, minutes=1000)
        self.assertEqual(self.states(), {"default": "OK", "breaching": "ALARM"})
        changes = cluster.aws(CLOUDWATCH, "DescribeAlarmHistory", AlarmName="breaching", HistoryItemType="StateUpdate")
        began = cluster.minute[USA] - 1000
        self.assertEqual([one["Timestamp"] // 60 - began for one in changes["AlarmHistoryItems"]], [6, 1])
        for told in cluster.command("status"), cluster.summary():
            self.assertIn("Alarm default in us-east-1 is in state OK, without data in its last period.", told)
        self.assertRegex(str(cluster.api("GET", "/v1/events")),
                         "(?s)went from OK to ALARM.*not evaluated for 820 minutes")

    def test_firing_alarms_come_first_and_then_fired_ones(self):
        cluster = self.start(regions=(USA,))
        cluster.tick(USA)
        for name, states in ("calm", []), ("past", ["ALARM", "OK"]), ("now", ["ALARM"]):
            self.put(name)
            for state in states:
                cluster.aws(CLOUDWATCH, "SetAlarmState", AlarmName=name, StateValue=state, StateReason="")
        for told in cluster.command("status"), cluster.summary():
            self.assertRegex(told, "(?s)Alarm now.*Alarm past.*Alarm calm")

    def test_firing_alarms_that_are_not_named_are_counted(self):
        cluster = self.start(regions=(USA,))
        for number, states in enumerate([["OK"], ["ALARM", "OK"]] + [["ALARM"]] * 7):
            page = [f"arn:aws:lambda:{USA}:000000000000:function:absent"]
            self.put(f"a{number}", AlarmActions=page, OKActions=page)
            for state in states:
                cluster.aws(CLOUDWATCH, "SetAlarmState", AlarmName=f"a{number}", StateValue=state, StateReason="test")
        for told in cluster.command("status"), cluster.summary():
            self.assertIn("4 more alarms: 2 last in state ALARM, 1 that fired earlier, and 4 with a failed action.",
                          " ".join(told.split()))

    def test_what_is_left_out_is_refused_by_name(self):
        self.start(regions=(USA,))
        math = {"MetricName": None, "Statistic": None, "Period": None}
        total = {"Id": "total", "Expression": "SUM(METRICS())"}
        metrics = [{"Id": f"m{n}", "ReturnData": False, "MetricStat": {
            "Metric": {"Namespace": "Shop", "MetricName": str(n)}, "Period": 60, "Stat": "Sum"}} for n in range(11)]
        for text, members in [
                ("ThresholdMetricId", {"ThresholdMetricId": "band"}), ("Namespace must have", {"Namespace": None}),
                ("Too many metrics in alarm, maximum is 10", {**math, "Metrics": [*metrics, total]}),
                ("1 to 255 bytes", {"Namespace": "n" * 256}),
                ("Too many expressions", {**math, "Metrics": [{**total, "Id": f"e{n}"} for n in range(11)]}),
                ("multiple of 60", {"Period": 10}), ("Threshold is required", {"Threshold": None}),
                ("Period must be an integer", {"Period": 60.5}), ("from 1 to 1440", {"EvaluationPeriods": 2 ** 62}),
                ("from 1 to 3", {"DatapointsToAlarm": 4}), ("OKActions", {"OKActions": [1]}),
                ("Expected an object", {"Dimensions": [1]}), ("one of: breaching", {"TreatMissingData": "x"}),
                ("at most 50 tags", {"Tags": [{"Key": str(n)} for n in range(51)]}),
                ("larger than", {"AlarmDescription": "x" * 300000}), ("Exactly one", {**math, "Metrics": []}),
                ("Unit is 'count'", {"Unit": "count"}),
                ("Unit is 'zz'", {**math, "Metrics": [{"Id": "m", "MetricStat": {
                    "Metric": {"Namespace": "AWS/DynamoDB", "MetricName": "UserErrors"},
                    "Period": 60, "Stat": "Sum", "Unit": "zz"}}]}),
                ("SEARCH", {**math, "Metrics": [{"Id": "e", "Expression": "SEARCH(1)"}]})]:
            with self.subTest(text), self.assertRaisesRegex(ApiError, text):
                self.put("bad", **members)
        self.put("most", **math, Metrics=[*metrics[:10], total])
        self.assertEqual(list(self.states()), ["most"])
        for headers, status in ({}, 400), ({"x-amzn-query-mode": "true"}, 404):
            answer = self.cluster.client(USA, through_door=True).http(
                "POST", "/", json.dumps({"AlarmName": "bad", "StateValue": "OK", "StateReason": ""}).encode(),
                {"x-amz-target": f"{CLOUDWATCH}.SetAlarmState", **headers})
            self.assertEqual((answer[0], json.loads(answer[2])["__type"]), (status, "ResourceNotFound"))


class Base(Case):
    def test_resources_follow_their_region(self):
        data = self.folder()
        cluster = self.start(data=str(data))
        self.put("gone")
        cluster.command("reset")
        self.assertEqual(self.states(), {})
        self.assertNotIn("aws", cluster.status())
        for region in USA, EUROPE, "us-west-2":
            self.put(f"of {region}", region=region)
        cluster.kill()
        cluster = self.start(data=str(data))
        cluster.command("region", "pause", USA)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            asked = pool.submit(self.states)
            self.assertRaises(concurrent.futures.TimeoutError, asked.result, 0.1)
            cluster.command("region", "resume", USA)
            self.assertEqual(list(asked.result()), [f"of {USA}"])
        cluster.command("region", "wipe", USA)
        for region in USA, EUROPE:
            cluster.command("region", "restart", region)
        self.assertEqual([list(self.states(region)) for region in (USA, EUROPE, "us-west-2")],
                         [[], [f"of {EUROPE}"], ["of us-west-2"]])
        cluster.command("reset")
        self.assertEqual(list(self.states()), [f"of {USA}"])
        cluster.stop()
        path = data / "regions" / f"{USA}.aws"
        saved = json.loads(path.read_text())
        self.assertEqual(saved.pop("format"), 1)
        for text, words in (("{", "can't be read"), ('{"format": "1"}', "can't be read"),
                            (json.dumps({**saved, "format": 2}), "has format 2")):
            path.write_text(text)
            self.assertRaisesRegex(AssertionError, f"us-east-1.aws {words}", self.start, data=str(data))
            self.assertEqual(path.read_text(), text)
        path.write_text(json.dumps(saved))
        self.start(data=str(data))
        self.assertEqual(list(self.states()), [f"of {USA}"])

    def test_a_template_makes_what_it_can(self):
        path = self.folder() / "stack.yaml"
        path.write_text(TEMPLATE)
        cluster = self.start("--tables", str(path), regions=(USA,))
        made = cluster.alarms()
        self.assertEqual(list(made), ["First", "after-First"])
        self.assertEqual(made["after-First"]["AlarmDescription"].split(),
                         [made["First"]["AlarmArn"], cluster.client(USA).describe("Orders")["TableArn"]])
        self.assertEqual([made["First"][name] for name in ("AlarmActions", "ActionsEnabled", "Threshold")],
                         [["arn:aws:sns:us-east-1:000000000000:Pager"], False, 0.5])
        for note in ("Unknown: left out: only a deployment", "Refused: left out.*ThresholdMetricId",
                     "Dependent: left out: Refused", "Circle: left out", "Part: left out: Tidemark cannot split"):
            self.assertRegex(cluster.log_tail(100), note)
        cluster.aws(CLOUDWATCH, "EnableAlarmActions", AlarmNames=["First"])
        cluster.aws(CLOUDWATCH, "DeleteAlarms", AlarmNames=["after-First"])
        cluster.command("tables", "load", str(path))
        self.assertEqual([one["ActionsEnabled"] for one in cluster.alarms().values()], [True, True])
        for key in "owner", "team":
            path.write_text(TEMPLATE.replace("team", key))
            for changes in True, False:
                done = subprocess.run([cluster.program, "tables", "load", str(path), "--control", cluster.control],
                                      text=True, capture_output=True, check=True)
                self.assertEqual("has replaced" in done.stderr, changes)
            tags = cluster.aws(CLOUDWATCH, "ListTagsForResource", ResourceARN=made["First"]["AlarmArn"])["Tags"]
            self.assertEqual(tags, [{"Key": key, "Value": "7"}])

    def test_metrics_have_the_records_of_a_trigger_and_no_other_work_of_it(self):
        def total(region, metric, **dimensions):
            return sum(point["Sum"] for point in cluster.aws(
                CLOUDWATCH, "GetMetricStatistics", region, Namespace="AWS/DynamoDB", MetricName=metric, Period=60,
                Dimensions=[{"Name": name, "Value": value} for name, value in dimensions.items()], Statistics=["Sum"],
                StartTime=time.time() - 600, EndTime=time.time() + 600)["Datapoints"])

        path = self.folder() / "stack.yaml"
        path.write_text(TABLE + TRIGGERS)
        cluster = self.start("--tables", str(path), "--function", "sam=none")
        cluster.client(USA).put("orders", pk="a")
        cluster.command("wait", "converged")
        cluster.command("wait", "triggers")
        self.assertEqual([total(region, "ReturnedRecordsCount", TableName="orders", Operation="GetRecords",
                                StreamLabel=cluster.client(region).describe("orders")["LatestStreamLabel"])
                          for region in (USA, EUROPE)], [1, 0])
        cluster.command("api", "fail", USA, "--operations=GetRecords", "--error=ExpiredIteratorException")
        wait_until("the trigger has met it", lambda: "stuck" in cluster.command("status"))
        self.assertEqual(total(USA, "UserErrors"), 0)

    def test_a_load_succeeds_only_if_its_resources_are_saved(self):
        data, path = self.folder(), self.folder() / "stack.yaml"
        path.write_text(TEMPLATE)
        cluster = self.start(data=str(data), regions=(USA,))
        saved = data / "regions" / f"{USA}.aws"
        saved.mkdir()
        self.assertRaisesRegex(AssertionError, "could not be saved", cluster.command, "tables", "load", str(path))
        saved.rmdir()
        cluster.command("tables", "load", str(path))
        cluster.kill()
        self.assertEqual(list(self.start(data=str(data), regions=(USA,)).alarms()), ["First", "after-First"])

    @unittest.skipUnless(boto3, "boto3 is not installed")
    def test_a_call_needs_its_signature_and_its_action(self):
        folder = self.folder()
        (folder / "stack.yaml").write_text(TEMPLATE)
        (folder / "users.json").write_text(json.dumps({
            "Policies": {"own": {"Version": "2012-10-17", "Statement": [
                {"Effect": "Allow", "Action": "cloudwatch:*", "Resource": "arn:aws:cloudwatch:*:*:alarm:a*"},
                {"Effect": "Allow", "Action": "cloudwatch:PutMetricData", "Resource": "*",
                 "Condition": {"StringEquals": {"cloudwatch:namespace": "Shop"}}}]}},
            "Users": [{"UserName": "ann", "Policies": ["own"],
                       "AccessKeys": [{"AccessKeyId": "ANN", "SecretAccessKey": "right"}]}]}))
        cluster = self.start("--auth", str(folder / "users.json"), "--tables", str(folder / "stack.yaml"),
                             regions=(USA,))
        sts, stranger, watch = (
            boto3.client(service, USA, endpoint_url=cluster.endpoint(),
                         aws_access_key_id="ANN", aws_secret_access_key=key)
            for service, key in (("sts", "right"), ("sts", "wrong"), ("cloudwatch", "right")))
        error = sts.exceptions.ClientError
        self.assertEqual(sts.get_caller_identity()["Arn"], "arn:aws:iam::000000000000:user/ann")
        self.assertRaisesRegex(error, "SignatureDoesNotMatch", stranger.get_caller_identity)
        self.assertRaisesRegex(error, "only GetCallerIdentity, and not 'GetSessionToken'", sts.get_session_token)
        watch.put_metric_alarm(**alarm("ann"))
        self.assertRaisesRegex(error, "AccessDenied.*PutMetricAlarm", watch.put_metric_alarm, **alarm("bob"))
        self.assertRaisesRegex(error, "AccessDenied.*alarm:First", watch.delete_alarms, AlarmNames=["ann", "First"])
        self.assertEqual(len(watch.describe_alarms(AlarmNames=["ann", "after-First"])["MetricAlarms"]), 2)
        data = [{"MetricName": "Late", "Value": 1}] * 1000  # boto3 compresses it
        watch.put_metric_data(Namespace="Shop", MetricData=data)
        self.assertRaisesRegex(error, "AccessDenied.*PutMetricData", watch.put_metric_data, Namespace="Bank",
                               MetricData=data[:1])
        self.assertRaisesRegex(ApiError, "missing Authentication Token", self.states)


class Slow(Case):
    def test_the_rows_of_aws_by_the_cli(self):
        expected = self.play_rows()
        self.assertEqual(self.cli("describe-alarms", "--query", "MetricAlarms[].[AlarmName, StateValue]"), expected)

    def test_a_slow_link_fires_in_the_third_minute(self):
        cluster, seen = self.start(), []
        cluster.make_global("orders")
        cluster.tick(USA)
        self.cli("put-metric-alarm", "--cli-input-json",
                 json.dumps(alarm("lag", *LATENCY, Statistic="Maximum", Threshold=4000)))
        cluster.command("link", "delay", USA, EUROPE, "5000")
        for _ in range(3):
            self.write()
            cluster.tick(USA)
            seen.append(self.states()["lag"])
        self.assertEqual(seen, ["INSUFFICIENT_DATA", "INSUFFICIENT_DATA", "ALARM"])


if __name__ == "__main__":
    main()
