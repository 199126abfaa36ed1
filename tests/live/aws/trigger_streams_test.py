#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Lambda triggers and their counts, while replicas and streams come and go."""

import os
import signal
import threading

from lib.cluster import DEADLINE, EUROPE, USA, item, main, wait_until
from lib.triggers import Triggers, number, only_from


class Streams(Triggers):
    def setUp(self):
        super().setUp()
        self.client().create("late", StreamSpecification={"StreamEnabled": True,
                                                          "StreamViewType": "NEW_AND_OLD_IMAGES"})

    def put(self, *numbers, region=USA):
        for n in numbers:
            self.client(region).call("PutItem", TableName="late", Item=item(pk="a", n=n))

    def repeat_in_a_copy(self):
        self.put(2, 1, 2)
        self.cluster.make_global("late", create=False)
        self.create(EUROPE, "late")
        self.settle()
        self.cluster.cut_both(USA, EUROPE)
        self.put(1, region=EUROPE)
        self.command("wait", "triggers")
        self.command("region", "kill", EUROPE)

    def test_a_copy_from_before_the_first_trigger_repeats_an_image(self):
        self.repeat_in_a_copy()
        self.expect_counts(handled=1, never=3, lost=1)

    def test_a_later_copy_repeats_an_image(self):
        self.create(table="late")
        self.settle()
        self.repeat_in_a_copy()
        self.expect_counts(handled=4, lost=1)

    def test_a_copy_and_a_repeated_image_precede_the_first_trigger(self):
        self.put(2, 1, 2)
        self.cluster.make_global("late", create=False)
        self.command("wait", "converged")
        self.cluster.cut_both(USA, EUROPE)
        self.put(1, region=EUROPE)
        self.create(EUROPE, "late")
        self.command("wait", "triggers")
        self.command("region", "wipe", EUROPE)
        self.expect_counts(handled=1, never=3, lost=1)

    def test_each_write_of_one_image_is_a_change(self):
        self.cluster.make_global("late", create=False)
        self.cluster.cut_both(USA, EUROPE)
        for region in self.regions:
            self.create(region, "late")
            self.put(1, region=region)
        self.command("heal")
        self.settle()
        self.assertEqual(self.counts(), {"handled": 2})

    def test_changes_from_before_the_copy_are_never_handled(self):
        self.put(1)
        self.client().call("DeleteItem", TableName="late", Key=item(pk="a"))
        self.put(1)
        self.cluster.make_global("late", create=False)
        self.create(EUROPE, "late")
        self.settle()
        self.expect_counts(never=3)

    def test_a_copy_of_records_that_were_never_read(self):
        self.create(table="late", Enabled=False)
        self.command("fault", "api.error", f"region={USA}", "operations=GetRecords")
        self.put(1, 2)
        self.cluster.make_global("late", create=False)
        self.create(EUROPE, "late")
        self.put(3)
        self.command("wait", "converged")
        self.command("region", "wipe", USA)
        self.settle("--regions", EUROPE)
        self.assertIn("no stream that was read", self.control("GET", "/v1/triggers")["functions"][0]["why_at_least"])

    def test_a_table_is_deleted_just_before_a_wipe(self):
        self.create(table="late")
        self.put(1)
        self.settle()
        self.client(through_door=True).call("DeleteTable", TableName="late")
        self.control("POST", f"/v1/regions/{USA}/wipe")
        self.assertIn(self.counts(), (None, {"handled": 1}))

    def test_a_trigger_on_a_closed_stream_is_not_stuck_while_it_delivers(self):
        done = threading.Event()
        self.addCleanup(done.set)
        self.function = lambda records: done.wait(DEADLINE) and None
        self.put(1)
        self.create(table="late")
        self.client().call("UpdateTable", TableName="late", StreamSpecification={"StreamEnabled": False})
        self.assertIn("still at work", self.command("wait", "triggers", "--timeout", "1s", status=1))

    def test_a_replica_is_added_just_before_its_source_is_lost(self):
        self.create(table="late")
        self.put(1)
        self.settle()
        self.command("fault", "api.error", f"region={USA}", "operations=DescribeTable")
        self.client().call("UpdateTable", TableName="late", ReplicaUpdates=[{"Create": {"RegionName": EUROPE}}])
        wait_until("it is filled", lambda: self.client(EUROPE).describe("late")["TableStatus"] == "ACTIVE")
        self.command("region", "wipe", USA)
        self.put(2, region=EUROPE)
        self.expect_counts(handled=1, never=1)

    def test_a_namesake_becomes_a_replica(self):
        self.client(EUROPE).create("late", StreamSpecification={"StreamEnabled": True,
                                                                "StreamViewType": "NEW_AND_OLD_IMAGES"})
        first = self.create(EUROPE, "late")["UUID"]
        self.create(USA, "late")
        self.settle()
        self.assertIn(f"of table late in {EUROPE}.", self.output("report"))
        self.call("deleteEventSourceMapping", EUROPE, UUID=first)
        self.client(EUROPE).call("DeleteTable", TableName="late")
        wait_until("it is gone", lambda: "late" not in self.client(EUROPE).call("ListTables")["TableNames"])
        self.cluster.make_global("late", create=False)
        self.create(EUROPE, "late")
        self.put(1)
        self.settle()
        self.assertEqual([self.counts(0), self.counts(1)], [None, None])

    def test_a_replica_without_its_key_or_its_global_table_may_lose_changes(self):
        def bounds():
            return self.command("report", "--json", status=3).get("bounds", {}).get("handled_lost")

        self.client().call("UpdateTable", TableName="late",
                           SSESpecification={"Enabled": True, "SSEType": "KMS", "KMSMasterKeyId": "alias/late"})
        self.client().call("UpdateTable", TableName="late",
                           ReplicaUpdates=[{"Create": {"RegionName": EUROPE, "KMSMasterKeyId": "alias/late"}}])
        wait_until("it is active", lambda: self.client(EUROPE).describe("late")["TableStatus"] == "ACTIVE")
        self.create(table="late")
        self.put(1)
        self.settle()
        self.cluster.cut(USA, EUROPE)
        self.put(2, 3)
        self.command("wait", "triggers")
        for verb, expected in ("disable", {"at_least": 0, "at_most": 2}), ("enable", None):
            self.command("kms", verb, USA, "late")
            self.assertEqual(bounds(), expected)
        self.command("kms", "disable", USA, "late")
        self.command("clock", "offset", USA, str(21 * 3600000))
        wait_until("it has left", lambda: not self.client().describe("late").get("Replicas"))
        self.command("kms", "enable", USA, "late")
        self.assertEqual(bounds(), {"at_least": 0, "at_most": 2})

    def test_a_removed_replica_keeps_nothing(self):
        self.cluster.make_global("late", create=False)
        self.create(table="late")
        self.put(1)
        self.settle()
        self.client().call("UpdateTable", TableName="late", ReplicaUpdates=[{"Delete": {"RegionName": EUROPE}}])
        wait_until("it is gone", lambda: "late" not in self.client(EUROPE).call("ListTables")["TableNames"])
        self.command("wait", "triggers")
        self.assertEqual(self.counts(), {"handled": 1})
        self.command("region", "kill", USA)
        self.expect_counts(handled=1, lost=1)

    def test_a_copy_from_before_the_first_trigger_keeps_changes(self):
        self.put(1)
        self.write(range(4), keys=2)
        self.cluster.make_global("late", create=False)
        self.command("wait", "converged")
        self.create()
        self.create(table="late")
        self.settle()
        self.command("region", "kill", USA)
        self.expect_counts(handled=4)
        wait_until("the copy has it", lambda: self.counts(1) == {"handled": 1})

    def test_a_trigger_on_a_closed_stream_does_not_catch_up(self):
        self.create(table="late")
        self.put(1)
        self.client().call("UpdateTable", TableName="late", StreamSpecification={"StreamEnabled": False})
        self.put(2)
        wait_until("it is told", lambda: "its stream is closed" in self.output("status"))
        self.assertIn("its stream is closed", self.command("wait", "triggers", "--timeout", "1s", status=1))
        wait_until("the rest is handled", lambda: self.handled() == [1])

    def test_no_record_is_skipped_after_a_wipe_or_a_reset(self):
        """It is the last test of its class, because it changes the baseline."""
        self.client().call("DeleteTable", TableName="late")
        self.create()
        self.write(range(5), keys=1)
        self.settle()
        self.command("region", "wipe", USA)
        self.command("heal")
        self.command("wait", "converged")
        self.create()
        self.control("POST", "/v1/baseline")
        for numbers in range(5, 8), range(8, 10):
            self.write(numbers, keys=1)
            self.settle()
            self.command("reset")
        self.assertEqual(self.handled(), list(range(10)))


