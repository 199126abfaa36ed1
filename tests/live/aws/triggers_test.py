#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Lambda triggers, with @aws-sdk/client-lambda and a server that answers as SAM and as AWS's emulator do."""

import json
import socket
import subprocess
import tempfile
import threading
import unittest
from pathlib import Path

from lib import notes
from lib.cluster import DEADLINE, EUROPE, TIDEMARK, USA, main, wait_until
from lib.triggers import TABLE, TRIGGERS, Triggers, number, only_from


class Delivery(Triggers):
    def test_each_write_fires_in_both_regions_unless_it_is_filtered(self):
        for region in self.regions:
            self.create(region, ParallelizationFactor=3)
            self.create(region, FunctionName="emulator", FilterCriteria=only_from(region))
        self.write(range(500))
        self.command("wait", "converged")
        self.write(range(500, 1000), EUROPE)
        self.settle()
        for region, own in (USA, range(500)), (EUROPE, range(500, 1000)):
            self.assert_in_order([n for n in self.handled(region) if n < 500], 500)
            self.assert_in_order([n - 500 for n in self.handled(region) if n >= 500], 500)
            self.assertCountEqual(self.handled(region, "emulator"), own)
        self.assertEqual(self.overlaps, 0)
        self.assertCountEqual(self.calls[0][1][0], ("eventID", "eventName", "eventVersion", "eventSource", "awsRegion",
                                                    "dynamodb", "eventSourceARN"))
        self.assertIsInstance(self.calls[0][1][0]["dynamodb"]["ApproximateCreationDateTime"], float)
        self.assertIn(":table/orders/stream/", self.calls[0][1][0]["eventSourceARN"])
        self.assertEqual([self.counts(0), self.counts(1)], [{"handled": 1000, "twice": 1000}, {"handled": 1000}])
        self.assertRegex(self.output("report"), f"twice or more: 1,000.*same write in {USA} and {EUROPE}")

    def test_bisecting_discards_only_the_poison_record(self):
        self.function = lambda records: "error" if 42 in map(number, records) else None
        self.write(range(100))
        for name, arn in ("sam", "arn:aws:s3:::failed"), ("emulator", f"arn:aws:sqs:{USA}:000000000000:failed"):
            self.create(FunctionName=name, BisectBatchOnFunctionError=True, MaximumRetryAttempts=2,
                        DestinationConfig={"OnFailure": {"Destination": arn}})
        self.settle()
        notes = self.control("GET", "/v1/triggers")["discarded"]
        for name in "sam", "emulator":
            self.assertCountEqual(self.handled(USA, name), set(range(100)) - {42})
            alone = [records for to, records, answer in self.calls if (to, len(records)) == (name, 1) and answer]
            (note,) = [note for note in notes if note["requestContext"]["functionArn"].endswith(name)]
            self.assertEqual((len(alone), note["requestContext"]["approximateInvokeCount"]), (3, 3))
            self.assertEqual(note["responseContext"]["functionError"], "Unhandled")
            self.assertEqual(note["DDBStreamBatchInfo"]["endSequenceNumber"], alone[0][0]["dynamodb"]["SequenceNumber"])
            self.assertEqual(json.loads(note.get("payload", "{}")), {"Records": alone[0]} if name == "sam" else {})
        self.expect_counts(handled=99, never=1)
        self.command("region", "kill", USA)
        self.assertEqual(self.output("status").count("It has discarded 1 record,"), 2)


