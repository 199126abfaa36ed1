#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""`tidemark region forget`: the survivors converge, the loss is told exactly, the old store stays away.

The judge is the clients' own record of their writes. TIDEMARK_FORGET_SEEDS says how many seeded losses
are run, and TIDEMARK_SEED which is the first."""

import collections
import concurrent.futures
import itertools
import json
import os
import pathlib
import random
import shutil
import subprocess
import tempfile
import threading
import unittest

import boto3
import botocore.config
import botocore.exceptions

from lib import notes
from lib.cluster import DEADLINE, EUROPE, JAPAN, REGIONS, TIDEMARK, USA, Client, Cluster, item, main, wait_until
from lib.engine import COPIES, POSTGRESQL, leveldb_only, store_options
from lib.ledger_writes import KEYS, TABLE, LedgerWrites, losers

REFUSAL = r"this store was forgotten at \d\d:\d\d:\d\d UTC; deleted items would come back from it"


def others(region):
    return [other for other in REGIONS if other != region]


def listed(report):
    with open(report["lost"]["file"]) as lines:
        return [json.loads(line) for line in lines]


class ForgetTest(unittest.TestCase):
    maxDiff = None

    def start(self, *options):
        data = self.enterContext(tempfile.TemporaryDirectory(prefix="tidemark-forget-"))
        self.data = pathlib.Path(data, "regions")
        self.cluster = self.enterContext(Cluster(data=data, options=options))

    def control(self, path, status=200, method="POST", **body):
        answer = Client(None, self.cluster.control_port).http(method, "/v1/" + path, json.dumps(body))
        self.assertEqual(answer[0], status, answer)
        return json.loads(answer[2])

    def lose(self, region, how="kill"):
        self.control(f"regions/{region}/{how}")
        report = self.control(f"regions/{region}/forget")
        self.assertTrue(report["complete"], report)
        return report

    def start_empty(self, region):
        self.control(f"regions/{region}/restart", empty=True)
        for a, b in itertools.permutations(REGIONS, 2):
            self.control(f"links/{a}/{b}/delay", delay_ms=0)
            self.control(f"links/{a}/{b}/heal")

    def join(self, region):
        wait_until(f"{region} is added", lambda: self.cluster.client(others(region)[0]).call(
            "UpdateTable", TableName=TABLE, ReplicaUpdates=[{"Create": {"RegionName": region}}]))
        self.cluster.wait_members(TABLE, REGIONS)

    def keys(self, region, table=TABLE):
        return {found["pk"]["S"] for found in self.cluster.client(region).scan(table)}

    def write_for_europe_only(self):
        self.control(f"links/{JAPAN}/{USA}/cut")
        for key in KEYS:
            self.cluster.client(JAPAN).put(TABLE, pk=key)
        wait_until("one survivor has them", lambda: self.keys(EUROPE) == set(KEYS))
        self.control(f"links/{JAPAN}/{EUROPE}/cut")


class Cases(LedgerWrites, ForgetTest):
    def by_hand(self, *options):
        done = subprocess.run([TIDEMARK + "-region", "--region", JAPAN, "--listen", "127.0.0.1:0", *options],
                              capture_output=True, text=True, timeout=DEADLINE, check=False)
        self.assertEqual(done.returncode, 1, done)
        self.assertRegex(done.stderr, REFUSAL)
        self.assertNotIn("Sanitizer", done.stderr)
        return done.stdout

    def test_survivors_converge_and_the_store_stays_away(self):
        self.start()
        cluster, japan = self.cluster, self.cluster.client(JAPAN)
        cluster.make_global(TABLE)
        cluster.make_strong("accounts")
        japan.put("accounts", pk="before")
        japan.put(japan.create("sessions"), pk="s")
        cluster.command("home", TABLE, f"pk=k*:{JAPAN}", USA)
        cluster.command("home", "other", USA)
        self.write_for_europe_only()
        japan.put(TABLE, pk="k0", v='a\0"\n')
        japan.delete(TABLE, pk="k0")
        cluster.command("region", "forget", JAPAN, status=2)
        self.control(f"regions/{JAPAN}/restart", 409, empty=True)
        self.control(f"regions/{JAPAN}/kill")
        self.assertEqual(self.keys(USA), set())

        self.assertRegex(cluster.command("region", "forget", JAPAN), (
            rf"^{JAPAN} was forgotten at \S+\nall of its writes that survive are in {USA}, {EUROPE}; "
            r"this does not cover strong tables\n"
            rf"lost: 2 writes of global tables; the list is \S+/lost/{JAPAN}.ndjson\n"
            rf"  orders: 2 writes, the oldest from \S+ by the lost Region's clock\n"
            rf"table sessions \(1 item\) was only in {JAPAN}\n"
            r"strong tables that still count it as a member: accounts\n"
            r"tables whose home rules still name it: orders\nLost unknown\. "))
        for region in USA, EUROPE:
            self.assertEqual(self.keys(region), set(KEYS))
            self.assertEqual(len(cluster.client(region).describe(TABLE)["Replicas"]), 1)
        report = cluster.command("region", "forget", JAPAN, "--json")
        self.assertEqual([(row["table"], row["key"], row["item"]) for row in listed(report)], [
            (TABLE, item(pk="k0"), item(pk="k0", v='a\0"\n')), (TABLE, item(pk="k0"), None),
            ("sessions", item(pk="s"), item(pk="s"))])
        self.assertRegex(cluster.command("conflicts"), "^no write has been overwritten")
        page = self.data / "report.html"
        told = cluster.command("report", "--json", "--out", str(page), status=3)
        self.assertIn(notes.one(told, "data_lost", region=JAPAN, why="forgotten")["text"], page.read_text())
        self.assertIn(f"{JAPAN} -> {USA}", notes.one(told, "fault", verb="link.cut")["what"])
        self.assertRegex(cluster.command("strays", status=3), r"(?s)missing \(forgotten\).*--reset")
        cluster.client(USA).delete(TABLE, pk="k1")

        self.assertRegex(self.control(f"regions/{JAPAN}/restart", 409)["error"], REFUSAL + ".*--empty")
        store = store_options(cluster.data) if POSTGRESQL else ["--copies", "3"] if COPIES else []
        self.assertEqual(
            self.by_hand("--data", self.data / JAPAN, *store, "--forgotten", self.data / "forgotten.json"), "")
        cluster.stop()
        cluster.clients = threading.local()
        cluster.start()
        self.assertRegex(cluster.command("status"), rf"{JAPAN} +region +dead.*forgotten")
        wait_until("two members commit", lambda: [cluster.client(USA).put("accounts", pk="after")])

        self.assertIn("UpdateTable", cluster.command("region", "restart", JAPAN, "--empty"))
        self.join(JAPAN)
        if not POSTGRESQL:  # there the old rows are a table, which no Region can open
            self.by_hand("--data", self.data / f"{JAPAN}.forgotten-1", *store,
                         "--peer", f"{USA}=127.0.0.1:{cluster.peer_port(USA)}")
        cluster.client(JAPAN).put(TABLE, pk="new")
        cluster.wait_converged(TABLE)
        self.assertEqual(self.keys(JAPAN), set(KEYS) - {"k1"} | {"new"})
        wait_until("the strong table is back", lambda: self.keys(JAPAN, "accounts") == {"before", "after"})

    def test_the_ledger_outlives_each_region_in_turn(self):
        self.start()
        self.cluster.make_global(TABLE)
        gone = self.hide_losses_from_all_but_europe()
        for region in EUROPE, USA, JAPAN:
            self.assertEqual(self.lose(region)["lost"]["writes"], 0)
            self.assertEqual(losers(self.cluster.conflicts()), gone)
            self.start_empty(region)
            self.join(region)
            self.wait_copied()

    def test_a_survivor_that_is_down_or_cut_off_is_named(self):
        self.start()
        self.cluster.make_global(TABLE)
        self.write_for_europe_only()
        for region in JAPAN, EUROPE:
            self.control(f"regions/{region}/kill")
        self.assertRegex(self.cluster.command("region", "forget", JAPAN, status=1),
                         rf"not confirmed by {EUROPE}.*\n.*\nlost: at most 40 writes")
        self.control(f"links/{EUROPE}/{USA}/cut")
        self.control(f"regions/{EUROPE}/restart")
        self.assertIn(f"{USA} still lacks 40 writes of table orders",
                      self.cluster.command("region", "forget", JAPAN, "--wait", "0s", status=1))

        def ask_and_wait():
            return wait_until("it is this call's turn", lambda: self.control(f"regions/{JAPAN}/forget?wait_ms=3600000"))
        with concurrent.futures.ThreadPoolExecutor() as pool:
            waiting = pool.submit(ask_and_wait)
            wait_until("it waits", lambda: self.control(f"regions/{JAPAN}/forget?wait_ms=0", 409), poll=0.05)
            self.control(f"regions/{JAPAN}/restart", 409, empty=True)
            self.control(f"regions/{USA}/pause")
            self.assertEqual(waiting.result()["unconfirmed"], [USA])
        self.control(f"regions/{USA}/resume")
        self.control(f"links/{EUROPE}/{USA}/heal")
        report = self.cluster.command("region", "forget", JAPAN, "--json")
        self.assertEqual((report["lost"]["writes"], listed(report), self.keys(USA)), (0, [], set(KEYS)))
        self.lose(EUROPE)
        self.control(f"regions/{USA}/kill")
        self.assertIn("no other region", self.control(f"regions/{USA}/forget", 409)["error"])

    def test_a_strong_table_that_loses_two_members_is_not_told_as_zero(self):
        self.start()
        self.cluster.make_strong(TABLE)
        self.cluster.command("wait", "converged")
        self.control(f"regions/{JAPAN}/isolate")
        wait_until("two members commit", lambda: [self.cluster.client(USA, through_door=True).put(TABLE, pk="a")])
        for region in USA, EUROPE:
            self.control(f"regions/{region}/kill")
        self.control(f"regions/{JAPAN}/rejoin")
        for region, status in (USA, 1), (EUROPE, 0):
            told = self.cluster.command("region", "forget", region, status=status)
            self.assertIn(f"\nlost: an unknown number of writes of {TABLE}, because", told)
            self.assertEqual(told.count("\nlost: "), 1)
        report = self.cluster.command("region", "forget", EUROPE, "--json")
        self.assertEqual((report["lost"]["writes"], report["uncounted"]), (None, [TABLE]))
        self.assertEqual(self.cluster.client(JAPAN).call("Scan", TableName=TABLE)["Count"], 0)
        self.assertEqual(report["summary"], self.control("lost", method="GET")["summary"])
        self.assertIn(report["notes"][-1]["text"], " ".join(told.split()))
        notes.one(self.control("lost", method="GET"), "lost", count=1)

    def test_a_witness_keeps_the_writes_of_a_strong_table_while_it_runs(self):
        for dead, writes, uncounted in ([USA], 0, []), ([JAPAN, USA], None, [TABLE]):
            with Cluster((USA, EUROPE), witnesses=[JAPAN], options=("--journal", "off")) as self.cluster:
                self.cluster.make_strong(TABLE)
                self.cluster.command("wait", "converged")
                for region in dead:
                    self.control(f"regions/{region}/kill")
                report = self.cluster.command("region", "forget", USA, "--json")
                self.assertEqual((report["lost"]["writes"], report["uncounted"]), (writes, uncounted))
                self.assertIn("missing is unknown", self.cluster.command("region", "forget", USA))

    def test_a_table_whose_other_replica_is_down_is_not_told_as_zero(self):
        self.start()
        self.cluster.make_global(TABLE, [JAPAN, EUROPE])
        self.control(f"links/{JAPAN}/{EUROPE}/cut")
        self.cluster.client(JAPAN).put(TABLE, pk="a")
        for region in JAPAN, EUROPE:
            self.control(f"regions/{region}/kill")
        report = self.control(f"regions/{JAPAN}/forget")
        self.assertEqual((report["lost"]["writes"], report["uncounted"]), (None, [TABLE]))
        self.assertEqual(report["lost"]["only_there"], [])
        self.control(f"regions/{EUROPE}/restart")
        report = self.control(f"regions/{JAPAN}/forget")
        self.assertEqual((report["lost"]["writes"], report["uncounted"]), (1, []))

    @leveldb_only("it damages LevelDB's files")
    def test_a_cut_log_a_damaged_disk_and_no_disk(self):
        self.start("--limits", "log-bytes-max=1048576,partitions=1")
        self.cluster.make_global(TABLE, [USA, JAPAN])
        japan = self.cluster.client(JAPAN)
        japan.put(japan.create("sessions"), pk="s")
        self.cluster.command("wait", "converged")
        self.control(f"links/{JAPAN}/{USA}/cut")
        for key, turn in itertools.product(KEYS, range(2)):
            japan.put(TABLE, pk=key, turn=turn, filler="x" * 20000)
        self.control(f"regions/{JAPAN}/kill")
        shutil.move(self.data / JAPAN, self.data / "elsewhere")
        self.assertRegex(self.cluster.command("region", "forget", JAPAN),
                         r"(?s)lost: unknown, because its disk is gone.*`tidemark rpo`.*"
                         r"table sessions \(1 item\) was only in")
        shutil.copytree(self.data / "elsewhere", self.data / JAPAN)
        (self.data / JAPAN / "CURRENT").write_text("damaged")
        report = self.control(f"regions/{JAPAN}/forget")
        self.assertEqual((report["disk"], report["lost"]["writes"]), ("unreadable", None))
        shutil.copy(self.data / "elsewhere" / "CURRENT", self.data / JAPAN)
        report = self.control(f"regions/{JAPAN}/forget")
        rows = [(row["key"]["pk"]["S"], row["item"]["turn"]["N"]) for row in listed(report) if row["table"] == TABLE]
        self.assertEqual((report["lost"]["writes"], report["lost"]["tables"][0]["listed"]), (80, len(set(rows))))
        self.assertLess(len(rows), 80)
        self.assertEqual(sorted(key for key, turn in rows if turn == "1"), sorted(KEYS))
        self.cluster.client(USA).call("DeleteTable", TableName=TABLE)
        self.assertEqual(self.control(f"regions/{JAPAN}/forget"), report)


class Writer(threading.Thread):
    """Counts up items of its own, so an item's number tells which of its writes have survived."""

    def __init__(self, sdk, table, name, seed):
        super().__init__(name=name, daemon=True)
        self.sdk, self.table, self.random = sdk, table, random.Random(seed)
        self.acknowledged, self.unanswered, self.stopped = set(), set(), False
        self.start()

    def run(self):
        counts = collections.Counter()
        while not self.stopped and not self.unanswered:
            keys = [f"{self.name}-{n}" for n in self.random.sample(range(20), self.random.choice((1, 1, 5)))]
            counts.update(keys)
            self.unanswered = {(key, counts[key]) for key in keys}
            try:
                answer = self.sdk.batch_write_item(RequestItems={
                    self.table: [{"PutRequest": {"Item": item(pk=key, n=n)}} for key, n in self.unanswered]})
            except (botocore.exceptions.BotoCoreError, botocore.exceptions.ClientError):
                return
            if not answer["UnprocessedItems"]:
                self.acknowledged |= self.unanswered
                self.unanswered = set()


