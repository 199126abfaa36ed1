#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Whole drills at Route 53's own times, which take minutes. This is the long target `routing_times`.

It prints how long each drill takes, and each failover time beside that of its users' own record."""

import json
import os
import shlex
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

from lib.cluster import ROOT, USA, main
from lib.drill import Drill
from lib.records import EVACUATE, plain_template
from lib.runs import HARNESS, PASS, UNKNOWN
from lib.stacks import TABLES

SERVICE = shlex.join([sys.executable, "-S", f"{ROOT}/tests/live/programs/mistaken_app.py"])
# 17 users send ten requests a second together. Each prints the start and the end of its requests, and their success.
USERS = """
import http.client, itertools, os, threading, time
address = os.environ["TIDEMARK_SERVICE_URL"].removeprefix("http://")
def ask(number):
    link, start = http.client.HTTPConnection(address, timeout=5), time.time()
    try:
        link.request("POST", "/orders", headers={"x-user": str(number % 17)})
        good = link.getresponse().status == 201
    except (OSError, http.client.HTTPException):
        good = False
    link.close()
    os.write(1, f"{start} {time.time()} {int(good)}\\n".encode())
for number in itertools.count():
    threading.Thread(target=ask, args=(number,), daemon=True).start()
    time.sleep(0.1)
"""


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="tidemark-times-")))

    def play(self, *options):
        """Returns the rows by their outages."""
        began = time.monotonic()
        rows = Drill(self.folder, "--outages", "all", "--tables", TABLES, "--service", SERVICE, *options,
                     jobs=8).finish(timeout=None).rows
        print(f"{time.monotonic() - began:.0f} s:",
              {name: (row["conclusion"], row["cells"]["failover"]) for name, row in rows.items()}, file=sys.stderr)
        self.assertEqual(len(rows), 8)
        return rows

    def correct(self, *options, seconds):
        rows = self.play("--request", "POST /orders", "--health", f"/health/{seconds}", *options)
        return {name: row["exit_code"] for name, row in rows.items() if row["exit_code"] != PASS}


class Lengths(Case):
    def test_the_usual_settings(self):
        self.assertEqual(self.correct("--rto", "15m", seconds=20), {})

    def test_the_quick_routing(self):
        self.assertEqual(self.correct("--routing", "quick", "--rto", "15m", seconds=2), {})


class Busy(Case):
    def test_no_row_blames_the_service(self):
        for _ in range(2 * os.cpu_count()):
            self.addCleanup(subprocess.Popen([sys.executable, "-c", "while True: pass"]).kill)
        for _ in range(5):
            others = self.correct("--routing", "quick", "--rto", "15m", seconds=2)
            self.assertLessEqual(set(others.values()), {HARNESS, UNKNOWN})


class Records(Case):
    def compare(self, template, *options):
        (self.folder / "t.json").write_text(json.dumps(template))
        rows = self.play("--tables", "t.json", "--routing", "user_header=x-user", *options,
                         "--", sys.executable, "-c", USERS)
        for name, row in rows.items():
            with self.subTest(name):
                lines = (self.folder / "out" / name / "exec.log").read_text().splitlines()
                requests = [tuple(map(float, line.split())) for line in lines if line[:1].isdigit()]
                failed = [(start, end) for start, end, good in requests if not good]
                span = max(end for _, end in failed) - min(start for start, _ in failed) if failed else 0
                recorded = max(span, *(end - start for start, end, _ in requests))
                exact = dict.fromkeys(("at_least", "at_most"), row["figures"]["failover"])
                bounds = row["bounds"].get("failover", exact)
                print(name, bounds, round(recorded, 1), file=sys.stderr)
                self.assertEqual(row["exit_code"], PASS, row.get("reason"))
                self.assertAlmostEqual(bounds["at_least"], recorded, delta=2)
                self.assertLess(recorded, bounds["at_most"] + 2)

    def test_an_alarm_on_5xx(self):
        template = plain_template("api", ResourcePath="/health")
        resources = template["Resources"]
        resources["Errors"] = {"Type": "AWS::CloudWatch::Alarm", "Properties": {
            "AlarmName": "errors", "Namespace": "AWS/ApiGateway", "MetricName": "5XXError", "Statistic": "Sum",
            "Period": 60, "EvaluationPeriods": 1, "Threshold": 5, "ComparisonOperator": "GreaterThanThreshold",
            "TreatMissingData": "breaching"}}
        resources["Usaapicheck"]["Properties"]["HealthCheckConfig"] = {
            "Type": "CLOUDWATCH_METRIC", "AlarmIdentifier": {"Name": "errors", "Region": USA}}
        self.compare(template, "--after", "20s")

    def test_routing_controls_and_a_runbook(self):
        (self.folder / "evacuate.py").write_text(EVACUATE)
        self.compare(plain_template("control"), "--runbook-failover", f"{sys.executable} evacuate.py",
                     "--runbook-delay", "30s")


if __name__ == "__main__":
    main()
