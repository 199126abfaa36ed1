#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""`tidemark explore` on the projects of programs/projects/, which know nothing of it, under Go, Maven and Gradle.

Gradle's runs cost most, so it only replays one wide story unless TIDEMARK_EXPLORE_ROUNDS is set."""

import json
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from lib.cluster import DEADLINE, PROGRAMS, TIDEMARK, main
from lib.inheritance import ENVIRONMENT
from lib.sdk_examples import INSTALLED, QUICK_JVM

FULL = "TIDEMARK_EXPLORE_ROUNDS" in os.environ
CHEAP = {"JAVA_TOOL_OPTIONS": f"{os.environ.get('JAVA_TOOL_OPTIONS', '')} {QUICK_JVM}"}


class Project:
    """A subclass has FOLDER, PROGRAM, the failing test for each kind in BUGS, and a failure's MESSAGE and OUTPUT."""

    maxDiff = None

    @classmethod
    def setUpClass(cls):
        """Builds the project once, with access to its registry. Without an endpoint, its tests skip themselves."""
        cls.home = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="tidemark project ")))
        shutil.copytree(Path(PROGRAMS, "projects", cls.FOLDER), cls.home, dirs_exist_ok=True)
        variables = {name: value for name, value in ENVIRONMENT.items() if not name.startswith("AWS_")}
        variables["GRADLE_OPTS"] = variables.get("GRADLE_OPTS", "") + " -Dorg.gradle.daemon=false"
        cls.run_program(0, cls.PROGRAM, variables)

    @classmethod
    def run_program(cls, status, words, variables):
        done = subprocess.run(words, cwd=cls.home, env={**variables, **CHEAP}, text=True, check=False,
                              stdin=subprocess.DEVNULL, capture_output=True, timeout=30 * DEADLINE)
        if done.returncode != status:
            raise AssertionError(f"exit status {done.returncode}\n{done.stdout}{done.stderr}")
        return done.stdout

    def budget(self):
        """Allows the two runs without a fault, and one wide story for each bug."""
        return "--faults", ",".join(self.BUGS), "--runs", str(2 + len(self.BUGS))

    def search(self, status, *program, **variables):
        self.text = self.run_program(status, [
            TIDEMARK, "explore", "--tables", Path(PROGRAMS, "explore/tables.yaml"), "--out", "out", "--time", "30m",
            *self.budget(), "--", *(program or self.PROGRAM)], {**os.environ, **variables})
        return json.loads((self.home / "out/explore.json").read_text())

    def test_the_bugs_are_found_by_their_tests(self):
        findings = self.search(1)["findings"]
        self.assertEqual(sorted((each["kind"], *(test["name"] for test in each["tests"])) for each in findings),
                         sorted(self.BUGS.items()), self.text)
        self.assertIn(self.MESSAGE, self.text)
        self.assertIn(self.OUTPUT, "".join(file.read_text() for file in self.home.glob("out/**/*.log")))

    def test_the_fixed_twin_has_no_finding(self):
        report = self.search(0, SHOP_FIXED="1")
        self.assertEqual((report["findings"], report["unsteady"], report["failing"]), ([], [], []), self.text)
        self.assertRegex(self.text, r"(?m)^[1-9]\d* requests")


class Go(Project, unittest.TestCase):
    FOLDER, PROGRAM = "go", ("go", "test", "./...")
    BUGS = {"lost-answer": "example.com/shop/points > TestWelcome/gives_ten",
            **dict.fromkeys(("unprocessed", "short-page"), "example.com/shop/stock > TestCountsAll")}
    MESSAGE, OUTPUT = "got 20 points", "\n--- FAIL: TestWelcome/gives_ten"

    def budget(self):
        """Allows all kinds of fault."""
        return "--runs", "12"

    def test_the_cache_behind_a_wrapper_is_named(self):
        """The tests skip themselves, and the second command takes that result from the cache."""
        report = self.search(3, "sh", "-c", "unset AWS_ENDPOINT_URL_DYNAMODB; go test ./... && go test ./...")
        self.assertRegex("\n".join(report["notes"]), r"\(cached\).*-count=1")


class Java(Project):
    FOLDER, MESSAGE = "java", "expected: <10> but was: <20>"
    BUGS = {"lost-answer": "shop.PointsTest > givesTen",
            **dict.fromkeys(("unprocessed", "short-page"), "shop.StockTest > countsAll")}


class Maven(Java, unittest.TestCase):
    PROGRAM, OUTPUT = ("mvn", "test"), "PointsTest.givesTen"


class Gradle(Java, unittest.TestCase):
    PROGRAM, OUTPUT = ("gradle", "test"), "givesTen() FAILED"
    BUGS = {kind: f"{test}()" for kind, test in Java.BUGS.items() if FULL or kind == "lost-answer"}

    def budget(self):
        return super().budget() if FULL else ("--replay", "lost-answer@all")


class Moto(unittest.TestCase):
    def test_the_guides_lines_send_only_dynamodb_to_the_search(self):
        for status, kind, text in (0, "refused", "2 requests"), (1, "lost-answer", "counted twice"):
            done = subprocess.run(
                [TIDEMARK, "explore", "--replay", f"{kind}@us-east-1:UpdateItem:visits:2", "--",
                 INSTALLED / "moto/bin/python", Path(PROGRAMS, "gate/on_moto.py")], text=True, capture_output=True,
                cwd=self.enterContext(tempfile.TemporaryDirectory()), timeout=10 * DEADLINE, check=False)
            self.assertEqual((done.returncode, text in done.stdout), (status, True), done.stdout + done.stderr)


if __name__ == "__main__":
    main()
