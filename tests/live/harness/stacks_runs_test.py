#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Services in Python and in Node under drills, scenarios and searches."""

import json
import shlex
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from lib import notes
from lib.cluster import DEADLINE, EUROPE, ROOT, TIDEMARK, USA, main
from lib.drill import Drill
from lib.refusals import expect_refusal
from lib.runs import SLOW
from lib.stacks import SERVICE, TABLES

VISIT = """
import http.client, json, os, time, urllib.request
def visit(path):
    for _ in range(3000):
        try:
            return json.load(urllib.request.urlopen(os.environ["TIDEMARK_SERVICE_URL"] + path))
        except (OSError, http.client.HTTPException):
            time.sleep(0.02)
"""
USERS = [sys.executable, "-c", "from user import *; [(visit(f'/add/{n}/a'), time.sleep(0.02)) for n in range(5000)]"]
TEST = [sys.executable, "-c", "from user import *; visit('/add/x/a'); assert '2' not in str(visit('/get/x')['Item'])"]
ROUTING = {"preset": "quick", "interval": "300ms", "checkers": 1, "threshold": 2, "ttl": "500ms"}


class Python(unittest.TestCase):
    service, counts_twice = SERVICE, False

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="tidemark-stacks-")))
        (self.folder / "user.py").write_text(VISIT)
        self.options = ["--regions", f"{USA},{EUROPE}", "--tables", TABLES, "--service", self.service,
                        "--routing", ",".join(f"{key}={value}" for key, value in ROUTING.items())]

    def tidemark(self, code, *words):
        done = subprocess.run([TIDEMARK, *words], cwd=self.folder, text=True, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, timeout=5 * DEADLINE)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def play(self, code, faults, expect, **service):
        (self.folder / "s.json").write_text(json.dumps({
            "name": "s", "cluster": {"regions": [USA, EUROPE], "tables": [TABLES]}, "workload": {"exec": USERS},
            "service": {"exec": self.service, **ROUTING, **service}, "expect": expect,
            "phases": [{"until": {"served": True}}, {"for": "2s", "faults": faults}, {"until": {"served": True}}]}))
        return self.tidemark(code, "chaos", "run", "s.json", "--out", "out")

    def figures(self, folder="out"):
        report = notes.of_run(self.folder / folder)
        notes.check_explained(report)
        return report

    def test_a_drill_and_its_recheck(self):
        Drill(self.folder, "--lose", USA, "--before", "300ms", "--for", "3s", "--after", "300ms", "--instant",
              "--user-outage", "1ms", *self.options, "--", *USERS).finish(SLOW)
        report = self.figures("out/crash")
        self.assertEqual(notes.limit(report, "user_outage")["code"], "limit_broken")
        page = (self.folder / "out/crash/report.html").read_text()
        self.assertEqual(page.count("<b>Users"), 3)  # in all, and by Region
        text = self.tidemark(4, "chaos", "recheck", "out/crash", "--out", "again")
        self.assertIn(notes.one(report, "user_errors")["text"], " ".join(text.split()))
        self.assertEqual(self.figures("again"), report)

    def test_a_drill_whose_users_stay_is_too_slow(self):
        Drill(self.folder, "--lose", USA, "--before", "300ms", "--for", "1s", "--after", "300ms", *self.options,
              "--instant", "--routing", "policy=manual", "--", *USERS).finish(SLOW)
        doubt, cause = notes.doubts(self.figures("out/crash"), "failed_over")
        self.assertIn(doubt, ("errors_stayed", "table_stayed"))  # the latter if the kill has met a write
        self.assertEqual(cause, "cause_route_control")
        notes.one(self.figures("out/crash"), "did_not_fail_over", region=USA)

    def test_a_drill_refuses_the_threshold_of_homes_by_its_name(self):
        expect_refusal("no_home_rules", "--failback", "drill", "--lose", USA, "--for", "1s", "--failback", "1s",
                       *self.options, "--", *USERS, cwd=self.folder)

    def test_an_evacuation_has_no_errors_but_two_writers(self):
        self.play(0, [{"at": "0s", "do": "route.off", "region": USA}],
                  {"user_outage": "0s", "user_error_rate": 0, "both_wrote": ">0s"}, stragglers=0.5)
        overlap = notes.one(self.figures(), "both_wrote", regions=[USA, EUROPE])
        self.assertIsNone(overlap["duration"]["at_most"])  # stragglers are left

    def test_a_search_strikes_the_calls_of_the_service(self):
        text = self.tidemark(int(self.counts_twice), "explore", "--faults", "lost-answer,crash", "--health",
                             "/get/health", "--out", "out", *self.options, "--", *TEST)
        self.assertIn("2 requests", text)  # none is of a health check
        for kind in "lost-answer", "crash":
            self.assertEqual(f"--replay {kind}" in text, self.counts_twice, text)

    def test_a_service_that_does_not_start_is_an_error_of_the_run(self):
        self.assertRegex(self.play(2, [], {}, exec=f"PORT=none {self.service}"), r"\| .*(none|NaN)")
        self.assertRegex(notes.one(self.figures(), "run_failed")["why"], rf"service .*({USA}|{EUROPE}) .* 1\b")


