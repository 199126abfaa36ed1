#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Throughput, auto scaling and transitions with boto3, on a cluster whose transitions are 20 times as fast as AWS's."""

import json
import os
import tempfile
import unittest

import boto3

from lib.cluster import EUROPE, USA, Cluster, ClusterTest, main, wait_until

SESSION = boto3.Session(aws_access_key_id="test", aws_secret_access_key="test")
KEYS = {"AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}],
        "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}]}
INDEX = {"IndexName": "gsi", "KeySchema": KEYS["KeySchema"], "Projection": {"ProjectionType": "ALL"}}


def scaled(low, high):
    return {"MinCapacity": low, "MaxCapacity": high, "TargetTrackingScalingPolicyConfiguration": {"TargetValue": 62.5}}


def writes(low, high):
    return {"WriteProvisionedThroughputSettings": {"WriteCapacityAutoScalingSettings": scaled(low, high)}}


def reads(**settings):
    return {"ReadProvisionedThroughputSettings": settings}


TEMPLATE = {"Resources": {
    "provisioned": {"Type": "AWS::DynamoDB::GlobalTable", "Properties": {
        **KEYS, **writes(2, 20), "GlobalSecondaryIndexes": [{**INDEX, **writes(3, 30)}],
        "Replicas": [
            {"Region": USA, **reads(ReadCapacityAutoScalingSettings=scaled(4, 40)),
             "GlobalSecondaryIndexes": [{"IndexName": "gsi", **reads(ReadCapacityUnits=5)}]},
            {"Region": EUROPE, **reads(ReadCapacityUnits=6), "TableClass": "STANDARD_INFREQUENT_ACCESS",
             "GlobalSecondaryIndexes": [{"IndexName": "gsi", **reads(ReadCapacityAutoScalingSettings=scaled(7, 70))}]},
        ]}},
    "demand": {"Type": "AWS::DynamoDB::GlobalTable", "Properties": {
        **KEYS, "BillingMode": "PAY_PER_REQUEST", "WarmThroughput": {"WriteUnitsPerSecond": 5000},
        "WriteOnDemandThroughputSettings": {"MaxWriteRequestUnits": 8},
        "Replicas": [{"Region": USA, "ReadOnDemandThroughputSettings": {"MaxReadRequestUnits": 9}},
                     {"Region": EUROPE}]}}}}


class Settings(ClusterTest):
    regions, options = (USA, EUROPE), ("--transitions", "x20")

    def sdk(self, service, region=USA, door=True):
        return SESSION.client(service, region_name=region,
                              endpoint_url=self.cluster.endpoint(None if door else region))

    def test_a_provisioned_table_gets_a_replica_once_its_writes_are_scaled(self):
        dynamodb, scaling = self.sdk("dynamodb"), self.sdk("application-autoscaling")
        replica = {"TableName": self.table, "ReplicaUpdates": [{"Create": {
            "RegionName": EUROPE, "ProvisionedThroughputOverride": {"ReadCapacityUnits": 9}}}]}
        target = {"ServiceNamespace": "dynamodb", "ResourceId": f"table/{self.table}",
                  "ScalableDimension": "dynamodb:table:WriteCapacityUnits"}
        policy = {"PolicyName": "writes", "PolicyType": "TargetTrackingScaling",
                  "TargetTrackingScalingPolicyConfiguration": {
                      "TargetValue": 70,
                      "PredefinedMetricSpecification": {"PredefinedMetricType": "DynamoDBWriteCapacityUtilization"}}}
        active = {"TableName": self.table, "WaiterConfig": {"Delay": 0.05, "MaxAttempts": 1000}}
        dynamodb.create_table(TableName=self.table, **KEYS,
                              ProvisionedThroughput={"ReadCapacityUnits": 5, "WriteCapacityUnits": 5})
        dynamodb.get_waiter("table_exists").wait(**active)
        with self.assertRaisesRegex(dynamodb.exceptions.ClientError, "Pay-Per-Request or AutoScaled"):
            dynamodb.update_table(**replica)
        with self.assertRaises(scaling.exceptions.ObjectNotFoundException):
            scaling.put_scaling_policy(**target, **policy)
        scaling.register_scalable_target(**target, MinCapacity=5, MaxCapacity=50)
        scaling.put_scaling_policy(**target, **policy)
        dynamodb.update_table(**replica)
        self.cluster.command("region", "kill", USA)
        self.cluster.command("region", "restart", USA)
        self.sdk("dynamodb", EUROPE).get_waiter("table_exists").wait(**active)
        self.assertEqual(self.client(EUROPE).describe(self.table)["ProvisionedThroughput"]["ReadCapacityUnits"], 9)

        there = self.sdk("application-autoscaling", EUROPE, door=False)
        policies = there.describe_scaling_policies(**target)
        self.assertEqual(policies["ResponseMetadata"]["HTTPHeaders"]["content-type"], "application/x-amz-json-1.1")
        self.assertEqual({key: policies["ScalingPolicies"][0][key] for key in policy}, policy)
        shown = dynamodb.describe_table_replica_auto_scaling(TableName=self.table)["TableAutoScalingDescription"]
        self.assertEqual([(one["RegionName"], one["ReplicaProvisionedWriteCapacityAutoScalingSettings"]["MaximumUnits"])
                          for one in shown["Replicas"]], [(EUROPE, 50), (USA, 50)])

        # This boto3 is older than the tags of targets.
        def tags(operation, **members):
            headers = {"X-Amz-Target": f"AnyScaleFrontendService.{operation}",
                       "Content-Type": "application/x-amz-json-1.1"}
            status, _, body = self.client().http("POST", "/", json.dumps(members).encode(), headers)
            self.assertEqual(status, 200, body)
            return json.loads(body)
        arn = tags("RegisterScalableTarget", **target)["ScalableTargetARN"]
        tags("TagResource", ResourceARN=arn, Tags={"a": "1", "b": "2"})
        tags("UntagResource", ResourceARN=arn, TagKeys=["a"])
        self.assertEqual(tags("ListTagsForResource", ResourceARN=arn), {"Tags": {"b": "2"}})

    def test_a_switch_of_the_billing_mode_shows_the_old_one(self):
        self.client().create(self.table)
        wait_until("the table is ACTIVE", lambda: self.client().describe(self.table)["TableStatus"] == "ACTIVE")
        self.sdk("dynamodb").update_table(TableName=self.table, BillingMode="PROVISIONED",
                                          ProvisionedThroughput={"ReadCapacityUnits": 1, "WriteCapacityUnits": 1})
        shown = self.client().describe(self.table)
        self.assertEqual((shown["TableStatus"], shown["BillingModeSummary"]["BillingMode"]),
                         ("UPDATING", "PAY_PER_REQUEST"))

    def settings(self, region, provisioned, demand):
        table, limited = self.client(region).describe(provisioned), self.client(region).describe(demand)
        scaling = self.sdk("application-autoscaling", region)
        ids = [f"table/{provisioned}", f"table/{provisioned}/index/gsi"]
        return {
            "units": [[one["ProvisionedThroughput"][f"{access}CapacityUnits"] for access in ("Read", "Write")]
                      for one in (table, *table["GlobalSecondaryIndexes"])],
            "class": table.get("TableClassSummary", {}).get("TableClass", "STANDARD"),
            "targets": [one["MaxCapacity"] for one in scaling.describe_scalable_targets(
                ServiceNamespace="dynamodb", ResourceIds=ids)["ScalableTargets"]],
            "policies": [one["TargetTrackingScalingPolicyConfiguration"]["TargetValue"] for resource in ids
                         for one in scaling.describe_scaling_policies(
                             ServiceNamespace="dynamodb", ResourceId=resource)["ScalingPolicies"]],
            "limits": limited["OnDemandThroughput"], "warm": limited["WarmThroughput"]}

    def test_a_template_and_its_saved_tables_have_the_same_settings(self):
        shared = {"policies": [62.5] * 3,
                  "warm": {"ReadUnitsPerSecond": 12000, "WriteUnitsPerSecond": 5000, "Status": "ACTIVE"}}
        wanted = {USA: {**shared, "units": [[4, 2], [5, 3]], "class": "STANDARD", "targets": [40, 20, 30],
                        "limits": {"MaxReadRequestUnits": 9, "MaxWriteRequestUnits": 8}},
                  EUROPE: {**shared, "units": [[6, 2], [7, 3]], "class": "STANDARD_INFREQUENT_ACCESS",
                           "targets": [20, 70, 30], "limits": {"MaxWriteRequestUnits": 8}}}
        with tempfile.TemporaryDirectory(prefix="tidemark-settings-") as folder:
            template, saved = os.path.join(folder, "template.json"), os.path.join(folder, "saved")
            with open(template, "w") as file:
                json.dump(TEMPLATE, file)
            self.cluster.command("tables", "load", template)
            self.assertEqual({r: self.settings(r, "provisioned", "demand") for r in self.regions}, wanted)
            self.cluster.command("tables", "save", saved, "provisioned", "demand")
            for name in TEMPLATE["Resources"]:
                with open(os.path.join(saved, f"{name}.json"), "r+") as file:
                    text = file.read().replace(f'"{name}"', f'"{name}2"').replace(f"table/{name}", f"table/{name}2")
                    file.seek(0)
                    file.write(text)
            self.cluster.command("tables", "load", saved)
            self.assertEqual({r: self.settings(r, "provisioned2", "demand2") for r in self.regions}, wanted)


class UnderAuth(unittest.TestCase):
    def test_a_policy_can_name_the_namespace_and_the_dimension(self):
        def register(dimension):
            scaling.register_scalable_target(ServiceNamespace="dynamodb", ResourceId="table/orders", MinCapacity=1,
                                             MaxCapacity=9, ScalableDimension=dimension)

        reads = "dynamodb:table:ReadCapacityUnits"
        condition = {"StringEquals": {"application-autoscaling:service-namespace": "dynamodb",
                                      "application-autoscaling:scalable-dimension": reads}}
        statements = [{"Effect": "Allow", "Action": "dynamodb:*", "Resource": "*"},
                      {"Effect": "Allow", "Action": "application-autoscaling:*", "Resource": "*",
                       "Condition": condition}]
        users = self.enterContext(tempfile.NamedTemporaryFile("w", suffix=".json"))
        json.dump({"Users": [{"UserName": "u", "AccessKeys": [{"AccessKeyId": "test", "SecretAccessKey": "test"}],
                              "Policies": [{"Version": "2012-10-17", "Statement": statements}]}]}, users)
        users.flush()
        with Cluster([USA], options=("--auth", users.name)) as cluster:
            dynamodb, scaling = (SESSION.client(service, region_name=USA, endpoint_url=cluster.endpoint())
                                 for service in ("dynamodb", "application-autoscaling"))
            dynamodb.create_table(TableName="orders", **KEYS,
                                  ProvisionedThroughput={"ReadCapacityUnits": 1, "WriteCapacityUnits": 1})
            register(reads)
            with self.assertRaisesRegex(scaling.exceptions.ClientError, "AccessDenied"):
                register("dynamodb:table:WriteCapacityUnits")


if __name__ == "__main__":
    main()
