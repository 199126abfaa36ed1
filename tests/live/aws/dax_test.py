#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""DAX with AWS's three clients for JavaScript. An operation through DAX must give
what the Region gives for a twin of the table."""

import json
import os
import select
import subprocess
import tempfile
import time
from pathlib import Path

from botocore.exceptions import ClientError

from lib import notes
from lib.cluster import DEADLINE, EUROPE, REGIONS, TIDEMARK, USA, ApiError, item, main, wait_until
from lib.dax import JS, OPTIONS, VALUES, DaxTest, SignedDaxTest, aws, clusters, definition, needs_clients, with_values
from lib.dax_wire import NO_ITEM, ask, authorize, connect, get_item

KEY = {"accessKeyId": "ADMIN", "secretAccessKey": "secret"}


class Clients:
    def __init__(self, case, **variables):
        self.node = case.enterClassContext(subprocess.Popen(
            ["node", "--no-warnings", JS / "dax.mjs"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
            env={**os.environ, "AWS_EC2_METADATA_DISABLED": "true", **variables}))
        case.addClassCleanup(self.node.kill)
        self.urls = {region: each["url"] for (region, _), each in clusters(case.cluster).items()}

    def of(self, region=USA, kind="v3", key=KEY, **more):
        def call(operation, **members):
            client = {"kind": kind, "region": region, "url": self.urls[region], "key": key, **more}
            method = operation[0].lower() + operation[1:]
            print(json.dumps(dict(client=client, method=method, members=members)), file=self.node.stdin, flush=True)
            assert select.select([self.node.stdout], [], [], 4 * DEADLINE)[0], f"{operation} got no answer"
            answer = json.loads(self.node.stdout.readline())
            if "__type" in answer:
                raise ApiError(400, answer, {})
            return answer
        return call


@needs_clients
class Caches(DaxTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.clients = Clients(cls)

    def setUp(self):
        super().setUp()
        self.dax = self.clients.of()
        self.cluster.command("reset")
        self.client().close()
        self.client(EUROPE).close()
        self.client().create(self.table)

    def put(self, key, number, dax=None, **more):
        (dax or self.dax)("PutItem", TableName=self.table, Item=item(pk=key, v=number), **more)

    def get(self, key, dax=None, **more):
        found = (dax or self.dax)("GetItem", TableName=self.table, Key=item(pk=key), **more).get("Item")
        return found and int(found["v"]["N"])

    def around(self, key, number):
        self.client(through_door=True).put(self.table, pk=key, v=number)

    def test_all_operations(self):
        self.compare_operations(self.dax, self.client().call, "v3")

    def test_all_types_of_keys(self):
        samples = {"S": {"S": "é"}, "N": {"N": "-12.5"}, "B": {"B": "AP8="}}
        for types in "N", "B", "NS", "SB", "BN":
            table, key = f"keys{types}", {name: samples[letter] for name, letter in zip(("pk", "sk"), types)}
            self.client().call("CreateTable", **definition(table, *types))
            self.dax("PutItem", TableName=table, Item=key)
            self.assertEqual((self.client().scan(table), self.dax("Scan", TableName=table)["Items"]), ([key], [key]))

    def test_each_write_goes_through_and_only_if_it_succeeds(self):
        def update(key):
            return dict(TableName=self.table, Key=item(pk=key), UpdateExpression="SET v = :n", **with_values(n=1))
        self.put("a", 1)
        self.dax("UpdateItem", **update("b"))
        self.dax("UpdateItem", **update("c"), ReturnValues="ALL_OLD")
        self.dax("TransactWriteItems", TransactItems=[{"Update": update("d")}])
        self.dax("BatchWriteItem", RequestItems={self.table: [{"PutRequest": {"Item": item(pk="e", v=1)}}]})
        self.dax("DeleteItem", TableName=self.table, Key=item(pk="f"))
        self.refused("ConditionalCheckFailedException", "", self.put, "a", 3, ConditionExpression="v <> v2 AND v = v2")
        for key in "abcdef":
            self.around(key, 2)
        self.assertEqual([self.get(key) for key in "abcdef"], [1, 1, 1, 1, 1, None])
        self.assertRegex(self.cluster.command("dax"), r"items +hits 6, misses 0, entries 6")
        self.cluster.command("dax", "flush", USA)
        self.assertEqual(self.get("a"), 2)

    def test_the_table_pays_for_the_reads_after_a_transaction(self):
        self.around("b", 1)
        self.dax("UpdateItem", TableName=self.table, Key=item(pk="d"), UpdateExpression="SET v = :n",
                 ReturnValues="ALL_OLD", **with_values(n=4))
        self.dax("TransactWriteItems", TransactItems=[
            {"ConditionCheck": {"TableName": self.table, "Key": item(pk="d"), "ConditionExpression": "v <> w"}},
            {"Put": {"TableName": self.table, "Item": item(pk="a", v=2)}},
            {"Delete": {"TableName": self.table, "Key": item(pk="b")}},
            {"Put": {"TableName": self.table, "Item": item(pk="c", v=3)}}])
        self.assertEqual([self.get(key) for key in "abcd"], [2, None, 3, 4])
        points = aws(self.cluster, "cloudwatch").get_metric_statistics(
            Namespace="AWS/DynamoDB", MetricName="ConsumedReadCapacityUnits", Period=60, Statistics=["Sum"],
            Dimensions=[{"Name": "TableName", "Value": self.table}], StartTime=time.time() - 600,
            EndTime=time.time() + 600)["Datapoints"]
        self.assertEqual(sum(point["Sum"] for point in points), 6)

    def test_reads_fill_only_their_own_cache(self):
        self.assertEqual(self.dax("Scan", TableName=self.table)["Count"], 0)
        self.assertIsNone(self.get("a"))
        self.around("a", 1)
        self.around("b", 1)
        self.assertEqual([self.get(key, ConsistentRead=True) for key in "ab"], [1, 1])
        self.dax("TransactGetItems", TransactItems=[{"Get": dict(TableName=self.table, Key=item(pk="b"))}])
        self.assertEqual(self.dax("Scan", TableName=self.table, Limit=9)["Count"], 2)
        self.around("b", 2)
        batch = self.dax("BatchGetItem", RequestItems={self.table: {"Keys": [item(pk="a"), item(pk="b")]}})
        self.assertEqual(batch["Responses"][self.table], [item(pk="b", v=2)])
        self.around("b", 3)
        self.assertEqual(self.get("b"), 2)
        self.put("c", 1)
        hit = self.dax("Scan", TableName=self.table, ReturnConsumedCapacity="TOTAL")
        self.assertEqual((hit["Count"], hit["ConsumedCapacity"]["CapacityUnits"]), (0, 0))
        self.assertEqual(self.dax("Scan", TableName=self.table, ConsistentRead=True)["Count"], 3)
        notes.one(self.report(), "dax_stale", count=2)
        notes.one(self.report(), "dax_hits", doubtful=1)
        self.cluster.command("clock", "offset", USA, "5m")
        self.assertEqual(self.dax("Scan", TableName=self.table)["Count"], 3)

    def report(self):
        done = subprocess.run([TIDEMARK, "report", "--json", "--control", self.cluster.control],
                              capture_output=True, text=True, timeout=4 * DEADLINE, check=False)
        return json.loads(done.stdout)

    def test_the_first_cache_is_stale_after_a_failback(self):
        self.cluster.make_global(self.table, create=False)
        self.cluster.command("clock", "rate", USA, "-1000000")
        self.put("a", 1)
        self.cluster.wait_converged(self.table)
        self.cluster.command("api", "fail", USA)
        self.assertEqual(self.get("a"), 1)
        self.refused("InternalServerErrorException", "", self.put, "a", 2)
        self.put("a", 2, self.clients.of(EUROPE))
        self.cluster.command("api", "heal", USA)
        self.assertEqual(self.cluster.wait_converged(self.table), [item(pk="a", v=2)])
        self.cluster.command("clock", "offset", USA, "3m")
        self.assertEqual(self.get("a"), 1)
        self.cluster.command("clock", "offset", USA, "5m")
        self.assertEqual(self.get("a"), 2)
        notes.one(self.report(), "dax_hits", count=2, doubtful=0)
        self.assertGreater(notes.one(self.report(), "dax_stale", count=1)["age"], 0)

    def test_a_hit_from_an_earlier_table_is_in_doubt(self):
        self.put("a", 1)
        self.assertEqual(self.get("a"), 1)
        self.client(through_door=True).call("DeleteTable", TableName=self.table)
        wait_until("it is made again", lambda: self.client().call("CreateTable", **definition(self.table, "S")))
        self.around("a", 2)
        self.assertEqual([self.get("a"), self.get("a")], [1, 1])
        notes.one(self.report(), "dax_hits", doubtful=2)
        self.assertIsNone(self.cluster.command("report", "--json")["figures"]["staleness_max"])

    def test_a_write_that_is_sent_again_around_dax_is_one_call(self):
        update = dict(TableName=self.table, Key=item(pk="a"), UpdateExpression="add n :one SET #s = :set, l[0] = :one",
                      ConditionExpression="(attribute_exists(pk)) and (n > :one or n in (:one))",
                      ExpressionAttributeNames={"#s": "s"},
                      ExpressionAttributeValues={":one": {"N": "1.0"}, ":set": {"NS": ["20", "1e0"]}})
        other = {**update, "UpdateExpression": "add n :one SET #s = :one, l[0] = :set"}
        put = dict(TableName=self.table, Item={**item(pk="b"), **VALUES})
        door = self.client(through_door=True)
        door.call("PutItem", TableName=self.table, Item={**item(pk="a", n=1), "l": {"L": [{"N": "1"}]}})
        for repeats, operation, first, second in ((1, "PutItem", put, put), (2, "UpdateItem", update, update),
                                                  (None, "UpdateItem", other, update)):
            self.cluster.command("request", "lost-answer")
            self.refused("InternalServerErrorException", "", self.dax, operation, **first)
            if operation == "PutItem":  # an equal put changes the item only after another write
                door.call(operation, TableName=self.table, Item=item(pk="b"))
            door.call(operation, **second)
            self.assertEqual(self.cluster.command("report", "--json")["figures"]["repeated_writes"], repeats)
        self.assertEqual(self.cluster.command("report", "--json")["bounds"]["repeated_writes"],
                         {"at_least": 2, "at_most": 3})

    def test_the_report_counts_lost_writes(self):
        self.cluster.make_global(self.table, create=False)
        self.cluster.cut(EUROPE, USA)
        for key in "abc":
            self.put(key, 1, self.clients.of(EUROPE, doomed=True))
        self.cluster.command("region", "wipe", EUROPE)
        notes.one(self.report(), "lost", count=3)

    def test_a_client_lives_through_a_reset(self):
        self.dax("PutItem", TableName=self.table, Item=item(pk="a", price=1))
        self.cluster.command("reset")
        self.client().close()
        self.client().create(self.table)
        self.assertIsNone(self.get("a"))
        self.dax("PutItem", TableName=self.table, Item=item(pk="a", colour=1))
        self.dax("PutItem", TableName=self.table, Item=item(pk="b", price=2))
        self.assertEqual(self.client().scan(self.table), [item(pk="a", colour=1), item(pk="b", price=2)])

    def test_a_transaction_gives_no_item_for_an_empty_projection(self):
        self.put("a", 1)
        self.assertNotIn("Item", self.dax("TransactGetItems", TransactItems=[{"Get": dict(
            TableName=self.table, Key=item(pk="a"), ProjectionExpression="nothing")}])["Responses"][0] or {})

    def test_a_lost_answer_leaves_the_cache_as_it_was(self):
        self.put("a", 1)
        self.cluster.command("request", "lost-answer")
        self.refused("InternalServerErrorException", "may have been carried out", self.put, "a", 2)
        self.assertEqual((self.get("a"), self.get("a", ConsistentRead=True)), (1, 2))


@needs_clients
class Tables(DaxTest):
    regions = REGIONS

    def test_a_strong_table_is_cached_like_any_other(self):
        dax, key = Clients(type(self)).of(), dict(TableName=self.table, Key=item(pk="a"))
        self.cluster.make_strong(self.table)
        self.assertNotIn("Item", dax("GetItem", **key))
        for returns in "NONE", "UPDATED_NEW":
            dax("UpdateItem", **key, UpdateExpression="ADD v :n", ReturnValues=returns, **with_values(n=1))
        self.assertEqual(dax("GetItem", **key)["Item"], item(pk="a", v=2))
        wait_until("the write is taken", lambda: self.client(EUROPE).put(self.table, pk="a", v=9) is not None)
        self.assertEqual(dax("GetItem", **key)["Item"], item(pk="a", v=2))
        self.assertEqual(dax("GetItem", **key, ConsistentRead=True)["Item"], item(pk="a", v=9))

    def test_the_report_has_the_time_that_a_call_has_waited_for_a_reread(self):
        self.cluster.command("reset")  # after a pause, the failed reads of another test would make it a range
        dax, key = Clients(type(self)).of(), dict(TableName=self.table, Key=item(pk="a"))
        self.cluster.make_strong(self.table)
        update = dict(**key, UpdateExpression="ADD v :n", ReturnValues="UPDATED_NEW", **with_values(n=1))
        wait_until("it is written", lambda: dax("UpdateItem", **update))
        for region in REGIONS[1:]:
            self.cluster.command("link", "delay", "--both", USA, region, "100")
        self.addCleanup(self.cluster.command, "heal")
        for _ in range(2):
            dax("UpdateItem", **update)
        figures = self.cluster.command("report", "--json")["figures"]
        self.assertGreaterEqual(figures["latency_p99"], 0.35)  # two round trips of the injected delay

    def test_a_throttled_key_comes_back_and_is_not_cached(self):
        dax, asked = Clients(type(self)).of(), {self.table: {"Keys": [item(pk="hot"), item(pk="a")]}}
        self.client().create(self.table)
        self.client().put(self.table, pk="hot")
        self.cluster.command("api", "throttle", USA, "--table", self.table, "--key", "hot")
        self.assertEqual(dax("BatchGetItem", RequestItems=asked)["UnprocessedKeys"][self.table]["Keys"],
                         [item(pk="hot")])
        self.cluster.command("api", "heal", USA)
        self.assertEqual(dax("BatchGetItem", RequestItems=asked)["Responses"][self.table], [item(pk="hot")])


class Connections(DaxTest):
    options = (*OPTIONS, "--journal", "off")

    def setUp(self):
        super().setUp()
        self.url = clusters(self.cluster)[USA, "tidemark"]["url"]
        self.client(through_door=True).create(self.table)
        self.request, self.connection = get_item(self.table, "a"), self.enterContext(connect(self.url))
        self.assertEqual(ask(self.connection, self.request), NO_ITEM)
        self.client(through_door=True).put(self.table, pk="a")

    def test_a_broken_frame_closes_only_its_connection(self):
        head = self.request[:6]
        for broken in b"GET / HTTP/1.1", b"\1\x1a\0\0\0\0", head + b"\xff", head + b"\x81" * 99, head + b"\x5a\2\0\0\0":
            with connect(self.url) as other:
                self.assertEqual(ask(other, broken), b"")
            with connect(self.url) as hasty:
                hasty.sendall(get_item(self.table, broken.hex()[:40]))
        self.assertIn(b"ValidationException", ask(self.connection, head + b"\0\0\0"))
        self.connection.sendall(self.request * 100)
        with self.connection.makefile("rb") as answers:
            self.assertEqual(answers.read(200), NO_ITEM * 100)

    def test_dax_stops_with_its_region(self):
        for fault in ("region", "pause", USA), ("fault", "client.block", f"region={USA}", "how=blackhole"):
            self.cluster.command(*fault)
            self.connection.sendall(self.request)
            self.assertFalse(select.select([self.connection], [], [], 0.1)[0])
            self.cluster.command("heal")
            self.assertEqual(self.connection.recv(9), NO_ITEM)
        self.cluster.command("region", "kill", USA)
        self.assertEqual(ask(self.connection, self.request), b"")
        self.assertRaises(ConnectionRefusedError, connect, self.url)
        self.assertIn("does not answer at dax://", self.cluster.command("status"))
        self.cluster.command("region", "restart", USA)
        self.assertEqual(ask(self.enterContext(connect(self.url)), self.request), b"\x80\xa1\0\x41\1")


class Secure(SignedDaxTest):
    @classmethod
    def setUpClass(cls):
        def user(name, action, arn, **more):
            return {"UserName": name, "AccessKeys": [{"AccessKeyId": name, "SecretAccessKey": "secret", **more}],
                    "Policies": [{"Version": "2012-10-17",
                                  "Statement": [dict(Effect="Allow", Action=action, Resource=arn)]}]}
        users = Path(cls.enterClassContext(tempfile.TemporaryDirectory()), "users.json")
        users.write_text(json.dumps({"Users": [
            {**user("ADMIN", "*", "*"), "Account": "111122223333"}, user("TABLES", "dynamodb:*", "*"),
            {**user("GUEST", "*", "*"), "Account": "000000000000"},
            user("READER", "dax:GetItem", f"arn:aws:dax:{USA}:111122223333:cache/tidemark", SessionToken="token")]}))
        cls.options = (*OPTIONS, "--tls", "auto", "--auth", str(users), "--account", "111122223333")
        super().setUpClass()
        cls.clients = Clients(cls, NODE_EXTRA_CA_CERTS=cls.cluster.ca_file())

    def test_all_operations(self):
        self.assertTrue(self.clients.urls[USA].startswith("daxs://127.0.0.1:"))
        for kind in "v3", "v2":
            self.compare_operations(self.clients.of(kind=kind), self.direct, kind)

    def test_the_document_client(self):
        dax, table = self.clients.of(kind="document"), self.table
        key = dict(TableName=table, Key={"pk": "a"})
        whole = {"pk": "a", "v": [0.1, None, {"x": True}], "s": "x" * 300000}
        self.direct("CreateTable", **definition(table, "S"))
        dax("batchWrite", RequestItems={table: [{"PutRequest": {"Item": {"pk": "b"}}}]})
        dax("transactWrite", TransactItems=[{"Delete": dict(key, Key={"pk": "b"})}])
        dax("put", TableName=table, Item={**whole, "gone": 1})
        dax("update", **key, UpdateExpression="REMOVE gone")
        found = [dax("get", **key)["Item"], dax("transactGet", TransactItems=[{"Get": key}])["Responses"][0]["Item"],
                 *dax("batchGet", RequestItems={table: {"Keys": [key["Key"]]}})["Responses"][table],
                 *dax("query", TableName=table, KeyConditionExpression="pk = :k",
                      ExpressionAttributeValues={":k": "a"})["Items"],
                 *dax("scan", TableName=table)["Items"], dax("delete", **key, ReturnValues="ALL_OLD")["Attributes"]]
        self.assertEqual([each == whole for each in found], [True] * 6)

    def test_a_call_needs_a_signature_and_its_action(self):
        self.direct("CreateTable", **definition(self.table, "S"))
        key = dict(TableName=self.table, Key=item(pk="a"))
        reader = self.clients.of(key=dict(KEY, accessKeyId="READER", sessionToken="token"))
        self.clients.of()("PutItem", TableName=self.table, Item=key["Key"])
        self.assertEqual(reader("GetItem", **key)["Item"], key["Key"])
        self.refused("AccessDeniedException", "dax:DeleteItem", reader, "DeleteItem", **key)
        self.refused("AccessDeniedException", "dax:DeleteItem", reader, "TransactWriteItems",
                     TransactItems=[{"Delete": key}])
        for wrong, text in (({"accessKeyId": "TABLES"}, "dax:GetItem"), ({"accessKeyId": "GUEST"}, "resource-based"),
                            ({"secretAccessKey": "x"}, "does not match")):
            self.assertRaisesRegex(ApiError, text, self.clients.of(key={**KEY, **wrong}), "GetItem", **key)
        self.assertRaisesRegex(ClientError, "dax:DescribeClusters",
                               aws(self.cluster, "dax", "TABLES").describe_clusters)
        plain = aws(self.cluster, "dax").create_cluster(ClusterName="plain", NodeType="any", ReplicationFactor=1,
                                                        IamRoleArn="role", ClusterEndpointEncryptionType="NONE")
        url = plain["Cluster"]["ClusterDiscoveryEndpoint"]["URL"]
        with connect(url) as unsigned:
            self.assertIn(b"MissingAuthenticationToken", ask(unsigned, get_item(self.table, "a")))
        for host, secret, expected in (("https://dax.amazonaws.com", "secret", NO_ITEM),  # as Go's client signs
                                       ("https://dax.amazonaws.com", "wrong", b"does not match"),
                                       ("other", "secret", b"does not match")):
            with connect(url) as signed:
                self.assertIn(expected, ask(signed, authorize(USA, host, "ADMIN", secret) + get_item(self.table, "b")))


if __name__ == "__main__":
    main()