class Workload(unittest.TestCase):
    def test_the_child_of_a_shell_gets_its_time_after_sigterm(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="tidemark-stacks-")))
        (folder / "user.py").write_text(VISIT + """import signal
signal.signal(signal.SIGTERM, lambda *_: exit(time.sleep(0.3) or "saved"))
visit("/about"), time.sleep(600)""")
        (folder / "s.json").write_text(json.dumps({
            "name": "s", "cluster": {"regions": [USA]}, "service": {"exec": SERVICE},
            "workload": {"exec": f"{sys.executable} user.py; true"}, "phases": [{"until": {"served": True}}]}))
        subprocess.run([TIDEMARK, "chaos", "run", "s.json", "-o", "out"], cwd=folder, capture_output=True,
                       timeout=DEADLINE)
        self.assertIn("saved", (folder / "out/exec.log").read_text())

    def test_an_answer_with_4xx_is_good_and_saved_apart(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="tidemark-stacks-")))
        (folder / "user.py").write_text("""import http.client, os
for status in 200, 399, 400, 404, 499:
    user = http.client.HTTPConnection(os.environ["TIDEMARK_SERVICE_URL"].split("/")[2])
    user.request("GET", f"/status/{status}"), user.getresponse().read()""")
        (folder / "s.json").write_text(json.dumps({
            "name": "s", "cluster": {"regions": [USA]}, "service": {"exec": SERVICE},
            "workload": {"exec": [sys.executable, "user.py"]}, "phases": [{"for": "60s"}],
            "expect": {"writes": 0, "user_outage": "0s", "user_error_rate": 0}}))
        for words in ("run", "s.json", "-o", "out"), ("recheck", "out", "-o", "again"):
            done = subprocess.run([TIDEMARK, "chaos", *words], cwd=folder, capture_output=True, timeout=DEADLINE)
            self.assertEqual(done.returncode, 0, done)
            *rows, _ = map(json.loads, (folder / words[-1] / "operations.ndjson").read_text().splitlines())
            self.assertEqual([(row["status"], row["outcome"]) for row in rows],
                             [(200, "ok"), (399, "ok"), (400, "rejected"), (404, "rejected"), (499, "rejected")])
            notes.one(notes.of_run(folder / words[-1]), "client_errors", count=3)


@unittest.skipUnless(Path(ROOT, "tests/live/programs/js/node_modules").is_dir(), "the SDK is not installed")
class Node(Python):
    service, counts_twice = shlex.join(["node", f"{ROOT}/tests/live/programs/js/service.mjs"]), True


if __name__ == "__main__":
    main()
