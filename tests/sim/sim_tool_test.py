#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""`tidemark sim` as a user has it: what it prints, its exit codes, its JSON and diagrams. With the argument Planted:
that a failure comes smaller, and comes again by the command that is printed with it, as the build with planted bugs
shows."""

import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
import time
import unittest
import xml.etree.ElementTree as tree
from pathlib import Path

BUILD = os.environ.get("TIDEMARK_BUILD", "build/release")
TOOL = os.path.join(BUILD, "tidemark")
PLANTED = os.path.join(BUILD, "tests/sim/sim_tool_planted")
SVG = "{http://www.w3.org/2000/svg}"

SCENARIO = """
name: lost
cluster: {mode: %s, regions: [us-east-1, eu-west-1, ap-northeast-1], links: {default: {rtt: 40ms}}}
workload: {kind: swap-register, keys: 20, rate: 100/s, clients_per_region: 3}
phases:
  - {name: before, for: 2s}
  - name: faults
    for: 3s
    faults:
      - {at: 100ms, for: 500ms, do: link.delay, from: all, to: eu-west-1, delay: 5ms, id: harmless}
      - {at: 500ms, do: disk.wipe, region: us-east-1, id: loss}
      - {at: 1s, for: 1s, do: clock.offset, region: eu-west-1, offset: 5ms, id: harmless-too}
  - {name: after, do: heal-all, for: 1s, until: {%s: true, timeout: 60s}}