class Faults(Triggers):
    witnesses = ("us-west-2",)

    def test_a_kill_during_a_call_loses_no_record(self):
        self.create(BatchSize=10)
        self.write(range(100))
        self.settle()
        called, killed = threading.Event(), threading.Event()
        self.function = lambda records: called.set() or killed.wait(DEADLINE) and "error"
        self.write(range(100, 1000))
        self.assertTrue(called.wait(DEADLINE))
        self.command("region", "kill", USA)
        self.assertIn("Region does not run", self.command("wait", "triggers", "--timeout", "500ms", status=3))
        killed.set()
        self.function = lambda records: None
        self.command("region", "restart", USA)
        self.settle()
        self.assertEqual(set(self.handled()), set(range(1000)))
        self.assertEqual(self.counts(), {"handled": 1000})
        self.assertIn("failed or were interrupted", self.output("report"))

    def test_forked_shards_wait_for_their_parents(self):
        self.function = lambda records: 429 if number(records[0]) < 100 else None
        self.write(range(100))
        self.command("range", "split", USA, "orders", "--key", f"{USA}3")
        self.write(range(100, 200))
        self.command("stream", "split", USA, "orders")
        self.write(range(200, 300))
        self.create(MaximumRetryAttempts=0)
        wait_until("it is stuck", lambda: "429" in self.command("wait", "triggers", "--timeout", "500ms", status=1))
        self.function = lambda records: None
        self.settle()
        self.assert_in_order(self.handled(), 300)

    def test_a_poison_record_blocks_its_shard_until_it_is_too_old(self):
        self.function = lambda records: "error" if number(records[0]) == 0 else None
        self.create(BatchSize=1, MaximumRecordAgeInSeconds=3600)
        self.write([0], keys=1)
        self.command("clock", "offset", USA, "3000000")
        self.write([1], keys=1)
        wait_until("it is stuck", lambda: "stuck, because the function" in self.output("status"))
        self.expect_counts(waiting=2)
        self.command("clock", "offset", USA, "3700000")
        self.settle()
        self.assertEqual(self.handled(), [1])
        (note,) = self.control("GET", "/v1/triggers")["discarded"]
        self.assertEqual(note["requestContext"]["condition"], "RecordAgeExceeded")

    def test_a_standby_that_begins_at_the_end_misses_changes(self):
        self.write(range(100, 103))
        self.command("wait", "converged")
        self.create(StartingPosition="LATEST")
        standby = self.create(EUROPE, StartingPosition="LATEST", Enabled=False)["UUID"]
        self.write(range(10))
        self.settle()
        self.cluster.cut_both(USA, EUROPE)
        self.write(range(10, 17))
        self.write(range(17, 22), EUROPE)
        self.command("wait", "triggers")
        self.assertEqual(self.counts(), {"handled": 17, "waiting": 5})
        self.command("region", "wipe", USA)
        self.assertEqual(self.call("updateEventSourceMapping", EUROPE, UUID=standby, Enabled=True)["State"], "Enabling")
        self.write([22], EUROPE)
        self.command("wait", "triggers", "--regions", EUROPE)
        self.assertEqual(self.handled(EUROPE), [22])
        self.assertRegex(self.output("report"), "Lost 7 writes.*Never handled: 5.*then lost: 7.")
        self.command("heal")
        self.settle()
        self.expect_counts(handled=18, never=5, lost=7)
        self.assertEqual(self.call("listEventSourceMappings")["EventSourceMappings"], [])

    def test_counts_are_known_without_images_but_not_after_records_have_expired(self):
        self.client().create("bare", StreamSpecification={"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"})
        self.cluster.make_global("bare", create=False)
        self.create(table="bare")
        self.create()
        self.write([1], table="bare")
        self.settle()
        self.assertEqual(self.counts(), {"handled": 1})
        self.command("api", "fail", USA, "--operations", "GetRecords")
        wait_until("the counts are unknown", lambda: self.counts(1) is None)
        self.command("wait", "triggers", "--timeout", "500ms", status=3)
        self.write([1])
        self.command("clock", "offset", USA, "90000000")
        self.command("api", "heal", USA)
        self.settle()
        self.assertIn("records have expired", self.output("report"))

    def test_a_replica_without_a_stream_keeps_changes(self):
        self.cluster.make_strong("strong", StreamSpecification={"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"})
        self.create(table="strong")
        self.write([1], table="strong")
        self.settle()
        self.command("region", "kill", USA)
        self.expect_counts(handled=1)

    def test_a_repeated_image_is_lost(self):
        self.create()
        self.write([1, 2], keys=1)
        self.settle()
        self.cluster.cut_both(USA, EUROPE)
        self.write([3, 1], keys=1)
        self.command("wait", "triggers")
        self.command("region", "wipe", USA)
        self.expect_counts(handled=4, lost=2)

    def test_a_copy_keeps_changes(self):
        self.client().create("late", StreamSpecification={"StreamEnabled": True,
                                                          "StreamViewType": "NEW_AND_OLD_IMAGES"})
        for table in "orders", "late":
            self.create(table=table)
            self.write([1], table=table)
        self.settle()
        self.command("region", "wipe", EUROPE)
        self.command("heal")
        self.settle()
        self.cluster.make_global("late", create=False)
        self.settle()
        self.command("region", "kill", USA)
        wait_until("nothing is lost", lambda: self.counts(0) == self.counts(1) == {"handled": 1})

    def test_counts_are_unknown_after_a_store_has_lost_its_end(self):
        self.create()
        self.settle()
        sizes = {log: log.stat().st_size for log in Path(self.cluster.data, "regions", USA).glob("[0-9]*.log")}
        if not sizes:
            self.skipTest("the store is not LevelDB")
        self.write(range(5))
        self.settle()
        self.command("region", "kill", USA)
        for log, size in sizes.items():
            log.write_bytes(log.read_bytes()[:size])
        self.command("region", "restart", USA)
        wait_until("it is unknown", lambda: "triggers may skip records" in self.output("report"))
        self.assertIsNone(self.counts())
        self.write([5])
        self.command("region", "kill", USA)
        self.command("region", "restart", USA)
        self.assertIn("may skip records", self.command("wait", "triggers", "--timeout", "1s", status=3))
        self.assertIn("may skip records", self.output("status"))


