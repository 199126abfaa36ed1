#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Plays the same files with `tidemark chaos run` and `tidemark sim --scenario`. Both must give the documented exit
code, and name the same faults as having had no effect. The verbs come from the schema, so a new verb is played here
unless the simulator refuses it."""

import json
import re
import subprocess
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from lib.cluster import DEADLINE, EUROPE, JAPAN, REGIONS, ROOT, TIDEMARK, USA, main

PASS, WRONG, HARNESS, UNKNOWN, SLOW = range(5)
VALUES = {"region": EUROPE, "from": EUROPE, "to": USA, "delay": "20ms", "jitter": "5ms", "rate": "500KB/s",
          "period": "400ms", "percent": 50, "shape": "one", "offset": "100ms", "ppm": 1000, "zone": "b",
          "fault": "first", "table": "tidemark-chaos", "kind": "refused"}
KILL, PAUSE = ({"do": f"process.{verb}", "region": EUROPE} for verb in ("kill", "pause"))
KILL_ALL = {**KILL, "region": "all"}
OFFSET = {"do": "clock.offset", "region": EUROPE, "offset": "5ms"}
ERRORS = {"at": "0s", "do": "api.error", "region": USA}
ENDS = {"process.start": KILL, "process.resume": PAUSE, "clock.reset": OFFSET, "undo": OFFSET, "heal-all": OFFSET}


def scenario(*phases, mode="eventual", **more):
    return {"name": "both", "cluster": {"mode": mode, "regions": REGIONS[:2 + (mode == "strong")]},
            "workload": {"kind": "swap-register", "keys": 10, "rate": "100/s", "timeout": "1s"},
            "phases": phases, **more}


def with_fault(fault, first=None, idle=False, **more):
    """The fault has the id x. `first` gets a phase of its own before, so that it holds when x begins."""
    before = [{"for": "700ms", "idle": idle, "faults": [{"at": "0s", "id": "first", **first}]}] if first else []
    return scenario({"until": {"writes": 3}}, *before,
                    {"for": "1500ms", "idle": idle, "faults": [{"at": "0s", "id": "x", **fault}]},
                    mode="strong" if fault["do"].startswith("leader.") else "eventual", **more)


def tidemark(folder, played, *words):
    Path(folder, "s.json").write_text(json.dumps(played))
    return subprocess.run([TIDEMARK, *words, "s.json"], cwd=folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, timeout=3 * DEADLINE, check=False)


def play_both(played):
    """For the run and the simulator: the exit code, the faults without an effect, and the output."""
    with tempfile.TemporaryDirectory() as folder:
        simulated = tidemark(folder, played, "sim", "--scenario")
        real = tidemark(folder, played, "chaos", "run", "--out", "run")
        result = Path(folder, "run/result.json")
        faults = json.loads(result.read_text())["faults"] if result.exists() else []
    return {"run": (real.returncode, {fault["id"] for fault in faults if not fault["effective"]}, real.stdout),
            "sim": (simulated.returncode, set(re.findall(r"(\w+) hit nothing", simulated.stdout)), simulated.stdout)}


def simulated_verbs():
    """A fault with the required keys of each verb that can be simulated on a plain cluster."""
    schema = json.loads(Path(ROOT, "chaos/scenario/scenario.schema.json").read_text())
    with tempfile.TemporaryDirectory() as folder:
        for shape in schema["properties"]["phases"]["items"]["properties"]["faults"]["items"]["oneOf"]:
            verb = shape["properties"]["do"]["const"]
            fault = {"do": verb, **{key: VALUES[key] for key in shape["required"] if key not in ("do", "at")}}
            fault.update({"for": "1200ms"} if "for" in shape["properties"] else {})
            if not verb.startswith(("store.", "service.", "route.", "zone.wipe")) and "can't be simulated" not in (
                    tidemark(folder, with_fault(fault, ENDS.get(verb)), "sim", "--scenario").stdout):
                yield verb, fault


class Agreement(unittest.TestCase):
    def check(self, cases):
        """`cases` has a scenario and its exit code for each name. HARNESS stands for no effect of the fault x."""
        with ThreadPoolExecutor(6) as pool:
            for name, results in zip(cases, pool.map(play_both, (played for played, _ in cases.values()))):
                expected = cases[name][1]
                for where, (code, ineffective, output) in results.items():
                    with self.subTest(name, where=where):
                        self.assertEqual((code, ineffective), (expected, {"x"} if expected == HARNESS else set()),
                                         output)


class Verbs(Agreement):
    @classmethod
    def setUpClass(cls):
        cls.verbs = dict(simulated_verbs())

    def test_each_verb_with_an_effect(self):
        self.assertGreaterEqual(len(self.verbs), 39)
        self.check({verb: (with_fault(fault, ENDS.get(verb)), PASS) for verb, fault in self.verbs.items()})

    def test_each_verb_without_an_effect(self):
        """All Regions are dead, or there is nothing to end. Only heal-all may find nothing."""
        self.check({verb: (with_fault(fault, {**OFFSET, "for": "600ms"} if verb in ENDS else KILL_ALL),
                           PASS if verb == "heal-all" else HARNESS) for verb, fault in self.verbs.items()})

    def test_effects_that_depend_on_more_than_the_verb(self):
        def fault(verb, **keys):
            return {**self.verbs[verb], **keys}
        self.check({
            "a cut refuses calls to a dead Region": (with_fault(fault("link.cut"), {**KILL, "region": USA}), PASS),
            "a reset without a connection": (with_fault(fault("link.reset"), KILL), HARNESS),
            "the clock of a paused Region": (with_fault(fault("clock.step"), PAUSE), HARNESS),
            "a loop that never restarts": (with_fault(fault("process.restart-loop", period="9s", down="8s")), HARNESS),
            "a reset of a dead Region's clients": (with_fault(fault("client.block", how="reset"), KILL), HARNESS),
            "a reset of clients": (with_fault(fault("client.block", how="reset")), PASS),
            "errors without requests": (with_fault(fault("api.error"), OFFSET, idle=True), HARNESS),
            "healing starts the Region last": (with_fault({"do": "link.blackhole", "from": USA, "to": EUROPE},
                                                          KILL_ALL), HARNESS),
            "a pause of the table": (with_fault(fault("replication.pause", table="tidemark-chaos")), PASS),
            "a transfer to the leader": (with_fault(fault("leader.transfer", to=JAPAN, at="1s"),
                                                    fault("leader.transfer", to=JAPAN)), HARNESS),
            "a start during a restart": (with_fault(fault("process.start"), fault("process.restart", down="3s")),
                                         HARNESS),
        })


class Phases(Agreement):
    def test_the_course_of_a_scenario(self):
        cut = {"at": "0s", "do": "link.cut", "from": USA, "to": EUROPE}
        self.check({
            "stop_if holds too briefly": (scenario({"for": "4500ms", "faults": [{**ERRORS, "for": "1s"}]},
                                                   stop_if={"error_rate": ">0.1 for 3s"}), PASS),
            "stop_if holds": (scenario({"for": "30s", "faults": [ERRORS]}, stop_if={"error_rate": ">0.1 for 1s"}),
                              SLOW),
            "stop_if while clients rest": (scenario({"for": "1s", "faults": [cut]}, {"for": "20s", "idle": True},
                                                    stop_if={"lag": ">2s"}), SLOW),
            "no fault begins after stop_if": (scenario(
                {"for": "30s", "faults": [ERRORS, {"at": "5s", "id": "x", "do": "process.resume", "region": USA}]},
                stop_if={"error_rate": ">0.1"}), SLOW),
            "the leader is known at the start": (scenario(
                {"for": "500ms", "faults": [{"at": "0s", "do": "leader.kill"}]}, {"do": "heal-all", "until": {
                    "leaders": True}}, {"until": {"writes": 3}}, mode="strong"), PASS),
            "a scenario chooses its first leader": (scenario(
                {"for": "1s", "faults": [{"at": "0s", "do": "leader.transfer", "to": USA}], "until": {"writes": 3}},
                mode="strong"), PASS),
            "two members elect a leader": (scenario({"until": {"writes": 3}}, {
                "faults": [{"at": "0s", "do": "leader.kill"}], "until": {"leaders": True}}, mode="strong"), PASS),
            "no convergence behind a cut": (scenario(
                {"for": "1s", "faults": [cut], "until": {"converged": True, "timeout": "500ms"}}), SLOW),
            "too few writes": (scenario({"until": {"writes": 9999, "timeout": "1s"}}, {"for": "1m"}), SLOW),
            "all disks are wiped": (with_fault({"do": "disk.wipe", "region": "all"}), WRONG),
            "and at the very start": (scenario(
                {"for": "500ms", "faults": [{"at": "0s", "do": "disk.wipe", "region": "all"}]}), WRONG),
        })


if __name__ == "__main__":
    main()
