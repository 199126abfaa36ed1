#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""`tidemark explore` finds a bug, replays it, splits its search, and leaves nothing behind."""

import html
import json
import os
import shlex
import signal
import subprocess
import tempfile
import unittest
from pathlib import Path
from xml.etree import ElementTree
from xml.sax.saxutils import quoteattr

from lib.cluster import DEADLINE, EUROPE, TIDEMARK, USA, authorization, main, wait_until
from lib.processes import children_of, is_running

TABLE = {"TableName": "points", "BillingMode": "PAY_PER_REQUEST",
         "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}],
         "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}]}
ADD = json.dumps({"TableName": "points", "Key": {"id": {"S": "a"}}, "UpdateExpression": "ADD n :n",
                  "ExpressionAttributeValues": {":n": {"N": "1"}}, "ReturnValues": "ALL_NEW"})
# It adds 1, and tries again as an SDK does.
COUNTER = f"""add() {{ curl -sf --noproxy '*' -H 'Authorization: {authorization(USA)}' -H "amz-sdk-invocation-id: $$" \\
-H 'Content-Type: application/x-amz-json-1.0' -H 'X-Amz-Target: DynamoDB_20120810.UpdateItem' \\
-d '{ADD}' "$AWS_ENDPOINT_URL_DYNAMODB"; }}
(add || add) | grep -q '"1"' || {{ printf '\\033[31mcounted twice\\033[0m\\n'; exit 1; }}
"""
STORY = f"lost-answer@{USA}:UpdateItem:points:1"
EXPLORE = [TIDEMARK, "explore", "--regions", USA, "--tables", "points.json"]


class Command(unittest.TestCase):
    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.home / "tmp").mkdir()
        (self.home / "points.json").write_text(json.dumps(TABLE))
        (self.home / "the test.sh").write_text(COUNTER)
        self.place = {"cwd": self.home, "text": True, "env": {
            **os.environ, "TMPDIR": str(self.home / "tmp"), "PATH": f"{Path(TIDEMARK).parent}:{os.environ['PATH']}"}}

    def run_words(self, code, *words):
        done = subprocess.run(words, capture_output=True, timeout=DEADLINE, check=False, **self.place)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        self.assertEqual(os.listdir(self.home / "tmp"), [])
        return done.stdout + done.stderr

    def search(self, code, *options):
        return self.run_words(code, *EXPLORE, "--out", "out", *options, "--", "sh", "the test.sh")

    def report(self):
        return json.loads((self.home / "out/explore.json").read_text())

    def found(self):
        return [(finding["story"], finding["said"]) for finding in self.report()["findings"]]

    def test_the_printed_command_replays_a_finding(self):
        text = self.search(1, "--markdown", "out/summary.md")
        self.assertEqual(self.found(), [(STORY, "counted twice")])
        self.assertRegex((self.home / "out/summary.md").read_text(), r"\n- finding: .*counted twice")
        self.assertIn("counted twice", (self.home / self.report()["findings"][0]["output"]).read_text())
        self.assertRegex(text, r"(?m)^run 1, .* about \d+:\d\d left")
        self.assertEqual(sum(line.startswith("run ") for line in text.splitlines()), self.report()["runs"])
        for name in "report.html", "junit.xml":
            self.assertIn(STORY, (self.home / "out" / name).read_text())
        again = text.partition("again: ")[2].partition("\n")[0]
        self.assertRegex(self.run_words(1, "sh", "-c", again), r"\Acounted twice\n1 request, 1 run, 1 finding")

    def test_the_reports_have_no_value_of_a_variable(self):
        (self.home / "up.yaml").write_text("env: {TOKEN: the-5ecret}")
        (self.home / "the test.sh").write_text(COUNTER.replace("counted twice", "counted '$TOKEN'"))
        self.search(1, "--config", "up.yaml")
        self.assertEqual(self.found(), [(STORY, "counted $TOKEN")])
        for path in (self.home / "out").iterdir():
            self.assertNotIn("5ecret", path.read_text(), path)

    def test_jobs_and_shards_find_the_same(self):
        self.search(0, "--shard", "1/2", "--jobs", "2")
        self.assertIn("1 of 2 shards is missing", self.run_words(2, TIDEMARK, "merge", "out"))
        self.search(0, "--shard", "2/2")
        self.run_words(1, TIDEMARK, "merge", "out", "--write-accept", "accepted")
        self.assertEqual((self.home / "accepted").read_text(), self.report()["findings"][0]["id"] + " * [calls=1]\n")
        self.assertEqual((self.found(), self.report()["stories"]), ([(STORY, "counted twice")], 3))

    def test_a_crash_starts_the_program_again(self):
        self.search(1, "--faults", "crash")
        self.assertEqual(self.found(), [(STORY.replace("lost-answer", "crash"), "counted twice")])

    def test_the_check_decides_too(self):
        self.search(0, "--faults", "refused", "--check", 'test "$TIDEMARK_EXPLORE" = 1')
        self.assertIn("The check failed without a fault", self.search(3, "--check", "false"))

    def test_mistakes_are_refused(self):
        self.assertIn("lost-answer", self.search(2, "--faults", "lost"))
        self.assertIn("lost-answer", self.search(2, "--replay", STORY.replace("lost-answer", "lost")))
        self.assertIn("no such program", self.run_words(2, *EXPLORE, "--", "no-such-program"))
        self.assertEqual([path.name for path in self.home.iterdir() if path.is_dir()], ["tmp"])

    def test_a_file_of_results_names_the_tests(self):
        name = "adds <b>\u202e$(id) # 1"
        (self.home / "the test.sh").write_text(
            f"({COUNTER}) || failure='<failure message=\"twice &#x9b;\"/>'\n"
            f"printf '<testsuite><testcase name=%s>%s</testcase><testcase name=\"b\"/></testsuite>' "
            f"{shlex.quote(quoteattr(name))} \"$failure\" >results.xml")
        text = self.search(1, "--results", "results.xml")
        name = name.replace("\u202e", "\ufffd")
        self.assertEqual(self.report()["findings"][0]["tests"], [{"name": name, "said": "twice \ufffd"}])
        self.assertIn(name, ElementTree.parse(self.home / "out/junit.xml").find(".//failure").text)
        self.assertIn(f"<code>{html.escape(name)}</code>", (self.home / "out/report.html").read_text())
        (self.home / "accepted").write_text(text.partition("accept: ")[2].partition("\n")[0] + "\n- gone\n")
        text = self.search(0, "--results", "results.xml", "--accept", "accepted")
        self.assertRegex(text, "Accepted: 1 finding.*\nThis accepted line has matched nothing: - gone\n")

    def test_the_written_accept_file_keeps_its_comments_and_passes(self):
        cases = "".join(f"<testcase name='t{number}'>$failure</testcase>" for number in range(12))
        (self.home / "the test.sh").write_text(
            f"({COUNTER}) || failure='<failure/>'\necho \"<testsuite>{cases}</testsuite>\" >results.xml")
        before = b"\xef\xbb\xbf# ours\r\nlost-answer@all t3  # by design"
        (self.home / "accepted").write_bytes(before)
        options = "--results", "results.xml", "--write-accept", "accepted"
        self.assertIn("added 11 lines", self.search(1, *options))
        found = self.report()["findings"][0]["id"]
        self.search(0, *options)
        self.assertEqual((self.home / "accepted").read_bytes(),
                         before + b"\r\n" + "".join(f"{found} t{n}\r\n" for n in range(12) if n != 3).encode())
        (self.home / "accepted").write_text(full := "#" * (256 * 1024 - 10))
        self.assertIn("accepted is unchanged", self.search(2, *options))
        self.assertEqual((self.home / "accepted").read_text(), full)
        for wrong in ("--accept", "other"), ("--shard", "1/2"), ("--write-accept", "no/folder"):
            self.assertNotIn("run 1", self.search(2, *options, *wrong))

    def test_a_search_out_of_time_names_its_unmet_targets(self):
        text = self.search(3, "--time", "1ms")
        self.assertRegex(text, r"(?s)0 of 1 combination.*\(1 run.*raise --time:\n  lost-answer at UpdateItem on points")
        self.assertRegex(text, "\nrun 2, no fault: passed .*only confirming")
        self.assertEqual([self.report()["coverage"][name] for name in ("targets", "met", "excused")], [1, 0, 0])

    def test_wrong_files_are_refused_by_name(self):
        for why, script in (("broken in line 2", "echo '<testsuite>' >r"), ("more than 64 MiB", "truncate -s 1G r"),
                            ("not a regular file", "mkfifo r")):
            self.assertRegex(self.run_words(2, *EXPLORE, "--results", "r", "--", "sh", "-c", script),
                             f"--results r: .*{why}")
            (self.home / "r").unlink()
        self.assertIn("--accept points.json: line 1: ", self.search(2, "--accept", "points.json"))
        self.assertIn("wrote no file of results", self.search(1, "--results", "points.json"))

    def test_a_hazard_fails_a_strict_search(self):
        (self.home / "the test.sh").write_text(f"({COUNTER}) || true")
        self.assertIn("1 hazard", self.search(0))
        self.assertIn("accept: lost-answer@", self.search(1, "--strict"))

    def test_a_search_that_cannot_begin_says_why(self):
        self.assertIn("No story was tried", self.search(3, "--runs", "2"))
        self.assertIn("--port must be its port", self.run_words(3, *EXPLORE, "--", "false"))
        self.assertIn(f"give --regions {USA}", self.search(3, "--regions", EUROPE))

    def test_the_message_is_the_test_s_own(self):
        node = "require('assert').ok(false, 'four')"
        for said, *program in (("AssertionError: four", "/usr/bin/python3", "-c", "assert False, 'four'"),
                               ("AssertionError [ERR_ASSERTION]: four", "node", "-e", node),
                               ("four", "node", "-e", f"require('node:test')('t', () => {{ {node} }})"),
                               ("AssertionError: four", "sh", "-c", "printf '  1 failing\\n  1) a\\n       b:\\n"
                                "      AssertionError: four\\n      + expected - actual\\n      -0\\n'; exit 1"),
                               ("four", "sh", "-c", "printf '__ pytest __\\nE%11sfour\\nx.py:1: Error\\n'; exit 1"),
                               ("y\ny\nfour", "sh", "-c", "yes | head -c 2000000; echo four; exit 1")):
            with self.subTest(program):
                self.run_words(3, *EXPLORE, "--out", "out", "--", *program)
                self.assertRegex(self.report()["problem_said"], r"\A(AssertionError.*: |y\ny\n)?'?four'?\Z")
                self.assertIn(said, self.report()["problem_said"])
                self.assertLess((self.home / self.report()["problem_output"]).stat().st_size, 300_000)

    def test_a_signal_leaves_nothing(self):
        for number, code in (signal.SIGINT, 3), (signal.SIGTERM, 3), (signal.SIGKILL, -signal.SIGKILL):
            with self.subTest(number):
                mark = self.home / f"began-{number}"
                script = f"(setsid sleep 300 &); touch {mark.name}; sleep 300"
                with subprocess.Popen([*EXPLORE, "--", "sh", "-c", script], stdout=subprocess.PIPE,
                                      **self.place) as search:
                    self.addCleanup(search.kill)
                    wait_until("the program runs", mark.exists)
                    started = children_of(search.pid)
                    search.send_signal(number)
                    text = search.communicate(timeout=DEADLINE)[0]
                self.assertEqual((search.returncode, "Not tried: all stories" in text), (code, code == 3))
                wait_until("nothing is left",
                           lambda: not any(map(is_running, started)) and not os.listdir(self.home / "tmp"))


if __name__ == "__main__":
    main()
