#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""`tidemark rpo` before and after the loss of a Region, against the ledger of a boto3 client. A seed draws the
Region, when each of its links fails, and whether the loss comes under load. Each write has a key of its own, so the
client finds the writes that are gone by reading the survivors. `--runs N` plays N seeds."""

import concurrent.futures
import itertools
import json
import random
import subprocess
import sys
import unittest

import boto3
from botocore.config import Config
from botocore.exceptions import BotoCoreError, ClientError

from lib import notes
from lib.cluster import DEADLINE, EUROPE, REGIONS, TIDEMARK, USA, Cluster, main, wait_until


class Rpo(unittest.TestCase):
    runs = 2

    def write(self, region, count):
        for _ in range(count):
            key = str(next(self.numbers))
            self.sdk[region].put_item(TableName="orders", Item={"pk": {"S": key}})
            self.acknowledged.add(key)

    def lacked_by(self, *regions):
        return self.acknowledged - {found["pk"]["S"] for region in regions
                                    for found in self.cluster.client(region).scan("orders")}

    def rpo(self, *options):
        """None while the list is not complete."""
        done = subprocess.run([TIDEMARK, "rpo", "--json", "--control", self.cluster.control, *options],
                              capture_output=True, timeout=DEADLINE, check=False)
        answer = json.loads(done.stdout)
        return {**answer, "exit": done.returncode} if answer["complete"] else None

    def lose_at_rest(self, draw, victim, others):
        """Gives the number of writes that `rpo` said would be gone."""
        for at, other in enumerate(others):
            self.cluster.command("wait", "converged", "--regions", ",".join([victim, *others[at:]]))
            self.cluster.cut(victim, other)
            self.write(victim, draw.randrange(15))
        table, = wait_until("the answer is complete", lambda: self.rpo("--from", victim))["regions"][0]["tables"]
        self.assertEqual(table["missing"], {other: len(self.lacked_by(other)) for other in others})
        self.cluster.command("region", "wipe", victim)
        return table["gone"]

    def lose_under_load(self, draw, victim, others):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            writers = [pool.submit(self.write, victim, sys.maxsize) for _ in range(2)]
            try:
                for other in others:
                    self.cluster.command("link", "delay", victim, other, str(draw.randrange(80)))
                    self.write(other, draw.randrange(8))
                    if draw.random() < 0.8:
                        self.cluster.cut(victim, other)
            finally:
                self.cluster.command("region", "wipe", victim)
        for writer in writers:
            self.assertIsInstance(writer.exception(), (BotoCoreError, ClientError))

    def play(self, seed):
        draw = random.Random(seed)
        victim, *others = draw.sample(REGIONS, 3)
        self.numbers, self.acknowledged = itertools.count(), set()
        self.sdk = {region: boto3.client("dynamodb", region, endpoint_url=self.cluster.endpoint(),
                                         aws_access_key_id="key", aws_secret_access_key="secret",
                                         config=Config(retries={"max_attempts": 0})) for region in REGIONS}
        self.cluster.make_global("orders")
        for region in REGIONS:
            self.write(region, draw.randint(1, 5))
        foretold = (self.lose_at_rest if seed % 2 else self.lose_under_load)(draw, victim, others)
        while_dead = wait_until("the list is complete", self.rpo)
        for other in others:
            self.cluster.heal(victim, other)
        self.cluster.command("region", "restart", victim)
        self.cluster.command("wait", "converged")
        gone = self.lacked_by(*REGIONS)
        self.assertEqual([self.lacked_by(region) for region in REGIONS], [gone] * 3)
        self.assertIn(foretold, (None, len(gone)))
        afterwards = wait_until("the list is complete", self.rpo)
        for answer in while_dead, afterwards:
            self.assertCountEqual([write["key"]["pk"]["S"] for write in answer["lost"]], gone)
        self.assertEqual(afterwards["exit"], 1 if gone else 0)
        return len(gone)

    def test_rpo_equals_the_ledger(self):
        counts = []
        for seed in range(1, self.runs + 1):
            with self.subTest(seed=seed), Cluster() as self.cluster:
                counts.append(self.play(seed))
        print(f"{sum(counts)} writes were gone, in {sum(map(bool, counts))} of {len(counts)} losses")
        self.assertGreater(sum(counts), 0)


class Wording(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster((USA, EUROPE)))

    def test_stranded_writes_are_followed_until_they_are_overwritten(self):
        command = self.cluster.command
        self.cluster.make_global("orders")
        self.cluster.cut(USA, EUROPE)
        self.cluster.client(USA, through_door=True).put("orders", pk="a")
        command("region", "kill", USA)
        self.assertRegex(command("rpo", status=1), rf"\n1 marked region_down: .*{USA} \(down\)")
        self.cluster.client(EUROPE, through_door=True).put("orders", pk="a")
        self.cluster.heal(USA, EUROPE)
        command("region", "restart", USA)
        command("wait", "converged")
        report, told, answer = command("report", "--json"), command("rpo"), command("rpo", "--json")
        self.assertRegex(told, r'lost so far: 0 acknowledged writes\noverwritten so far: 1 acknowledged write\n.*"a"')
        self.assertEqual(told.splitlines()[-2:],
                         ["Lost 0 writes. Overwritten 1.", notes.one(report, "overwritten_when", during=1)["text"]])
        self.assertEqual(answer["summary"], report["summary"][2])
        self.assertEqual(notes.one(answer, "overwritten_items", keys=["a"]), notes.one(report, "overwritten_items"))
        self.assertEqual((answer["lost"], [write["region"] for write in answer["overwritten"]]), ([], [USA]))
        for regions, count in (EUROPE, 0), (USA, 1), (f"{EUROPE},{USA}", 1):
            narrowed = command("rpo", "--json", "--from", regions)
            self.assertEqual(len(narrowed["overwritten"]), count)
            notes.one(narrowed, "overwritten", count=count)
            self.assertEqual([note["regions"] for note in notes.every(narrowed, "only_regions")],
                             [] if "," in regions else [[regions]])

    def test_a_lost_table_fails_it(self):
        self.cluster.client(USA, through_door=True).create("sessions")
        self.cluster.command("wait", "converged")
        self.cluster.command("region", "wipe", USA)
        self.assertIn("sessions", self.cluster.command("rpo", status=1))
        answer = self.cluster.command("rpo", "--json", status=1)
        self.assertEqual([table["table"] for table in answer["lost_tables"]], ["sessions"])


if __name__ == "__main__":
    if sys.argv[1:2] == ["--runs"]:
        Rpo.runs = int(sys.argv[2])
        del sys.argv[1:3]
    main()
