#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Overlapping faults must cause the same outages in the simulator as on processes. `--runs N` draws N scenarios.

Time is cut into steps, and faults begin and end only between steps. A Region is out in a step if it answers no request
in the step's second half. So an outage may begin or end up to half a step later on processes. They need that
tolerance, because their timers fire late, and a new process takes time to start and to hear of its faults.

A loaded machine can be later still. A scenario that differs is therefore run again with longer steps. That absorbs
any fixed lateness, while a wrong rule stays wrong by whole steps."""

import gzip
import json
import os
import random
import subprocess
import sys
import tempfile
import unittest

from lib.cluster import DEADLINE, TIDEMARK, main

PLAYED = os.path.join(os.path.dirname(TIDEMARK), "tests", "played_main")
USA, EUROPE = REGIONS = "us-east-1", "eu-west-1"
STEPS = 12
STEP_MS = 250, 750, 2250
TIMES = "at", "for", "period", "down"
OUT, SERVES = "x", "."
VERBS = ("process.kill", "process.kill", "process.restart", "process.pause", "process.pause", "client.block",
         "api.error")
PERIODIC = "process.restart-loop", "process.hiccup"
OPPOSITES = {"process.kill": "process.start", "process.restart": "process.start", "process.pause": "process.resume",
             "process.restart-loop": "process.start", "process.hiccup": "process.resume"}


def scenario(faults, step_ms):
    """The faults' times are in steps."""
    timed = [{key: f"{value * step_ms}ms" if key in TIMES else value for key, value in fault.items()}
             for fault in faults]
    return {"name": "overlap",
            "cluster": {"mode": "eventual", "durability": "os", "regions": REGIONS},
            "workload": {"kind": "swap-register", "keys": 20, "rate": "300/s", "clients_per_region": 2},
            "phases": [{"name": "faults", "for": f"{STEPS * step_ms}ms", "faults": timed}]}


def outages(answers, step_ms):
    """A letter for each Region and step, from pairs of a Region and the time of an answer."""
    letters = {region: [OUT] * STEPS for region in REGIONS}
    for region, ns in answers:
        step, part = divmod(ns / 1e6 / step_ms, 1)
        if step < STEPS and 0.5 <= part < 0.95:  # a timer counts whole milliseconds, so it may be a little early
            letters[region][int(step)] = SERVES
    return {region: "".join(row) for region, row in letters.items()}


def edges(fault):
    """The steps at which the fault changes something."""
    at = fault["at"]
    end = at + fault.get("for", fault.get("down", 0))
    rounds = range(at, end + 1, fault["period"]) if "period" in fault else ()
    inner = [edge for first in rounds for edge in (first, first + fault["down"]) if at < edge <= end]
    return [at, *inner, end] if end > at else [at]


def draw_fault(rng, name, verb):
    fault = {"id": name, "do": verb, "region": rng.choice((USA, EUROPE, "all")), "at": rng.randint(1, 6)}
    left = STEPS - 1 - fault["at"]
    if verb in PERIODIC:  # for two rounds at least
        return {**fault, "for": rng.randint(5, left), "period": rng.randint(3, 4), "down": rng.randint(1, 2)}
    return {**fault, "down" if verb == "process.restart" else "for": rng.randint(1, left)}


def draw_ender(rng, first):
    """An opposite verb or an undo, while the first fault lasts."""
    if first["do"] == "process.restart" or first["do"] in OPPOSITES and rng.random() < 0.7:
        ender = {"do": OPPOSITES[first["do"]], "region": rng.choice(REGIONS)}
    else:
        ender = {"do": "undo", "fault": first["id"]}
    return {**ender, "at": rng.randint(first["at"], edges(first)[-1])}


def overlap(a, b):
    shared = a["region"] == b["region"] or "all" in (a["region"], b["region"])
    return shared and a["at"] < edges(b)[-1] and b["at"] < edges(a)[-1]


def draw(rng):
    """No two edges fall on one step, since their order on processes would be a race."""
    periodic, ended = rng.random() < 0.4, rng.random() < 0.3
    verbs = [rng.choice(PERIODIC), rng.choice(VERBS)] if periodic else rng.choices(VERBS, k=rng.randint(2, 3))
    while True:
        faults = [draw_fault(rng, name, verb) for name, verb in zip("abc", verbs)]
        faults += [draw_ender(rng, faults[0])] if ended else []
        steps = [step for fault in faults for step in edges(fault)]
        if len(set(steps)) == len(steps) and overlap(faults[0], faults[1]):
            return faults


class Overlap(unittest.TestCase):
    runs = 1

    def play_both(self, faults, step_ms):
        with tempfile.TemporaryDirectory(prefix="tidemark-overlap-") as folder:
            path, out = os.path.join(folder, "overlap.yaml"), os.path.join(folder, "out")
            with open(path, "w") as file:
                json.dump(scenario(faults, step_ms), file)
            played = subprocess.run([PLAYED, path], stdout=subprocess.PIPE, text=True, check=True, timeout=DEADLINE)
            simulated = [(region, int(ns)) for region, ns in map(str.split, played.stdout.splitlines())]
            # The exit code is not asked for: a fault that finds its Region dead fails the run.
            run = subprocess.run([TIDEMARK, "chaos", "run", path, "--out", out], capture_output=True, text=True,
                                 timeout=6 * DEADLINE)
            history = os.path.join(out, "history.ndjson.gz")
            self.assertTrue(os.path.exists(history), run.stdout + run.stderr)
            with gzip.open(history, "rt") as file:
                real = [(op["region"], op["return_ns"]) for op in map(json.loads, file) if op.get("outcome") == "ok"]
        return outages(simulated, step_ms), outages(real, step_ms)

    def same_outages(self, faults):
        for step_ms in STEP_MS:
            simulated, real = self.play_both(faults, step_ms)
            if simulated == real:
                break
            print(f"steps of {step_ms} ms: simulated {simulated}, on processes {real}", file=sys.stderr)
        self.assertEqual(simulated, real, faults)
        return real

    def test_a_short_kill_of_all_does_not_end_a_long_kill_of_one(self):
        faults = [{"at": 1, "for": 9, "do": "process.kill", "region": EUROPE},
                  {"at": 3, "for": 2, "do": "process.kill", "region": "all"}]
        self.assertEqual(self.same_outages(faults), {USA: "...xx.......", EUROPE: ".xxxxxxxxx.."})

    def test_drawn_faults(self):
        for seed in range(self.runs):
            with self.subTest(seed=seed):
                self.assertIn(OUT, "".join(self.same_outages(draw(random.Random(seed))).values()))


if __name__ == "__main__":
    if sys.argv[1:2] == ["--runs"]:
        Overlap.runs = int(sys.argv[2])
        del sys.argv[1:3]
    main()
