#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""A drill's failover time under the routing's model, and the lengths that a drill takes from its routing."""

import json
import sys
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from lib.cluster import main
from lib.drill import Drill
from lib.records import plain_template
from lib.runs import PASS
from lib.stacks import SERVICE, TABLES

# COUNT users each send a request every 0.2 s. They record the time and the number of each failed request.
USERS = """
import http.client, itertools, os, queue, sys, threading, time
style, count = sys.argv[1], int(sys.argv[2])
pool, requests = queue.LifoQueue(), itertools.count()
def connect():
    return http.client.HTTPConnection(os.environ["TIDEMARK_SERVICE_URL"].removeprefix("http://"), timeout=5)
def ask(link, number):
    request = next(requests)
    try:
        link.request("GET", "/put/orders", headers={"x-user": f"user-{number}"})
        answer = link.getresponse()
        answer.read()
        status = answer.status
    except (OSError, http.client.HTTPException):
        status = 0
    if status != 200:
        with open(style, "a") as record:
            print(time.time(), request, file=record)
    if status == 0 or style in ("always", "alone") or (status != 200 and style != "keeps"):
        link.close()
    return status == 200
def user(number):
    link = connect()
    while True:
        if style == "pool":
            link = pool.get() if pool.qsize() else connect()
        if ask(link, number) and style == "pool":
            pool.put(link)
        time.sleep(0.2)
for number in range(count):
    threading.Thread(target=user, args=(number,), daemon=True).start()
    time.sleep(0.2 / count)
threading.Event().wait()
"""
STYLES = {"keeps": 1, "after-error": 3, "always": 2, "alone": 1, "pool": 3, "named": 2}


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="tidemark-routing-")))

    def start(self, *options, program=("true",), out="out"):
        return Drill(self.folder, "--tables", TABLES, "--service", SERVICE, *options, "--", *program, out=out)


class Scaled(Case):
    """routing_test.c tests how long the users take to move, in virtual time and at Route 53's own settings."""

    interval, ttl = 0.5, 4

    def play(self, style):
        routing = f"route53,interval={self.interval}s,ttl={self.ttl}s" + ",user_header=x-user" * (style == "named")
        drill = self.start("--outages", "crash", "--routing", routing, "--before", "1s", "--after", "1s",
                           "--for", f"{4 * self.interval + self.ttl + 3}s", out=f"out-{style}",
                           program=(sys.executable, "-c", USERS, style, str(STYLES[style]))).finish(PASS)
        times, numbers = zip(*(map(float, line.split()) for line in (self.folder / style).read_text().splitlines()))
        if STYLES[style] == 1:  # One user keeps its answer, so no success lies between its failures.
            self.assertEqual(len(numbers), numbers[-1] - numbers[0] + 1, style)
        return drill.row["figures"]["failover"], max(times) - min(times)

    def test_the_failover_time_is_that_of_the_users_and_includes_the_ttl(self):
        with ThreadPoolExecutor(len(STYLES)) as pool:
            found = dict(zip(STYLES, pool.map(self.play, STYLES)))
        for style, (failover, recorded) in found.items():
            with self.subTest(style):
                self.assertGreater(failover, self.ttl)
                self.assertAlmostEqual(failover, recorded, delta=1)


class Lengths(Case):
    def phases(self, *options):
        scenario, = self.start("--outages", "crash", "--print", *options).finish(PASS).scenarios
        parts = [(phase.get("run_delay"), phase.get("for"), phase.get("until", {}).get("timeout"))
                 for phase in scenario["phases"][2:]]
        return [" ".join(filter(None, times)) for times in parts]

    def test_the_outage_outlasts_the_routing_and_runs_on_to_the_rto(self):
        runbook = "--runbook-failover", "a", "--runbook-failback", "b", "--runbook-delay", "30s"
        for options, expected in [(("--routing", "quick"), ["20s", "15s"]),
                                  (("--routing", "quick", "--rto", "60s"), ["20s 45s", "15s"]),
                                  (("--routing", "quick", "--takeover", "60s"), ["65s", "15s"]),
                                  ((), ["183s", "15s 168s"]),
                                  (("--routing", "ttl=10s", "--rto", "200s"), ["123s 82s", "15s 108s"]),
                                  (("--routing", "manual"), ["72s", "15s 57s"]),
                                  (("--routing", "manual", *runbook), ["30s", "72s", "30s", "15s 57s"]),
                                  (("--routing", "quick,stragglers=0.1,straggle=44s"), ["60s", "15s 45s"]),
                                  (("--for", "99s", "--after", "40s", "--rto", "1h", *runbook),
                                   ["30s 99s", "30s 40s"])]:
            self.assertEqual(self.phases(*options), expected, options)

    def test_a_short_outage_gets_the_length_that_it_needs(self):
        short = self.start("--outages", "all", "--for", "65s").finish().stderr
        self.assertIn("--for 183s", short)
        self.assertIn(f"{round(8 * (5 + 65 + 183 + 10) / 60)} min", short)
        self.assertNotIn("--for", self.start("--outages", "crash").finish().stderr)

    def test_the_default_is_the_files_records_or_else_route_53(self):
        def routing(*options):
            return self.start("--outages", "crash", "--print", *options).finish(PASS).scenarios[0]["service"]
        (self.folder / "dns.json").write_text(json.dumps(plain_template("api")))
        self.assertEqual(routing("--routing", "timeout=4s")["preset"], "route53")
        self.assertEqual(len(routing("--tables", "dns.json")["records"]), 2)
        for setting in "quick", "route53", "nearest":
            self.assertNotIn("records", routing("--tables", "dns.json", "--routing", setting))


if __name__ == "__main__":
    main()
