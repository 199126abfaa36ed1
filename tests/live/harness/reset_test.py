#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""`tidemark reset`: nothing is left of the time before, and clients keep working."""

import concurrent.futures
import contextlib
import itertools
import json
import os
import select
import signal
import socket
import tempfile
import threading
import time
import unittest
import unittest.mock

from lib import notes
from lib.cluster import DEADLINE, EUROPE, JAPAN, REGIONS, USA, ApiError, Client, Cluster, item, main, wait_until
from lib.control import ask, data_of, reset
from lib.engine import leveldb_only

os.environ.update(AWS_ACCESS_KEY_ID="AKIDEXAMPLE", AWS_SECRET_ACCESS_KEY="secret")
try:
    import boto3
    import botocore.config
except ImportError:
    boto3 = None


def without(value, *names):
    if isinstance(value, dict):
        return {name: without(member, *names) for name, member in value.items() if name not in names}
    return [without(member, *names) for member in value] if isinstance(value, list) else value


def stream_records(client, table):
    def call(operation, **members):
        return client.call("DynamoDBStreams_20120810." + operation, **members)
    arn = client.describe(table)["LatestStreamArn"]
    return {shard["ShardId"]: call("GetRecords", ShardIterator=call(
        "GetShardIterator", StreamArn=arn, ShardId=shard["ShardId"],
        ShardIteratorType="TRIM_HORIZON")["ShardIterator"])["Records"]
        for shard in call("DescribeStream", StreamArn=arn)["StreamDescription"]["Shards"]}


def picture(cluster):
    """All that a user can see, but for times, process ids and the bytes of heartbeats."""
    seen = {route: ask(cluster, "GET", route) for route in (
        "/v1/regions", "/v1/links", "/proxies", "/v1/homes", "/v1/strays", "/v1/conflicts", "/v1/lost")}
    seen = without(seen, "pid", "since_ms", "until_ms", "passed_bytes", "connections", "blocked_connections",
                   "blocked_bytes", "next")
    for region in REGIONS:
        client = cluster.client(region)
        seen[region] = {table: (client.describe(table), client.scan(table))
                        for table in client.call("ListTables")["TableNames"]}
        seen[region, "index"] = client.call("Scan", TableName="orders", IndexName="by-state")["Items"]
        seen[region, "stream"] = stream_records(client, "orders")
    seen["rpo"] = {(region["region"], region["state"], table["table"], table["items"])
                   for region in ask(cluster, "GET", "/v1/rpo")["regions"] for table in region["tables"]}
    seen["files"] = set(os.listdir(data_of(cluster))) - {"service.ndjson"}  # a start is an outage, a reset is not
    return seen


def fill(cluster):
    usa = cluster.client(USA)
    usa.call("CreateTable", TableName="orders", BillingMode="PAY_PER_REQUEST",
             AttributeDefinitions=[{"AttributeName": name, "AttributeType": "S"} for name in ("pk", "state")],
             KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
             GlobalSecondaryIndexes=[{"IndexName": "by-state", "Projection": {"ProjectionType": "ALL"},
                                      "KeySchema": [{"AttributeName": "state", "KeyType": "HASH"}]}],
             StreamSpecification={"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"})
    cluster.make_global("orders", create=False)
    cluster.make_strong("accounts")
    cluster.client(EUROPE).create("local")
    cluster.client(EUROPE).put("local", pk="kept")
    cluster.command("home", "orders", USA)
    for number in range(3):
        usa.put("orders", pk=f"order-{number}", state="open")
        usa.put("accounts", pk=f"account-{number}", balance=number)
    cluster.command("wait", "converged")


