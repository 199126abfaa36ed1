#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Runs docs/examples/tenants in Vitest, in pytest and as a scenario: as it is, and with bugs planted in a copy.
Also follows the tutorial, which is built on that example, and runs the JavaScript of the guides."""

import functools
import re
import shutil
import unittest
from pathlib import Path

import yaml

from lib import notes
from lib.cluster import EUROPE, ROOT, TIDEMARK, USA, main
from lib.helper_packages import PIP, RUNNERS, Project, needs_node, needs_python, packages
from lib.manual import blocks
from lib.processes import free_ports

EXAMPLE = Path(ROOT, "docs/examples/tenants")

# Each edit is a file, a text in it, and the replacement.
LONG_SETTLE = "cluster.yaml", "settle: 0s", "settle: 10m"  # outlasts the test, also on a busy machine
# This delay outlasts the time from fence to switch, also on a busy machine.
SLOW_LINK = "cluster.yaml", "realistic: true", "links: {default: {rtt: 20ms}, us-east-1<->eu-west-1: {rtt: 2s}}"
NO_MOVE = "router.mjs", "this.#homes[tenant] = to;", ";"
NO_FAILBACK = "router.mjs", "return;", "this.#homes[tenant] = region; return;"
ONE_REGION = "router.mjs", "[this.#homes[tenant], ", f"['{USA}', "
NO_DRAIN = "evacuate.mjs", "await Promise.all(tenants.map(drain));", ""
TIDEMARK_DRAINS = "evacuate.mjs", ", now: true", ""


def rules(*texts):
    return "cluster.yaml", "map: {tenant: tenants.csv}", f"rules: {list(texts)}"


@functools.cache
def installed():
    return Project("tenants", EXAMPLE).with_npm(packages()["npm"])


def planted(*edits):
    """Returns the project, with these edits and no earlier ones."""
    project = installed()
    shutil.copytree(EXAMPLE, project.folder, dirs_exist_ok=True)
    for name, old, new in edits:
        text = (project.folder / name).read_text()
        assert text.count(old) == 1, f"{name} must have {old!r} once"
        (project.folder / name).write_text(text.replace(old, new))
    return project


class Suite:
    def fails(self, test, edits, message):
        output = planted(*edits).run(*self.command, self.select, test, status=1)
        self.assertRegex(output, f"TidemarkError: routed is {message}")

    def test_the_correct_service(self):
        self.assertIn(" 5 passed", planted().run(*self.command))

    def test_an_ignored_evacuation(self):
        self.fails("evacuation", [NO_MOVE, LONG_SETTLE], "unknown: .*the old one.*settleMs: 0")

    def test_no_failback(self):
        self.fails("failback", [NO_FAILBACK, LONG_SETTLE], f"unknown: After {USA} was back.*settleMs: 0")

    def test_a_typo_in_a_pattern(self):
        typo = rules(f"tenant=acme:{USA}", f"tenant=bolt:{USA}", f"tenant=ceilo:{EUROPE}")
        self.fails("home", [ONE_REGION, typo], "unknown: 1 write .*matched no .*tenant=ceilo")

    def test_a_wrong_attribute_before_a_default(self):
        self.fails("home", [ONE_REGION, rules(f"Tenant=cielo:{EUROPE}", USA)], "unknown: No write matched .*Tenant=")

    def test_a_drain_that_is_left_to_tidemark(self):
        self.fails("evacuation", [NO_DRAIN, TIDEMARK_DRAINS], "unknown: .*`--now`")

    def test_no_drain(self):
        self.fails("evacuation", [NO_DRAIN, SLOW_LINK], r"false: \d+ writes? .* reached ")


@needs_node
class Vitest(Suite, unittest.TestCase):
    command, select = (RUNNERS / "node_modules/.bin/vitest", "run", "--no-cache"), "-t"


@needs_node
@needs_python
class Pytest(Suite, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        project = installed().with_venv()
        project.run(project.python, *PIP, packages()["wheel"])
        cls.command, cls.select = (project.python, "-m", "pytest", "-p", "no:cacheprovider"), "-k"


@needs_node
class Scenario(unittest.TestCase):
    def report(self, *edits, status):
        project = planted(*edits)
        project.run(TIDEMARK, "chaos", "run", "evacuation.yaml", "--out", "out", status=status, PORT=str(free_ports(1)))
        return notes.of_run(project.folder / "out")

    def test_the_runbook(self):
        report = self.report(status=0)
        self.assertEqual([notes.limit(report, key)["code"] for key in ("routed", "missing")], ["limit_kept"] * 2)

    def test_no_drain(self):
        report = self.report(NO_DRAIN, SLOW_LINK, status=1)
        self.assertEqual([notes.limit(report, key)["code"] for key in ("routed", "missing")], ["limit_broken"] * 2)
        notes.one(report, "routing_late", to=EUROPE)
        self.assertRegex(notes.one(report, "overwritten_items")["text"], "acme|bolt")


def without_figures(text):
    """Replaces the failover time and each number above 0 with N. They differ from run to run."""
    return re.sub(r"(?<=Failover ).*?(?=\. Lost)|[1-9]\d*", "N", text)


@needs_node
class Tutorial(unittest.TestCase):
    def run_as_shown(self, project, text, status):
        """Runs a console block's command, and compares the output. `...` stands for any text."""
        command, _, shown = text.removeprefix("$ ").partition("\n")
        pattern = ".*".join(re.escape(part.strip()) for part in without_figures(shown).split("..."))
        self.assertRegex(without_figures(project.run("sh", "-c", command, status=status)), f"(?s){pattern}")

    def edit_as_shown(self, project, diff):
        head, *lines = diff.splitlines(keepends=True)
        file = project.folder / head.split()[1]
        old, new = ("".join(line[1:] for line in lines if line[0] != other) for other in "+-")
        self.assertEqual(file.read_text().count(old), 1, diff)
        file.write_text(file.read_text().replace(old, new))

    def test_each_part_fails_until_its_fix(self):
        project = planted()
        plant, *parts, workflow = (block.text for block in blocks(Path(ROOT, "docs/start/tutorial.md"))
                                   if "tested by" in block.marks)
        self.run_as_shown(project, plant, status=0)
        for failing, fix, passing in zip(parts[::3], parts[1::3], parts[2::3], strict=True):
            self.run_as_shown(project, failing, status=1)
            self.edit_as_shown(project, fix)
            self.run_as_shown(project, passing, status=0)
        for name in "router.mjs", "tables.yaml":
            self.assertEqual((project.folder / name).read_text(), (EXAMPLE / name).read_text())
        _, step = yaml.safe_load(workflow)  # the class Vitest runs the first step
        project.run("sh", "-c", step["run"], GITHUB_STEP_SUMMARY="summary.md")
        self.assertIn("domains", (project.folder / "summary.md").read_text())


@needs_node
class Guides(unittest.TestCase):
    def test_their_javascript(self):
        project = Project("orders", EXAMPLE.with_name("orders")).with_npm(packages()["npm"])
        self.assertIn(" 4 passed", project.run(*Vitest.command))


if __name__ == "__main__":
    main()
