#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The search for failures inside Jest, Vitest and pytest, with the packages as clients/helpers_test.py installs them.

The suites are runners/explore_cases.*. Some of their tests must fail, so this file reads the runners' reports."""

import functools
import json
import re
import shutil
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor
from xml.etree import ElementTree

from lib.cluster import BUILD, main
from lib.helper_packages import CLIENTS, LATE, PIP, RUNNERS, WORK, Project, needs_node, needs_python, packages

sys.path.insert(0, str(CLIENTS / "python"))
import tidemark  # noqa: E402

STORY = "lost-answer@us-east-1:UpdateItem:orders:1"
ID = "lost-answer@a15c9038a4e0"  # users' files hold such ids, so it must never change


class Cases:
    """What holds for each runner. A subclass has `install`, `command` and `failures_of`."""

    @classmethod
    @functools.cache
    def installed(cls):
        return cls.install(Project(cls.__name__))

    @classmethod
    def apart(cls, name):
        """A copy of the installed project, in which no suite has run."""
        project = Project(f"{cls.__name__}-{name}")
        shutil.copytree(cls.installed().folder.parent, project.folder.parent, symlinks=True, dirs_exist_ok=True)
        return project

    @classmethod
    def setUpClass(cls):
        cls.project = cls.apart("suite")
        cls.output = cls.project.run(*cls.command(cls.project, None), status=1)
        cls.failures = cls.failures_of(cls.project)

    def test_only_the_tests_with_a_bug_fail(self):
        self.assertEqual(set(self.failures), self.FAILING, self.failures)
        self.project.wait_clean()

    def test_a_finding_has_its_story_message_remedy_and_replay(self):
        for name in self.BUG, self.REPLAY:
            for part in "carried out twice", "The test said: ", "not safe to repeat", self.AGAIN:
                self.assertIn(part, self.failures[name])
            self.assertNotIn("--replay", self.failures[name])
        self.assertIn(" 1 run, 1 finding", self.failures[self.REPLAY])

    def test_the_files(self):
        [folder] = [file.parent for file in self.project.folder.glob("found/**/explore.json")
                    if json.loads(file.read_text())["findings"]]
        self.assertIn(STORY, (folder / "report.html").read_text())
        self.assertEqual(len(ElementTree.parse(folder / "junit.xml").findall(".//failure")), 1)
        self.assertIn(f"report: {folder}/report.html", self.failures[self.BUG])

    def test_a_test_that_passes_still_tells_its_hazards(self):
        self.assertIn("Hazards that no assertion noticed", self.output)

    def test_under_the_command(self):
        """The runner is one run of a search, with the variables that `tidemark explore` gives it."""
        project = self.apart("command")
        with tidemark.start(regions=["us-east-1", "eu-west-1"], programs=BUILD) as cluster:
            cluster.request("POST", "/v1/explore", {"replay": STORY})
            cluster.request("POST", "/v1/explore/next")
            project.run(*self.command(project, "command"), status=1, TIDEMARK_EXPLORE="1", **cluster.env)
            cluster.request("POST", "/v1/explore/result", {"end": "failed"})
            report = cluster.request("GET", "/v1/explore")
        self.assertEqual(([each["story"] for each in report["findings"]], report["points"]), ([STORY], 1))
        self.assertIn((project.folder / "pids").read_text(), ("undefined\n", "None\n"))
        self.assertEqual(len(self.failures_of(project)), 1)


class JavaScript(Cases):
    BUG, REPLAY, AGAIN = "fails: bug", "fails: replay", f"again: add the option {{ replay: '{STORY}' }}"
    FAILING = {BUG, REPLAY, "fails: default timeout"}

    @classmethod
    def install(cls, project):
        shutil.copy(RUNNERS / "explore_cases.js", project.folder)
        (project.folder / cls.FILE).write_text(cls.SUITE)
        return project.with_npm(packages()["npm"])

    @classmethod
    def command(cls, project, apart):
        return *cls.RUNNER, "--outputFile=results.json", cls.FILE, "-t", f"apart: {apart}" if apart else "^(?!.*apart)"

    @staticmethod
    def failures_of(project):
        [suite] = json.loads((project.folder / "results.json").read_text())["testResults"]
        return {test["title"]: "\n".join(test["failureMessages"]) for test in suite["assertionResults"]
                if test["status"] == "failed"}

    def test_the_search_ends_before_the_default_timeout(self):
        """On a loaded machine the runner may come first."""
        self.assertRegex(self.failures["fails: default timeout"],
                         "needs more than the test's timeout of 5000 ms|Exceeded timeout|STACK_TRACE_ERROR|timed out")

    def test_only_the_first_run_writes_snapshots(self):
        project = self.apart("snapshot")
        for inline in "No fault was tried. Run the test again.", self.AGAIN:
            project.run(*self.command(project, "snapshot"), "-u", status=1)
            failures = self.failures_of(project)
            self.assertEqual(list(failures), ["apart: snapshot inline"], failures)
            self.assertIn(inline, failures["apart: snapshot inline"])
            stored = (project.folder / f"__snapshots__/{self.FILE}.snap").read_text()
            self.assertEqual(re.findall('`"(.*)"`', stored), ["before", "3", "after"])
            self.assertIn('InlineSnapshot(`"3"`)', (project.folder / "explore_cases.js").read_text())

    def test_untried_stories_are_told(self):
        self.assertIn("1 more case was skipped", self.output)


