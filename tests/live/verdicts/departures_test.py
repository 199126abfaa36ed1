#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The list of missing writes while replicas lose their keys, are forced out, removed and wiped.

A seed draws the steps. Each write makes an item of its own, so a scan of the Regions shows which writes are served.
TIDEMARK_SEED is the first seed, and TIDEMARK_RUNS their number.
"""

import contextlib
import itertools
import os
import random
import unittest

from lib import notes
from lib.aws_call import tidemark
from lib.cluster import EUROPE, JAPAN, REGIONS, USA, ApiError, Cluster, Unknown, main, wait_until

TABLE, STEPS = "orders", 14
FIRST, RUNS = int(os.environ.get("TIDEMARK_SEED", 1)), int(os.environ.get("TIDEMARK_RUNS", 6))
WEIGHTS = {"switch_key": 4, "force_out": 3, "switch_link": 4, "switch_process": 2, "wipe": 2, "remove": 1, "add": 1}


class Program:
    """The steps. Each takes a Region and another one."""

    def __init__(self, cluster):
        self.cluster, self.helper = cluster, tidemark.attach(cluster.control)
        self.faults, self.cuts, self.dead, self.days = {}, set(), set(), dict.fromkeys(REGIONS, 0)
        self.acknowledged = set()

    def call(self, region, operation, **members):
        """None if it has failed."""
        with contextlib.suppress(ApiError, Unknown), \
                contextlib.closing(self.cluster.client(region, through_door=True, timeout=5)) as client:
            return client.call(operation, TableName=TABLE, **members)

    def write(self, step):
        for region in REGIONS:
            if self.call(region, "PutItem", Item={"pk": {"S": f"{step} {region}"}}) is not None:
                self.acknowledged.add(f"{step} {region}")

    def served(self):
        pages = {region: self.call(region, "Scan") for region in REGIONS}
        return {region: {item["pk"]["S"] for item in page["Items"]} for region, page in pages.items() if page}

    def switch_key(self, region, _):
        if region in self.faults:
            self.faults.pop(region).end()
        elif region not in self.dead:
            self.faults[region] = self.helper.fault("kms.disable", region=region, table=TABLE)

    def force_out(self, region, other):
        if region not in self.faults:
            self.switch_key(region, other)
        if region not in self.dead:
            self.days[region] += 1
            self.cluster.command("clock", "offset", region, f"P{self.days[region]}D")

    def switch_link(self, *link):
        self.cuts ^= {link}
        self.helper.request("POST", f"/v1/links/{'/'.join(link)}/{'cut' if link in self.cuts else 'heal'}")

    def switch_process(self, region, _):
        self.dead ^= {region}
        self.helper.request("POST", f"/v1/regions/{region}/{'kill' if region in self.dead else 'restart'}")

    def wipe(self, region, other):
        self.helper.request("POST", f"/v1/regions/{region}/wipe")
        self.dead.add(region)
        self.switch_process(region, other)

    def remove(self, region, other):
        self.call(other, "UpdateTable", ReplicaUpdates=[{"Delete": {"RegionName": region}}])

    def add(self, region, other):
        self.call(other, "UpdateTable", ReplicaUpdates=[{"Create": {"RegionName": region}}])


class Departures(unittest.TestCase):
    def compare(self, program, gone):
        """`gone` collects the writes that were told as surely lost. Returns the answer."""
        def look():
            before, answer = program.served(), program.helper.request("GET", "/v1/lost")
            return program.served() == before and (before, answer)
        served, answer = wait_until("the Regions stand still", look)
        rows = {row["key"]["pk"]["S"]: row for row in answer["lost"] or ()}
        sure = {key: row["why"] for key, row in rows.items() if not row["doubtful"]}
        self.assertLessEqual(set(sure.values()), {"region_down", "lost_with_disk", "replica_removed"})
        if answer["complete"]:
            self.assertEqual(program.acknowledged.difference(rows, *served.values()), set(), answer)
        gone.update(key for key, why in sure.items() if why != "region_down")
        for region, keys in served.items():
            if not any(table.get("forced_splits") for table in program.cluster.region_status(region)["tables"]):
                self.assertEqual(keys & (gone | sure.keys()), set(), (region, answer))
            elif keys & sure.keys():  # such a write is missing only from the global table
                notes.one(answer, "in_forced_out")
        return answer

    def play(self, seed, steps):
        draw, gone = random.Random(seed), set()
        with Cluster() as cluster:
            cluster.make_global(TABLE)
            program = Program(cluster)
            for step in range(STEPS):
                verb, regions = draw.choices(list(WEIGHTS), WEIGHTS.values())[0], draw.sample(REGIONS, 2)
                steps.append(" ".join([verb, *regions]))
                program.write(step)
                getattr(program, verb)(*regions)
                yield self.compare(program, gone)
            cluster.command("heal")
            yield self.compare(program, gone)

    def test_the_list_agrees_with_the_regions_or_is_incomplete(self):
        answers = []
        for seed in range(FIRST, FIRST + RUNS):
            steps = []
            with self.subTest(seed=seed, steps=steps):
                answers += self.play(seed, steps)
        complete = [answer for answer in answers if answer["complete"]]
        losing = sum(bool(answer["lost"]) for answer in complete)
        print(f"{len(answers)} answers, {len(complete)} complete, {losing} of these with missing writes")
        if RUNS > 1:
            self.assertGreater(losing, 0)


class StrongMembers(unittest.TestCase):
    """One member misses the writes, and another is gone after them."""

    def play(self, before, after):
        """Returns the answer, and the acknowledged writes that no Region shows."""
        with Cluster((USA, EUROPE), witnesses=(JAPAN,)) as cluster:
            cluster.make_strong(TABLE)
            cluster.command("wait", "converged")
            program = Program(cluster)
            for command in before:
                cluster.command(*command.split())
            steps = itertools.count()
            wait_until("some are written", lambda: program.write(next(steps)) or len(program.acknowledged) >= 4)
            for command in after:
                cluster.command(*command.split())
            wait_until("it has the table", lambda: USA in program.served())
            answer = program.helper.request("GET", "/v1/lost")
            return answer, program.acknowledged.difference(*program.served().values())

    def test_a_member_that_cannot_be_filled_keeps_no_write(self):
        for verb in "kill", "wipe":
            with self.subTest(verb):
                answer, unserved = self.play([f"region wipe {USA}"],
                                             [f"region {verb} {EUROPE}", f"region restart {USA}"])
                self.assertGreaterEqual(len(unserved), 4)
                self.assertEqual({row["key"]["pk"]["S"] for row in answer["lost"] or ()}, unserved, answer)

    def test_a_member_that_was_filled_again_keeps_all(self):
        answer, _ = self.play([f"region wipe {USA}", f"region restart {USA}", "wait converged", f"region kill {USA}"],
                              [f"region wipe {EUROPE}", f"region restart {USA}"])
        self.assertEqual((answer["lost"], answer["complete"]), ([], True), answer)


if __name__ == "__main__":
    main()
