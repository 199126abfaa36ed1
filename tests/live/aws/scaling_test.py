#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Auto scaling on a real cluster, whose clocks the test moves minute by minute."""

import json
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

from lib import accounts
from lib.cluster import DEADLINE, EUROPE, REGIONS, TIDEMARK, USA, ApiError, item, main, wait_until
from lib.minutes import CLOUDWATCH, SCALING, Minutes

try:
    import boto3
except ImportError:
    boto3 = None

KEYS = "efg"  # one key gives only 3,000 units while its clock stands still
UNITS = {"ReadCapacityUnits": 10, "WriteCapacityUnits": 10}
TABLE = {"ProvisionedThroughput": UNITS, "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
         "AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}]}


def address(side, index=False):
    return {"ServiceNamespace": "dynamodb", "ResourceId": "table/orders" + "/index/by-g" * index,
            "ScalableDimension": f"dynamodb:{'index' if index else 'table'}:{side}CapacityUnits"}


class Case(unittest.TestCase):
    def start(self, *options, regions=(USA, EUROPE), mode="on", spread=True):
        """A table and an index with 10 units of each kind. A read of one of KEYS takes 20 units."""
        cluster = self.cluster = self.enterContext(Minutes("--auto-scaling", mode, *options, regions=regions))
        cluster.tick(*regions)
        client, loader = cluster.client(USA), {"x-tidemark-load": "1"}
        client.call("CreateTable", loader, TableName="orders", ProvisionedThroughput=UNITS,
                    KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
                    AttributeDefinitions=[{"AttributeName": name, "AttributeType": "S"} for name in ("pk", "g")],
                    GlobalSecondaryIndexes=[{
                        "IndexName": "by-g", "KeySchema": [{"AttributeName": "g", "KeyType": "HASH"}],
                        "Projection": {"ProjectionType": "ALL"}, "ProvisionedThroughput": UNITS}])
        for key in KEYS:
            client.call("PutItem", loader, TableName="orders", Item=item(pk=key, g=key, text="x" * 81000))
        for index in False, True:
            self.track(USA, address("Write", index))
        if not spread:
            return cluster
        for region in regions[1:]:
            wait_until("it can be added", lambda: client.call("UpdateTable", loader, TableName="orders",
                                                              ReplicaUpdates=[{"Create": {"RegionName": region}}]))
        cluster.wait_members("orders", regions)
        return cluster

    def track(self, region, target, minimum=10, **more):
        side = "Write" if "Write" in target["ScalableDimension"] else "Read"
        self.cluster.aws(SCALING, "RegisterScalableTarget", region, **target, MinCapacity=minimum, MaxCapacity=1000)
        self.cluster.aws(
            SCALING, "PutScalingPolicy", region, **target, PolicyName="p", PolicyType="TargetTrackingScaling",
            TargetTrackingScalingPolicyConfiguration={
                "TargetValue": 70, **more,
                "PredefinedMetricSpecification": {"PredefinedMetricType": f"DynamoDB{side}CapacityUtilization"}})

    def units(self, region, side="Read", index=False):
        table = self.cluster.client(region).describe("orders")
        return (table["GlobalSecondaryIndexes"][0] if index else table)["ProvisionedThroughput"][f"{side}CapacityUnits"]

    def read(self, region, units):
        """Stops at the first throttled read, and tells whether there was one."""
        try:
            for count in range(units // 20):
                self.cluster.client(region).call("GetItem", TableName="orders", Key=item(pk=KEYS[count % len(KEYS)]),
                                                 ConsistentRead=True, ProjectionExpression="pk")
        except ApiError as error:
            self.assertEqual(error.type, "ProvisionedThroughputExceededException")
            return True
        return False

    def activities(self, region, side="Read"):
        return self.cluster.aws(SCALING, "DescribeScalingActivities", region, **address(side))["ScalingActivities"]


class Scaling(Case):
    @unittest.skipUnless(boto3, "boto3 is not installed")
    def test_a_standby_still_throttles_in_minute_14(self):
        cluster, seen = self.start("--capacity", "declared"), []
        self.read(EUROPE, 6000)
        cluster.tick(EUROPE)
        self.track(EUROPE, address("Read"))
        cluster.command("region", "kill", USA)
        for _ in range(14):
            seen.append(self.units(EUROPE))
            self.assertTrue(self.read(EUROPE, 6000))
            cluster.tick(EUROPE)
        self.assertEqual(seen[::2], seen[1::2])
        steps = [*seen[::2], self.units(EUROPE)]
        print("read units:", steps)
        for units, expected in zip(steps, (10, 15, 22, 32, 46, 66, 95, 136)):
            self.assertAlmostEqual(units, expected, delta=expected / 10)  # a jump is not exactly a minute
        client = boto3.client("application-autoscaling", EUROPE, endpoint_url=cluster.endpoint(),
                              aws_access_key_id="any", aws_secret_access_key="any")
        done = client.describe_scaling_activities(**address("Read"))["ScalingActivities"]
        self.assertEqual([one["Description"] for one in reversed(done)],
                         [f"Setting read capacity units to {units}." for units in steps[1:]])
        self.assertRegex(done[0]["Cause"],
                         "^monitor alarm TargetTracking-table/orders-AlarmHigh-.* triggered policy p$")
        cluster.command("region", "restart", USA)
        wait_until("the override has arrived", lambda: cluster.client(USA).describe("orders")["Replicas"][0].get(
            "ProvisionedThroughputOverride") == {"ReadCapacityUnits": steps[-1]})
        self.assertEqual(self.units(USA), 10)
        self.assertRegex(cluster.summary(),
                         "Too few read units of table/orders in eu-west-1 throttled at least 14 reads "
                         f"in 14 minutes.* from 10 to {' to '.join(map(str, steps[1:]))}[.]")

    def test_a_minute_that_ends_again_adds_only_its_new_throttles(self):
        cluster = self.start("--capacity", "declared", regions=(USA,))
        self.track(USA, address("Read"))
        cluster.tick(USA)
        for units in 6000, 0, 6000, 0:
            self.assertEqual(self.read(USA, units), units > 0)
            cluster.tick(USA)
            cluster.tick(USA, minutes=-1)
        self.assertRegex(cluster.summary(), "Too few read units .* at least 2 reads in 1 minute .*was put back")

    def test_a_failed_step_is_named_and_its_retry_has_its_own_time(self):
        cluster = self.start("--capacity", "declared", regions=(USA,))
        self.track(USA, address("Read"))
        cluster.tick(USA)
        cluster.command("api", "fail", USA, "--operations", "UpdateTable")
        for _ in range(2):
            self.read(USA, 6000)
            cluster.tick(USA)
        for told in cluster.command("status"), cluster.summary():
            self.assertRegex(" ".join(told.split()), "failed in .* from 10 to .*: an injected fault .* call[.]")
            self.assertNotRegex(told, "sees only|put back")
        cluster.command("api", "heal", USA)
        wait_until("the retry", lambda: self.activities(USA)[0]["StatusCode"] == "Successful")
        retried, failed = self.activities(USA)[:2]
        self.assertGreaterEqual(retried["StartTime"], failed["EndTime"])

    def test_a_template_notes_the_scaling_that_it_leaves_out(self):
        def resource(kind, **properties):
            return {"Type": f"AWS::ApplicationAutoScaling::{kind}", "Properties": properties}

        def target(**changes):
            return resource("ScalableTarget", **{**address("Read"), "MinCapacity": 1, "MaxCapacity": 20, **changes})

        def policy(of, **more):
            return resource("ScalingPolicy", ScalingTargetId={"Ref": of}, **more)

        tracking = {"TargetTrackingScalingPolicyConfiguration": {
            "TargetValue": 50, "ScaleInCoolDown": 1,
            "PredefinedMetricSpecification": {"PredefinedMetricType": "DynamoDBWriteCapacityUtilization"}}}
        path = Path(self.enterContext(tempfile.TemporaryDirectory()), "stack.json")
        path.write_text(json.dumps({"Resources": {
            "orders": {"Type": "AWS::DynamoDB::Table", "Properties": TABLE},
            "Replica": {"Type": "Custom::DynamoDBReplica", "Properties": {"TableName": "orders", "Region": EUROPE}},
            "Good": target(), "Steps": policy("Good", PolicyType="StepScaling"),
            "First": policy("Good", PolicyName="first", **tracking), "Second": policy("Good", **tracking),
            "Imported": target(ResourceId={"Fn::ImportValue": "id"}), "OfImported": policy("Imported", **tracking),
            "Elsewhere": target(ResourceId="table/other"),
            "Ecs": target(ServiceNamespace="ecs", ResourceId="service/a"), "OfEcs": policy("Ecs", **tracking)}}))
        cluster = self.enterContext(Minutes("--tables", str(path)))
        self.assertEqual(re.findall(r"(\w+): left out", cluster.log_tail(100)),
                         ["orders", "Steps", "Second", "Imported", "OfImported", "Elsewhere"])
        self.assertRegex(cluster.log_tail(100), "(?s)AWS would refuse DynamoDBWriteCapacity.*ScaleInCoolDown")
        self.assertRaisesRegex(ApiError, "lacks scheduled actions. Call RegisterScalableTarget", cluster.aws, SCALING,
                               "PutScheduledAction", **address("Read"), ScheduledActionName="night")
        made = cluster.aws(SCALING, "DescribeScalingPolicies", EUROPE, **address("Read"))["ScalingPolicies"]
        self.assertEqual([one["PolicyName"] for one in made], ["first"])

    def test_a_load_that_ends_a_failed_one_warns_of_its_settings(self):
        cluster = self.enterContext(Minutes(regions=(USA,)))
        path = Path(cluster.data, "table.json")
        for index in True, False:
            path.write_text(json.dumps({
                "Table": {"TableName": "orders", **TABLE},
                "ScalableTargets": [{**address("Read", index), "MinCapacity": 1, "MaxCapacity": 20}]}))
            done = subprocess.run([TIDEMARK, "tables", "load", path, "--control", cluster.control], text=True,
                                  capture_output=True, check=False)
            self.assertEqual((done.returncode, "an unfinished load" in done.stderr), (index, not index), done)

    def test_only_real_throttles_are_blamed_on_the_units(self):
        cluster = self.start("--capacity", "declared", regions=(USA,))
        self.track(USA, address("Read"))
        cluster.tick(USA)
        for units in 0, 6000:
            self.assertNotIn("few read units", cluster.summary())
            cluster.command("api", "throttle", USA, "--table", "orders",
                            "--reason", "TableReadProvisionedThroughputExceeded")
            self.assertTrue(self.read(USA, 20))
            cluster.command("api", "heal", USA)
            self.assertEqual(self.read(USA, units), units > 0)
            cluster.tick(USA)
        self.assertRegex(cluster.summary(), "Too few read units .* at least 1 read in 1 minute ")
        cluster.aws(SCALING, "RegisterScalableTarget", **address("Read"), MinCapacity=10, MaxCapacity=10)
        self.assertIn("maximum allows no more", cluster.summary())

    def test_one_busy_minute_and_14_idle_ones_change_nothing(self):
        cluster = self.start(regions=(USA,))
        self.track(USA, address("Read"), 2)
        self.track(USA, address("Read", True), 2, DisableScaleIn=True)
        self.assertEqual(len(cluster.alarms()), 16)
        self.read(USA, 1200)
        cluster.tick(USA, minutes=15)
        self.assertEqual((self.units(USA), self.activities(USA)), (10, []))
        cluster.tick(USA)
        self.assertEqual((self.units(USA), self.units(USA, index=True), self.units(USA, "Write")), (2, 10, 10))
        cluster.aws(SCALING, "DeregisterScalableTarget", **address("Read"))
        cluster.aws(SCALING, "DeleteScalingPolicy", **address("Read", True), PolicyName="p")
        self.assertEqual(len(cluster.alarms()), 8)
        cluster.client(USA).call("DeleteTable", TableName="orders")
        wait_until("no target is left", lambda: not cluster.alarms())
        self.assertIn("from 10 to 2.", " ".join(cluster.command("status").split()))

    def test_disabled_actions_outlast_a_step(self):
        cluster = self.start(regions=(USA,))
        self.track(USA, address("Read"))
        cluster.aws(CLOUDWATCH, "DisableAlarmActions", AlarmNames=[name for name in cluster.alarms() if "Low" in name])
        for _ in range(2):
            self.read(USA, 840)
            cluster.tick(USA)
        cluster.tick(USA, minutes=17)
        self.assertEqual(self.units(USA), 20)

    def test_a_state_from_before_a_restart_causes_no_step(self):
        cluster = self.start(regions=(USA,))
        self.track(USA, address("Read"))
        for before, load, after in (10, 840, 20), (20, 1680, 40):
            cluster.command("region", "kill", USA)
            cluster.command("region", "restart", USA)
            cluster.alarms()
            for units in before, after:
                self.read(USA, load)
                cluster.tick(USA)
                self.assertEqual(self.units(USA), units)

    def test_targets_of_an_on_demand_table_are_not_followed(self):
        cluster = self.start(regions=(USA,))
        cluster.client(USA).call("UpdateTable", TableName="orders", BillingMode="PAY_PER_REQUEST")
        cluster.tick(USA)
        self.assertIn("follows 0 targets. It ignores 2 targets of on-demand tables.",
                      " ".join(cluster.command("status").split()))

    def test_writes_follow_the_highest_wish_and_reads_their_own_region(self):
        cluster = self.start()
        self.track(EUROPE, address("Read", True))
        for minute in range(2):
            for count in range(3):
                cluster.client(EUROPE).put("orders", pk=f"{minute}-{count}", g="h", text="x" * (280 * 1024 - 500))
            for _ in range(63):
                cluster.client(EUROPE).call("Query", TableName="orders", IndexName="by-g", Select="COUNT",
                                            KeyConditionExpression="g = :g",
                                            ExpressionAttributeValues={":g": {"S": "g"}})
            cluster.tick(EUROPE)
        wait_until("the writes have risen", lambda: self.units(USA, "Write") == self.units(USA, "Write", True) == 20)
        wait_until("the reads have risen", lambda: self.units(EUROPE, index=True) == 15)
        self.assertEqual(self.units(USA, index=True), 10)
        cluster.tick(EUROPE, minutes=16)
        self.assertEqual(self.units(EUROPE, "Write"), 20)
        cluster.wait_converged("orders")
        cluster.tick(USA, minutes=18)
        wait_until("the writes have fallen", lambda: self.units(EUROPE, "Write") == 10)

    def test_reads_across_accounts_follow_the_highest_wish(self):
        cluster = self.start(*accounts.OPTIONS, spread=False)
        usa, shared = cluster.client(USA), {"TableName": "orders", "GlobalTableSettingsReplicationMode": "ENABLED"}
        self.track(USA, address("Read"))
        usa.call("UpdateTable", **shared)
        usa.call("PutResourcePolicy", ResourceArn=accounts.arn(USA), Policy=accounts.policy(USA))
        wait_until("it joins", lambda: cluster.client(EUROPE).call(
            "CreateTable", **shared, GlobalTableSourceArn=accounts.arn(USA), ResourcePolicy=accounts.policy(EUROPE)))
        cluster.wait_members("orders", cluster.regions)
        self.track(EUROPE, address("Read", True), 2)  # the other replica has no such target, and so no say
        cluster.alarms(USA)  # returns when its scaler has listed the targets
        for _ in range(2):
            self.read(EUROPE, 840)
            cluster.tick(EUROPE)
        self.assertEqual(self.units(EUROPE), 20)
        wait_until("the reads have risen in both", lambda: self.units(USA) == 20)
        cluster.tick(EUROPE, minutes=16)
        self.assertEqual(self.units(EUROPE), 20)
        wait_until("the index has fallen", lambda: self.units(USA, index=True) == 2)
        cluster.tick(USA, minutes=18)
        wait_until("the reads have fallen", lambda: self.units(EUROPE) == 10)

    def test_a_new_replica_inherits_targets_that_are_younger_than_the_global_table(self):
        cluster = self.start()
        self.track(USA, address("Read"), 7)
        self.track(USA, address("Read", True), 8)
        self.track(EUROPE, address("Read"), 9)
        for action, members in ("Delete", [USA]), ("Create", [USA, EUROPE]):
            wait_until(action, lambda: cluster.client(USA).call(
                "UpdateTable", TableName="orders", ReplicaUpdates=[{action: {"RegionName": EUROPE}}]))
            cluster.wait_members("orders", members)
        targets = cluster.aws(SCALING, "DescribeScalableTargets", EUROPE, ServiceNamespace="dynamodb")
        self.assertEqual([target["MinCapacity"] for target in targets["ScalableTargets"]], [7, 10, 8, 10])

    def test_a_step_applies_only_to_the_units_that_it_has_read(self):
        client = self.start(regions=(USA,), mode="off").client(USA)
        client.call("UpdateTable", TableName="orders", ProvisionedThroughput={**UNITS, "ReadCapacityUnits": 30})
        step, seen = {"ProvisionedThroughput": {**UNITS, "WriteCapacityUnits": 20}}, {"ProvisionedThroughput": UNITS}
        with self.assertRaisesRegex(ApiError, "ConditionalCheckFailed"):
            client.call("UpdateTable", TableName="orders", **step, TidemarkExpected=seen)
        client.call("UpdateTable", TableName="orders", TidemarkExpected={"IndexName": "by-g", **seen},
                    GlobalSecondaryIndexUpdates=[{"Update": {"IndexName": "by-g", **step}}])
        self.assertEqual((self.units(USA), self.units(USA, "Write", index=True)), (30, 20))

    def test_nothing_scales_without_the_option(self):
        cluster = self.start(regions=(USA,), mode="off")
        self.track(USA, address("Read"), 2)
        cluster.tick(USA, minutes=20)
        self.assertEqual((self.units(USA), self.activities(USA), cluster.alarms()), (10, [], {}))


class Slow(Case):
    def set_reads(self, units):
        client = self.cluster.client(USA)
        wait_until("the table takes a change", lambda: client.call(
            "UpdateTable", TableName="orders", ProvisionedThroughput={**UNITS, "ReadCapacityUnits": units}))
        wait_until("the change is done", lambda: self.units(USA) == units)

    def test_a_raised_minimum_acts_and_a_manual_value_stays(self):
        cluster = self.start(regions=(USA,))
        self.track(USA, address("Read"), 30)
        self.assertEqual(wait_until("a step", lambda: self.activities(USA))[0]["Cause"],
                         "minimum capacity was set to 30")
        self.set_reads(5)
        cluster.command("region", "restart", USA)
        self.track(USA, address("Read", True), 40)
        wait_until("the index has risen", lambda: self.units(USA, index=True) == 40)
        self.assertEqual(self.units(USA), 5)

    def test_a_step_is_in_progress_while_the_table_is_updating(self):
        cluster = self.start("--transitions", "real", regions=(USA,))
        self.track(USA, address("Read"), 30)
        begun = wait_until("a step", lambda: self.activities(USA))[0]
        told = " ".join(cluster.command("status").split())
        if self.units(USA) == 10:
            self.assertEqual((begun["StatusCode"], begun.get("EndTime")), ("InProgress", None))
            self.assertIn("to 30 (begun", told)
        wait_until("its end", lambda: self.activities(USA)[0]["StatusCode"] == "Successful")
        self.assertEqual(self.units(USA), 30)
        self.assertIn("from 10 to 30.", cluster.summary())

    def test_a_step_outlasts_a_smaller_rise_for_which_it_waits(self):
        cluster = self.start("--transitions", "x5", regions=(USA,))
        self.track(USA, address("Read"))
        self.read(USA, 1260)
        cluster.tick(USA)
        self.read(USA, 1260)
        cluster.client(USA).call("UpdateTable", TableName="orders",
                                 ProvisionedThroughput={**UNITS, "ReadCapacityUnits": 14})
        cluster.tick(USA)
        wait_until("the step", lambda: self.units(USA) == 30)

    def test_the_status_names_a_table_that_cannot_be_described(self):
        cluster = self.start(regions=(USA,))
        cluster.command("api", "throttle", USA, "--table", "orders")
        wait_until("it is named", lambda: "DescribeTable has failed for the write units of table/orders" in " ".join(
            cluster.command("status").split()))

    def test_the_status_names_a_step_that_waits_for_a_key(self):
        cluster = self.start(regions=(USA,))
        cluster.command("fault", "kms.disable", f"region={USA}", "table=orders")
        self.track(USA, address("Read"), 30)
        wait_until("it is told", lambda: "waits for a KMS key" in " ".join(cluster.command("status").split()))
        cluster.command("fault", "end")
        wait_until("the step", lambda: self.units(USA) == 30)

    def test_a_region_without_metrics_holds_scaling_up(self):
        self.start("--limits", "metrics-bytes-max=0", regions=(USA,))
        self.cluster.command("clock", "offset", USA, "5m")
        wait_until("it is told", lambda: "Region gives no metrics" in " ".join(self.cluster.command("status").split()))

    def test_a_strong_table_scales(self):
        cluster = self.cluster = self.enterContext(Minutes("--auto-scaling", "on", regions=REGIONS))
        cluster.tick(*REGIONS)
        usa = cluster.client(USA)
        usa.create("orders")
        usa.call("UpdateTable", TableName="orders", BillingMode="PROVISIONED", ProvisionedThroughput=UNITS)
        self.track(USA, address("Write"))
        wait_until("it can be made strong", lambda: usa.call(
            "UpdateTable", TableName="orders", MultiRegionConsistency="STRONG",
            ReplicaUpdates=[{"Create": {"RegionName": region}} for region in REGIONS if region != USA]))
        cluster.wait_members("orders", REGIONS)
        self.track(EUROPE, address("Read"))
        cluster.tick(*REGIONS)
        for _ in range(2):
            for key in KEYS * 4:  # 960 units
                usa.put("orders", pk=key, text="x" * 81000)
            self.read(EUROPE, 1260)
            cluster.tick(*REGIONS)

        def all_units():
            return [(self.units(region), self.units(region, "Write")) for region in REGIONS]
        wait_until("they have risen", lambda: all_units() == [(30 if one == EUROPE else 10, 23) for one in REGIONS])
        cluster.tick(*REGIONS, minutes=17)
        wait_until("they have fallen", lambda: all_units() == [(10, 10)] * 3)

    def test_the_quota_of_decreases_fails_a_step(self):
        cluster = self.start("--transitions", "x2", regions=(USA,))
        cluster.tick(USA, minutes=1440 - cluster.minute[USA] % 1440)  # the quota is of a day
        for units in 9, 8, 7, 6:
            self.set_reads(units)
        self.track(USA, address("Read"), 1)
        cluster.tick(USA, minutes=20)
        self.assertEqual([one["StatusCode"] for one in self.activities(USA)], ["Failed"])
        cluster.tick(USA, minutes=11)
        wait_until("the units have fallen", lambda: self.units(USA) == 1)

    def test_a_step_that_loses_during_its_transition_is_overridden(self):
        cluster = self.start("--transitions", "x5")
        cluster.cut(USA, EUROPE)
        self.track(USA, address("Write"), 50)
        wait_until("a step", lambda: self.activities(USA, "Write"))
        cluster.tick(EUROPE)
        cluster.client(EUROPE).call("UpdateTable", TableName="orders",
                                    ProvisionedThroughput={**UNITS, "WriteCapacityUnits": 70})
        wait_until("it has arrived", lambda: "setting lost" in cluster.log_tail())
        wait_until("its end", lambda: self.activities(USA, "Write")[0]["StatusCode"] == "Overridden")

    def test_a_target_that_a_refill_brings_back_is_not_new(self):
        cluster = self.start()
        cluster.tick(USA, EUROPE)
        cluster.client(USA).call("UpdateTable", TableName="orders",
                                 ProvisionedThroughput={**UNITS, "WriteCapacityUnits": 2000})
        for verb in "wipe", "restart":
            cluster.command("region", verb, EUROPE)
        cluster.wait_members("orders", cluster.regions)
        self.track(EUROPE, address("Read", True), 40)
        wait_until("newer limits have acted", lambda: self.units(EUROPE, index=True) == 40)
        self.assertEqual(self.activities(EUROPE, "Write"), [])

    def test_new_limits_outlast_the_quota(self):
        cluster = self.start("--transitions", "x10", regions=(USA,))
        cluster.tick(USA, minutes=1440 - cluster.minute[USA] % 1440)
        for units in 9, 8, 7, 6:
            self.set_reads(units)
        cluster.aws(SCALING, "RegisterScalableTarget", **address("Read"), MinCapacity=1, MaxCapacity=2)
        self.assertEqual(wait_until("a step", lambda: self.activities(USA))[0]["StatusCode"], "Failed")
        cluster.tick(USA, minutes=7)
        wait_until("the units have fallen", lambda: self.units(USA) == 2)

    def test_a_standby_waits_for_no_transition(self):
        path = Path(self.enterContext(tempfile.TemporaryDirectory()), "standby.yaml")
        for mode in "eventual", "strong":
            path.write_text(f"name: standby\ncluster: {{mode: {mode}, transitions: real}}\nphases: [{{for: 1s}}]\n"
                            "workload: {kind: set, rate: 50/s, standby_read_units: 1}\n")
            done = subprocess.run([TIDEMARK, "chaos", "run", path, "--out", path.parent / mode], text=True,
                                  capture_output=True, timeout=4 * DEADLINE, check=False)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_the_shipped_scenario_names_the_cause(self):
        with tempfile.TemporaryDirectory() as folder:
            for arguments in ("run", "throttled-standby", "--out", f"{folder}/run"), ("recheck", f"{folder}/run"):
                done = subprocess.run([TIDEMARK, "chaos", *arguments], text=True, capture_output=True,
                                      timeout=4 * DEADLINE, check=False)
                self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
                self.assertIn("Too few read units", " ".join(done.stdout.split()))
            self.assertRegex(json.loads(Path(folder, "run/result.json").read_text())["verdict"],
                             r"^pass.*Too few read units of table/\S+ in eu-west-1 throttled .* went from 1 to \d")


if __name__ == "__main__":
    main()