@needs_node
class Jest(JavaScript, unittest.TestCase):
    FILE, SUITE = "explore.test.js", "require('./explore_cases.js')(globalThis);"
    RUNNER = RUNNERS / "node_modules/.bin/jest", f"--cacheDirectory={WORK}/jest-cache", "--json"


@needs_node
class Vitest(JavaScript, unittest.TestCase):
    FILE, FAILING = "explore.test.mjs", JavaScript.FAILING | {"fails: later skip"}
    SUITE = """import * as vitest from 'vitest';
import { start } from 'tidemark';
import cases from './explore_cases.js';
const { explore, bug } = cases(vitest);
vitest.test('fails: later skip', (context) => explore(() => bug().catch(() => context.skip())), 600_000);
vitest.test('skips', async (context) => {
  const cluster = await start();
  await cluster.explore(() => context.skip()).finally(() => cluster.stop());
}, 600_000);"""
    RUNNER = RUNNERS / "node_modules/.bin/vitest", "run", "--no-cache", "--reporter=default", "--reporter=json"

    def test_a_skip_under_a_fault_names_its_story(self):
        self.assertRegex(self.failures["fails: later skip"], r'story "lost-answer@.*"\) was skipped')


@needs_python
class Pytest(Cases, unittest.TestCase):
    BUG, REPLAY, AGAIN = "test_write[add]", "test_replay", f'again: add the argument replay="{STORY}"'
    FAILING = {BUG, REPLAY, "test_check", "test_own_error", "test_no_request", "test_misspelt", "test_unittest",
               "test_skip_under_a_fault"}

    @classmethod
    def install(cls, project):
        shutil.copy(RUNNERS / "explore_cases.py", project.folder)
        (project.folder / "accepted.txt").write_text(f"{ID} explore_cases.py::test_accepted  # by design\n")
        project.with_venv().run(project.python, *PIP, packages()["wheel"])
        return project

    @classmethod
    def command(cls, project, apart):
        return (project.python, "-m", "pytest", "-p", "no:cacheprovider", "--strict-markers", "--junitxml=results.xml",
                *LATE, "explore_cases.py", *(("-k", f"apart_{apart}") if apart else ("-k", "not apart", "-n", "2")))

    @staticmethod
    def failures_of(project):
        cases = ElementTree.parse(project.folder / "results.xml").iter("testcase")
        return {case.get("name"): failure.text for case in cases
                for failure in (*case.iter("failure"), *case.iter("error"))}

    def test_each_test_is_reported_once(self):
        self.assertRegex(self.output, r"= 8 failed, 8 passed, 2 skipped, 1 xfailed, \d+ warnings? in")

    def test_what_each_failure_says(self):
        for name, part in ((self.BUG, "(?s)assert 6 == 3.*direct cause"), ("test_check", "The check said: "),
                           ("test_own_error", r"KeyError\Z"), ("test_no_request", "sent no request"),
                           ("test_misspelt", "takes only"), ("test_unittest", "1 finding"),
                           ("test_skip_under_a_fault", "was skipped, so the search is incomplete")):
            self.assertRegex(self.failures[name], part)
        self.assertNotIn("pluggy", self.failures[self.BUG])
        self.assertIn("saw 6 points", self.output)
        self.assertNotIn("saw 3 points", self.output)

    def test_each_run_has_its_teardown(self):
        self.assertEqual((self.project.folder / "teardowns").read_text(), "." * 5)

    def test_an_interrupt_ends_the_session(self):
        project = self.apart("interrupt")
        self.assertIn("KeyboardInterrupt", project.run(*self.command(project, "interrupt"), status=2))
        self.assertEqual((project.folder / "teardowns").read_text(), "." * 3)
        project.wait_clean()

    def test_workers_are_refused_under_the_command(self):
        output = self.project.run(*self.command(self.project, None), status=4, TIDEMARK_EXPLORE="1")
        self.assertIn("workers would share one cluster", output)


@needs_node
@needs_python
class Hangs(unittest.TestCase):
    def test_a_run_that_hangs_ends_the_search(self):
        jest, pytest = Jest.apart("hang"), Pytest.apart("hang")
        with ThreadPoolExecutor() as pool:  # each waits for 30 s
            passing = pool.submit(jest.run, *Jest.command(jest, "hang"))
            output = pytest.run(*Pytest.command(pytest, "hang"), status=1)
        self.assertRegex(output, r"(?s)time.sleep\(600\).*Run 3 did not end within .* replay=\"lost-answer@all\"")
        self.assertEqual((pytest.folder / "teardowns").read_text(), "." * 3)
        self.assertRegex(passing.result(), r"Tests: .* 1 passed")


if __name__ == "__main__":
    main()
