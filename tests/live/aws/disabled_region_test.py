#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The fault region.disable: what clients and the other Regions see, and what reports say of stranded writes."""

import json
import time

from lib import notes, scripted_run
from lib.aws_call import tidemark
from lib.cluster import EUROPE, JAPAN, USA, ApiError, Cluster, ClusterTest, Unknown, main, wait_until

INVALID_TOKEN = "UnrecognizedClientException", "The security token included in the request is invalid"


class DisabledRegion(ClusterTest):
    def setUp(self):
        self.table = "orders"
        self.helper = tidemark.attach(self.cluster.control)
        self.addCleanup(self.helper.reset)

    def client(self, region=USA, **options):
        return super().client(region, through_door=True, **options)

    def disable(self, region=EUROPE):
        return self.helper.fault("region.disable", region=region)

    def replica(self):
        """Europe's, as the USA describes it."""
        replicas = self.client().describe(self.table).get("Replicas", [])
        return next((replica for replica in replicas if replica["RegionName"] == EUROPE), None)

    def expect_disabled(self):
        self.refused(*INVALID_TOKEN, self.client(EUROPE).get, self.table, pk="a")

    def expect_no_new_replica(self, source):
        self.client(source).create("new")
        self.refused("ValidationException", f"Failed to access the region: ‘{EUROPE}’. User is missing the "
                     "permissions since the region is disabled.", self.client(source).call, "UpdateTable",
                     TableName="new", ReplicaUpdates=[{"Create": {"RegionName": EUROPE}}])

    def output(self, *words, status=0):
        output = self.cluster.command(*words, status=status)
        self.assertNotRegex(json.dumps(output), "(?i)kms|keyless")
        return output if "--json" in words else " ".join(output.split())

    def lost(self):
        return [(row["key"]["pk"]["S"], row["why"]) for row in self.helper.request("GET", "/v1/lost")["lost"]]

    def strand_two_writes(self):
        self.cluster.make_global(self.table, (USA, EUROPE))
        self.client(EUROPE).put(self.table, pk="shared")
        self.cluster.wait_converged(self.table, (USA, EUROPE))
        self.cluster.cut(EUROPE, USA)
        for key in "ab":
            self.client(EUROPE).put(self.table, pk=key)
        self.cluster.command("fault", "region.disable", f"region={EUROPE}")
        self.cluster.heal(EUROPE, USA)
        self.client().put(self.table, pk="c")

    def test_an_eventual_replica_stops_and_catches_up(self):
        before = time.time()
        self.strand_two_writes()
        shown = self.replica()
        self.assertEqual(shown["ReplicaStatus"], "REGION_DISABLED")
        self.assertTrue(before - 1 < shown["ReplicaInaccessibleDateTime"] < time.time() + 1, shown)
        with self.disable():  # a second fault neither moves the time nor ends the first
            self.expect_no_new_replica(USA)
        self.cluster.command("clock", "offset", EUROPE, "19h")
        for region in EUROPE, USA:
            self.cluster.command("region", "restart", region)
        self.expect_disabled()
        self.assertEqual(self.replica(), shown)

        self.assertIn(f"region.disable {EUROPE}", self.output("status"))
        self.assertIn(f"its Region {EUROPE} is disabled", self.output("wait", "converged", "--timeout", "1s", status=1))
        self.assertIn("orders: 2 writes would be lost", self.output("rpo", "--from", EUROPE, status=1))
        self.assertIn("a replica in a disabled Region counts as no copy", self.output("rpo", "--from", USA, status=3))
        self.assertEqual(self.lost(), [("a", "region_down"), ("b", "region_down")])
        self.assertEqual(self.helper.request("GET", "/v1/lost")["lost"][0]["held_by"],
                         [{"region": EUROPE, "state": "disabled"}])
        notes.check_explained(self.output("report", "--json"))

        self.output("heal")
        self.output("wait", "converged")
        self.assertEqual([len(self.client(region).scan(self.table)) for region in (USA, EUROPE)], [4, 4])
        self.assertEqual((self.replica()["ReplicaStatus"], self.lost()), ("ACTIVE", []))
        self.assertNotIn("ReplicaInaccessibleDateTime", self.replica())

    def test_after_20_hours_the_backlog_is_lost(self):
        self.strand_two_writes()
        self.cluster.command("clock", "offset", EUROPE, "21h")
        wait_until("it has left", lambda: not self.replica())
        self.expect_disabled()
        for _ in "disabled", "healed":
            wait_until("the loss is reported", lambda: notes.one(self.output("report", "--json"), "lost", count=2))
            self.assertEqual(self.lost(), [("a", "replica_removed"), ("b", "replica_removed")])
            self.assertIn(f"the table in {EUROPE} was split off", self.output("wait", "converged"))
            self.assertIn("would be lost with 3 items", self.output("rpo", "--from", EUROPE, status=1))
            self.output("heal")
        self.assertNotIn("Replicas", self.client(EUROPE).describe(self.table))
        self.assertEqual([len(self.client(region).scan(self.table)) for region in (USA, EUROPE)], [2, 3])

    def test_a_deleted_replica_loses_its_backlog(self):
        self.strand_two_writes()
        self.client().call("UpdateTable", TableName=self.table, ReplicaUpdates=[{"Delete": {"RegionName": EUROPE}}])
        wait_until("it is gone", lambda: not self.replica())
        wait_until("the loss is listed", lambda: self.lost() == [("a", "replica_removed"), ("b", "replica_removed")])

    def test_strong_and_regional_tables_return_after_a_week(self):
        europe = self.client(EUROPE)
        self.cluster.make_strong(self.table, (EUROPE, USA, JAPAN))
        europe.create("alone")
        europe.put("alone", pk="only")
        with self.disable():
            self.cluster.command("clock", "offset", EUROPE, "200h")
            for operation in "ListTables", "DynamoDBStreams_20120810.ListStreams":
                self.refused(*INVALID_TOKEN, europe.call, operation)
            self.refused(*INVALID_TOKEN, europe.call, "BatchExecuteStatement",
                         Statements=[{"Statement": "INSERT INTO alone VALUE {'pk': 'x'}"}])
            wait_until("the majority takes a write", lambda: self.client().put(self.table, pk="a") is not None)
            self.output("wait", "converged", "--timeout", "500ms", status=1)
            self.assertEqual(self.replica()["ReplicaStatus"], "REGION_DISABLED")
            self.assertEqual(self.lost(), [("only", "region_down")])
            self.assertIn("has 1 table that no other Region serves", self.output("report"))
        wait_until("it catches up", lambda: europe.get(self.table, pk="a"))
        self.assertEqual((europe.describe("alone")["TableStatus"], len(europe.scan("alone"))), ("ACTIVE", 1))

    def test_a_witness_in_a_disabled_region_has_no_vote(self):
        self.cluster.make_strong(self.table, (USA, EUROPE), witness=JAPAN)
        self.disable()
        wait_until("the witness votes", lambda: self.client().put(self.table, pk="a") is not None)
        with self.disable(JAPAN):
            self.assertRaises((ApiError, Unknown), self.client(timeout=1).put, self.table, pk="b")
        wait_until("it votes again", lambda: self.client().put(self.table, pk="c") is not None)

    def test_a_wiped_and_a_new_region_know_of_it(self):
        self.cluster = self.enterContext(Cluster((USA, EUROPE)))
        self.cluster.command("fault", "region.disable", f"region={EUROPE}")
        for verb in "wipe", "restart":
            self.cluster.command("region", verb, EUROPE)
        self.expect_disabled()
        self.client(JAPAN).call("ListTables")
        self.cluster.command("fault", "region.disable", f"region={EUROPE}")  # only waits until Japan has its list
        self.expect_no_new_replica(JAPAN)

    def test_a_disabled_home_does_not_serve(self):
        self.cluster.make_global(self.table, (USA, EUROPE))
        self.cluster.command("home", self.table, EUROPE, "--mode", "reject")
        self.assertRaises(ApiError, self.client().put, self.table, pk="a")
        self.disable()
        self.client().put(self.table, pk="a")

    def test_it_is_a_stop_in_a_scenario(self):
        def script(run, meets_it):
            run.begin({"for": 1}, {"for": 1, "faults": [{"do": "region.disable", "region": EUROPE}]},
                      {"faults": [{"do": "heal-all"}]})
            run.make_global(self.table)
            run.client(EUROPE).put(self.table, pk="a")
            run.next_phase()
            wait_until("it holds", lambda: run.region_status(EUROPE)["tables"][0].get("disabled"))
            if meets_it:
                self.refused(*INVALID_TOKEN, run.client(EUROPE).put, self.table, pk="b")
            time.sleep(0.3)
            run.client(USA).put(self.table, pk="b")
            run.next_phase()
            run.finish()
            run.expect_figures(missing=0, converged=True)
            self.assertEqual(run.figures["error_rate"] > 0, meets_it)
            self.assertGreater(run.figures["takeover"], 0.3)
            self.assertNotIn("kms", run.printed().lower())
        for meets_it in False, True:
            scripted_run.play([], script, meets_it)

    def test_a_run_counts_the_backlog_of_a_replica_that_has_left(self):
        def script(run):
            run.begin({"for": 1}, {"for": 1, "faults": [
                {"do": "region.disable", "region": EUROPE},
                {"at": 0.2, "do": "clock.offset", "region": EUROPE, "offset": "21h"}]})
            run.make_global(self.table)
            run.client(EUROPE).create("alone")
            run.cut(EUROPE, USA)
            for table in self.table, "alone":
                run.client(EUROPE).put(table, pk="a")
            run.next_phase()
            wait_until("it has left", lambda: run.keep_up() or any(
                table.get("forced_splits") for table in run.region_status(EUROPE)["tables"]))
            run.finish()
            self.assertEqual([(row["table"], row["why"]) for row in run.lost], [(self.table, "replica_removed")])
            run.expect_figures(missing=1)
            self.assertNotIn("kms", run.printed().lower())
        scripted_run.play([], script)


if __name__ == "__main__":
    main()