class Settings(Triggers):
    def test_a_window_and_failures_of_items(self):
        self.function = lambda records: None if len(records) < 5 else {
            "batchItemFailures": [{"itemIdentifier": records[3]["dynamodb"]["SequenceNumber"]}]}
        self.create(MaximumBatchingWindowInSeconds=300, FunctionResponseTypes=["ReportBatchItemFailures"])
        self.write(range(5), keys=1)
        wait_until("all are read", lambda: self.control("GET", "/v1/triggers")["mappings"][0]["waiting"] == 5)
        self.command("clock", "offset", USA, "300000")
        self.settle()
        self.assertEqual([list(map(number, records)) for _, records, _ in self.calls], [[0, 1, 2, 3, 4], [3, 4]])

    def test_the_life_of_a_mapping(self):
        self.command("wait", "triggers", status=3)
        made = self.create(Tags={"a": "1"}, FilterCriteria=only_from(EUROPE))
        uuid, arn = made["UUID"], made["EventSourceMappingArn"]
        self.assertEqual((made["$metadata"]["httpStatusCode"], made["State"]), (202, "Creating"))
        self.assertIn("ResourceConflictException", self.create()["error"])
        for shown in (made, self.call("getEventSourceMapping", UUID=uuid),
                      self.call("listEventSourceMappings")["EventSourceMappings"][0]):
            self.assertEqual(shown["DestinationConfig"], {"OnFailure": {}})
        for resource, words in (("orders", "^Validation"), (arn[:-1], "^Validation"),
                                (made["FunctionArn"], "Tidemark.*only on event source mappings")):
            self.assertRegex(self.call("listTags", Resource=resource)["error"], words)
        self.call("tagResource", Resource=arn, Tags={"b": "2"})
        self.call("untagResource", Resource=arn, TagKeys=["a"])
        self.assertEqual(self.call("listTags", Resource=arn)["Tags"], {"b": "2"})
        self.call("updateEventSourceMapping", UUID=uuid, Enabled=False, FilterCriteria={})
        self.write(range(3))
        self.expect_counts(waiting=3)
        self.assertEqual(self.call("getEventSourceMapping", UUID=uuid)["State"], "Disabled")
        self.call("updateEventSourceMapping", UUID=uuid, Enabled=True)
        self.settle()
        self.assertEqual([len(self.call("listEventSourceMappings", FunctionName=name)["EventSourceMappings"])
                          for name in ("sam", "far")], [1, 0])
        self.assertEqual(self.call("deleteEventSourceMapping", UUID=uuid)["State"], "Deleting")
        self.assertIn("ResourceNotFoundException", self.call("getEventSourceMapping", UUID=uuid)["error"])
        self.create()
        self.settle()
        self.assertEqual(self.counts(), {"handled": 3, "twice": 3})

    def test_a_mapping_that_was_never_enabled_is_named(self):
        self.create(StartingPosition="LATEST", Enabled=False)
        self.assertIn("is disabled. No count includes", self.output("report"))

    def test_pages_skip_no_mapping_while_listed_ones_are_deleted(self):
        for name in "sam", "far", "emulator":
            self.create(EUROPE, FunctionName=name, Enabled=False)
        pages = [self.call("listEventSourceMappings", EUROPE, MaxItems=1)]
        while "NextMarker" in pages[-1]:
            self.call("deleteEventSourceMapping", EUROPE, UUID=pages[-1]["EventSourceMappings"][0]["UUID"])
            pages.append(self.call("listEventSourceMappings", EUROPE, MaxItems=1, Marker=pages[-1]["NextMarker"]))
        self.assertEqual([len(page["EventSourceMappings"]) for page in pages], [1, 1, 1])

    def test_refusals(self):
        stream = f"arn:aws:dynamodb:{USA}:000000000000:table/orders/stream/2020-01-01T00:00:00.000"
        for name, value, words in (
                ("FunctionName", "far", "ResourceNotFoundException.*--function far=URL"),
                ("FunctionName", f"arn:aws:lambda:{EUROPE}:000000000000:function:sam", f"in {USA}"),
                ("EventSourceArn", stream, "Stream not found"), ("EventSourceArn", "arn:aws:sqs:::q", "SQS"),
                ("StartingPosition", "AT_TIMESTAMP", "^InvalidParameterValue.*LATEST"),
                ("StartingPosition", "FIRST", "^Validation.*LATEST"), ("BatchSize", 0, "^Validation.*BatchSize"),
                ("ParallelizationFactor", 11, "^Validation.*1 to 10"), ("MaximumRecordAgeInSeconds", 0, "at least 60"),
                ("TumblingWindowInSeconds", 1, "Tidemark.*Tumbling.*Leave it out"),
                ("KMSKeyArn", "k", "Tidemark.*KMSKeyArn.*Leave it out"),
                ("FilterCriteria", {"Filters": [{"Pattern": "{"}]}, "JSON"),
                ("FilterCriteria", {"Filters": [{"Pattern": '{"a": [{"anything-but": {"wildcard": "*"}}]}'}]},
                 "Tidemark lacks.*let the function filter"),
                ("FilterCriteria", {"Filters": only_from(USA)["Filters"] * 6}, "at most 5")):
            refusal = self.create(**{name: value})
            self.assertRegex(refusal["error"], words)
            self.assertEqual(refusal.get("Type"), None if words.startswith("^Validation") else "User", refusal)
        for text in "f", "f=https://127.0.0.1", "f=http://127.0.0.1:0", "mars:f=none", ",".join(["f=none"] * 101):
            done = subprocess.run([TIDEMARK, "up", "--port", "0", "--control", "127.0.0.1:0", "--function", text],
                                  text=True, capture_output=True, timeout=DEADLINE, check=False)
            self.assertEqual((done.returncode, "function" in done.stderr), (2, True), done)

    def test_triggers_of_a_template_outlive_a_reset(self):
        """It is the last test of its class, because it changes the baseline."""
        self.template.write_text(TABLE + TRIGGERS)
        self.assertIn("--function other=URL", self.output("tables", "load", self.template))
        (mapping,) = self.call("listEventSourceMappings", FunctionName="emulator:live")["EventSourceMappings"]
        self.call("deleteEventSourceMapping", UUID=mapping["UUID"])
        self.assertIn("emulator.Far: left out", self.output("tables", "load", self.template))
        self.write(range(2))
        self.settle()
        self.control("POST", "/v1/baseline")
        self.command("reset")
        self.write(range(2, 5))
        self.settle()
        for name in "sam", "emulator":
            self.assertCountEqual(self.handled(USA, name), range(5))
        self.assertEqual(self.counts(), {"handled": 3})