expect: {rpo_count: 0}
"""


def run(*arguments, tool=None):
    command = [tool] if tool else [TOOL, "sim"]
    return subprocess.run([*command, *arguments], capture_output=True, text=True, timeout=300, check=False)


def again(line, tool):
    """Runs a printed command once more."""
    words = shlex.split(line)
    assert words[:2] == ["tidemark", "sim"], line
    return run(*words[2:], tool=tool)


class ToolTest(unittest.TestCase):
    def setUp(self):
        self.directory = tempfile.TemporaryDirectory()
        self.addCleanup(self.directory.cleanup)

    def path(self, name, text=None):
        path = os.path.join(self.directory.name, name)
        if text is not None:
            with open(path, "w", encoding="utf-8") as file:
                file.write(text)
        return path


class Sim(ToolTest):
    def test_all_worlds_print_their_speed_and_what_they_came_by(self):
        done = run("--seeds", "4")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        for world in ("mrec", "mrsc", "consensus", "copies"):
            self.assertRegex(done.stdout, rf"(?m)^{world}: 4 seeds, 0 failed; \d+ events in [\d.]+ s of processor "
                                          r"time: [\d.]+ seeds/s, \d+ events/s")
        self.assertRegex(done.stdout, r"(?m)^ +\d+  origin-commits-first ")

    def test_one_world_as_json(self):
        done = run("--mode", "consensus", "--seeds", "3", "--first", "5", "--json")
        self.assertEqual(done.returncode, 0)
        (world,) = json.loads(done.stdout)
        self.assertEqual((world["name"], world["seeds"], world["first"], world["failed"]), ("consensus", 3, 5, 0))
        self.assertGreater(world["events_per_second"], 0)
        self.assertIn("relayed", world["came_by"])

    def test_a_diagram_of_a_seed(self):
        path = self.path("seed.svg")
        self.assertEqual(run("--mode", "mrsc", "--seeds", "1", "--diagram", path).returncode, 0)
        root = tree.parse(path).getroot()
        self.assertEqual(root.tag, SVG + "svg")
        self.assertGreater(len(root.findall(SVG + "path")), 20)

    def test_a_diagram_that_cannot_be_written(self):
        done = run("--mode", "consensus", "--seeds", "1", "--diagram", "/nowhere/x.svg")
        self.assertEqual(done.returncode, 2)
        self.assertIn("/nowhere/x.svg can't be written", done.stderr)

    def test_what_is_not_understood(self):
        for arguments in (["--mode", "x"], ["--seeds", "-1"], ["--faults", "64"], ["word"],
                          ["--mode", "mrec", "--scenario", "slow-link"], ["--scenario", self.path("none.yaml")]):
            done = run(*arguments)
            self.assertEqual(done.returncode, 2, arguments)
            self.assertTrue(done.stderr)

    def test_shipped_scenarios_pass(self):
        for name in ("region-loss-strong", "region-loss-eventual", "random-eventual", "random-strong"):
            done = run("--scenario", name, "--twice")
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            self.assertRegex(done.stdout, rf"^{name}, seed \d+: pass: ")

    def test_a_scenario_that_cannot_be_simulated(self):
        text = SCENARIO % ("eventual", "converged")
        path = self.path("flip.yaml", text.replace("do: disk.wipe", "do: disk.bitflip"))
        done = run("--scenario", path)
        self.assertEqual(done.returncode, 2)
        self.assertIn("disk.bitflip can't be simulated", done.stderr)
        self.assertIn("store.hang can't be simulated", run("--scenario", "store-failover").stderr)
        self.assertIn("spares can't be simulated", run("--scenario", "store-two-owners").stderr)

    def test_a_smaller_run_times_out_in_the_same_phase(self):
        """With too few operations, the first phase would time out instead."""
        path = self.path("waits.yaml", json.dumps({"name": "waits", "workload": {"rate": "60/s"}, "phases": [
            {"name": "warm", "until": {"writes": 20, "timeout": "5s"}},
            {"name": "outage", "until": {"writes": 20, "timeout": "1s"},
             "faults": [{"do": "process.kill", "region": "all"}]}]}))
        self.assertRegex(run("--scenario", path).stdout, r"\nsmaller run: .*phase outage ")

    def test_a_scenario_that_fails_comes_smaller_and_again(self):
        path = self.path("it's lost.yaml", SCENARIO % ("eventual", "converged"))
        svg = self.path("lost.svg")
        done = run("--scenario", path, "--first", "3", "--diagram", svg)
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        self.assertRegex(done.stdout, r"(?m)^ *rpo_count 0 +BROKEN")
        self.assertRegex(done.stdout, r"(?m)^1 fault needed, \d+ operations:$")
        self.assertIn("disk.wipe", done.stdout)
        self.assertNotIn("clock.offset", done.stdout)
        command = re.search(r"(?m)^run it again: (.*) --trace$", done.stdout)[1]
        repeated = run(*shlex.split(command)[2:])
        self.assertEqual(repeated.returncode, 1)
        self.assertRegex(repeated.stdout, r"(?m)^ *rpo_count 0 +BROKEN")
        whole = run("--scenario", path, "--first", "3", "--luck", "0")  # with --luck it is not made smaller
        self.assertEqual(done.stdout.splitlines()[0], whole.stdout.splitlines()[0])
        self.assertIn("\nsmaller run: " + repeated.stdout.splitlines()[0].partition(": ")[2], done.stdout)
        self.assertIn("needed, %s operations:" % re.search(r"--operations (\d+)", command)[1], done.stdout)
        tree.parse(svg)
        strong = self.path("kept.yaml", SCENARIO % ("strong", "caught_up"))
        self.assertEqual(run("--scenario", strong).returncode, 0)


class Planted(ToolTest):
    def check_planted(self, world, bug, first=1):
        svg = self.path("bug.svg")
        done = run("--mode", world, "--plant", bug, "--first", str(first), "--seeds", "3000", "--diagram", svg,
                   "--json", tool=PLANTED)
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        (found,) = json.loads(done.stdout)
        failure = found["failures"][0]
        repeated = again(failure["again"] + f" --plant {bug}", PLANTED)
        self.assertEqual(repeated.returncode, 1)
        self.assertIn(failure["violation"].split(" (")[0], repeated.stdout)
        text = "".join(tree.parse(svg).getroot().itertext())
        self.assertIn(failure["violation"], text)
        return failure

    def test_a_planted_bug_that_needs_no_fault(self):
        failure = self.check_planted("consensus", "claim-unsynced")
        self.assertEqual(failure["faults"], [])
        self.assertLess(failure["operations"], 5)

    def test_a_planted_bug_that_needs_few(self):
        failure = self.check_planted("consensus", "read-own-term", first=4)
        self.assertLessEqual(len(failure["faults"]), 4)

    def test_a_planted_bug_in_whole_regions(self):
        self.check_planted("mrsc", "stable-early")
        self.check_planted("mrec", "ack-early")

    def campaign(self, words, shares):
        """Kills each share once it has noted a run, and starts it again."""
        folder = self.path(f"in-{shares}")
        for index in range(shares):
            share = [*words, "--shard", f"{index}/{shares}", "--out", folder]
            file = Path(folder, f"share-{index or shares}-of-{shares}.ndjson")
            if shares > 1:
                with subprocess.Popen([PLANTED, *share], stdout=subprocess.DEVNULL) as process:
                    while process.poll() is None and not (file.exists() and file.read_bytes().count(b"\n") > 1):
                        time.sleep(0.002)
                    process.kill()
            self.assertEqual(run(*share, tool=PLANTED).returncode, 0)
        done = run("merge", folder, "--json", tool=TOOL)
        self.assertEqual(done.returncode, 1, done.stderr)
        return json.loads(done.stdout)

    def test_ten_shares_name_the_failures_of_one(self):
        seeds = int(os.environ.get("TIDEMARK_CAMPAIGN_SEEDS", "60"))
        words = ["--mode", "consensus", "--plant", "leader-unsynced", "--seeds", str(seeds)]
        one, ten = self.campaign(words, 1), self.campaign(words, 10)
        named = [[(each["seed"], each["verdict"], each["again"]) for each in found["failures"]] for found in (one, ten)]
        self.assertEqual(*named)
        self.assertEqual((one["runs"], one["results"]), (seeds, ten["results"]))
        unshared = json.loads(run(*words, "--json", tool=PLANTED).stdout)[0]["failures"]
        self.assertEqual([each["seed"] for each in unshared], [each["seed"] for each in one["failures"][:3]])
        self.assertEqual([each["smaller"] is not None for each in one["failures"]],
                         [number < 3 for number in range(len(named[0]))])
        for command in one["failures"][-1]["again"], one["failures"][0]["smaller"]:
            self.assertEqual(again(command, PLANTED).returncode, 1, command)
        print(f"campaign: {one['verdict']}, in one share and in ten")


if __name__ == "__main__":
    program = unittest.main(defaultTest="Sim", exit=False, verbosity=0)
    result = program.result
    bad = len(result.failures) + len(result.errors)
    name = "sim_tool_planted" if "Planted" in sys.argv else "sim_tool"
    print(f"{name}: {result.testsRun - bad} passed, {bad} failed, 0 skipped")
    sys.exit(bad > 0)
