#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""What a test can ask of a Region, so that an application meets it: indexes that lag, shards of a stream that end,
transactions that take their time, errors, a lost disk.
Each is asked for by the command that people use, and seen by the public API."""

import json
import os
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from lib.cluster import EUROPE, USA, ApiError, Client, ClusterTest, item, main, wait_until

HOUR_MS, LAG_MS, HOLD_MS = 3600000, 700, 3000
WITNESS = "us-west-2"
INDEX = {"IndexName": "by-colour", "KeySchema": [{"AttributeName": "colour", "KeyType": "HASH"}],
         "Projection": {"ProjectionType": "ALL"}}


class Verbs(ClusterTest):
    regions, witnesses = (USA, EUROPE), (WITNESS,)

    def ask(self, *words):
        """The exit status, standard output and standard error of `tidemark`."""
        done = subprocess.run([self.cluster.program, "--control", self.cluster.control, *words], text=True,
                              capture_output=True, timeout=60, check=False)
        return done.returncode, done.stdout, done.stderr

    def tell(self, *words):
        status, told, error = self.ask(*words)
        self.assertEqual((status, error), (0, ""))
        return told

    def refused(self, status, text, *words):
        got, told, error = self.ask(*words)
        self.assertEqual((got, told), (status, ""), error)
        self.assertIn(text, error)


class Indexes(Verbs):
    def make(self):
        client = self.client()
        self.tell("index", "delay", USA, "0")
        client.call("CreateTable", TableName=self.table, BillingMode="PAY_PER_REQUEST",
                    AttributeDefinitions=[{"AttributeName": name, "AttributeType": "S"} for name in ("pk", "colour")],
                    KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}], GlobalSecondaryIndexes=[INDEX])
        wait_until("the table is ACTIVE", lambda: client.describe(self.table)["TableStatus"] == "ACTIVE")
        return client

    def reds(self):
        found = self.client().call("Query", TableName=self.table, IndexName="by-colour",
                                   KeyConditionExpression="colour = :red",
                                   ExpressionAttributeValues={":red": {"S": "red"}})
        return sorted(each["pk"]["S"] for each in found["Items"])

    def test_an_index_lags_for_as_long_as_asked(self):
        client = self.make()
        client.put(self.table, pk="a", colour="red")
        wait_until("the index has caught up", lambda: self.reds() == ["a"])
        self.assertIn(f"{LAG_MS} ms late", self.tell("index", "delay", USA, str(LAG_MS)))
        self.addCleanup(self.tell, "index", "delay", USA, "0")
        started = time.monotonic()
        client.put(self.table, pk="b", colour="red")
        wait_until("the index has caught up", lambda: self.reds() == ["a", "b"])
        self.assertGreaterEqual(time.monotonic() - started, LAG_MS / 1000)

    def test_a_restarted_region_lags_on(self):
        client = self.make()
        self.tell("index", "delay", USA, str(HOUR_MS))
        self.addCleanup(self.tell, "index", "delay", USA, "0")
        self.cluster.command("region", "restart", USA)
        self.assertIn(f"indexes {HOUR_MS} ms late", self.cluster.command("status"))
        wait_until("the Region serves", lambda: client.put(self.table, pk="a", colour="red") == {})
        self.assertEqual(client.get(self.table, pk="a"), item(pk="a", colour="red"))
        self.assertEqual(self.reds(), [])
        self.tell("index", "delay", USA, "0")
        wait_until("the index has caught up", lambda: self.reds() == ["a"])


class Streams(Verbs):
    def shards(self):
        arn = self.client().describe(self.table)["LatestStreamArn"]
        stream = self.client().call("DynamoDBStreams_20120810.DescribeStream", StreamArn=arn)["StreamDescription"]
        return {shard["ShardId"]: shard for shard in stream["Shards"]}

    def test_a_split_makes_child_shards(self):
        self.refused(1, "no table of that name with a stream", "stream", "split", USA, "no-such-table")
        self.client().create(self.table, StreamSpecification={"StreamEnabled": True,
                                                              "StreamViewType": "NEW_AND_OLD_IMAGES"})
        before = self.shards()
        for i in range(40):
            self.client().put(self.table, pk=f"p{i}")
        told = json.loads(self.tell("stream", "split", USA, self.table, "--json"))
        self.assertEqual((told["name"], told["table"]), (USA, self.table))
        self.assertGreater(told["shards"], 0)
        children = wait_until("the children are there", lambda: {
            name: shard for name, shard in self.shards().items() if shard.get("ParentShardId") in before})
        self.assertEqual(len(children), told["shards"])
        for child in children.values():
            self.assertIn("EndingSequenceNumber", self.shards()[child["ParentShardId"]]["SequenceNumberRange"])
        self.assertIn("one closes only once it has a record", self.tell("stream", "split", USA, self.table))

    def test_any_name_of_a_table(self):
        for name in ("-Strange_name.9", "..."):
            self.client().create(name, StreamSpecification={"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"})
            self.client().put(name, pk="a")
            self.assertIn(f"of the stream of {name} closed", self.tell("stream", "split", USA, "--", name))


class Transactions(Verbs):
    def begin(self):
        """A transaction on two items, under way."""
        def run():
            client = Client(USA, self.cluster.port(USA))
            client.call("TransactWriteItems", TransactItems=[
                {"Put": {"TableName": self.table, "Item": item(pk=name, v=1)}} for name in ("a", "b")])
            client.close()
        thread = threading.Thread(target=run)
        thread.start()
        self.addCleanup(thread.join)

        def refused():  # a write before the transaction has begun succeeds
            try:
                self.client().put(self.table, pk="a", v=2)
            except ApiError as error:
                return error
            return None
        return thread, wait_until("a write is refused", refused)

    def test_a_held_transaction_refuses_other_writes(self):
        self.assertIn(f"at least {HOLD_MS} ms", self.tell("transaction", "hold", USA, str(HOLD_MS)))
        self.addCleanup(self.tell, "transaction", "hold", USA, "0")
        self.client().create(self.table)
        for _ in range(2):
            thread, error = self.begin()
            self.assertEqual((error.status, error.type), (400, "TransactionConflictException"))
            thread.join()
            self.assertEqual(self.client().get(self.table, pk="a"), item(pk="a", v=1))
            # The next process has it from its start.
            self.cluster.command("region", "restart", USA)
            self.assertIn(f"transactions held {HOLD_MS} ms", self.cluster.command("status"))
            wait_until("the Region serves", lambda: self.client().get(self.table, pk="a"))


class Outages(Verbs):
    def setUp(self):
        super().setUp()
        self.addCleanup(self.post, "api-heal", "")

    def post(self, verb, body):
        return Client(USA, self.cluster.control_port).http("POST", f"/v1/regions/{USA}/{verb}", body)[0]

    def put(self, table):
        """The error that a write through the front door meets, or None."""
        try:
            self.client(through_door=True).put(table, pk="a")
        except ApiError as error:
            return error.type
        return None

    def test_errors_hold_until_they_are_healed(self):
        table, other = self.client().create("orders"), self.client().create("other")
        line = f"{USA}: InternalServerError for 100% of PutItem, Scan requests to table orders\n"
        self.assertEqual(self.tell("api", "fail", USA, "--table", table, "--operations", "PutItem,Scan"), line)
        self.assertEqual((self.put(table), self.put(other)), ("InternalServerError", None))
        self.assertIsNone(self.client().get(table, pk="a"))
        self.tell("region", "kill", USA)
        self.tell("api", "throttle", USA, "--table", other)
        self.tell("region", "restart", USA)
        # A scenario sets its own rules in this way.
        for rules in ([{"id": "0", "kind": "loss", "peer": "sa-east-1"}], []):
            self.assertEqual(self.client().http("PUT", "/tidemark/faults", json.dumps({"faults": rules}))[0], 200)
        self.assertIn(line, self.tell("status"))
        self.assertEqual(self.put(table), "InternalServerError")
        self.tell("api", "throttle", USA, "--table", other, "--percent", "50%")
        self.assertEqual({self.put(other) for _ in range(50)}, {None, "ProvisionedThroughputExceededException"})
        self.assertEqual(self.tell("api", "heal", USA, "--table", other), line)
        self.assertEqual(self.tell("api", "heal", USA), f"{USA}: no API errors are set\n")
        self.assertIsNone(self.put(table))

    def test_changes_at_the_same_time_all_hold_up_to_the_limit(self):
        def fail(n):
            return self.post("api-fail", json.dumps({"table": f"table-{n}"})), self.put(f"table-{n}")
        with ThreadPoolExecutor(17) as pool:
            self.assertCountEqual(pool.map(fail, range(17)),
                                  [(200, "InternalServerError")] * 16 + [(409, "ResourceNotFoundException")])

    def test_bad_words_change_nothing(self):
        for verb, option, word in (("fail", "--error", "Oops"), ("throttle", "--error", "InternalServerError"),
                                   ("fail", "--operations", "PutItem,put"), ("fail", "--operations", ""),
                                   ("fail", "--table", b"\xff\xfe\xfd"), ("fail", "--percent", "0"),
                                   ("fail", "--percent", "nan"), ("heal", "--percent", "5")):
            self.refused(2, "expected", "api", verb, USA, option, word)
        self.refused(2, "--percent", "region", "wipe", USA, "--percent", "5")
        self.refused(1, "holds a witness", "api", "fail", WITNESS)
        for body in ("{", "[]", '{"tabel": "orders"}', '{"percent": 101}', '{"operations": "PutItem"}'):
            self.assertEqual(self.post("api-fail", body), 400, body)
        self.assertNotIn("API", self.tell("status"))

    def test_a_wiped_region_gets_back_only_what_others_have(self):
        self.cluster.make_global(self.table)
        europe = self.client(EUROPE)
        europe.create("alone")
        europe.put(self.table, pk="shared")
        self.cluster.wait_converged(self.table)
        self.tell("region", "isolate", EUROPE)
        europe.put(self.table, pk="lost")
        for _ in ("running", "dead"):
            self.assertIn("its data is deleted", self.tell("region", "wipe", EUROPE))
        self.assertEqual(os.listdir(os.path.join(self.cluster.data, "regions", EUROPE)), [])
        self.assertIn("data deleted", self.tell("status"))
        self.tell("region", "rejoin", EUROPE)
        self.cluster.cut(EUROPE, USA)  # so the USA name their tables, but do not learn that Europe lacks one
        self.assertNotIn("deleted", self.tell("region", "restart", EUROPE))
        europe = self.client(EUROPE)
        europe.create("newer")

        def status_of(table):
            with self.assertRaises(ApiError) as refusal:
                europe.put(table, pk="early")
            return refusal.exception.status
        wait_until("a table that will come back gives an error that SDKs retry", lambda: status_of(self.table) == 503)
        self.assertEqual(status_of("alone"), 400)
        self.cluster.heal(EUROPE, USA)
        self.assertEqual(self.cluster.wait_converged(self.table), [item(pk="shared")])
        self.assertEqual(europe.call("ListTables")["TableNames"], ["newer", self.table])


class Refusals(Verbs):
    def test_who_cannot_be_told(self):
        commands = (("index", "delay", "5"), ("stream", "split", "orders"), ("transaction", "hold", "5"))
        for noun, verb, last in commands:
            self.refused(1, "holds a witness", noun, verb, WITNESS, last)
            self.refused(1, f"expected one of {USA}, {EUROPE}, {WITNESS}", noun, verb, "eu-west-9", last)
            self.refused(2, "an argument is missing", noun, verb, USA)
            self.refused(2, "but got 'more'", noun, verb, USA, last, "more")
            self.refused(2, f"expected tidemark {noun} {verb} REGION", noun, "frobnicate", USA, last)
        self.cluster.command("region", "pause", EUROPE)
        for noun, verb, last in commands:
            self.refused(1, f"`tidemark region resume {EUROPE}`", noun, verb, EUROPE, last)
        self.cluster.command("region", "kill", EUROPE)
        for noun, verb, last in commands:
            self.refused(1, f"`tidemark region restart {EUROPE}`", noun, verb, EUROPE, last)
        self.cluster.command("region", "restart", EUROPE)

    def test_bad_times_and_names(self):
        for word in ("soon", "1.5", "3600001", "", "0x10", "-5", "-50"):
            self.refused(2, "whole milliseconds, at most 3600000", "index", "delay", USA, word)
            self.refused(2, "whole milliseconds, at most 3600000", "transaction", "hold", USA, word)
        for name in ("ab", "a b c", "a/b", 'a","b":"c', "caf\u00e9", "x" * 256, "a\nb"):
            self.refused(2, "3 to 255 characters of a-z, A-Z, 0-9, '_', '.' and '-'", "stream", "split", USA, name)
        asks = (("index-delay", ({}, {"ms": -1}, {"ms": 1.5}, {"ms": "5"}, {"ms": 5, "x": 1}, [], None)),
                ("read-delay", ({"percent": 5}, *({"ms": 5, "percent": bad} for bad in (0, 101, 1.5, "5", None)))),
                ("index-delay", ({"ms": 5, "percent": 5},)),
                ("transaction-hold", ({}, {"ms": HOUR_MS + 1}, {"delay_ms": 5})),
                ("stream-split", ({}, {"table": "a b"}, {"table": 5}, {"table": "orders", "ms": 5}, None)))
        control = Client(USA, self.cluster.control_port)
        self.addCleanup(control.close)
        for verb, bodies in asks:
            for body in bodies:
                status, _, content = control.http("POST", f"/v1/regions/{USA}/{verb}",
                                                  "" if body is None else json.dumps(body))
                self.assertEqual(status, 400, (verb, body, content))
                self.assertIn("expected {", json.loads(content)["error"])


if __name__ == "__main__":
    main()