class Seeded(ForgetTest):
    def test_told_are_the_acknowledged_writes_that_are_gone(self):
        first, count = int(os.environ.get("TIDEMARK_SEED", "1")), int(os.environ.get("TIDEMARK_FORGET_SEEDS", "2"))
        self.start()
        self.cluster.make_global(TABLE)
        self.sdks = {region: boto3.client(
            "dynamodb", endpoint_url=self.cluster.endpoint(), region_name=region, aws_access_key_id="test",
            aws_secret_access_key="test", config=botocore.config.Config(retries={"total_max_attempts": 1}))
            for region in REGIONS}
        sums = collections.Counter()
        for seed in range(first, first + count):
            sums.update(self.run_seed(seed))
        print(f"{count} losses: {dict(sums)}")

    def run_seed(self, seed):
        draw = random.Random(seed)
        lost = draw.choice(REGIONS)
        writers = [Writer(self.sdks[region], TABLE, f"{seed}-{i}", draw.random())
                   for i, region in enumerate([lost, lost, lost, draw.choice(others(lost))])]

        def write_on():
            goal = len(writers[0].acknowledged) + draw.randrange(3, 25)
            wait_until(f"seed {seed}: the clients write", lambda: len(writers[0].acknowledged) >= goal, poll=0.002)
        for survivor in others(lost):
            write_on()
            verb = draw.choice(("cut", "delay"))
            self.control(f"links/{lost}/{survivor}/{verb}", delay_ms=draw.choice((0, 20, 80, 300)))
        write_on()
        report = self.lose(lost)
        for writer in writers:
            writer.stopped = True
            writer.join()
        held = {i["pk"]["S"]: int(i["n"]["N"]) for i in self.cluster.wait_converged(TABLE, others(lost))}
        acknowledged = set().union(*(writer.acknowledged for writer in writers))
        gone = {(key, n) for key, n in acknowledged if n > held.get(key, 0)}
        doubtful = {(key, n) for writer in writers for key, n in writer.unanswered if n > held.get(key, 0)}
        told = [(row["key"]["pk"]["S"], int(row["item"]["n"]["N"])) for row in listed(report)]
        self.assertEqual(sorted(write for write in told if write not in doubtful), sorted(gone), f"seed {seed}")
        self.assertEqual(report["lost"]["writes"], len(told), f"seed {seed}")
        self.start_empty(lost)
        self.join(lost)
        return {"acknowledged": len(acknowledged), "gone": len(gone), "told": len(told), "unanswered": len(doubtful)}


if __name__ == "__main__":
    main()
