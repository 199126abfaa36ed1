#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The writes that a replica strands when it loses its KMS key, or is forced out of its global table."""

import json
import os
import signal
import time

from lib import notes
from lib.aws_call import tidemark
from lib.cluster import EUROPE, USA, ApiError, Cluster, item, main, wait_until
from lib.kms import INACCESSIBLE, KeyTest
from programs.tables_program import stands_alone, write_while_leaving


class Losses(KeyTest):
    def strand_three_writes(self, halt):
        usa, europe = self.client(), self.client(EUROPE)
        self.create("alias/here")
        wait_until("it is added", lambda: usa.call("UpdateTable", TableName=self.table, ReplicaUpdates=[
            {"Create": {"RegionName": EUROPE, "KMSMasterKeyId": "alias/there"}}]))
        self.cluster.wait_members(self.table, self.regions)
        europe.put(self.table, pk="shared")
        self.cluster.wait_converged(self.table)
        self.cluster.cut(EUROPE, USA)
        for key in "abc":
            europe.put(self.table, pk=key)
        halt()
        self.cluster.heal(EUROPE, USA)
        wait_until("it shows", lambda: usa.describe(self.table)["Replicas"][0]["ReplicaStatus"] != "ACTIVE")
        for key in "de":
            usa.put(self.table, pk=key)

    def expect_forced_out(self):
        usa, europe = self.client(), self.client(EUROPE)
        self.cluster.command("clock", "offset", EUROPE, "21h")
        wait_until("both stand alone", lambda: all("Replicas" not in c.describe(self.table) for c in (usa, europe)))
        report = self.report()
        notes.one(report, "lost", count=3)
        notes.one(report, "in_forced_out")
        notes.one(report, "forced_out", regions=[EUROPE], count=2, others=[USA])

    def leave_unseen(self, delete):
        self.strand_three_writes(lambda: self.cluster.command("kms", "disable", EUROPE, self.table))
        pid = self.cluster.pid(EUROPE)
        direct = self.cluster.client(EUROPE)
        self.cluster.command("clock", "offset", EUROPE, f"{20 * 3600 - 3}s")
        self.cluster.process.send_signal(signal.SIGSTOP)
        try:
            wait_until("it has left", lambda: "Replicas" not in direct.describe(self.table))
            if delete:
                direct.call("DeleteTable", TableName=self.table)
                wait_until("it is gone", lambda: not direct.call("ListTables")["TableNames"])
            os.kill(pid, signal.SIGKILL)
        finally:
            self.cluster.process.send_signal(signal.SIGCONT)
        wait_until("its end is noticed", lambda: self.cluster.pid(EUROPE) != pid)
        self.cluster.command("region", "restart", EUROPE)

    def test_the_headline_tells_the_rpo_with_the_stranded_writes_too(self):
        self.strand_three_writes(lambda: self.cluster.command("kms", "disable", EUROPE, self.table))
        self.cluster.command("region", "wipe", USA)
        report = self.report()
        notes.one(report, "lost", count=2, total=report["figures"]["rpo_count"],
                  total_rpo=report["figures"]["rpo_seconds"])

    def test_a_kill_does_not_hide_that_a_replica_was_forced_out(self):
        self.leave_unseen(delete=False)
        self.expect_forced_out()

    def test_a_kill_does_not_hide_the_backlog_of_a_deleted_replica(self):
        self.leave_unseen(delete=True)
        wait_until("it is told", lambda: notes.one(self.report(), "lost", count=3))

    def test_a_replica_that_leaves_for_a_policy_loses_its_backlog(self):
        arn = f"arn:aws:dynamodb:{EUROPE}:000000000000:table/{self.table}"
        role = "aws-service-role/replication.dynamodb.amazonaws.com/AWSServiceRoleForDynamoDBReplication"
        policy = json.dumps({"Version": "2012-10-17", "Statement": [{
            "Effect": "Deny", "Action": "dynamodb:*", "Resource": arn,
            "Principal": {"AWS": f"arn:aws:iam::000000000000:role/{role}"}}]})
        self.strand_three_writes(lambda: self.client(EUROPE).call("PutResourcePolicy", ResourceArn=arn, Policy=policy))
        self.expect_forced_out()

    def test_a_replica_that_leaves_for_its_key_loses_its_backlog(self):
        self.strand_three_writes(lambda: self.cluster.command("kms", "disable", EUROPE, self.table))
        self.expect_forced_out()
        self.cluster.command("kms", "enable", EUROPE, self.table)
        self.restart(EUROPE)
        self.client(EUROPE).put(self.table, pk="shared", v=2)
        self.assertIn(f"the table in {EUROPE} was split off", self.shown("wait", "converged"))
        self.assertEqual([(row["key"]["pk"]["S"], row["why"]) for row in self.lost()],
                         [(key, "replica_removed") for key in "abc"])

    def test_writes_of_a_former_replica_are_in_doubt_while_a_link_holds_them(self):
        self.cluster.make_global(self.table, self.regions)
        self.cluster.wait_converged(self.table)
        self.cluster.command("link", "delay", EUROPE, USA, "5s")
        self.client(EUROPE).put(self.table, pk="a")
        self.helper.fault("kms.disable", region=EUROPE, table=self.table)
        self.cluster.command("clock", "offset", EUROPE, "21h")
        wait_until("it has left", lambda: "Replicas" not in self.client(EUROPE).describe(self.table))
        converged = self.helper.request("GET", "/v1/converged?timeout_ms=0")["converged"]
        self.assertTrue(not converged or self.client().get(self.table, pk="a"))
        self.assertEqual([row for row in self.lost() if not row["doubtful"]], [])
        wait_until("it arrives", lambda: self.client().get(self.table, pk="a"))
        wait_until("nothing is lost", lambda: self.lost() == [])

    def test_a_wait_includes_the_last_writes_of_a_former_replica(self):
        self.cluster = self.enterContext(Cluster())
        self.helper, third = tidemark.attach(self.cluster.control), self.cluster.regions[2]
        self.cluster.make_global(self.table)
        self.cluster.wait_converged(self.table)
        self.cluster.command("link", "delay", USA, EUROPE, "2s")
        self.cluster.command("link", "delay", EUROPE, third, "500ms")
        self.cluster.cut(USA, third)
        self.client().put(self.table, pk="a")
        self.helper.fault("kms.disable", region=USA, table=self.table)
        self.cluster.command("clock", "offset", USA, "21h")
        wait_until("it has left", lambda: "Replicas" not in self.client().describe(self.table))
        self.cluster.command("wait", "converged")
        self.assertEqual(self.client(third).get(self.table, pk="a"), self.client(EUROPE).get(self.table, pk="a"))

    def test_a_lost_key_is_a_stop_of_its_table(self):
        self.halt_europe()
        self.cluster.command("fault", "end")
        self.client(EUROPE).create("log")
        self.helper.fault("kms.disable", region=USA, table=self.table)
        self.client(EUROPE).put("log", pk="a")
        self.assertIsNone(self.report()["regions"][USA]["takeover"])
        time.sleep(0.3)
        self.client(EUROPE).put(self.table, pk="b")
        self.assertGreater(self.report()["regions"][USA]["takeover"], 0.3)

    def test_a_deleted_replica_loses_what_it_could_not_hand_over(self):
        usa, europe = self.client(), self.client(EUROPE)
        self.cluster.make_global(self.table, self.regions)
        europe.put(self.table, pk="a")
        self.cluster.wait_converged(self.table)
        self.helper.fault("kms.disable", region=USA, table=self.table)
        for key in "bcd":
            europe.put(self.table, pk=key)
        usa.call("UpdateTable", TableName=self.table, ReplicaUpdates=[{"Delete": {"RegionName": EUROPE}}])
        wait_until("it is leaving", lambda: europe.describe(self.table)["TableStatus"] == "DELETING")
        self.cluster.command("clock", "offset", USA, "21h")
        wait_until("it is gone", lambda: not europe.call("ListTables")["TableNames"])
        self.assertEqual([(row["why"], row["now"]) for row in self.lost()], [("replica_removed", "unknown")] * 3)

    def test_a_table_that_all_replicas_have_left_was_not_deleted(self):
        self.halt_europe()
        self.helper.fault("kms.disable", region=USA, table=self.table)
        self.cluster.cut(EUROPE, USA)
        self.cluster.cut(USA, EUROPE)
        for region in self.regions:
            self.cluster.command("clock", "offset", region, "21h")
            wait_until("it has left", lambda: "Replicas" not in self.client(region).describe(self.table))
        self.cluster.command("fault", "end")
        self.assertEqual([(row["doubtful"], row["now"]) for row in self.lost()], [(True, "unknown")])
        self.report()
        self.assertRegex(self.page.read_text(), ">kept 2<.*>deleted 0<")

    def test_each_table_of_a_region_has_its_own_reason_not_to_serve(self):
        europe = self.client(EUROPE)
        europe.create("alone")
        self.cluster.make_global(self.table, self.regions)
        self.helper.fault("kms.disable", region=USA, table=self.table)
        for table in "alone", self.table:
            europe.put(table, pk="a")
        self.helper.fault("kms.disable", region=EUROPE, table="alone")
        europe.call("DeleteTable", TableName=self.table)
        self.assertEqual([(row["table"], held["state"]) for row in self.lost() for held in row["held_by"]],
                         [("alone", "keyless"), (self.table, "removing")])

    def test_a_strong_table_is_made_although_its_source_loses_its_key(self):
        self.cluster = self.enterContext(Cluster())
        self.helper, others = tidemark.attach(self.cluster.control), self.cluster.regions[1:]
        self.client().create(self.table)
        self.cluster.command("link", "delay", USA, EUROPE, "500ms")
        wait_until("it is begun", lambda: self.client().call(
            "UpdateTable", TableName=self.table, MultiRegionConsistency="STRONG",
            ReplicaUpdates=[{"Create": {"RegionName": region}} for region in others]))
        self.helper.fault("kms.disable", region=USA, table=self.table)
        wait_until("it is written", lambda: self.client(EUROPE).put(self.table, pk="a") or True)
        self.cluster.command("fault", "end")
        wait_until("it arrives", lambda: self.client().get(self.table, pk="a"))

    def test_a_table_that_is_deleted_after_a_departure_loses_nothing(self):
        self.halt_europe()
        self.client().put(self.table, pk="b")
        self.cluster.command("clock", "offset", EUROPE, "21h")
        wait_until("it stands alone", lambda: stands_alone(self.client(), self.table))
        self.client().call("DeleteTable", TableName=self.table)
        wait_until("it is gone", lambda: not self.client().call("ListTables")["TableNames"])
        self.cluster.command("fault", "end")
        self.assertEqual(self.lost(), [])

    def test_a_write_that_only_a_replica_without_its_key_has_is_missing(self):
        self.strand_three_writes(lambda: self.cluster.command("kms", "disable", EUROPE, self.table))
        self.assertEqual([(row["why"], row["held_by"]) for row in self.lost()],
                         [("region_down", [{"region": EUROPE, "state": "keyless"}])] * 3)
        ages = [self.report()["figures"]["rpo_seconds"] for _ in range(2)]
        self.assertGreater(ages[0], 0)
        self.assertEqual(ages[0], ages[1])
        self.cluster.command("kms", "enable", EUROPE, self.table)
        self.assertEqual(self.lost(), [])

    def test_writes_that_only_a_departed_table_without_its_key_has_are_in_doubt(self):
        self.halt_europe()
        self.cluster.command("clock", "offset", EUROPE, "21h")
        wait_until("it has left", lambda: notes.one(self.report(), "forced_out"))
        self.cluster.command("region", "wipe", USA)
        lost = self.helper.request("GET", "/v1/lost")
        self.assertIn("no other copy serves", notes.one(lost, "key_lost", text=lost["why_incomplete"])["why"])

    def test_a_former_replica_without_its_key_may_have_what_a_wipe_took(self):
        self.halt_europe()
        self.cluster.command("clock", "offset", EUROPE, "21h")
        wait_until("it has left", lambda: notes.one(self.report(), "forced_out"))
        self.cluster.command("fault", "end")
        self.cluster.command("region", "wipe", USA)
        self.assertEqual(self.lost(), [])
        self.helper.fault("kms.disable", region=EUROPE, table=self.table)
        self.assertEqual([row["doubtful"] for row in self.lost()], [True])

    def test_a_table_that_left_early_stands_in_for_none_that_left_later(self):
        self.cluster = self.enterContext(Cluster())
        self.helper, third = tidemark.attach(self.cluster.control), self.cluster.regions[2]
        self.cluster.make_global(self.table)
        with self.helper.fault("kms.disable", region=third, table=self.table):
            self.cluster.command("clock", "offset", third, "21h")
            self.cluster.wait_members(self.table, self.regions)
        self.client(EUROPE).put(self.table, pk="a")
        self.cluster.command("wait", "converged")
        self.helper.fault("kms.disable", region=USA, table=self.table)
        self.cluster.command("clock", "offset", USA, "21h")
        wait_until("it stands alone", lambda: stands_alone(self.client(EUROPE), self.table))
        self.helper.fault("kms.disable", region=EUROPE, table=self.table)
        self.assertFalse(self.helper.request("GET", "/v1/lost")["complete"])

    def test_a_replica_without_its_key_serves_nothing_beside_one_that_is_deleted(self):
        self.cluster.make_global(self.table, self.regions)
        self.helper.fault("kms.disable", region=USA, table=self.table)
        self.client(EUROPE).put(self.table, pk="b")
        self.client().call("UpdateTable", TableName=self.table, ReplicaUpdates=[{"Delete": {"RegionName": EUROPE}}])
        wait_until("it is missing", lambda: [row["why"] for row in self.lost()] == ["region_down"])

    def test_a_strong_table_without_any_key_has_lost_nothing_for_good(self):
        self.cluster = self.enterContext(Cluster())
        self.helper = tidemark.attach(self.cluster.control)
        self.cluster.make_strong(self.table)
        wait_until("it is written", lambda: self.cluster.client(USA, through_door=True).put(self.table, pk="a") or True)
        self.helper.fault("kms.disable", region="all", table=self.table)
        self.assertEqual({(row["why"], row["held_by_some"]) for row in self.lost()}, {("region_down", True)})
        notes.one(self.report(), "held_by", some=True)

    def test_a_voluntary_departure_beside_a_forced_one_loses_nothing(self):
        self.cluster = self.enterContext(Cluster())
        self.helper, third = tidemark.attach(self.cluster.control), self.cluster.regions[2]
        self.cluster.make_global(self.table)
        self.helper.fault("kms.disable", region=third, table=self.table)
        self.cluster.command("clock", "offset", third, "21h")
        self.cluster.wait_members(self.table, self.regions)
        self.cluster.command("link", "delay", EUROPE, USA, "100")
        write_while_leaving(self.client(EUROPE), self.table)
        self.helper.request("POST", f"/v1/links/{EUROPE}/{USA}/cut")  # drops the writes that are still on the link
        self.cluster.heal(EUROPE, USA)
        wait_until("both stand alone", lambda: stands_alone(self.client(), self.table))
        report = self.report()
        notes.one(report, "lost", count=0)
        notes.one(report, "departed", regions=[EUROPE], count=0)

    def halt_europe(self):
        self.cluster.make_global(self.table, self.regions)
        self.client().put(self.table, pk="a")
        self.cluster.wait_converged(self.table)
        self.helper.fault("kms.disable", region=EUROPE, table=self.table)

    def wipe(self, region):
        for verb in "wipe", "restart":
            self.cluster.command("region", verb, region)

    def test_the_loss_of_a_former_replica_spares_the_global_table(self):
        self.halt_europe()
        self.cluster.command("clock", "offset", EUROPE, "21h")
        wait_until("it has left", lambda: notes.one(self.report(), "forced_out"))
        self.wipe(EUROPE)
        self.client(EUROPE).create("other")  # a Region without tables waits for its peers
        self.refused("ResourceNotFoundException", "", self.client(EUROPE).get, self.table, pk="a")
        report = self.report()
        self.assertIn("Lost 0 writes. Overwritten 0.", report["headline"])
        notes.one(report, "table_part_lost", table="orders", regions=[EUROPE], others=[USA])
        notes.one(report, "mistakes", table_lost=True)

    def test_a_new_replica_of_a_former_one_was_not_forced_out(self):
        self.halt_europe()
        self.cluster.command("clock", "offset", EUROPE, "21h")
        wait_until("it stands alone", lambda: stands_alone(self.client(), self.table))
        self.cluster.command("fault", "end")
        self.client().call("DeleteTable", TableName=self.table)
        wait_until("it is gone", lambda: not self.client().call("ListTables")["TableNames"])
        self.cluster.make_global(self.table, (EUROPE, USA), create=False)
        notes.one(self.report(), "forced_out", regions=[USA, EUROPE], regrown=True)

    def transact(self, region, *keys):
        """Checks an item of the table flags, and puts these."""
        check = {"TableName": "flags", "Key": item(pk="x"), "ConditionExpression": "attribute_not_exists(pk)"}
        self.client(region).call("TransactWriteItems", TransactItems=[
            {"ConditionCheck": check}, *({"Put": {"TableName": self.table, "Item": item(pk=key)}} for key in keys)])

    def test_a_condition_check_is_no_failed_write(self):
        self.halt_europe()
        self.cluster.make_global("flags", self.regions)
        self.refused("ValidationException", "Disabled", self.transact, EUROPE, "b")
        self.cluster.command("api", "fail", USA)
        self.assertRaises(ApiError, self.transact, USA)
        notes.one(self.report(), "errors", failed_writes=1, failed_reads=1)

    def test_a_refill_ends_when_its_only_source_is_forced_out(self):
        self.halt_europe()
        self.wipe(USA)
        self.wait_status(USA, "CREATING")
        wait_until("the source knows", lambda: "CREATING" in str(self.client(EUROPE).describe(self.table)["Replicas"]))
        self.wait_status(EUROPE, INACCESSIBLE)
        self.assertIn(f"{USA}: the replica of orders is CREATING", self.shown("status"))
        self.cluster.command("clock", "offset", EUROPE, "21h")
        self.wait_status(USA, "ACTIVE")
        notes.one(self.report(), "lost", count=1)
        self.client().call("DeleteTable", TableName=self.table)

    def test_a_replica_without_its_key_hands_nothing_over(self):
        self.strand_three_writes(lambda: self.cluster.command("kms", "disable", EUROPE, self.table))
        self.client().call("UpdateTable", TableName=self.table, ReplicaUpdates=[{"Delete": {"RegionName": EUROPE}}])
        wait_until("it is gone", lambda: not self.client(EUROPE).call("ListTables")["TableNames"], deadline=30)
        self.assertEqual([row["why"] for row in self.lost()], ["replica_removed"] * 3)

    def test_a_write_that_waits_for_its_key_tears_no_transaction_for_sure(self):
        self.create("alias/here")
        for other in self.table, self.client().create("log"):
            self.client().call("TransactWriteItems", TransactItems=[
                {"Put": {"TableName": table, "Item": item(pk=key)}} for table, key in zip((self.table, other), "ab")])
        self.cluster.command("kms", "disable", USA, self.table)
        torn = notes.one(self.report(), "torn")["count"]
        self.assertEqual((torn["at_least"], torn["at_most"]), (0, 1))

    def test_a_replica_without_its_key_is_no_safe_copy(self):
        self.halt_europe()
        self.assertIn("orders: up to 1 write would be lost; a replica without its KMS key counts as no copy",
                      self.cluster.command("rpo", "--from", USA, status=3))

    def test_a_replica_that_left_unheard_makes_the_forecast_a_bound(self):
        self.halt_europe()
        self.cluster.cut(EUROPE, USA)
        self.cluster.command("clock", "offset", EUROPE, "21h")
        wait_until("it stands alone", lambda: "Replicas" not in self.client(EUROPE).describe(self.table))
        told = f"orders: {EUROPE} has left the global table, and not all replicas know that"
        self.assertIn(told, self.cluster.command("wait", "converged", "--timeout", "0s", status=1))
        self.assertIn("orders: up to 1 write would be lost", self.cluster.command("rpo", "--from", USA, status=3))

    def test_the_fault_does_not_restart_the_times_of_a_disabled_key(self):
        self.strand_three_writes(lambda: self.cluster.command("kms", "disable", EUROPE, self.table))
        self.cluster.command("clock", "offset", EUROPE, "15h")
        self.helper.fault("kms.disable", region=EUROPE, table=self.table)
        self.expect_forced_out()

    def test_no_other_region_replaces_a_lost_key(self):
        self.strand_three_writes(lambda: self.cluster.command("kms", "disable", EUROPE, self.table))
        for change in ({"SSESpecification": {"Enabled": False}},
                       {"ReplicaUpdates": [{"Update": {"RegionName": EUROPE, "KMSMasterKeyId": "alias/new"}}]}):
            self.refused("ValidationException", f"replica in {EUROPE} is inaccessible", self.client().call,
                         "UpdateTable", TableName=self.table, **change)

    def test_an_empty_member_beside_one_without_its_key_has_no_strong_write(self):
        self.cluster = self.enterContext(Cluster((USA, EUROPE), witnesses=("ap-northeast-1",)))
        self.helper = tidemark.attach(self.cluster.control)
        self.cluster.make_strong(self.table)
        wait_until("it is written", lambda: self.cluster.client(USA, through_door=True).put(self.table, pk="a") or True)
        self.helper.fault("kms.disable", region=USA, table=self.table)
        self.assertIsNone(self.helper.request("GET", f"/v1/rpo?from={EUROPE}")["regions"][0]["tables"][0]["gone"])
        self.cluster.command("region", "wipe", EUROPE)
        self.assertEqual([row.get("or_witness") for row in self.lost()], [True])
        holder, = notes.one(self.report(), "held_by", or_witness=True)["holders"]
        self.assertEqual((holder["region"], "KMS key" in holder["state"]), (USA, True))
        self.cluster.command("region", "restart", EUROPE)
        wait_until("it is back", lambda: self.cluster.client(EUROPE).describe(self.table)["TableStatus"] == "ACTIVE")
        self.assertNotEqual(self.lost(), [])

    def test_a_leaving_replica_does_not_serve_in_place_of_a_lost_one(self):
        self.cluster.make_global(self.table, self.regions)
        self.helper.fault("kms.disable", region=USA, table=self.table)
        self.client(EUROPE).put(self.table, pk="a")
        self.client(EUROPE).call("DeleteTable", TableName=self.table)
        for verb in "kill", "wipe":
            self.cluster.command("region", verb, USA)
            self.assertEqual([row["held_by"] for row in self.lost()], [[{"region": EUROPE, "state": "removing"}]])

    def test_members_that_leave_a_strong_table_show_no_write(self):
        others = EUROPE, "ap-northeast-1"
        for wiped in False, True:
            with self.subTest(wiped=wiped), Cluster((USA, *others)) as self.cluster:
                self.helper = tidemark.attach(self.cluster.control)
                self.cluster.make_strong(self.table)
                self.helper.fault("kms.disable", region=USA, table=self.table)
                wait_until("it is written", lambda: self.client(EUROPE).put(self.table, pk="a") or True)
                for region in others:
                    self.cluster.command(*(("region", "wipe", region) if wiped else ("link", "cut", region, USA)))
                for region in others if wiped else ():
                    self.cluster.command("region", "restart", region)
                    wait_until("it is back", lambda: self.client(region).describe(self.table))
                wait_until("they can leave", lambda: self.client().call(
                    "UpdateTable", TableName=self.table,
                    ReplicaUpdates=[{"Delete": {"RegionName": region}} for region in others]))
                wait_until("they leave", lambda: all(
                    self.client(region).describe(self.table)["TableStatus"] == "DELETING" for region in others))
                self.cluster.command("fault", "end")
                self.cluster.command("wait", "converged", "--timeout", "0s", status=1)
                self.report("--rpo", "0", status=3 if wiped else 1)


if __name__ == "__main__":
    main()
