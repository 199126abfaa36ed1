#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""`tidemark diff` on real processes. Scans of both Regions are the judge."""

import json
import os
import random
import signal
import threading
from concurrent.futures import ThreadPoolExecutor, as_completed

from lib.cluster import EUROPE, USA, Client, ClusterTest, item, main, wait_until
from programs.tables_program import disassociate, stands_alone


class Diff(ClusterTest):
    def get(self, a=USA, b=EUROPE):
        route = f"/v1/diff?table={self.table}&a={a}&b={b}&limit=10000"
        return json.loads(Client(None, self.cluster.control_port).http("GET", route)[2])

    def diff(self, *options, status):
        return self.cluster.command("diff", self.table, USA, EUROPE, *options, status=status)

    def fill(self, region, items):
        for first in range(0, len(items), 25):
            puts = [{"PutRequest": {"Item": one}} for one in items[first:first + 25]]
            self.client(region).call("BatchWriteItem", RequestItems={self.table: puts})

    def expect_as_scans(self, state):
        def key(one):
            return one["pk"]["S"], one.get("sk", {}).get("S")
        held = {region: {key(one): one for one in self.client(region).scan(self.table)} for region in (USA, EUROPE)}
        differing = [(k, state) for k in {*held[USA], *held[EUROPE]} if held[USA].get(k) != held[EUROPE].get(k)]
        for a, b in (EUROPE, USA), (USA, EUROPE):
            answer = self.get(a, b)
            self.assertCountEqual([(key(row["key"]), row["state"]) for row in answer["keys"]], differing)
            self.assertEqual((answer[state], answer["items"]), (len(differing), [len(held[a]), len(held[b])]))
        return answer

    def test_late_during_a_cut_and_different_after_a_split(self):
        table, usa, europe = self.table, self.client(), self.client(EUROPE)
        self.cluster.make_global(table, (USA, EUROPE))
        self.fill(USA, [item(pk=str(i)) for i in range(1100)])
        self.cluster.wait_converged(table, (USA, EUROPE))
        self.cluster.cut_both(USA, EUROPE)
        usa.put(table, pk="same", tags={"SS": ["a", "b"]}, n={"N": "1.0"})
        europe.put(table, pk="same", n=1, tags={"SS": ["b", "a"]})
        europe.put(table, pk="brief")
        europe.delete(table, pk="brief")
        self.assertEqual(self.diff("--json", status=0)["ranges_listed"], 0)
        usa.put(table, pk="1", v=1)
        usa.delete(table, pk="2")
        europe.put(table, pk="new\0\x1b")
        answer = self.expect_as_scans("late")
        self.assertLess(answer["ranges_listed"], answer["ranges"])
        self.assertIn('late       {"pk":{"S":"new\\u0000\\u001B"}}  us-east-1: absent', self.diff(status=1))
        self.cluster.heal_both(USA, EUROPE)
        disassociate(europe, table)
        wait_until("both stand alone", lambda: stands_alone(europe, table) and stands_alone(usa, table))
        self.assertTrue(self.get()["equal"])
        usa.delete(table, pk="3")
        europe.put(table, pk="4", v=1)
        self.expect_as_scans("different")
        self.assertRegex(self.diff("--limit", "1", status=1), "2 different, 0 late.*not replicate\n.*\n  and 1 more")

    def test_one_large_item_collection_with_the_longest_keys(self):
        for region, numbers in (USA, range(0, 300, 100)), (EUROPE, range(1, 200)):
            self.client(region).create(self.table, sort=True)
            self.fill(region, [item(pk="\0" * 2048, sk=f"{i:01024}") for i in numbers])
        self.assertGreater(self.expect_as_scans("different")["ranges"], 1)

    def compare_under_writes(self):
        def write(region):
            client, draw = self.client(region), random.Random(region)
            while not done.is_set():
                client.put(self.table, pk=f"{region}{draw.randrange(8)}", v=draw.randrange(99))
                client.delete(self.table, pk=f"{region}{draw.randrange(8)}")
        done = threading.Event()
        with ThreadPoolExecutor() as pool:
            writers = [pool.submit(write, region) for region in (USA, EUROPE)]
            try:
                for _ in range(50):
                    self.assertEqual(self.get()["different"], 0)
            finally:
                done.set()
        for writer in writers:
            writer.result()
        wait_until("they are equal", lambda: self.get()["equal"])

    def test_running_writes_are_never_different(self):
        self.cluster.make_global(self.table)
        self.compare_under_writes()

    def test_running_writes_to_a_strong_table_are_never_different(self):
        self.cluster.make_strong(self.table)
        self.compare_under_writes()

    def test_refusals_and_unknown_results(self):
        self.client().create(self.table)
        for words in (self.table, USA), (self.table, USA, USA), (self.table, USA, "mars"), ("a&b", USA, EUROPE):
            self.cluster.command("diff", *words, status=2)
        self.assertIn("eu-west-1 has no such table", self.diff(status=3))
        self.assertIn("timeout", self.diff("--timeout", "0s", status=3))
        for query, status in ("after=x", 400), ("until=0", 400), ("after=ff&until=00", 400), ("after=ff", 200):
            self.assertEqual(self.client().http("GET", f"/tidemark/range?table={self.table}&{query}")[0], status)

    def test_fifth_comparison_is_refused(self):
        pid = self.cluster.pid(USA)
        with ThreadPoolExecutor(5) as pool:
            os.kill(pid, signal.SIGSTOP)
            try:
                first = next(as_completed([pool.submit(self.get) for _ in range(5)])).result()
            finally:
                os.kill(pid, signal.SIGCONT)
        self.assertEqual(first["status"], 503)


if __name__ == "__main__":
    main()