class Reset(unittest.TestCase):
    """The baseline is what an earlier cluster has left in the data directory."""

    maxDiff = None

    @classmethod
    def setUpClass(cls):
        data = cls.enterClassContext(tempfile.TemporaryDirectory())
        with Cluster(data=data) as earlier:
            fill(earlier)
        with open(f"{data}/up.yaml", "w") as file:
            json.dump({"links": [{"from": EUROPE, "to": JAPAN, "delay_ms": 3}]}, file)
        cls.cluster = cls.enterClassContext(Cluster(data=data, options=("--config", file.name)))
        ask(cls.cluster, "POST", "/v1/strays/reset")  # the baseline has counts, which a reset drops
        cls.fresh = picture(cls.cluster)
        lost = cls.fresh["/v1/lost"]  # a reset also drops the writes of the earlier start, which nobody judges
        lost["notes"].remove(note := notes.one(lost, "only_since_start"))
        lost["summary"] = lost["summary"].replace(" " + note["text"], "")
        cls.pool = cls.enterClassContext(concurrent.futures.ThreadPoolExecutor(8))

    def setUp(self):
        reset(self.cluster)

    def post(self, path, body=None):
        return ask(self.cluster, "POST", path, body)

    def door(self, region):
        return self.cluster.client(region, through_door=True)

    def dirty_the_data(self):
        usa, europe = self.door(USA), self.door(EUROPE)
        self.cluster.make_global("later", [USA, EUROPE])
        self.post(f"/v1/links/{USA}/{EUROPE}/cut")
        self.post(f"/v1/links/{EUROPE}/{USA}/cut")
        usa.put("orders", pk="both", state="lost-secret")
        europe.put("orders", pk="both", state="stray")
        self.post(f"/v1/links/{USA}/{EUROPE}/heal")
        self.post(f"/v1/links/{EUROPE}/{USA}/heal")
        wait_until("the conflict is known", lambda: ask(self.cluster, "GET", "/v1/conflicts"))
        usa.delete("orders", pk="order-0")
        usa.put("accounts", pk="account-0", balance=99)
        europe.call("DeleteTable", TableName="local")
        self.post(f"/v1/regions/{USA}/stream-split", {"table": "orders"})
        self.post("/v1/homes/orders/move", {"to": EUROPE, "now": True})
        ask(self.cluster, "PUT", "/v1/homes/later", {"rules": [EUROPE]})

    def dirty_the_cluster(self):
        for verb, body in (("clock", {"offset_ms": 86400000}), ("ttl-hold", None), ("index-delay", {"ms": 60000}),
                           ("transaction-hold", {"ms": 60000}), ("isolate", None)):
            self.post(f"/v1/regions/{USA}/{verb}", body)
        self.door(USA).put("orders", pk="from-tomorrow", state="open")
        self.post(f"/v1/regions/{USA}/api-fail")
        self.post(f"/v1/links/{EUROPE}/{JAPAN}/delay", {"delay_ms": 0})
        self.post(f"/proxies/{JAPAN}-%3E{USA}/toxics", {"type": "timeout", "attributes": {"timeout": 0}})
        ask(self.cluster, "POST", "/proxies", {"name": "mine", "listen": "127.0.0.1:0",
                                               "upstream": f"127.0.0.1:{self.cluster.front}"}, status=201)
        self.post(f"/v1/regions/{JAPAN}/kill")
        self.post(f"/v1/regions/{JAPAN}/forget?wait_ms=0")
        self.post(f"/v1/regions/{JAPAN}/restart", {"empty": True})
        self.post(f"/v1/regions/{JAPAN}/kill")
        self.post(f"/v1/regions/{JAPAN}/forget?wait_ms=0")
        self.post(f"/v1/regions/{EUROPE}/wipe")
        self.post(f"/v1/regions/{USA}/pause")

    def journal_holds(self, text):
        for entry in os.scandir(data_of(self.cluster, "journal")):
            try:
                with open(entry.path, "rb") as file:
                    if text in file.read():
                        return True
            except FileNotFoundError:
                pass
        return False

    def counted_writes(self):
        return sum(counts["good_writes"] for second in ask(self.cluster, "GET", "/v1/traffic")["seconds"]
                   for counts in second["regions"].values())

    def report(self):
        report = ask(self.cluster, "GET", "/v1/live-report?format=json")
        notes.check_explained(report)
        return report

    def test_nothing_is_left(self):
        self.door(USA).put("orders", pk="in-the-journal", state="open")
        self.dirty_the_data()
        self.dirty_the_cluster()
        wait_until("the journal is written", lambda: self.journal_holds(b"in-the-journal"))
        wait_until("the writes are counted", self.counted_writes)
        last = ask(self.cluster, "GET", "/v1/events")["last"]
        self.assertIn("reset to its baseline", self.cluster.command("reset"))

        self.assertEqual([link["blocked_connections"] for link in ask(self.cluster, "GET", "/v1/links")], [0] * 6)
        self.assertEqual(picture(self.cluster), self.fresh)
        events = [e for e in ask(self.cluster, "GET", "/v1/events")["events"] if e["kind"] != "leader"]
        self.assertEqual([event["kind"] for event in events], ["reset", "up", "up", "up"])
        self.assertGreater(events[0]["id"], last)
        self.assertEqual(self.counted_writes(), 0)
        self.assertFalse(os.path.exists(data_of(self.cluster, "service.ndjson")))
        wait_until("the journal is emptied", lambda: not self.journal_holds(b"in-the-journal"))

        # No Region counts as just back from an outage, and no clock is a day ahead.
        self.door(USA).put("orders", pk="after", state="first")
        self.cluster.command("wait", "converged")
        self.door(JAPAN).put("orders", pk="after", state="second")
        self.assertIn(item(pk="after", state="second"), self.cluster.wait_converged("orders"))
        homes = ask(self.cluster, "GET", "/v1/homes")
        self.assertEqual([homes[count] for count in ("writes", "home", "stray", "settling")], [2, 1, 1, 0])
        lost = ask(self.cluster, "GET", "/v1/lost")
        self.assertEqual((lost["lost"], lost["complete"], lost["judged_writes"]), ([], True, 2))
        notes.none(self.report(), "fault", "still_down", "data_lost", "held_by")

    def test_a_loss_after_a_reset_is_counted(self):
        self.post(f"/v1/regions/{USA}/isolate")
        self.door(USA).put("orders", pk="gone", state="open")
        self.post(f"/v1/regions/{USA}/wipe")
        lost = ask(self.cluster, "GET", "/v1/lost?table=orders")["lost"]
        self.assertEqual([entry["key"] for entry in lost], [item(pk="gone")])
        notes.one(self.report(), "fault", verb="partition", regions=[USA])

    def test_the_first_member_of_a_strong_table_stands_at_once(self):
        """After an election timeout, any member might lead. A slow machine gets three tries."""
        def leaders():
            reset(self.cluster)
            self.door(JAPAN).scan("accounts")
            return {group["leader"] for group in self.cluster.region_status(JAPAN)["groups"]}
        self.assertIn({USA}, (leaders() for _ in range(3)))

    def test_a_transaction_token_is_forgotten(self):
        for state in ("first", "second"):
            self.door(USA).call("TransactWriteItems", ClientRequestToken="once", TransactItems=[
                {"Put": {"TableName": "orders", "Item": item(pk="token", state=state)}}])
            self.assertEqual(self.door(USA).get("orders", pk="token"), item(pk="token", state=state))
            reset(self.cluster)

    @unittest.skipUnless(boto3, "boto3 is not installed (python3-boto3)")
    def test_boto3_keeps_its_connection_and_needs_no_retry(self):
        client = boto3.session.Session().client("dynamodb", region_name=EUROPE, endpoint_url=self.cluster.endpoint(),
                                                config=botocore.config.Config(retries={"total_max_attempts": 1}))
        self.addCleanup(client.close)
        client.list_tables()
        ports, connect = set(), socket.socket.connect
        with unittest.mock.patch.object(socket.socket, "connect", lambda own, to: ports.add(to[1]) or connect(own, to)):
            for _ in range(3):
                for table in ("orders", "accounts"):
                    client.put_item(TableName=table, Item=item(pk="new"),
                                    ConditionExpression="attribute_not_exists(pk)")
                reset(self.cluster)
        self.assertEqual(ports, {self.cluster.control_port})

    def test_a_request_under_way_gets_503_on_its_connection(self):
        client = self.cluster.client(USA, through_door=True, timeout=DEADLINE)
        self.addCleanup(client.close)
        client.call("ListTables")
        connection = client.connection.sock
        self.post(f"/v1/regions/{USA}/transaction-hold", {"ms": 60000})
        held = self.pool.submit(client.call, "TransactWriteItems", TransactItems=[
            {"Delete": {"TableName": "orders", "Key": item(pk="order-1")}}])

        def conflicts():
            with self.assertRaises(ApiError):
                self.door(USA).update("orders", {"pk": "order-1"}, "SET seen = :one", {"one": 1})
            return True
        wait_until("the transaction holds its item", conflicts)
        reset(self.cluster)
        self.assertEqual((held.exception().status, held.exception().type), (503, "ServiceUnavailableException"))
        self.assertEqual(client.get("orders", pk="order-1"), item(pk="order-1", state="open"))
        self.assertIs(client.connection.sock, connection)

    def begin(self, method, path, body=None):
        """Sends a request to the control API. The result reads its status and answer."""
        client = Client(None, self.cluster.control_port)
        self.addCleanup(client.close)
        client.http("GET", "/v1/health")
        client.connection.request(method, path, b"" if body is None else json.dumps(body))
        for _ in range(2):  # the harness has read the request before these
            ask(self.cluster, "GET", "/v1/health")
        self.assertEqual(select.select([client.connection.sock], [], [], 0)[0], [], f"{path} waits")

        def end():
            answer = client.connection.getresponse()
            return answer.status, json.load(answer)
        return end

    def test_waits_end_with_the_reason(self):
        self.post(f"/v1/links/{USA}/{EUROPE}/cut")
        self.post(f"/v1/links/{JAPAN}/{EUROPE}/cut")
        for region in (USA, JAPAN):
            self.door(region).put("orders", pk=region, state="open")
        self.cluster.command("wait", "converged", "--regions", f"{USA},{JAPAN}", "--table", "orders")
        self.post(f"/v1/regions/{JAPAN}/kill")
        converged = self.begin("GET", "/v1/converged")
        forget = self.begin("POST", f"/v1/regions/{JAPAN}/forget")
        move = self.begin("POST", "/v1/homes/orders/move", {"to": EUROPE})
        os.kill(self.cluster.pid(EUROPE), signal.SIGSTOP)
        others = [self.begin("GET", "/v1/lost"), self.begin("POST", f"/v1/regions/{USA}/kill"),
                  self.begin("POST", f"/v1/regions/{EUROPE}/ttl-hold")]
        diff = self.begin("GET", f"/v1/diff?table=orders&a={USA}&b={EUROPE}")
        reset(self.cluster)
        for end, status in ((converged, 503), (forget, 503), (move, 200), (diff, 200), *((o, 503) for o in others)):
            got = end()
            self.assertEqual(got[0], status, got)
            self.assertIn("the cluster is being reset", json.dumps(got[1]))
        self.assertEqual(picture(self.cluster), self.fresh)

    def test_each_of_several_requests_gets_its_own_reset(self):
        answers = list(self.pool.map(reset, [self.cluster] * 4))
        self.assertEqual(len({region["pid"] for answer in answers for region in answer["regions"]}), 12)
        self.assertEqual({region["state"] for answer in answers for region in answer["regions"]}, {"running"})

    def test_resets_under_load(self):
        """A write that was acknowledged before a reset is gone, and one that began after it stays."""
        ended, acknowledged, resets = threading.Event(), [], [0]

        def write(region, table):
            client = self.cluster.client(region, through_door=True, timeout=DEADLINE)
            client.call("ListTables")
            connection = client.connection.sock
            for number in itertools.takewhile(lambda _: not ended.is_set(), itertools.count()):
                began = resets[0]
                try:
                    client.put(table, pk=f"{region}-{number}")
                    acknowledged.append((region, table, f"{region}-{number}", began))
                except ApiError as error:
                    self.assertEqual(error.status, 503, error)
            self.assertIs(client.connection.sock, connection)
            client.close()
        writers = [self.pool.submit(write, *to) for to in ((USA, "orders"), (JAPAN, "orders"), (EUROPE, "accounts"))]
        try:
            for _ in range(8):
                wait_until("all write", lambda: any(writer.done() for writer in writers) or len(
                    {row[0] for row in acknowledged if row[3] == resets[0]}) == 3, poll=0.002)
                before = list(acknowledged)
                for region, table, key, began in before[-20:]:
                    if began == resets[0]:
                        self.assertIsNotNone(self.door(region).get(table, pk=key))
                reset(self.cluster)
                resets[0] += 1
                for region, table in itertools.product(REGIONS, ("orders", "accounts")):
                    keys = {found["pk"]["S"] for found in self.door(region).scan(table)}
                    self.assertEqual(keys & {row[2] for row in before}, set())
        finally:
            ended.set()
            for writer in writers:
                writer.result()
        reset(self.cluster)
        self.assertEqual(picture(self.cluster), self.fresh)

    @leveldb_only("it watches LevelDB's table files")
    def test_the_baseline_outlasts_compactions(self):
        usa = self.cluster.client(USA)
        tables = {name for name in os.listdir(data_of(self.cluster, USA)) if name.endswith(".ldb")}
        for _ in range(5):  # each start writes the log to a table file, and four of these are merged
            usa.put("orders", pk="order-0", state="changed")
            self.post(f"/v1/regions/{USA}/restart")
        wait_until("a table file of the baseline is replaced", lambda: tables - set(os.listdir(
            data_of(self.cluster, USA))))
        reset(self.cluster)
        self.assertEqual(picture(self.cluster), self.fresh)

    def test_refusals_and_the_reset_of_toxiproxy_keep_the_data(self):
        self.door(USA).put("orders", pk="stays", state="open")
        ask(self.cluster, "GET", "/v1/reset", status=405)
        ask(self.cluster, "POST", "/v1/reset", {"table": "orders"}, status=400)
        self.cluster.command("reset", "orders", status=2)
        ask(self.cluster, "POST", "/reset", status=204)
        baseline = data_of(self.cluster, "tidemark.baseline")
        os.rename(baseline, baseline + "-away")
        try:
            self.assertIn("no reset can begin", ask(self.cluster, "POST", "/v1/reset", status=500)["error"])
        finally:
            os.rename(baseline + "-away", baseline)
        self.assertIsNotNone(self.door(USA).get("orders", pk="stays"))


class QuickRestart(unittest.TestCase):
    def test_a_later_write_of_another_region_still_wins(self):
        cluster = self.enterContext(Cluster(regions=(USA, EUROPE)))
        cluster.make_global("orders")
        cluster.cut_both(USA, EUROPE)
        for key in "abc":
            with contextlib.closing(cluster.client(USA)) as usa:
                usa.put("orders", pk="before")
            ask(cluster, "POST", f"/v1/regions/{USA}/kill")
            ask(cluster, "POST", f"/v1/regions/{USA}/restart")
            for region in USA, EUROPE:
                with contextlib.closing(cluster.client(region)) as client:
                    client.put("orders", pk=key, writer=region)
                time.sleep(0.003)  # versions count milliseconds
        cluster.heal_both(USA, EUROPE)
        cluster.wait_converged("orders")
        with contextlib.closing(cluster.client(USA)) as usa:
            for key in "abc":
                self.assertEqual(usa.get("orders", pk=key), item(pk=key, writer=EUROPE))


if __name__ == "__main__":
    main()
