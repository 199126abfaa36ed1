#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""`tidemark explore` on the suites of runners/suite/, which know nothing of it, under four real runners.

By default Mocha's suite, which starts fastest, is searched whole. The other runners meet one wide story. With
TIDEMARK_EXPLORE_ROUNDS=N all four are searched whole with their default timeouts, and each story is replayed N times.
The search with the accepted findings is then made N times too.
"""

import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from lib.cluster import DEADLINE, PROGRAMS, TIDEMARK, USA, main
from lib.processes import free_ports

RUNNERS = Path(PROGRAMS, "runners")
FULL = "TIDEMARK_EXPLORE_ROUNDS" in os.environ
ROUNDS = int(os.environ.get("TIDEMARK_EXPLORE_ROUNDS", "1"))


class Suite:
    """A subclass has BUGS, which gives each bug its kind and its test. FOURTH has the kind and shape of the first."""

    WHOLE, BROKEN, maxDiff = FULL, None, None

    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="tidemark suite ")))
        shutil.copytree(RUNNERS / "suite", self.home, dirs_exist_ok=True)
        self.options, self.variables = ["--regions", USA], {"SHOP_BROKEN": "1"} if self.BROKEN else {}

    def explore(self, status, bugs, *words):
        done = subprocess.run([TIDEMARK, "explore", "--out", "out", *words], cwd=self.home, text=True, check=False,
                              env={**os.environ, **self.variables, "BUGS": ",".join(bugs)},
                              stdin=subprocess.DEVNULL, capture_output=True, timeout=20 * DEADLINE)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        self.text, self.progress = done.stdout, done.stderr
        return json.loads((self.home / "out/explore.json").read_text())

    def search(self, status, bugs, *options, runs=40):
        """Wide stories are the first six runs, and a failure is followed beyond the budget."""
        budget = ("--runs", str(runs if FULL else 6)) if self.WHOLE else ("--replay", "lost-answer@all")
        report = self.explore(status, bugs, *self.options, *budget, *options, "--", *self.PROGRAM)
        self.assertEqual(report["unsteady"], [], self.text)
        print(f"{type(self).__name__}, {len(bugs)} bugs: {self.text.splitlines()[0]}", *report["notes"], flush=True)
        return report

    def assert_finds(self, report, bugs):
        self.assertEqual(sorted((finding["kind"], *(test["name"] for test in finding["tests"]))
                                for finding in report["findings"]), sorted(bugs.values()), self.text)

    def test_bugs_are_found_replayed_and_accepted(self):
        bugs = self.BUGS if self.WHOLE else dict(list(self.BUGS.items())[:1])
        report = self.search(1, bugs, "--write-accept", "accepted")
        self.assert_finds(report, bugs)
        self.assertEqual([test["name"] for test in report["failing"]], [self.BROKEN] if self.BROKEN else [])
        first, = (finding for finding in report["findings"] if finding["kind"] == "lost-answer")
        self.assertRegex(first["said"], self.SAID)
        if not self.WHOLE:
            return
        self.assertRegex(self.progress, r"no fault in \S+\.(js|py): passed")
        for finding in report["findings"]:
            for _ in range(ROUNDS):
                again, = self.explore(1, bugs, *finding["again"][2:])["findings"]
                self.assertEqual((again["id"], again["tests"][0]["name"]), (finding["id"], finding["tests"][0]["name"]))
        for _ in range(ROUNDS):
            self.assertEqual(self.search(0, bugs, "--accept", "accepted")["accept_unmatched"], [])
        later = self.search(1, {**bugs, **self.FOURTH}, "--accept", "accepted", runs=6)
        self.assert_finds(later, self.FOURTH)
        self.assertEqual(later["findings"][0]["id"], first["id"])

    def test_the_mended_twin_has_no_finding(self):
        self.variables.pop("SHOP_BROKEN", None)
        report = self.search(0, {})
        self.assertEqual((report["findings"], report["wide"] >= 3), ([], self.WHOLE))
        self.assertEqual([hazard["text"] for hazard in report["hazards"] if hazard["kind"] != "stale-read"], [])
        self.assertEqual([note for note in report["notes"] if "together" in note or "time out" in note], [])


@unittest.skipUnless(shutil.which("npm") and (RUNNERS / "node_modules/mocha").is_dir(),
                     "node or the runners are not installed (npm ci in tests/live/programs/runners)")
class JavaScript(Suite):
    PROGRAM, SAID = ("npm", "test"), r"\b[456]0\b|It passed only on a repeat"
    BUGS = {"credit": ("lost-answer", "points.test.js > points add up"),
            "importStock": ("unprocessed", "stock.test.js > stock is imported whole"),
            "recentOrders": ("short-page", "orders.test.js > orders are all among the recent ones")}
    FOURTH = {"refund": ("lost-answer", "points.test.js > points go back with a refund")}

    def setUp(self):
        super().setUp()
        (self.home / "node_modules").symlink_to(RUNNERS / "node_modules")
        (self.home / "repeat.js").write_text("jest.retryTimes(1);")
        (self.home / "package.json").write_text(json.dumps({
            "scripts": {"test": self.SCRIPT if FULL else f"{self.SCRIPT} {self.PATIENCE}={DEADLINE * 1000:.0f}"},
            "jest": {"setupFilesAfterEnv": ["./repeat.js"], "cacheDirectory": "cache", "transform": {}}}))


class Jest(JavaScript, unittest.TestCase):
    """It starts with the files that have failed last, and repeats a failed test."""
    SCRIPT, PATIENCE = "jest --runInBand", "--testTimeout"


class Vitest(JavaScript, unittest.TestCase):
    SCRIPT = "vitest run --no-cache --globals --retry=1 --maxWorkers=3 --sequence.shuffle.files"
    PATIENCE, BROKEN = "--testTimeout", 'points.test.js > points expire <after> a year # or "so"'


class Mocha(JavaScript, unittest.TestCase):
    WHOLE, SCRIPT, PATIENCE = True, "mocha '*.test.js'", "--timeout"

    def setUp(self):
        super().setUp()
        self.variables["SHOP_PORT"] = str(free_ports(1))
        self.options += ["--port", self.variables["SHOP_PORT"]]


class Pytest(Suite, unittest.TestCase):
    PROGRAM = sys.executable, "-m", "pytest", "-p", "no:cacheprovider", *(("-n", "3") if FULL else ())
    BUGS = {"gift": ("lost-answer", "test_library > test_a_gift_adds_copies"),
            "look_up": ("unprocessed", "test_library > test_books_are_looked_up_together"),
            "reserve": ("stale-read", "test_library > test_a_new_book_can_be_reserved")}
    FOURTH = {"loss": ("lost-answer", "test_library > test_a_loss_takes_a_copy")}
    BROKEN, SAID = "test_library > test_fines", r"Decimal\('4'\) == 2"


if __name__ == "__main__":
    main()
