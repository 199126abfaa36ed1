#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""DAX clusters as options, control calls by boto3, templates and the shipped scenario make them."""

import json
import os
import resource
import subprocess
import tempfile
import unittest
from pathlib import Path

from botocore.exceptions import ClientError

from lib import notes
from lib.cluster import DEADLINE, EUROPE, TIDEMARK, USA, Cluster, authorization, main, wait_until
from lib.dax import DaxTest, aws, clusters, definition
from lib.dax_wire import ENDPOINTS, NO_ITEM, ask, connect, get_item


class Control(DaxTest):
    def fails(self, code, function, **members):
        with self.assertRaisesRegex(ClientError, code):
            function(**members)

    def test_the_life_of_a_cluster(self):
        dax, group, name = aws(self.cluster, "dax"), {"ParameterGroupName": "never"}, {"ClusterName": "Shop"}
        members = dict(name, **group, NodeType="dax.t3.small", ReplicationFactor=2, IamRoleArn="role",
                       SubnetGroupName="net")
        self.fails("ParameterGroupNotFoundFault", dax.create_cluster, **members)
        dax.create_subnet_group(SubnetGroupName="net", SubnetIds=["subnet-1"])
        dax.create_parameter_group(**group)
        dax.update_parameter_group(**group, ParameterNameValues=[
            {"ParameterName": f"{cache}-ttl-millis", "ParameterValue": "0"} for cache in ("record", "query")])
        self.assertEqual([each["ParameterValue"] for each in dax.describe_parameters(**group)["Parameters"]],
                         ["0", "0"])
        self.fails("--tls", dax.create_cluster, **members, ClusterEndpointEncryptionType="TLS")
        self.assertIn(b"lacks the NetworkType ipv6. Use ipv4", self.client(through_door=True).raw(
            "AmazonDAXV3.CreateCluster", json.dumps({**members, "NetworkType": "ipv6"}).encode(),
            {"Authorization": authorization(USA).replace("dynamodb", "dax")})[2])  # Debian's boto3 lacks the member
        made = dax.create_cluster(**members, Tags=[{"Key": "a", "Value": "b"}])["Cluster"]
        self.assertEqual(dax.describe_clusters(ClusterNames=["shop"])["Clusters"], [made])
        self.assertEqual(dax.list_tags(ResourceName=made["ClusterArn"])["Tags"], [{"Key": "a", "Value": "b"}])
        self.assertEqual(dax.untag_resource(ResourceName=made["ClusterArn"], TagKeys=["a"])["Tags"], [])
        self.fails("ClusterAlreadyExistsFault", dax.create_cluster, **members)
        self.fails("SubnetGroupInUseFault", dax.delete_subnet_group, SubnetGroupName="net")

        first, second = (self.enterContext(connect(node["Endpoint"]["URL"])) for node in made["Nodes"])
        scan = bytes.fromhex("013a6fc8309b") + b"\x44life\xf6"
        self.client(through_door=True).create("life")
        empty = ask(first, scan)
        self.assertEqual(ask(first, get_item("life", "a")), NO_ITEM)
        self.client(through_door=True).put("life", pk="a")
        self.assertNotEqual(ask(first, scan), empty)
        self.assertIn(b"\4\1\5\x6aus-east-1a", ask(second, ENDPOINTS))
        self.assertEqual(dax.reboot_node(**name, NodeId="shop-a")["Cluster"]["ActiveNodes"], 1)
        self.assertEqual(ask(first, ENDPOINTS), b"")
        self.assertIn(b"\4\1\5\x6aus-east-1b", ask(second, ENDPOINTS))
        self.cluster.command("clock", "offset", USA, "1h")
        wait_until("the node is back", lambda: b"us-east-1a" in ask(second, ENDPOINTS))
        self.assertEqual(ask(second, get_item("life", "a")), NO_ITEM)
        dax.update_cluster(**name, ParameterGroupName="default.dax1.0")
        self.assertNotEqual(ask(second, get_item("life", "a")), NO_ITEM)

        self.fails("InvalidParameterValue", dax.increase_replication_factor, **name, NewReplicationFactor=12)
        self.assertEqual(dax.increase_replication_factor(**name, NewReplicationFactor=11)["Cluster"]["ActiveNodes"], 11)
        dax.decrease_replication_factor(**name, NewReplicationFactor=10, NodeIdsToRemove=["shop-a"])
        left = dax.decrease_replication_factor(**name, NewReplicationFactor=1)["Cluster"]
        self.assertEqual([node["NodeId"] for node in left["Nodes"]], ["shop-b"])
        self.assertIn(b"us-east-1b",
                      ask(self.enterContext(connect(made["ClusterDiscoveryEndpoint"]["URL"])), ENDPOINTS))
        dax.delete_cluster(**name)
        self.assertEqual(ask(second, ENDPOINTS), b"")
        dax.delete_parameter_group(**group)
        self.fails("ParameterGroupNotFoundFault", dax.describe_parameter_groups, ParameterGroupNames=["never"])

    def test_a_template_a_reset_and_a_wipe(self):
        path = Path(self.cluster.data, "stack.json")
        path.write_text(json.dumps({"Resources": {
            "Table": {"Type": "AWS::DynamoDB::Table", "Properties": definition("stack", "S")},
            "Short": {"Type": "AWS::DAX::ParameterGroup",
                      "Properties": {"ParameterNameValues": {"query-ttl-millis": 5}}},
            "Cache": {"Type": "AWS::DAX::Cluster", "Properties": {
                "NodeType": "dax.t3.small", "ReplicationFactor": 3, "ParameterGroupName": {"Ref": "Short"},
                "IAMRoleARN": {"Fn::ImportValue": "role"}, "SSESpecification": {"SSEEnabled": True},
                "Tags": {"a": "b"}}}}}))
        self.cluster.command("tables", "load", str(path))
        dax = aws(self.cluster, "dax")
        made = dax.describe_clusters(ClusterNames=["cache"])["Clusters"][0]
        self.assertEqual((made["TotalNodes"], made["ParameterGroup"]["ParameterGroupName"]), (3, "short"))
        dax.delete_cluster(ClusterName="cache")
        dax.delete_parameter_group(ParameterGroupName="short")
        self.cluster.command("tables", "load", str(path))
        dax.delete_cluster(ClusterName="cache")
        dax.create_cluster(ClusterName="later", NodeType="any", ReplicationFactor=1, IamRoleArn="role")
        self.cluster.command("reset")
        self.assertEqual([name for region, name in clusters(self.cluster) if region == USA], ["tidemark", "cache"])
        self.cluster.command("region", "wipe", USA)
        self.cluster.command("region", "restart", USA)
        self.assertEqual([name for region, name in clusters(self.cluster) if region == USA], ["tidemark"])
        with Cluster([USA], options=("--tables", str(path))) as plain:
            self.assertIn("There is no DAX cluster", plain.command("dax"))

    def test_bad_options_are_refused(self):
        taken = f"{USA}={self.cluster.front}"
        for value, text in (f"{USA}=x", "has no port"), (EUROPE, "one of the"), (taken, "DAX in us-east-1 can't"):
            done = subprocess.run([TIDEMARK, "up", "--regions", USA, "--port", "0", "--control", "127.0.0.1:0", "--dax",
                                   value], capture_output=True, text=True, timeout=DEADLINE, check=False)
            self.assertIn(text, done.stderr)

    def test_connections_and_their_memory_have_limits(self):
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        url = clusters(self.cluster)[EUROPE, "tidemark"]["url"]
        held = [self.enterContext(connect(url)) for _ in range(1025)]
        self.assertEqual([bool(ask(each, ENDPOINTS)) for each in held[-2:]], [True, False])
        with self.assertRaises(ConnectionError):
            for each in held[:24]:
                each.sendall(get_item("", "")[:6] + b"\x5a\0\xff\0\0" + bytes(15 << 20))
        self.assertTrue(ask(held[99], ENDPOINTS))


class Scenario(unittest.TestCase):
    def test_the_verdict_names_the_cache(self):
        out = os.path.join(self.enterContext(tempfile.TemporaryDirectory()), "run")
        for words in ("run", "stale-cache", "--out", out), ("recheck", out):
            done = subprocess.run([TIDEMARK, "chaos", *words], capture_output=True, text=True, timeout=10 * DEADLINE,
                                  check=False)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            self.assertIn(notes.one(notes.of_run(out), "dax_stale", count=10)["text"], " ".join(done.stdout.split()))
        notes.none(notes.of_run(out), "stale_reads")


if __name__ == "__main__":
    main()
