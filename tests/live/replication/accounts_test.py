#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Global tables whose replicas lie in different accounts: by AWS's SDK, from the CDK's templates, and in runs.
`cdk synth` with aws-cdk-lib 2.278.0 makes exactly these templates of a TableV2 and a TableV2MultiAccountReplica."""

import json
import subprocess
import tempfile
import unittest
from pathlib import Path

from lib import notes
from lib.accounts import ACCOUNTS, OPTIONS, PAIRS, READ, SETTINGS, WRITE, arn, policy
from lib.aws_call import SCHEMA, ServiceTest
from lib.cluster import DEADLINE, EUROPE, JAPAN, REGIONS, ROOT, TIDEMARK, USA, Client, Cluster, item, main, wait_until

SOURCE, REPLICA = (f"{ROOT}/tests/fixtures/tables/accounts/{name}.template.json" for name in ("Source", "Replica"))


class Accounts(ServiceTest):
    service, options = "DynamoDB", OPTIONS

    def create(self, region, **members):
        return self.call("createTable", region, TableName="orders", GlobalTableSettingsReplicationMode="ENABLED",
                         ResourcePolicy=policy(region), **members)["TableDescription"]

    def spread(self):
        self.create(USA, **SCHEMA, StreamSpecification={"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"})
        self.client().put("orders", pk="first")
        for count, region in enumerate(REGIONS[1:], 2):
            made = wait_until(f"{region} has joined", lambda: self.create(region, GlobalTableSourceArn=arn(USA)))
            self.assertEqual(made["TableArn"], arn(region))
            self.cluster.wait_members("orders", REGIONS[:count])

    def keys(self, region):
        return {found["pk"]["S"] for found in self.client(region).scan("orders")}

    def assert_converges(self, keys, regions=REGIONS):
        self.assertEqual({found["pk"]["S"] for found in self.cluster.wait_converged("orders", regions)}, keys)

    def put_policy(self, region, document):
        self.call("putResourcePolicy", region, ResourceArn=arn(region), Policy=document)

    def shown_status(self, region):
        replicas = self.client().describe("orders").get("Replicas", [])
        return {replica["RegionName"]: replica["ReplicaStatus"] for replica in replicas}.get(region)

    def deny(self, region, action):
        self.put_policy(region, policy(region, sorted({READ, WRITE, SETTINGS} - {action})))
        wait_until("the source shows it", lambda: self.shown_status(region) == "REPLICATION_NOT_AUTHORIZED")

    def wait_for_event(self, words):
        control = Client(None, self.cluster.control_port)
        wait_until(f"an event says '{words}'", lambda: words in control.http("GET", "/v1/events")[2].decode())

    def test_the_steps_of_the_tutorial_of_aws(self):
        self.spread()
        replicas = self.call("describeTable", TableName="orders")["Table"]["Replicas"]
        self.assertCountEqual([(each["ReplicaArn"], each["GlobalTableSettingsReplicationMode"]) for each in replicas],
                              [(arn(EUROPE), "ENABLED"), (arn(JAPAN), "ENABLED")])
        self.call("putItem", JAPAN, TableName="orders", Item=item(pk="second"))
        self.assert_converges({"first", "second"})
        for count in 2, 1, 0:
            wait_until("it is deleted", lambda: self.call("deleteTable", REGIONS[count], TableName="orders"))
            wait_until("it is gone", lambda: not self.call("listTables", REGIONS[count])["TableNames"])
            self.cluster.wait_members("orders", REGIONS[:count])

    def test_an_arn_of_another_account_is_denied(self):
        table, number = arn(USA).replace(ACCOUNTS[USA], ACCOUNTS[JAPAN]), "01700000000000-0123abcd"
        for operation, member, part in (
                ("ListTagsOfResource", "ResourceArn", ""), ("GetResourcePolicy", "ResourceArn", ""),
                ("DynamoDBStreams_20120810.DescribeStream", "StreamArn", "/stream/2026-01-01T00:00:00.000"),
                ("DescribeBackup", "BackupArn", f"/backup/{number}"),
                ("DescribeExport", "ExportArn", f"/export/{number}"),
                ("DescribeImport", "ImportArn", f"/import/{number}")):
            with self.subTest(operation):
                self.refused("AccessDeniedException", ACCOUNTS[USA], self.client().call, operation,
                             **{member: table + part})

    def test_a_missing_permission_holds_replication_until_it_is_back(self):
        self.spread()
        written = {"first"}
        for action in READ, WRITE:
            self.deny(EUROPE, action)
            for region in USA, EUROPE:
                self.client(region).put("orders", pk=f"{action} {region}")
            wait_until("the others replicate", lambda: self.keys(JAPAN) == written | {f"{action} {USA}"})
            self.assertEqual(self.keys(EUROPE), written | {f"{action} {EUROPE}"})
            self.assertIn(f"a resource policy in {EUROPE}",
                          self.cluster.command("wait", "converged", "--timeout", "0s", status=1))
            self.put_policy(EUROPE, policy(EUROPE))
            written |= {f"{action} {USA}", f"{action} {EUROPE}"}
            self.assert_converges(written)
        notes.one(self.cluster.command("report", "--json"), "lost", count=0)

    def test_each_replica_has_its_own_table_class(self):
        def classes():
            return [self.client(region).describe("orders")["TableClassSummary"]["TableClass"] for region in REGIONS[:2]]

        usual, rare = "STANDARD", "STANDARD_INFREQUENT_ACCESS"
        self.create(USA, **SCHEMA, TableClass=usual)
        wait_until("it has joined", lambda: self.create(EUROPE, GlobalTableSourceArn=arn(USA), TableClass=rare))
        self.cluster.wait_members("orders", REGIONS[:2])
        self.assertEqual(classes(), [usual, rare])
        for region, name in (USA, rare), (EUROPE, usual):
            wait_until("it is changed", lambda: self.call("updateTable", region, TableName="orders", TableClass=name))
        wait_until("the source knows the other's class", lambda: self.client().describe("orders")["Replicas"][0][
            "ReplicaTableClassSummary"]["TableClass"] == usual)
        self.assertEqual(classes(), [rare, usual])

    def test_after_twenty_hours_the_replica_leaves_with_its_last_writes(self):
        self.spread()
        self.deny(EUROPE, READ)
        for key in "abc":
            self.client(EUROPE).put("orders", pk=key)
        self.wait_for_event("denies the replication")
        self.cluster.command("clock", "offset", EUROPE, "21h")
        self.cluster.wait_members("orders", (USA, JAPAN))
        self.cluster.wait_members("orders", (EUROPE,))
        report = self.cluster.command("report", "--json")
        notes.one(report, "lost", count=3)
        notes.one(report, "in_forced_out")
        self.wait_for_event("has ended the replication")
        self.assertEqual((self.keys(USA), self.keys(EUROPE)), ({"first"}, {"first", "a", "b", "c"}))

    def test_a_wiped_replica_gets_its_last_policy_back(self):
        self.spread()
        for region in EUROPE, USA:
            last = policy(region, (READ, WRITE))
            self.put_policy(region, last)
            for other in set(REGIONS) - {region}:
                wait_until(f"{other} knows the policy", lambda: self.refused(
                    "AccessDeniedException", arn(region), self.client(other).call, "UpdateTable", TableName="orders",
                    OnDemandThroughput={"MaxReadRequestUnits": 100}))
            self.cluster.command("region", "wipe", region)
            self.cluster.command("region", "restart", region)
            self.cluster.wait_members("orders", REGIONS)
            self.assert_converges({"first"})
            self.assertEqual(json.loads(self.call("getResourcePolicy", region, ResourceArn=arn(region))["Policy"]),
                             json.loads(last))
            self.put_policy(region, policy(region))

    def test_a_failover_with_home_regions_and_a_forgotten_source(self):
        self.spread()
        self.cluster.command("home", "orders", USA, "--mode", "forward")
        self.client(EUROPE).put("orders", pk="forwarded")
        self.assertIn("forwarded", self.keys(USA))
        self.assert_converges({"first", "forwarded"})
        self.cluster.command("home", "orders", "--off")
        for region in EUROPE, JAPAN:
            self.cluster.cut(USA, region)
        self.client().put("orders", pk="lost")
        self.cluster.command("region", "kill", USA)
        self.client(EUROPE).put("orders", pk="failed over")
        forgotten = self.cluster.command("region", "forget", USA, "--json")
        self.assertTrue(forgotten["complete"], forgotten)
        self.assertEqual([json.loads(line)["key"] for line in Path(forgotten["lost"]["file"]).read_text().splitlines()],
                         [item(pk="lost")])
        self.assert_converges({"first", "forwarded", "failed over"}, (EUROPE, JAPAN))


class SecondStart(unittest.TestCase):
    """The journal lacks the writes of the first start. A denial holds two of them in Europe."""

    def setUp(self):
        pair, data = (USA, EUROPE), self.enterContext(tempfile.TemporaryDirectory())
        with Cluster(pair, data=data, options=(*OPTIONS, "--tables", SOURCE, "--tables", REPLICA)) as self.cluster:
            self.cluster.wait_members("orders", pair)
            self.allow(WRITE, SETTINGS)
            for key in "ab":
                self.cluster.client(EUROPE).put("orders", pk=key)
        self.cluster = self.enterContext(Cluster(pair, data=data, options=OPTIONS))
        self.cluster.client(USA, through_door=True).put("orders", pk="new")

    def allow(self, *actions):
        self.cluster.client(EUROPE).call("PutResourcePolicy", ResourceArn=arn(EUROPE), Policy=policy(EUROPE, actions))

    def force_out(self):
        self.cluster.command("clock", "offset", EUROPE, "21h")
        for region in USA, EUROPE:
            self.cluster.wait_members("orders", (region,))

    def report(self, status):
        return self.cluster.command("report", "--missing", "0", "--rpo", "0", "--json", status=status)

    def assert_unknown(self):
        report = self.report(3)
        notes.one(report, "earlier_writes_missing", count=2, table="orders")
        notes.none(report, "limit_kept")
        notes.check_explained(report)

    def test_the_replica_is_forced_out(self):
        self.cluster.command("report", "--rpo", "0", "--json")
        self.force_out()
        self.assert_unknown()

    def test_the_replica_is_wiped(self):
        self.cluster.command("region", "wipe", EUROPE)
        self.assert_unknown()

    def wipe_until_its_first_log_is_forgotten(self):
        for _ in range(3):
            self.cluster.command("region", "wipe", EUROPE)
            self.cluster.command("region", "restart", EUROPE)
            wait_until("the replica takes a policy", lambda: not self.allow(READ, WRITE, SETTINGS))
            self.cluster.wait_members("orders", (USA, EUROPE))
            for key in "ab":
                self.cluster.client(EUROPE, through_door=True).put("orders", pk=key)
            self.cluster.wait_converged("orders")

    def test_further_wipes_hide_no_loss(self):
        self.wipe_until_its_first_log_is_forgotten()
        self.assert_unknown()

    def test_further_wipes_invent_no_loss(self):
        self.allow(READ, WRITE, SETTINGS)
        self.cluster.wait_converged("orders")
        self.wipe_until_its_first_log_is_forgotten()
        self.cluster.command("region", "restart", USA)
        self.cluster.wait_converged("orders")
        self.report(0)

    def test_a_conflict_counts_in_the_start_that_finds_it(self):
        self.cluster.client(USA, through_door=True).put("orders", pk="a", by="usa")
        self.allow(READ, WRITE, SETTINGS)
        self.cluster.wait_converged("orders")
        report = self.report(3)
        notes.one(report, "earlier_writes_overwritten", count=1)
        notes.check_explained(report)
        self.cluster.stop()
        self.cluster = self.enterContext(Cluster(self.cluster.regions, data=self.cluster.data, options=OPTIONS))
        self.cluster.client(USA, through_door=True).put("orders", pk="third")
        self.report(0)

    def test_the_writes_arrive_after_an_outage(self):
        self.cluster.command("region", "kill", EUROPE)
        self.assert_unknown()
        self.cluster.command("region", "restart", EUROPE)
        self.allow(READ, WRITE, SETTINGS)
        self.cluster.wait_converged("orders")
        self.allow(WRITE, SETTINGS)
        self.force_out()
        self.report(0)


class Files(unittest.TestCase):
    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def tidemark(self, *words, status=0):
        done = subprocess.run([TIDEMARK, *words], cwd=self.home, capture_output=True, text=True, timeout=DEADLINE,
                              check=False)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout, done.stderr

    def test_the_templates_of_the_cdk_load_in_any_order(self):
        pair = (USA, EUROPE)
        (self.home / "items.json").write_text(json.dumps(item(pk="a")))
        items = ("--items", f"orders={self.home}/items.json")
        cluster = self.enterContext(Cluster(pair, options=(*OPTIONS, "--tables", REPLICA, "--tables", SOURCE, *items)))

        def load(*words):
            shown, told = self.tidemark("tables", "load", *words, "--control", cluster.control)
            self.assertEqual(told, "")
            return shown

        def check():
            cluster.wait_members("orders", pair)
            self.assertEqual(cluster.client(EUROPE).scan("orders"), [item(pk="a")])
            cluster.client(EUROPE).put("orders", pk="b")
            self.assertEqual(len(cluster.wait_converged("orders")), 2)
            return [json.loads(cluster.client(region).call("GetResourcePolicy", ResourceArn=arn(region))["Policy"])
                    for region in pair]

        policies = check()
        cluster.command("reset")
        self.tidemark("tables", "save", "saved", "--control", cluster.control)
        self.assertEqual(load(SOURCE, REPLICA).count("kept as it is"), 2)
        self.assertEqual(check(), policies)
        for commands in [(SOURCE, REPLICA, *items)], [(SOURCE, *items), (REPLICA,)], [("saved",)]:
            for region in EUROPE, USA:
                wait_until("it is deleted", lambda: cluster.client(region).call("DeleteTable", TableName="orders"))
                wait_until("it is gone", lambda: not cluster.client(region).call("ListTables")["TableNames"])
            shown = "".join(load(*words) for words in commands)
            self.assertIn(f"1 item in {USA}, {EUROPE}" if commands == [("saved",)] else
                          f"orders: 1 item in {USA}\norders: replicated from {USA} to {EUROPE}\n", shown)
            self.assertEqual(check(), policies)

    def test_a_load_names_the_accounts_that_it_needs(self):
        _, told = self.tidemark("up", "--port", "0", "--control", "127.0.0.1:0", "--regions", USA, "--tables", SOURCE,
                                "--tables", REPLICA, status=1)
        self.assertIn(f"--account {PAIRS[0]} --account {EUROPE}=ID", told)

    def test_a_search_finds_a_read_that_relies_on_the_lost_region(self):
        (self.home / "test.py").write_text(f"""