class Scenario(unittest.TestCase):
    def test_the_verdict_names_the_cause(self):
        out = Path(self.enterContext(tempfile.TemporaryDirectory()), "run")
        for words in (("run", "function-fires-twice", "--out", out), ("recheck", out, "--out", out / "again")):
            done = subprocess.run([TIDEMARK, "chaos", *words], text=True, capture_output=True, check=False,
                                  timeout=4 * DEADLINE)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            self.assertRegex(" ".join(done.stdout.split()), "(?=.*pass: ).*Never handled: 0.*each replica's stream has")

    def test_a_trigger_that_is_behind_at_the_end_may_still_fire(self):
        path = Path(self.enterContext(tempfile.TemporaryDirectory()), "behind.yaml")
        port = self.enterContext(socket.create_server(("127.0.0.1", 0))).getsockname()[1]  # it never answers
        path.write_text(f"name: late\ncluster: {{functions: ['{USA}:f=none', '{EUROPE}:f=http://127.0.0.1:{port}', "
                        f"'g=http://127.0.0.1:{port}']}}\n"
                        "workload: {kind: set, rate: 20/s}\nphases: [{for: 1s}]\n"
                        "expect: {handled_twice: '<1000'}\n")
        done = subprocess.run([TIDEMARK, "chaos", "run", path, "--out", path.parent / "run"], text=True,
                              capture_output=True, check=False, timeout=4 * DEADLINE)
        notes.check_explained(report := notes.of_run(path.parent / "run"))
        self.assertEqual((report["figures"]["handled_twice"], report["bounds"]["handled_twice"]["at_least"]), (None, 0))
        self.assertIn("has not finished", " ".join(done.stdout.split()))
        self.assertRegex(" ".join(done.stdout.split()), r"function g .*Never handled: ([1-9]\d*)\..*, \1 still")

    def test_a_fault_that_strikes_only_our_own_polling_has_hit_nothing(self):
        path = Path(self.enterContext(tempfile.TemporaryDirectory()), "idle.yaml")
        path.write_text(f"name: idle\ncluster: {{auto_scaling: 'on', functions: ['{USA}:f=none']}}\n"
                        f"workload: {{kind: set, rate: 20/s}}\nphases: [{{for: 2s, writers: [{USA}], faults: ["
                        f"{{do: api.error, region: {USA}, operations: [GetRecords]}}, "
                        f"{{do: api.error, region: {EUROPE}, operations: [GetRecords, DescribeScalableTargets]}}]}}]")
        done = subprocess.run([TIDEMARK, "chaos", "run", path, "--out", path.parent / "run"], text=True,
                              capture_output=True, check=False, timeout=4 * DEADLINE)
        self.assertEqual(done.returncode, 2)
        self.assertRegex(done.stdout + done.stderr, r"f1 is over.*\. Its effect was: [1-9]")
        self.assertRegex(done.stdout + done.stderr, "f2 is over.*: NOT EFFECTIVE")

    def test_each_replica_of_a_strong_table_gets_a_stream(self):
        path = Path(self.enterContext(tempfile.TemporaryDirectory()), "strong.yaml")
        path.write_text("name: strong\ncluster: {mode: strong, functions: [f=none]}\n"
                        "workload: {kind: swap-register, rate: 50/s}\nphases: [{for: 2s}]\n"
                        "expect: {handled_twice: '>0', never_handled: 0, handled_lost: 0}\n")
        done = subprocess.run([TIDEMARK, "chaos", "run", path, "--out", path.parent / "run"], text=True,
                              capture_output=True, check=False, timeout=4 * DEADLINE)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_never_handled_is_unknown_if_a_replica_returns_without_a_stream(self):
        path = Path(self.enterContext(tempfile.TemporaryDirectory()), "wiped.yaml")
        path.write_text("name: wiped\ncluster: {mode: strong, functions: [f=none]}\n"
                        "workload: {kind: swap-register, rate: 50/s}\n"
                        "phases: [{for: 2s, faults: [{at: 1s, do: disk.wipe, region: us-east-1}]}]\n"
                        "expect: {never_handled: '<1000'}\n")
        for words in ("run", path), ("recheck", path.parent / "run"):
            done = subprocess.run([TIDEMARK, "chaos", *words, "--out", path.parent / words[0]], text=True,
                                  capture_output=True, check=False, timeout=4 * DEADLINE)
            self.assertEqual(done.returncode, 3, done.stdout + done.stderr)
            self.assertIn("has no exact count", " ".join(done.stdout.split()))


if __name__ == "__main__":
    main()
