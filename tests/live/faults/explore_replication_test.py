#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""A search's faults lag, overtaken, failed-after-write and empty-page, and the hazards of conflicting writes."""

import itertools
import subprocess
import tempfile
import time
import uuid
import warnings
from contextlib import suppress
from functools import partial
from pathlib import Path

import boto3
from botocore.exceptions import ClientError

from lib.cluster import DEADLINE, EUROPE, TIDEMARK, USA, item, main, wait_until
from lib.struck_calls import StruckCalls, tidemark

LONG, SHORT = 5000, 50  # lags in ms: for a write that must be missed, and for one that is awaited
FIRST_PUT = f"{USA}:PutItem:orders:1"


def put(db, pk, sk="-", **more):
    db.put_item(TableName="orders", Item=item(pk=pk, sk=sk), **more)


def has(db, pk, sk="-"):
    return "Item" in db.get_item(TableName="orders", Key=item(pk=pk, sk=sk), ConsistentRead=True)


def transact(db, *keys):
    db.transact_write_items(TransactItems=[{"Put": {"TableName": "orders", "Item": item(pk=k, sk="-")}} for k in keys])


def scan(db):
    return {found["pk"]["S"] for found in db.scan(TableName="orders", ConsistentRead=True)["Items"]}


class Searches(StruckCalls):
    regions, witnesses = (USA, EUROPE), ("us-west-2",)

    def setUp(self):
        super().setUp()
        self.usa, self.europe = self.sdk(), self.sdk(EUROPE)
        self.cluster.make_global("orders", sort=True)
        self.enterContext(warnings.catch_warnings(action="ignore", category=tidemark.TidemarkWarning))

    def search(self, test, **options):
        return self.helper.explore(test, **{"faults": ["replication"], "lag_ms": SHORT, **options})

    def failure(self, test, **options):
        with self.assertRaises(tidemark.TidemarkError) as caught:
            self.search(test, **{"lag_ms": LONG, **options})
        return caught.exception

    def stories(self, test, **options):
        """Returns the stories of a search in which every run passes, and its coverage."""
        stories = []
        self.helper.request("POST", "/v1/explore", {"lag_ms": SHORT, **options})
        try:
            while not (run := self.helper.request("POST", "/v1/explore/next"))["done"]:
                stories.append(run["story"])
                with suppress(ClientError):
                    test()
                self.helper.request("POST", "/v1/explore/result", {"end": "passed"})
            return stories[2:], self.helper.request("GET", "/v1/explore")["coverage"]
        finally:
            self.helper.request("DELETE", "/v1/explore")

    def streams(self, region):
        return boto3.client("dynamodbstreams", region, endpoint_url=self.cluster.endpoint(), aws_access_key_id="key",
                            aws_secret_access_key="secret")

    def records(self, streams, pages):
        """Reads so many pages of each shard, and returns the keys."""
        keys, arn = [], streams.list_streams(TableName="orders")["Streams"][0]["StreamArn"]
        for shard in streams.describe_stream(StreamArn=arn)["StreamDescription"]["Shards"]:
            iterator = streams.get_shard_iterator(StreamArn=arn, ShardId=shard["ShardId"],
                                                  ShardIteratorType="TRIM_HORIZON")["ShardIterator"]
            for _ in range(pages):
                page = streams.get_records(ShardIterator=iterator)
                keys += [record["dynamodb"]["Keys"]["pk"]["S"] for record in page["Records"]]
                iterator = page["NextShardIterator"]
        return sorted(keys)

    # ---- Late writes

    def test_all_other_partition_keys_overtake_a_write(self):
        others, streams = {f"k{n}" for n in range(40)}, self.streams(EUROPE)
        with self.replay(f"overtaken@{FIRST_PUT}", lag_ms=LONG):
            began = time.monotonic()
            put(self.usa, "late")
            put(self.usa, "late", "follower")
            transact(self.usa, *others)
            self.assertEqual((scan(self.europe), self.records(streams, 1)), (others, sorted(others)))
            self.europe.delete_item(TableName="orders", Key=item(pk="k0", sk="-"))
            self.helper.wait_converged()
            self.assertGreaterEqual(time.monotonic() - began, LONG / 1000)
            self.assertEqual(scan(self.europe), others - {"k0"} | {"late"})
            self.assertEqual(self.records(streams, 1), sorted([*others, "k0", "late", "late"]))
            self.assertEqual(self.helper.lost(), [])

    def test_a_cut_link_also_stops_the_writes_that_are_on_time(self):
        with self.replay(f"overtaken@{FIRST_PUT}", lag_ms=LONG):
            put(self.usa, "late")
            self.helper.cut(USA, EUROPE)
            put(self.usa, "other")
            self.assertEqual(scan(self.europe), set())

    def test_a_call_without_faults_misses_no_write(self):
        with self.replay("lag@all", lag_ms=500):
            put(self.usa, "a")
            with self.helper.without_faults():
                self.assertTrue(has(self.europe, "a"))

    def test_a_finding_names_and_draws_both_calls_and_replays(self):
        def test():
            put(self.usa, "a")
            for _ in range(20):
                has(self.usa, "a")
            assert has(self.europe, "a")
        out = Path(self.enterContext(tempfile.TemporaryDirectory()))
        findings = self.failure(test, out=out).answer["findings"]
        self.assertEqual([found["story"] for found in findings], [f"lag@{FIRST_PUT}", f"overtaken@{FIRST_PUT}"])
        self.assertEqual((out / "report.html").read_text().count(">replicates too late<title>"), 2)
        for found in findings:
            self.assertRegex(found["text"], f"PutItem no. 1 .* in {USA} .*GetItem no. 1 .* in {EUROPE} missed it")
            self.assertIn("Region that wrote", found["remedy"])
            self.assertEqual(self.failure(test, replay=found["story"]).answer["findings"][0]["text"], found["text"])

    def test_half_a_transaction_is_found_with_random_keys(self):
        def test():
            transact(self.usa, debit := str(uuid.uuid4()), credit := str(uuid.uuid4()))
            assert not has(self.europe, credit) or has(self.europe, debit)
        [found] = self.failure(test, faults=["overtaken"]).answer["findings"]
        self.assertEqual(found["story"], f"overtaken@{USA}:TransactWriteItems:orders:1:i1")

    def test_a_program_that_waits_passes(self):
        def test():
            transact(self.usa, "a", "b")
            wait_until("both items", lambda: scan(self.europe) == {"a", "b"})
            put(self.europe, "a")
            self.helper.wait_converged()
            put(self.usa, "a")
        report = self.search(test, strict=True)
        self.assertEqual((report["coverage"]["met"], report["untried"]), (4, 0))

    def test_an_accepted_late_write_does_not_hide_a_new_read(self):
        def test(read=lambda: True):
            put(self.usa, "a")
            assert has(self.europe, "a") and read()
        accept = Path(self.enterContext(tempfile.TemporaryDirectory()), "accepted")
        ids = [found["id"] for found in self.failure(test).answer["findings"]]
        accept.write_text("".join(f"{each} * [calls=2]\n" for each in ids))
        self.search(lambda: test(lambda: has(self.usa, "a")), accept=accept, lag_ms=LONG)
        for read in lambda: has(self.europe, "a"), lambda: scan(self.europe):
            findings = self.failure(partial(test, read), accept=accept).answer["findings"]
            self.assertEqual([found["id"] for found in findings], ids)

    # ---- The plan

    def write_five_and_read_three(self):
        for pk in "abcde":
            put(self.usa, pk)
        for pk in "bcd":
            has(self.europe, pk)

    def test_the_first_and_the_last_noticed_write_come_first(self):
        for runs, numbers in (3, "24"), (100, "243"):
            stories, coverage = self.stories(self.write_five_and_read_three, faults=["overtaken"], runs=runs)
            self.assertEqual(stories, [f"overtaken@{USA}:PutItem:orders:{n}" for n in numbers])
            self.assertEqual((coverage["met"], coverage["targets"]), (1, 1))

    def test_a_target_is_met_although_the_numbers_of_calls_vary(self):
        runs = itertools.count()

        def test():
            for n in range(next(runs) * 5):
                put(self.usa, f"other{n}", ConditionExpression="attribute_not_exists(pk)")
            self.write_five_and_read_three()
        stories, coverage = self.stories(test, faults=["overtaken"], runs=3)
        self.assertEqual(stories[:2], [f"overtaken@{coverage['shapes'][0]['shape']}:{n}" for n in (2, 4)])
        self.assertEqual(coverage["met"], 1)
        with self.replay(stories[1], lag_ms=LONG):
            self.write_five_and_read_three()
            self.assertEqual(scan(self.europe), set("abce"))

    def test_all_begins_with_the_stories_of_its_first_kinds(self):
        test = self.write_five_and_read_three
        old, _ = self.stories(test, faults=["requests", "regions", "conflict", "late-write"], runs=4)
        new, coverage = self.stories(test, faults=["all"], runs=4)
        self.assertEqual(new[:len(old) + 1], [*old, "lag@all"])
        self.assertEqual((coverage["met"], coverage["targets"]), (3, 3))

    def test_a_search_without_a_story_says_what_it_needs(self):
        def cross_on_strong():
            self.usa.put_item(TableName="strong", Item=item(pk="a"))
            self.europe.get_item(TableName="strong", Key=item(pk="a"))
        self.cluster.make_strong("strong")
        self.client().create("single")
        for need, test in {"calls in a second Region": lambda: put(self.usa, "a"),
                           "replica in a second Region": lambda: self.usa.scan(TableName="single"),
                           "after another Region has written it": lambda: [put(self.usa, "a"), has(self.europe, "b")],
                           "Strong tables get no such fault": cross_on_strong}.items():
            self.assertRegex(str(self.failure(test)), f"(?s)no verdict.*{need}")
        self.assertEqual(self.search(lambda: put(self.usa, "a"), faults=["lag", "unprocessed"])["stories"], 0)

    # ---- Hazards

    def test_conflicting_writes_are_hazards(self):
        for more in {}, {"ConditionExpression": "attribute_not_exists(pk)"}:
            with self.replay("lag@all", "passed", lag_ms=LONG) as report:
                put(self.usa, "lock", **more)
                put(self.europe, "lock", **more)
            [hazard] = report["hazards"]
            self.assertIn("was overwritten", hazard["text"])
            self.assertEqual("Both Regions granted" in hazard["text"], bool(more))

    def test_a_conflict_needs_no_fault_of_the_search_and_counts_only_if_no_region_fails(self):
        def test(between=lambda: None):
            self.helper.cut(USA, EUROPE)
            put(self.usa, "a")
            between()
            put(self.europe, "a")
        self.assertEqual(len(self.failure(test, faults=["unprocessed"], strict=True).answer["hazards"]), 1)
        self.search(lambda: test(lambda: self.helper.kill(USA)), faults=["unprocessed"], strict=True)

    # ---- The other two kinds

    def test_every_try_fails_and_the_write_happens_once(self):
        def add():
            return self.usa.update_item(TableName="orders", Key=item(pk="a", sk="-"), UpdateExpression="ADD n :n",
                                        ExpressionAttributeValues={":n": {"N": "1"}}, ReturnValues="UPDATED_NEW")
        with self.replay(f"failed-after-write@{USA}:UpdateItem:orders:1") as report:
            self.assertRaisesRegex(ClientError, "InternalServerError", add)
            self.assertEqual((add()["Attributes"], self.tries), (item(n=2), [500, 500, 500, 200]))
        self.assertEqual([(one["error"], one["wrote"]) for one in report["findings"][0]["calls"][0]["tries"]],
                         [("InternalServerError", wrote) for wrote in (True, False, False)])
        self.strike("failed-after-write")
        self.assertRaisesRegex(ClientError, "InternalServerError", add)
        self.assertEqual((add()["Attributes"], self.hits()), (item(n=2), [1]))

    def test_an_empty_page_comes_before_the_records(self):
        streams = self.streams(USA)
        put(self.usa, "a")
        error = self.failure(lambda: self.assertEqual(self.records(streams, 1), ["a"]), faults=["empty-page"])
        self.assertRegex(str(error), r"GetRecords no. \d on orders got an empty page")
        self.search(lambda: self.assertEqual(self.records(streams, 2), ["a"]), faults=["empty-page"])
        self.strike("empty-page", "--every", "--operation", "GetRecords", "--table", "orders")
        self.assertEqual((self.records(streams, 2), self.hits()), (["a"], [1]))

    def test_refusals(self):
        for text, words in {"1ms to 5s": ["explore", "--lag", "6s", "--", "true"],
                            ":i1 to :i100": ["explore", "--replay", f"overtaken@{FIRST_PUT}:i101", "--", "true"],
                            "its number": ["explore", "--replay", "overtaken@0123456789ab", "--", "true"],
                            "replication.lag": ["request", "lag", "--control", self.cluster.control]}.items():
            done = subprocess.run([TIDEMARK, *words], text=True, capture_output=True, timeout=DEADLINE, check=False)
            self.assertEqual((done.returncode, text in done.stderr), (2, True), done)


if __name__ == "__main__":
    main()
