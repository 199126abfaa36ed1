#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Searches programs as their authors would: services with one bug each and their mended twins (explore/), a correct
service, and ordinary tests on libraries (libraries/explore/).

By default a service meets only the kind that shows its bug, and the other searches have a small budget. With
TIDEMARK_EXPLORE_ROUNDS=N, every service meets all kinds, each story is replayed N times, and the correct service is
searched N times in full."""

import contextlib
import json
import os
import shlex
import shutil
import subprocess
import sys
import tempfile
import unittest

import boto3

from lib.cluster import DEADLINE, EUROPE, PROGRAMS, TIDEMARK, USA, Client, ClusterTest, main
from programs.explore import warehouse

HERE = PROGRAMS
TABLES = os.path.join(HERE, "explore", "tables.yaml")
FULL = "TIDEMARK_EXPLORE_ROUNDS" in os.environ
# It lacks failed-after-write, because the twins rightly give up after status 500.
ALL_KINDS = "requests,regions,replication,conflict,late-write,crash,empty-page"
ROUNDS = int(os.environ.get("TIDEMARK_EXPLORE_ROUNDS", "1"))
HAS_LIBRARIES = shutil.which("node") and os.path.isdir(os.path.join(HERE, "libraries", "node_modules"))

# The program; the story of its bug, with what the search and the program's test say about it.
SERVICES = {
    "lost_answer.py": ("lost-answer@us-east-1:UpdateItem:shop:1", "carried out twice", "has 60 points"),
    "refused.py": ("refused@us-east-1:GetItem:shop:1", "throttled", "ConsumedCapacity"),
    "unprocessed.py": ("unprocessed@us-east-1:BatchWriteItem:shop:1", "UnprocessedItems", "1 of 3 prices"),
    "short_page.mjs": ("short-page@us-east-1:Query:shop:1", "LastEvaluatedKey", "an open invoice"),
    "stale_read.py": ("stale-read@us-east-1:GetItem:shop:1", "ConsistentRead", "session is unknown"),
    "conflict.mjs": ("conflict@us-east-1:TransactWriteItems:shop:1", "conflict", "a free seat"),
    "region_outage.mjs": ("region-outage@us-east-1:PutItem:books:2:w1", "had not replicated", "has 2 orders"),
    "region_loss.mjs": ("region-loss@us-east-1:PutItem:books:2:w1", "with its disk", "without a text"),
    "torn_transaction.mjs": ("torn-transaction@us-east-1:TransactWriteItems:books:1:p1", '"bob"', "the money"),
    "late_write.py": ("late-write@us-east-1:PutItem:shop:1", "after PutItem no. 2", "only shipped"),
    "crash.py": ("crash@us-east-1:PutItem:shop:1", "started again", "no invoice"),
}
CHECKED = ("region_outage.mjs", "region_loss.mjs")  # their bugs show only in the data, once the Regions agree

# All that a search finds. The first story of each is a failure within the library, which no caller has asked for.
LIBRARIES = {
    "electrodb": ("The conditional request failed", [
        "lost-answer@us-east-1:PutItem:#1:1",  # create() refuses its own item
        "lost-answer@us-east-1:UpdateItem:#1:1",  # add() counts twice
        "stale-read@us-east-1:GetItem:#1:1",
        "unprocessed@us-east-1:BatchWriteItem:#1:1",  # put([...]) returns the rest, and throws nothing
        "short-page@us-east-1:Query:#1:1",  # go() reads one page
        "stale-read@us-east-1:Query:#1:1"]),
    "dynamoose": ("The conditional request failed", [
        "lost-answer@us-east-1:PutItem:#1:1",  # create() refuses its own item
        "lost-answer@us-east-1:UpdateItem:#1:1",  # $ADD appends twice
        "stale-read@us-east-1:GetItem:#1:1",
        "unprocessed@us-east-1:BatchWriteItem:#1:1",  # batchPut() returns the rest, and throws nothing
        "stale-read@us-east-1:Query:#1:1"]),
    "powertools": ("already an execution in progress", [
        "lost-answer@us-east-1:PutItem:#1:1"]),  # it takes its own record for another delivery's, and runs none
}


def stories(findings):
    return [finding["story"] for finding in findings]


class Programs(unittest.TestCase):
    """Each search is the command `tidemark explore`."""

    maxDiff = None

    def tidemark(self, words, status):
        """Runs the command in a new directory, and returns its report."""
        with tempfile.TemporaryDirectory(prefix="tidemark-explore-") as home:
            done = subprocess.run([TIDEMARK, "explore", "--out", "out", *words], cwd=home, text=True, check=False,
                                  stdin=subprocess.DEVNULL, capture_output=True, timeout=20 * DEADLINE)
            self.assertEqual(done.returncode, status, done.stdout + done.stderr)
            with open(os.path.join(home, "out", "explore.json"), encoding="utf-8") as file:
                return json.load(file)

    def search(self, words, status):
        report = self.tidemark(words, status)
        self.assertEqual((report["untried"], report["unsteady"]), (0, []))
        return report

    def service(self, name):
        story, told, said = SERVICES[name]
        kind = story.partition("@")[0]
        program = ["node"] if name.endswith(".mjs") else [sys.executable, "-B"]
        program.append(os.path.join(HERE, "explore", name))
        options = ["--tables", TABLES, "--faults", ALL_KINDS if FULL else kind]
        if name in CHECKED:
            options += ["--check", shlex.join([*program, "--check"])]

        findings = self.search([*options, "--", *program], 1)["findings"]
        self.assertEqual(stories(findings), [story])
        finding, = findings
        self.assertEqual((finding["kind"], finding["end"]), (kind, "check_failed" if name in CHECKED else "failed"))
        self.assertIn(told, f"{finding['text']} {finding['remedy']}")
        self.assertIn(said, finding["said"])
        self.assertEqual(finding["again"][:2], ["tidemark", "explore"])
        for _ in range(ROUNDS):
            self.assertIn(said, self.tidemark(finding["again"][2:], 1)["findings"][0]["said"])

        twin = self.search([*options, "--", *program, "--mended"], 0)
        self.assertEqual(twin["findings"], [])
        self.assertEqual(twin["stories"] == 0, kind == "stale-read" and not FULL, "a consistent read has no such story")

    def library(self, name):
        said, expected = LIBRARIES[name]
        program = ["--", "node", os.path.join(HERE, "libraries", "explore", f"{name}.mjs")]
        if FULL:
            findings = self.search(program, 1)["findings"]
        else:
            findings = self.tidemark(["--replay", expected[0], *program], 1)["findings"]
        self.assertEqual(stories(findings), expected if FULL else expected[:1])
        self.assertIn("got ConditionalCheckFailedException", findings[0]["text"])
        self.assertIn(said, findings[0]["said"])


def add_test(method, name):
    def test(self):
        if not name.endswith(".py") and not HAS_LIBRARIES:
            self.skipTest("node or the libraries are not installed (npm ci in tests/live/programs/libraries)")
        method(self, name)
    setattr(Programs, f"test_{method.__name__}_{name.partition('.')[0]}", test)


for service in SERVICES:
    add_test(Programs.service, service)
for library in LIBRARIES:
    add_test(Programs.library, library)


@contextlib.contextmanager
def busy_loop():
    """It ends by itself if this process is killed."""
    loop = subprocess.Popen([sys.executable, "-c", f"import os\nwhile os.getppid() == {os.getpid()}: pass"])
    try:
        yield
    finally:
        loop.kill()
        loop.wait()


class CorrectService(ClusterTest):
    """The searches loop over the routes in this process, since a start of boto3 takes longer than 50 calls."""

    regions, options = (USA, EUROPE), ("--tables", TABLES)

    def route(self, method, path="", **body):
        with contextlib.closing(Client(None, self.cluster.control_port)) as control:
            status, _, content = control.http(method, f"/v1/explore{path}", json.dumps(body) if body else b"",
                                              {"Content-Type": "application/json"})
        self.assertEqual(status, 200, content)
        return json.loads(content)

    def search(self, test):
        dynamodb = boto3.resource("dynamodb", region_name=USA, endpoint_url=self.cluster.endpoint(),
                                  aws_access_key_id="AKIDEXAMPLE", aws_secret_access_key="secret")
        self.route("POST", faults=["requests", "conflict"], runs=1000 if FULL else 20)
        while not self.route("POST", "/next")["done"]:
            try:
                test(dynamodb)
            except Exception as error:
                self.route("POST", "/result", end="failed", message=repr(error))
            else:
                self.route("POST", "/result", end="passed")
        report = self.route("GET")
        self.route("DELETE")
        self.assertEqual((report["problem"], report["findings"], report["unsteady"]), (None, [], []))
        self.assertEqual(report["untried"], 0 if FULL else report["stories"] - 18)
        print(f"{test.__name__}: {report['points']} calls, {report['runs']} runs", flush=True)
        return report

    def test_it_has_no_finding_also_beside_a_busy_loop(self):
        for number in range(ROUNDS):
            with contextlib.nullcontext() if number % 2 else busy_loop():
                self.assertEqual(self.search(warehouse.test_in_turn)["points"], 53)

    def test_drawn_names_and_parallel_calls_give_no_finding(self):
        for _ in range(max(1, ROUNDS // 4)):
            self.assertEqual(self.search(warehouse.test_drawn_and_parallel)["points"], 32)


if __name__ == "__main__":
    main()
