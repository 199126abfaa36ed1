#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The faults at one request that lose no Region, as boto3 sees them: by command, in a search and in a scenario."""

import gzip
import itertools
import json
import os
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from http.client import HTTPConnection
from pathlib import Path

import boto3
from botocore import xform_name
from botocore.exceptions import ClientError, ConnectionClosedError

from lib.cluster import DEADLINE, EUROPE, TIDEMARK, USA, ApiError, Client, Unknown, authorization, main, wait_until
from lib.struck_calls import StruckCalls, key, tidemark

ONE = {":one": {"N": "1"}}


class Kinds(StruckCalls):
    regions, witnesses = (USA, EUROPE), ("us-west-2",)

    def setUp(self):
        super().setUp()
        self.db = self.sdk()
        self.client().create("points")

    def add(self, db=None):
        return (db or self.db).update_item(TableName="points", Key=key("a"), UpdateExpression="ADD n :one",
                                           ExpressionAttributeValues=ONE)

    def put(self, pk, n=0):
        self.db.put_item(TableName="points", Item={**key(pk), "n": {"N": str(n)}})

    def read(self, **more):
        item = self.db.get_item(TableName="points", Key=key("a"), **more).get("Item")
        return item and int(item["n"]["N"])

    def refusal(self, *words):
        done = subprocess.run([TIDEMARK, "request", *words, "--control", self.cluster.control], text=True,
                              capture_output=True, timeout=DEADLINE, check=False)
        self.assertEqual((done.returncode, done.stdout), (2, ""), done)
        return done.stderr

    def test_a_lost_answer_strikes_the_nth_call_that_matches(self):
        self.client().create("other")
        self.strike("lost-answer", "--operation", "UpdateItem", "--table", "points", "--nth", "2")
        self.put("b")
        self.db.update_item(TableName="other", Key=key("a"))
        for _ in range(3):
            self.add()
        self.assertEqual(self.tries, [200, 200, 200, None, 200, 200])
        self.assertEqual((self.read(), self.hits()), (4, [1]))
        self.assertEqual(self.cluster.command("report", "--json")["figures"]["repeated_writes"], 1)

    def test_a_write_without_an_answer_is_not_acknowledged(self):
        self.put("b")
        self.strike("lost-answer")
        self.assertRaises(ConnectionClosedError, self.add, self.sdk(retries=0))
        lost = self.helper.request("GET", "/v1/lost")
        self.assertEqual((self.read(), lost["judged_writes"], lost["lost"]), (1, 1, []))

    def test_a_refusal_does_nothing(self):
        self.strike("refused", "--every")
        self.add()
        self.assertEqual((self.read(), self.tries, self.hits()), (1, [400, 200, 400, 200], [2]))
        with self.assertRaisesRegex(ClientError, "ThrottlingException"):
            self.add(self.sdk(retries=0))

    def test_a_batch_serves_one_key(self):
        def write(*names):
            puts = [{"PutRequest": {"Item": key(name)}} for name in names]
            return self.db.batch_write_item(RequestItems={"points": puts})["UnprocessedItems"].get("points", [])
        self.strike("unprocessed", "--every")
        self.assertEqual(write("z"), [])
        left = [request["PutRequest"]["Item"]["pk"]["S"] for request in write("a", "b", "c")]
        self.assertEqual((len(left), sorted(left + self.keys("points"))), (2, ["a", "b", "c", "z"]))
        got = self.db.batch_get_item(RequestItems={"points": {"Keys": [key(name) for name in self.keys("points")]}})
        self.assertEqual((len(got["Responses"]["points"]), len(got["UnprocessedKeys"]["points"]["Keys"])), (1, 1))
        answers = self.db.batch_execute_statement(Statements=[
            {"Statement": f"INSERT INTO points VALUE {{'pk': '{name}'}}"} for name in "pq"])["Responses"]
        self.assertCountEqual([answer.get("Error", {}).get("Code") for answer in answers], [None, "ThrottlingError"])
        self.assertEqual(self.hits(), [3])

    def test_a_page_ends_after_its_first_item(self):
        for name in "abc":
            self.put(name)
        self.strike("short-page", "--every")
        self.assertEqual(self.db.scan(TableName="points", Limit=2)["Count"], 2)
        page = self.db.scan(TableName="points", FilterExpression="n = :one", ExpressionAttributeValues=ONE)
        self.assertEqual((page["Count"], page["ScannedCount"], "LastEvaluatedKey" in page), (0, 1, True))
        pages = list(self.db.get_paginator("scan").paginate(TableName="points"))
        self.assertEqual([page["Count"] for page in pages], [1, 1, 1])

    def stale_read(self):
        """Only a write of the last second is hidden, so a slow machine may need another attempt."""
        self.put("a", 1)
        self.put("a", 2)
        self.assertEqual(self.read(ConsistentRead=True), 2)
        return self.read() == 1

    def test_a_stale_read_misses_the_newest_write_for_a_while(self):
        self.strike("stale-read", "--every")
        wait_until("a read is stale", self.stale_read)
        wait_until("polling ends", lambda: self.read() == 2, poll=0.2)
        self.cluster.command("request", "clear")
        self.assertFalse(self.stale_read())
        self.assertGreater(self.cluster.command("report", "--json")["figures"]["stale_reads"], 0)

    def test_every_outlasts_a_reset_and_ends_with_heal(self):
        kept = self.strike("stale-read", "--every")
        wait_until("a read is stale", self.stale_read)
        self.strike("refused", "--operation", "Scan")
        self.helper.fault("request", kind="refused", every=True)
        self.helper.reset()
        self.assertEqual(self.hits(), [1])
        self.cluster.clients.__dict__.clear()
        self.client().create("points")
        self.db = self.sdk()
        wait_until("a read is stale after the reset", self.stale_read)
        self.assertRegex(self.cluster.command("status"), f"{kept} .*stale-read at every call: struck 2 calls")
        self.cluster.command("heal")
        self.assertEqual((self.stale_read(), self.hits()), (False, []))

    def test_a_conflict_strikes_transactions_and_strong_writes(self):
        self.cluster.make_strong("strong")
        self.strike("conflict", "--every")
        self.put("b")
        with self.assertRaises(ClientError) as caught:
            self.db.transact_write_items(TransactItems=[{"Put": {"TableName": "points", "Item": key("a")}}])
        self.assertEqual(caught.exception.response["CancellationReasons"][0]["Code"], "TransactionConflict")
        with self.assertRaisesRegex(ClientError, "ReplicatedWriteConflictException"):
            self.sdk(retries=0).put_item(TableName="strong", Item=key("a"))
        self.assertEqual((self.tries, self.keys("points"), self.keys("strong")), ([200, 400, 400], ["b"], []))

    def test_a_conflict_spares_the_repetition_of_a_transaction(self):
        def insert(token):
            self.db.execute_transaction(TransactStatements=[{"Statement": "INSERT INTO points VALUE {'pk': 'a'}"}],
                                        ClientRequestToken=token)
        insert("done")
        self.strike("conflict")
        insert("done")
        self.assertRaisesRegex(ClientError, "TransactionConflict", insert, "new")
        self.assertEqual(self.hits(), [1])

    def test_a_reset_after_a_crash_leaves_its_story_untried(self):
        for reads_first in False, True:
            with self.replay(f"crash@{USA}:UpdateItem:points:1", "passed") as report:
                with closing(HTTPConnection("127.0.0.1", self.cluster.front)) as killed:
                    killed.request("POST", "/", json.dumps({"TableName": "points", "Key": key("a")}), {
                        "X-Amz-Target": "DynamoDB_20120810.UpdateItem", "Authorization": authorization(USA),
                        "Content-Type": "application/x-amz-json-1.0"})
                    self.assertEqual(self.helper.request("GET", "/v1/explore/wait"), {"event": "crash"})
                self.db.list_tables()  # by its answer, the door has seen the connection close
                if reads_first:
                    self.db.scan(TableName="points")
                self.helper.request("POST", "/v1/reset")
            self.assertEqual((report["untried"], report["erased"]), (not reads_first, not reads_first))

    def test_a_late_write_arrives_after_the_next_write_of_its_item(self):
        self.strike("late-write")
        self.put("a", 1)
        self.put("b", 5)
        self.assertEqual((self.read(), self.tries), (1, [None, 200, 200, 200]))
        self.put("a", 2)
        self.assertEqual(self.read(), 1)

    def test_a_search_makes_a_rejected_write_late(self):
        def program():
            with suppress(ClientError):
                self.db.delete_item(TableName="points", Key=key("a"), ConditionExpression="attribute_exists(pk)")
            self.put("a", 1)
            self.assertEqual(self.read(), 1)
        with self.assertRaisesRegex(tidemark.TidemarkError, f"late-write@{USA}:DeleteItem:points:1"):
            self.helper.explore(program, faults=["late-write"])

    def test_a_late_write_ends_with_its_fault(self):
        self.strike("late-write")
        self.put("a", 1)
        self.cluster.command("request", "clear")
        self.put("a", 2)
        self.assertEqual(self.read(), 2)

    def test_a_crash_withholds_the_answer_until_the_program_is_dead(self):
        with self.replay(f"crash@{USA}:UpdateItem:points:1") as report, ThreadPoolExecutor() as pool:
            call = pool.submit(self.add, self.sdk(retries=0))
            self.assertEqual(self.helper.request("GET", "/v1/explore/wait"), {"event": "crash"})
            self.assertEqual((self.keys("points"), call.done()), (["a"], False))
            self.helper.request("POST", "/v1/explore/heal")
            self.assertRaises(ConnectionClosedError, call.result)
        self.assertEqual(report["findings"][0]["kind"], "crash")

    def test_only_a_repetition_that_changes_the_result_is_a_hazard(self):
        def update(expression):
            return lambda: self.db.update_item(TableName="points", Key=key("a"), UpdateExpression=expression,
                                               ExpressionAttributeValues=ONE)
        for operation, write, hazards in (("UpdateItem", self.add, 1), ("PutItem", lambda: self.put("a"), 0),
                                          ("UpdateItem", update("SET n = :one"), 0),
                                          ("UpdateItem", update("SET n = if_not_exists(n, :one)"), 0)):
            with self.replay(f"lost-answer@{USA}:{operation}:points:1", "passed") as report:
                write()
            self.assertEqual((self.tries, len(report["hazards"])), ([None, 200], hazards))

    def test_a_write_that_the_program_sends_again_is_a_hazard(self):
        def transact(db, pk, **more):
            db.transact_write_items(**more, TransactItems=[
                {"ConditionCheck": {"TableName": "points", "Key": key("x"),
                                    "ConditionExpression": "attribute_not_exists(pk)"}},
                {"Update": {"TableName": "points", "Key": key(pk), "UpdateExpression": "ADD n :one",
                            "ExpressionAttributeValues": ONE}}])
        for retries, second, hazards in (1, "a", 0), (0, "b", 0), (0, "a", 1):
            with self.replay(f"lost-answer@{USA}:TransactWriteItems:points:1", "passed") as report:
                with suppress(ConnectionClosedError):
                    transact(self.sdk(retries=retries), "a")
                transact(self.db, second)
            self.assertEqual(len(report["hazards"]), hazards)
        self.assertRegex(report["hazards"][0]["text"], f"2 items in all.*also sent an equal request to {USA}")
        with self.replay(f"lost-answer@{USA}:TransactWriteItems:points:1", "passed") as report:
            for token in "one", "one", "two":
                with suppress(ConnectionClosedError):
                    transact(self.sdk(retries=0), "a", ClientRequestToken=token)
        self.assertEqual(report["hazards"], [])

        def count_twice():
            for _ in range(2):
                with suppress(ConnectionClosedError):
                    self.add(at_most_once)
        at_most_once = self.sdk(retries=0)
        self.assertEqual(self.helper.explore(count_twice, faults=["lost-answer"])["hazards"], [])

    def test_a_retry_is_blamed_on_a_spent_quota_only_after_failed_retries(self):
        def put(pk, tries, **members):
            with suppress(Unknown, ApiError), closing(Client(USA, self.cluster.front)) as client:
                client.call("PutItem", {"amz-sdk-request": tries, "amz-sdk-invocation-id": pk},
                            TableName="points", Item=key(pk), **members)

        def search(tries):
            return self.helper.explore(lambda: put("a", tries), faults=["lost-answer"])
        self.assertEqual(search("attempt=1; max=3")["untried"], 0)
        with self.replay("lost-answer@all", "passed"):
            for pk in range(70):
                put(str(pk // 2), "attempt=1; max=3", ConditionExpression="attribute_not_exists(pk)")
        for tries in "attempt=1; max=1", "attempt=1; max=1; ttl=20270101T000000Z":
            self.assertEqual(search(tries)["untried"], 0)
        for tries in "attempt=1; max=3", "ttl=20270101T000000Z; max=3; attempt=1":
            self.assertRaisesRegex(tidemark.TidemarkError, "In 2 stories, the SDK did not retry", search, tries)

    def test_a_wide_story_leaves_an_sdk_its_quota_of_retries(self):
        def is_lost(table, pk):
            with suppress(Unknown), closing(Client(USA, self.cluster.front)) as client:
                return client.call("PutItem", {"amz-sdk-request": "attempt=1; max=3", "amz-sdk-invocation-id": pk},
                                   TableName=table, Item=key(pk)) is None
            return True
        self.client().create("others")
        with self.replay("lost-answer@all", "passed"):
            self.assertEqual([is_lost("points", str(pk)) for pk in range(17)], [True] * 16 + [False])
            self.assertEqual([is_lost("others", pk) for pk in "ab"], [True, False])
            self.assertEqual([is_lost("points", pk) for pk in ("0", "1", "c", "d")], [False, False, True, False])

    def test_a_wide_story_lets_each_fourth_attempt_at_a_lease_lock_through(self):
        def takes(token, condition="attribute_not_exists(n) OR n < :n"):
            for _ in range(2):  # the retry meets the first try's token
                with suppress(Unknown, ApiError), closing(Client(USA, self.cluster.front)) as client:
                    client.call("PutItem", TableName="points", Item={**key("lock"), "n": {"N": str(token)}},
                                ConditionExpression=condition, ExpressionAttributeValues={":n": {"N": str(token)}})
                    return True
            return False
        with self.replay("lost-answer@all", "passed"):
            self.assertEqual([token for token in range(1, 12) if takes(token)], [4, 8])
            self.assertFalse(takes(12, "n < :n"), "another shape has a count of its own")

    def test_dropped_keys_and_an_unread_page_are_hazards(self):
        def write(sent_again):
            puts = [{"PutRequest": {"Item": {**key(pk), "n": {"N": "1"}}}} for pk in "abcd"]
            rest = sdk.batch_write_item(RequestItems={"points": puts})["UnprocessedItems"].get("points", [])
            for put in rest[:sent_again]:
                sdk.put_item(TableName="points", Item=put["PutRequest"]["Item"])

        def read(pages):
            for pk in "abc":
                sdk.put_item(TableName="points", Item=key(pk))
            list(itertools.islice(sdk.get_paginator("scan").paginate(TableName="points"), pages))
        sdk = self.sdk()
        for kind, program, told in (("unprocessed", lambda: write(1), ["never sent 2 keys again"]),
                                    ("unprocessed", lambda: write(3), []),
                                    ("short-page", lambda: read(1), ["never asked for the next page"]),
                                    ("short-page", lambda: read(2), [])):
            with self.subTest(kind=kind, told=told):
                with self.replay(f"{kind}@all", "passed") as report:
                    program()
                self.assertEqual([hazard["text"].rpartition("The program ")[2][:-1] for hazard in report["hazards"]],
                                 told)

    def test_a_search_marks_a_stale_read(self):
        def is_stale():
            with self.replay(f"stale-read@{USA}:GetItem:points:2", "passed") as report:
                stale = self.stale_read()
            self.assertEqual([call["stale"] for hazard in report["hazards"] for call in hazard["calls"]],
                             [False, False, False, True] if stale else [])
            return stale
        wait_until("a read is stale", is_stale)

    def test_a_story_tells_what_the_second_try_met(self):
        insert = {"Statement": "INSERT INTO points VALUE {'pk': 'new'}"}
        guarded = {"TableName": "points", "ConditionExpression": "attribute_exists(pk)"}
        self.put("old")
        for operation, members, text, remedy in (
                ("ExecuteStatement", insert, "carried out. The SDK sent it again, and got DuplicateItem", "An INSERT"),
                ("BatchExecuteStatement", {"Statements": [insert]}, "failed because its item existed", "An INSERT"),
                ("DeleteItem", {**guarded, "Key": key("old")}, "got ConditionalCheckFailed", "that it is gone"),
                ("PutItem", {**guarded, "Item": key("new")}, "It had changed nothing.", "A retry does not show")):
            with self.replay(f"lost-answer@{USA}:{operation}:points:1") as report, suppress(ClientError):
                getattr(self.db, xform_name(operation))(**members)
            self.assertIn(text, report["findings"][0]["text"])
            self.assertIn(remedy, report["findings"][0]["remedy"])

    def stale_finding(self, point, program):
        """A slow machine may need another attempt, as in stale_read."""
        def findings():
            with self.replay(f"stale-read@{point}") as report:
                program()
            return report["findings"]
        return wait_until("a read is stale", findings)[0]

    def test_a_story_names_the_stale_item_of_a_batch(self):
        def program():
            for pk in "acb":
                self.put(pk)
            self.db.batch_get_item(RequestItems={"points": {"Keys": [key(pk) for pk in "abc"]}})
        self.assertRegex(self.stale_finding(f"{USA}:BatchGetItem:points:1", program)["text"],
                         r'\(3 items in all, among them .*\) missed .* an old state of points {"pk":"b"}\.$')

    def test_a_search_says_that_it_leaves_out_slow_replication(self):
        self.cluster.make_global("shared", (USA, EUROPE))
        readers = {region: self.sdk(region) for region in (USA, EUROPE)}

        def program(region, operation, **members):
            self.db.put_item(TableName="shared", Item=key("a"))
            getattr(readers[region], operation)(TableName="shared", **members)
        finding = self.stale_finding(f"{EUROPE}:GetItem:shared:1", lambda: program(EUROPE, "get_item", Key=key("a")))
        self.assertIn("Not even ConsistentRead", finding["remedy"])
        finding = self.stale_finding(f"{USA}:GetItem:shared:1", lambda: program(USA, "get_item", Key=key("a")))
        self.assertIn("Set ConsistentRead", finding["remedy"])
        for region, operation, members, notes in (
                (EUROPE, "get_item", {"Key": key("a"), "ConsistentRead": True}, 1), (EUROPE, "scan", {}, 1),
                (EUROPE, "get_item", {"Key": key("b")}, 0), (EUROPE, "put_item", {"Item": key("a")}, 0),
                (USA, "get_item", {"Key": key("a")}, 0), (USA, "scan", {}, 0)):
            with self.assertWarns(tidemark.TidemarkWarning) as warned:
                self.helper.explore(lambda: program(region, operation, **members), runs=4)
            self.assertEqual(str(warned.warning).count("Not searched: slow replication."), notes, (region, operation))

    def test_a_fault_that_struck_nothing_says_so(self):
        name = self.strike("unprocessed", "--region", EUROPE)
        other = self.helper.fault("index.delay", region=USA, delay="1ms")
        self.put("a")
        line = f"{name}  request  {EUROPE}  unprocessed at call no. 1: struck nothing\n"
        self.assertEqual([self.cluster.command("request", verb) for verb in ("list", "clear", "list")],
                         [line, line, ""])
        self.assertIn(other.id, self.cluster.command("fault", "list"))

    def test_a_mistake_is_refused_with_the_way_on(self):
        for words, text in ((["lost"], "lost-answer, refused"), (["crash"], "tidemark explore --faults crash"),
                            (["refused", "--operation", "CreateTable"], "GetItem, PutItem"),
                            (["refused", "--region", "mars-1"], EUROPE), (["refused", "--table", "a b"], "table"),
                            (["refused", "--nth", "2", "--every"], "not both"), ([], "expected a kind"),
                            (["refused", "--unreplicated", "1"], "region-loss"), (["refused", "x"], "KIND"),
                            (["clear", "--table", "points"], "fault end ID")):
            self.assertIn(text, self.refusal(*words))
        self.assertEqual(self.hits(), [])

    def test_a_scenario_marks_the_struck_request_and_fails_for_a_fault_without_one(self):
        def run(*faults):
            (folder / "s.yaml").write_text(json.dumps({
                "name": "s", "cluster": {"regions": [USA], "durability": "os"},
                "workload": {"kind": "exec", "exec": [sys.executable, __file__, "--program"]},
                "phases": [{"name": "work", "for": "1h", "faults": [{"do": "request", **keys} for keys in faults]}]}))
            return subprocess.run([TIDEMARK, "chaos", "run", "s.yaml", "--out", "run"], cwd=folder, text=True,
                                  capture_output=True, timeout=2 * DEADLINE, check=False)
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.assertIn("disk.wipe", run({"kind": "region-loss"}).stderr)
        done = run({"kind": "lost-answer"}, {"kind": "unprocessed"})
        self.assertEqual(done.returncode, 2, done)
        self.assertIn("no call struck", done.stdout + done.stderr)
        with gzip.open(next(folder.rglob("journal.ndjson.gz"))) as journal:
            rows = [row for row in map(json.loads, journal) if row.get("operation") == "PutItem"]
        self.assertEqual([(row["outcome"], row.get("struck")) for row in rows], [("untold", True), ("done", None)])


def program():
    db = boto3.client("dynamodb", USA, endpoint_url=os.environ["TIDEMARK_ENDPOINT"])
    db.create_table(TableName="points", BillingMode="PAY_PER_REQUEST",
                    KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
                    AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"}])
    db.get_waiter("table_exists").wait(TableName="points", WaiterConfig={"Delay": 0.05, "MaxAttempts": 600})
    db.put_item(TableName="points", Item=key("a"))


if __name__ == "__main__":
    program() if sys.argv[1:] == ["--program"] else main()
