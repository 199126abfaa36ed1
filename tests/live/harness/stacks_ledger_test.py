#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Users with a ledger of their own meet a failover that a seed draws, and the report must agree with them.

TIDEMARK_SEEDS sets the number of runs. Each prints the report's outage beside the ledger's."""

import itertools
import os
import random
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

from lib.cluster import EUROPE, USA, main, wait_until
from lib.stacks import Stacks

FAULTS = "wipe", "kill", "service-kill", "route-off", "api-fail"


class Line(NamedTuple):
    order: str
    name: str
    region: str | None  # None: the request was bad
    began: float
    ended: float


class Users:
    def __init__(self, cluster):
        self.cluster, self.lines, self.numbers, self.done = cluster, [], itertools.count(), threading.Event()

    def shop(self):
        while not self.done.wait(0.04):
            number, began = next(self.numbers), time.monotonic()
            order = f"order-{number // 6}"
            answer = self.cluster.visit(f"/add/{order}/{number}")
            self.lines.append(Line(order, str(number), answer if isinstance(answer, str) else None, began,
                                   time.monotonic()))

    def wait_served(self, region, count=10):
        first = len(self.lines)
        wait_until(f"{region} serves", lambda: sum(line.region == region for line in self.lines[first:]) >= count)


def play(cluster, fault, draw):
    users = Users(cluster)
    cluster.ask("POST", f"/v1/links/{USA}/{EUROPE}/delay", {"delay_ms": draw.randrange(100, 400), "both": True})
    with ThreadPoolExecutor() as threads:
        running = [threads.submit(users.shop) for _ in range(3)]
        try:
            users.wait_served(USA, draw.randrange(20, 50))
            cluster.act(USA, fault)
            cluster.wait_for(EUROPE, users_percent=100)
            users.wait_served(EUROPE)
            cluster.ask("POST", "/v1/heal")
            healed = time.monotonic()
            cluster.act(USA, "route-on")
            cluster.ask("POST", f"/v1/links/{USA}/{EUROPE}/delay", {"delay_ms": 200, "both": True})
            users.wait_served(USA, 40)
        finally:
            users.done.set()
    for each in running:
        each.result()
    cluster.command("wait", "converged")
    return users.lines, healed


class Ledger(unittest.TestCase):
    def compare_outage(self, lines, report):
        """The load balancer sees a request between its start and its end, so these bounds hold on any machine."""
        bad = [line for line in lines if line.region is None]
        self.assertEqual((report["users"]["good"], report["users"]["bad"]), (len(lines) - len(bad), len(bad)))
        began, ended = [line.began for line in bad] or [0], [line.ended for line in bad] or [0]
        told = report["figures"]["user_outage"]
        self.assertIsNotNone(told, report["users"])
        self.assertTrue(max(began) - min(ended) <= told <= max(ended) - min(began) + 0.001, (told, bad))
        return f"outage {told:.3f} s, by the ledger {max(ended) - min(began):.3f} s"

    def compare_orders(self, cluster, lines, was_wiped):
        """DynamoDB may have acknowledged a line to a copy that died before it could answer."""
        kept = {name for order in cluster.client(EUROPE).scan("orders") for name in order["articles"]["SS"]}
        missing = [line for line in lines if line.name not in kept]
        doubtful = {line.order for line in sorted((line for line in missing if line.region is None),
                                                  key=lambda line: line.began)[:3]}
        sure = {line.order for line in missing if line.region}
        listed = cluster.ask("GET", "/v1/lost")
        told = {write["key"]["id"]["S"] for write in listed["lost"]}
        self.assertLessEqual(sure, told)
        self.assertLessEqual(told, sure | doubtful)
        if not listed["complete"]:  # a copy that dies with an unread response leaves that write in doubt
            self.assertEqual([note["code"] for note in listed["notes"] if note["label"] == "Unsure"], ["maybe_read"])
            in_doubt = {write["key"]["id"]["S"] for write in listed["lost"] if write["doubtful"]}
            self.assertTrue(in_doubt and in_doubt <= doubtful, (in_doubt, doubtful))
        lost = {write["key"]["id"]["S"] for write in listed["lost"] if write["why"] != "overwritten"}
        self.assertLessEqual(lost, {line.order for line in missing if was_wiped(line)} | doubtful)
        both = {line.order for line in lines if line.region == EUROPE}
        self.assertLessEqual(told - lost, both)
        return f"{len(lost)} orders lost and {len(told - lost)} overwritten, {len(told - sure)} of them unanswered"

    def test_the_report_agrees_with_the_users(self):
        for seed in range(int(os.environ.get("TIDEMARK_SEEDS", 2))):
            draw, fault = random.Random(seed), FAULTS[seed % len(FAULTS)]
            routing = (f"{draw.choice(('failover', 'nearest'))},interval=400ms,checkers=1,"
                       f"threshold={draw.randint(2, 3)},ttl={draw.randrange(300, 800)}ms,"
                       f"stragglers={draw.choice((0, 0.2))},straggle=500ms")
            with self.subTest(seed=seed), Stacks("--health", "/get/health", "--routing", routing) as cluster:
                lines, healed = play(cluster, fault, draw)
                print(f"seed {seed}, {fault}:", self.compare_outage(lines, cluster.report()), self.compare_orders(
                    cluster, lines, lambda line: fault == "wipe" and line.region == USA and line.began < healed))


if __name__ == "__main__":
    main()