import os, sys
sys.path.insert(0, "{ROOT}/tests/live")
from lib.cluster import Client
port = int(os.environ["AWS_ENDPOINT_URL_DYNAMODB"].rpartition(":")[2])
Client("{EUROPE}", port).put("orders", pk="a")
assert Client("{EUROPE}", port).get("orders", pk="a")
""")
        self.tidemark("explore", *OPTIONS, "--regions", f"{USA},{EUROPE}", "--tables", SOURCE, "--tables", REPLICA,
                      "--faults", "region-loss", "--out", "out", "--", "/usr/bin/python3", "-B", "test.py", status=1)
        findings = json.loads((self.home / "out/explore.json").read_text())["findings"]
        self.assertRegex(findings[0]["story"], f"^region-loss@{EUROPE}")

    def test_a_workload_makes_its_table_across_accounts(self):
        (self.home / "run.json").write_text(json.dumps({
            "name": "accounts", "cluster": {"account": PAIRS, "durability": "os"},
            "workload": {"kind": "lww-conflict", "keys": 10, "rate": "50/s"},
            "phases": [{"name": "all", "for": "1s"}], "expect": {"lost_other": 0, "converged": True}}))
        self.tidemark("chaos", "run", "run.json", "--out", "out")
        self.assertIn("in one account", self.tidemark("sim", "--scenario", "run.json", status=2)[1])

    def test_the_shipped_scenario_holds_writes_and_loses_none(self):
        self.tidemark("chaos", "run", "policy-stops-replication", "--out", "out")
        self.assertIn("the standby has 0.", (self.home / "out/exec.log").read_text())


if __name__ == "__main__":
    main()