class Exactness(Triggers):
    def test_progress_uses_no_retry_and_a_returned_error_is_a_success(self):
        self.function = lambda records: {"errorMessage": "caught", "batchItemFailures": [
            {"itemIdentifier": record["dynamodb"]["SequenceNumber"]} for record in records if number(record) == 2]}
        self.write(range(3), keys=1)
        self.create(MaximumRetryAttempts=1, FunctionResponseTypes=["ReportBatchItemFailures"])
        self.settle()
        self.assertEqual([list(map(number, records)) for _, records, _ in self.calls], [[0, 1, 2], [2], [2]])
        (note,) = self.control("GET", "/v1/triggers")["discarded"]
        self.assertEqual(note["requestContext"]["approximateInvokeCount"], 2)
        self.assertIsNone(note["responseContext"]["functionError"])
        self.expect_counts(handled=2, never=1)

    def test_a_deleted_table_is_no_loss_when_its_region_dies(self):
        self.client().create("gone", StreamSpecification={"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"})
        self.create(table="gone")
        self.write(range(3), table="gone")
        self.settle()
        self.client().call("DeleteTable", TableName="gone")
        wait_until("it is gone", lambda: "gone" not in self.client().call("ListTables")["TableNames"])
        self.create()
        self.command("wait", "triggers", "--table", "orders")
        for fault in "kill", "wipe":
            self.command("region", fault, USA)
            self.assertEqual(self.counts(), {"handled": 3})

    def test_latest_after_the_clock_went_back(self):
        self.write(range(8))
        self.command("wait", "converged")
        self.command("clock", "offset", USA, "-60s")
        self.create(StartingPosition="LATEST")
        self.write([8, 9], keys=1)
        self.settle()
        self.assertEqual((self.handled(), self.counts()), ([8, 9], {"handled": 2}))

    def test_latest_is_fixed_before_the_stream_can_be_read(self):
        self.write(range(8))
        self.command("wait", "converged")
        self.command("fault", "api.error", "region=all", "operations=DescribeStream")
        self.create(StartingPosition="LATEST")
        self.write(range(8, 16))
        self.command("clock", "offset", USA, "-60s")
        self.write(range(16, 24))
        self.command("heal")
        self.settle()
        self.assertEqual((sorted(self.handled()), self.counts()), (list(range(8, 24)), {"handled": 16}))
        self.assertEqual(self.command("report", "--json")["figures"]["never_handled"], 0)

    def test_an_older_write_that_arrives_after_latest_is_due(self):
        self.cluster.cut(EUROPE, USA)
        self.write(range(5), EUROPE)
        self.call("updateEventSourceMapping", UUID=self.create(StartingPosition="LATEST")["UUID"], Enabled=False)
        self.command("heal")
        self.write([5])
        self.expect_counts(waiting=6)
        self.assertIn("Not handled so far: 6.", self.output("report", "--since", "1ms"))

    def test_a_trigger_that_was_never_enabled_brings_its_filter(self):
        self.create(EUROPE, StartingPosition="LATEST", Enabled=False, FilterCriteria=only_from(EUROPE))
        self.create(FilterCriteria=only_from(USA))
        self.write([1], EUROPE)
        self.settle()
        self.expect_counts(never=1)
        self.assertRegex(self.output("report", "--since", "1ms"), "Never handled: 0.*time, never handled: at least 1;")

    def test_a_call_that_broke_off_may_have_been_handled(self):
        called, killed = threading.Event(), threading.Event()
        self.function = lambda records: called.set() or killed.wait(DEADLINE) and None
        self.create()
        self.write([1])
        self.assertTrue(called.wait(DEADLINE))
        self.command("region", "kill", USA)
        killed.set()
        self.command("heal")
        self.settle()
        self.assertEqual(self.command("report", "--json")["bounds"]["handled_twice"], {"at_least": 0, "at_most": 1})
        self.assertIn("twice or more: at least 0", self.output("report"))

    def test_a_paused_count_keeps_no_old_failure(self):
        uuid = self.create()["UUID"]
        self.settle()
        self.command("fault", "api.error", f"region={EUROPE}", "operations=GetRecords")
        wait_until("it fails", lambda: self.counts() is None)
        self.call("deleteEventSourceMapping", UUID=uuid)
        self.assertIn("counting has paused", self.output("report"))

    def test_a_trigger_gets_another_function(self):
        uuid = self.create()["UUID"]
        self.settle()
        called, changed = threading.Event(), threading.Event()
        self.function = lambda records: called.set() or changed.wait(DEADLINE) and None
        self.write(range(1))
        self.assertTrue(called.wait(DEADLINE))
        self.call("updateEventSourceMapping", UUID=uuid, FunctionName="emulator")
        self.assertIsNone(self.counts())
        changed.set()
        self.expect_counts(handled=1)
        self.assertRegex(self.output("report"), "function sam .*one of its triggers has got another function")

    def test_a_new_filter_is_harmless_for_records_from_before_counting(self):
        self.write(range(3), EUROPE)
        self.command("wait", "converged")
        for region in self.regions:
            self.create(region, StartingPosition="LATEST", FilterCriteria=only_from(region))
            self.settle()
        self.assertIn("Never handled: 0.", self.output("report"))

    def test_a_second_trigger_brings_a_filter(self):
        self.create(FilterCriteria=only_from(USA))
        self.write([1], EUROPE)
        self.settle()
        self.create(EUROPE, FilterCriteria=only_from(EUROPE))
        self.settle()
        self.assertIn("a trigger with a new filter was added", self.output("report"))

    def test_calls_that_wait_in_line_have_not_failed(self):
        entered, done = threading.Event(), threading.Event()
        self.addCleanup(done.set)
        self.function = lambda records: entered.set() or done.wait(DEADLINE) and None
        self.write(range(25))
        mapping = self.create(FunctionName="emulator", ParallelizationFactor=3)
        self.assertTrue(entered.wait(DEADLINE))
        self.call("deleteEventSourceMapping", UUID=mapping["UUID"])
        self.assertEqual(self.control("GET", "/v1/triggers")["functions"][0]["failed_calls"], 1)

    def test_a_replica_that_does_not_answer_leaves_the_count_open(self):
        self.create()
        self.write(range(1))
        self.settle()
        pid = self.cluster.pid(EUROPE)
        os.kill(pid, signal.SIGSTOP)
        self.addCleanup(os.kill, pid, signal.SIGCONT)
        wait_until("it is told", lambda: self.control("GET", "/v1/triggers")["functions"][0]["why_at_least"], poll=0.2)

    def test_a_trigger_goes_on_while_clients_are_blocked(self):
        self.create()
        self.command("fault", "client.block", f"region={USA}")
        self.write(range(3), EUROPE)
        self.expect_counts(handled=3)

    def test_a_replica_that_refuses_lets_the_counts_age(self):
        self.create()
        self.settle()
        self.command("api", "fail", EUROPE)
        wait_until("the counts age", lambda: self.control("GET", "/v1/triggers")["counts_behind_ms"] > 1000)
        self.command("wait", "triggers", "--timeout", "300ms", status=3)
        self.command("wait", "triggers", "--regions", USA)

    def test_an_injected_error_tells_nothing_of_the_stream(self):
        self.create()
        for count, (error, *scope) in enumerate((["ResourceNotFound"], ["ResourceNotFound", "--table=orders"],
                                                 ["TrimmedDataAccess"]), 1):
            self.settle()
            self.command("api", "fail", USA, "--operations=GetRecords", f"--error={error}Exception", *scope)
            self.write([count])
            wait_until("the counts are unknown", lambda: self.counts() is None)
            self.command("heal")
            self.settle()
            self.expect_counts(handled=count)

    def test_records_that_expire_before_the_first_read(self):
        self.command("api", "fail", USA, "--operations=GetRecords")
        self.client().create("alone", StreamSpecification={"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"})
        self.create(table="alone")
        self.write([1], table="alone")
        self.command("clock", "offset", USA, "25h")
        self.command("api", "heal", USA)
        self.settle()
        self.assertIn("may have expired", self.output("report"))

    def test_an_idle_trigger_is_not_called_late(self):
        self.create()
        self.settle()
        self.command("wait", "triggers", "--timeout", "0s", status=3)

    def test_a_stream_that_was_off(self):
        on = {"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"}
        self.client().create("gap", StreamSpecification=on)
        old = self.create(table="gap")["UUID"]
        self.settle()
        for stream in {"StreamEnabled": False}, on:
            self.write([1], table="gap")
            self.client().call("UpdateTable", TableName="gap", StreamSpecification=stream)
        self.create(table="gap")
        self.call("deleteEventSourceMapping", UUID=old)
        self.settle()
        self.assertRegex(self.output("report"), "Never handled: (unknown|at least).*stream was replaced")

    def test_a_disabled_trigger_and_a_wider_filter(self):
        uuid = self.create(Enabled=False, FilterCriteria=only_from(USA))["UUID"]
        self.write(range(3))
        self.command("wait", "triggers", status=3)
        self.assertRegex(self.output("report"), "Never handled: unknown.*Not handled so far: 3")
        self.call("updateEventSourceMapping", UUID=uuid, FilterCriteria={})
        self.assertRegex(self.output("report"), "so far: at least 3.*filters have changed")

    def test_a_dead_and_then_forgotten_region(self):
        self.create(EUROPE)
        self.settle()
        self.command("region", "kill", EUROPE)
        self.write(range(3))
        self.expect_counts(waiting=3)
        self.assertIn("does not run", self.control("GET", "/v1/triggers")["functions"][0]["why_at_least"])
        self.command("region", "forget", EUROPE)
        self.expect_counts(never=3)
        self.assertIn("Never handled: 3.", self.output("report"))

    def test_a_first_trigger_is_made_while_a_region_is_wiped(self):
        self.command("region", "wipe", USA)
        self.create(EUROPE)
        self.write(range(4), EUROPE)
        self.command("wait", "triggers")
        self.assertIn("Never handled: 0.", self.output("report"))
        self.command("region", "restart", USA)
        self.settle()
        self.expect_counts(handled=4)

    def test_a_blocked_trigger_has_got_past_what_it_discarded(self):
        self.function = lambda records: "error"
        self.write(range(3), keys=1)
        self.command("clock", "offset", USA, "2h")
        self.write([3], keys=1)
        self.create(MaximumRecordAgeInSeconds=3600)
        self.expect_counts(never=3, waiting=1)

    def test_a_discarded_record_behind_an_open_call_may_come_again(self):
        done = threading.Event()
        self.addCleanup(done.set)
        self.function = lambda records: done.wait(DEADLINE) and None if number(records[0]) == 0 else "error"
        self.write(range(25))
        self.create(BatchSize=1, ParallelizationFactor=10, MaximumRetryAttempts=0)
        wait_until("most are discarded", lambda: (self.counts() or {}).get("never", 0) > 20)
        self.command("region", "kill", USA)
        self.expect_counts(waiting=25)

    def test_a_backlog_from_before_counting(self):
        self.function = lambda records: "error"
        self.write(range(3))
        self.command("wait", "converged")
        self.create(EUROPE, StartingPosition="LATEST")
        uuid = self.create(Enabled=False, MaximumRetryAttempts=0)["UUID"]
        self.settle()
        self.assertRegex(self.output("report"), "Never handled: unknown.*backlog")
        self.call("updateEventSourceMapping", UUID=uuid, Enabled=True)
        self.settle()
        self.expect_counts(never=3)
        self.assertIn("Never handled: 3.", self.output("report"))

    def test_a_discarded_record_stays_never_handled_when_its_region_stops(self):
        self.function = lambda records: "error"
        self.create(MaximumRetryAttempts=0)
        self.write([1])
        self.settle()
        self.expect_counts(never=1)
        for fault in "pause", "kill":
            self.command("region", fault, USA)
            self.expect_counts(never=1)
        self.write([2], EUROPE)
        self.expect_counts(never=1, waiting=1)

    def test_records_that_another_trigger_handled_before_a_reset(self):
        """It is the last test of its class, because it changes the baseline."""
        first, standby = self.create()["UUID"], self.create(EUROPE, Enabled=False)["UUID"]
        self.write(range(3))
        self.settle()
        self.call("updateEventSourceMapping", UUID=first, Enabled=False)
        self.write([3])
        self.command("wait", "converged")
        self.control("POST", "/v1/baseline")
        self.command("reset")
        self.call("updateEventSourceMapping", UUID=first, Enabled=True)
        self.settle()
        self.assertIsNone(self.counts())  # a deleted trigger may have handled it
        self.call("updateEventSourceMapping", EUROPE, UUID=standby, Enabled=True)
        self.settle()
        self.assertIsNone(self.counts())
        self.assertIn("before counting began", self.output("report"))


if __name__ == "__main__":
    main()
