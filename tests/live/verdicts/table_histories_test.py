#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Verdicts on programs with tables of one Region, tables that are created again, and tables that are
deleted. The programs are in tables_program.py. The runs mostly wait, so several go on at a time."""

import gzip
import json
import os
import subprocess
import sys
import tempfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from lib import notes
from lib.cluster import DEADLINE, EUROPE, TIDEMARK, USA, main
from programs import tables_program


def chaos(*words):
    return subprocess.run([TIDEMARK, "chaos", *words], capture_output=True, text=True, timeout=10 * DEADLINE)


def saved(out):
    """The lines of a run's files, by file and type."""
    lines = {}
    for name in "events.ndjson", "journal.ndjson.gz", "remains.ndjson.gz":
        with (gzip.open if name.endswith(".gz") else open)(os.path.join(out, name)) as file:
            for line in map(json.loads, file):
                lines.setdefault((name.split(".")[0], line["type"]), []).append(line)
    return lines


def play(program, expect, loss_s=3, heal=False, **workload):
    """The run, its recheck and its files. The loss comes later if the machine was too slow for it."""
    deadline = time.monotonic() + (loss_s or DEADLINE)
    phase = {"name": "run", "for": "300s"}
    if heal:
        phase["do"] = "heal-all"
    if loss_s:
        phase["faults"] = [{"at": f"{loss_s}s", "for": "300ms", "do": "disk.wipe", "region": USA}]
    with tempfile.TemporaryDirectory(prefix="tidemark-tables-") as folder:
        path, out = os.path.join(folder, "run.yaml"), os.path.join(folder, "out")
        with open(path, "w") as file:
            json.dump({"name": "run", "phases": [phase], "expect": expect,
                       "cluster": {"mode": "eventual", "durability": "os", "regions": [USA, EUROPE],
                                   "links": {"default": {"rtt": "2ms"}}},
                       "workload": {"exec": [sys.executable, tables_program.__file__, program, str(deadline)],
                                    **workload}}, file)
        run = chaos("run", path, "--out", out)
        if f"exit code {tables_program.LATE}" in run.stdout and 0 < loss_s < DEADLINE:
            return play(program, expect, 2 * loss_s, heal, **workload)
        assert os.path.exists(os.path.join(out, "result.json")), run.stdout + run.stderr
        with open(os.path.join(out, "result.json")) as file:
            return run, chaos("recheck", out), {**json.load(file), "saved": saved(out), "report": notes.of_run(out)}


class Tables(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        with ThreadPoolExecutor(4) as pool:
            cls.runs = {
                "changes": pool.submit(play, "changes_replicas", {"rpo_count": "<=17"}),
                "evidence": pool.submit(play, "leaves_evidence", {"zombies": 0}, 0),
                "again": pool.submit(play, "created_again", {"rpo_count": 0}),
                "cleans": pool.submit(play, "cleans_up", {"converged": True}, tables=["orders", "scratch"]),
                "alone": pool.submit(play, "no_replica", {"converged": True}),
                "plain": pool.submit(play, "plain_beside_global", {"converged": True}, 0),
                "rests": pool.submit(play, "rests", {"converged": True}, 0, heal=True),
                "split": pool.submit(play, "splits", {"rpo_count": 0, "lost_updates": 0}, 0),
                "split_loss": pool.submit(play, "splits_before_loss", {"rpo_count": "<=7"}),
                "typo": pool.submit(play, "plain_beside_global", {"rpo_count": 0}, 0, tables=["ordres"]),
            }

    def judged(self, name, code, lost, *events):
        """Gives the checkers, and sets self.report."""
        run, again, result = self.runs[name].result()
        self.report = result["report"]
        self.assertEqual((run.returncode, again.returncode), (code, code), run.stdout + run.stderr + again.stderr)
        self.assertNotIn("Sanitizer", run.stderr + again.stderr)
        self.assertEqual(again.stdout.split(), ["run:", *self.report["verdict"].split()])
        notes.check_explained(self.report)
        notes.one(self.report, "lost_unknown" if lost is None else "lost", count=lost)
        for event in events:
            self.assertIn(event, run.stdout)
        self.assertNotIn("did not become equal", run.stdout)
        return {checker["name"]: checker for checker in result["checkers"]}

    def test_remains_name_keys_and_versions_as_the_journal_does(self):
        checkers = self.judged("evidence", 0, 0)
        self.assertEqual(checkers["converge"]["figures"]["items"], 10051)  # one more expires within three hours
        lines = self.runs["evidence"].result()[2]["saved"]
        self.assertEqual(lines["events", "run"][0]["direct_writes"], 2)
        self.assertEqual(len(lines["events", "rescan"]), 2)
        self.assertNotIn(("events", "item"), lines)
        (odd,) = (table for table in lines["remains", "table"] if "sort_key" in table)
        self.assertEqual([odd["partition_key"], odd["sort_key"], odd["expiring"]], [*tables_program.ODD_KEY, True])
        written = {(str(item["key"]), item["version"], item["epoch"]) for row in lines["journal", "request"]
                   for table in row.get("tables", []) for item in table.get("items", [])}
        left = [(str(item["key"]), item["version"], item["epoch"]) for item in lines["remains", "item"]]
        self.assertEqual((len(left), len(written.intersection(left))), (10052, 10051))
        self.assertEqual(sum(known["count"] for known in lines["remains", "known"]), len(written) + 2)
        (conflict,) = lines["remains", "conflict"]
        self.assertIn((str(conflict["key"]), conflict["winner"], conflict["winner_epoch"]), left)
        self.assertIn((str(conflict["key"]), conflict["loser"], conflict["loser_epoch"]), written.difference(left))
        self.assertTrue(conflict["regions"] and lines["remains", "ledger"][0]["whole"])

    def test_table_without_a_replica(self):
        self.judged("alone", 1, 200, "us-east-1 lost 200 acknowledged writes of 200 items")
        notes.one(self.report, "check_failed", check="tables")
        notes.one(self.report, "table_lost", table="orders", regions=[USA])

    def test_table_that_is_created_again(self):
        checkers = self.judged("again", 1, 267)
        notes.one(self.report, "limit_broken", about=["rpo_count"], figure=267)
        self.assertEqual(checkers["converge"]["figures"]["items"], 274)

    def test_plain_tables_beside_a_global_one(self):
        checkers = self.judged("plain", 0, 0, "table sessions (eu-west-1) does not replicate")
        self.assertEqual(checkers["converge"]["figures"]["items"], 16)

    def test_clean_up_hides_no_loss(self):
        checkers = self.judged("cleans", 0, 17)
        self.assertEqual([checkers["tables"]["figures"][fate] for fate in ("kept", "deleted", "lost")], [0, 2, 0])

    def test_replica_removed_and_name_taken(self):
        self.judged("changes", 0, 17, "table orders (us-east-1) does not replicate")
        notes.one(self.report, "table_lost", table="former", regions=[USA])
        notes.one(self.report, "lost_items", table="former", count=10)

    def test_disassociated_replica_is_a_table_of_its_own(self):
        self.assertIn("staleness", self.judged("split", 0, 0, "table orders (us-east-1) does not replicate"))
        self.assertEqual(len(notes.every(self.report, "departed")), 1)
        self.assertNotIn("staleness", self.judged("split_loss", 0, 7))

    def test_regions_are_equal_while_the_program_rests(self):
        self.judged("rests", 0, 0)
        notes.one(self.report, "converged")
        _, _, result = self.runs["rests"].result()
        self.assertLess(result["convergence"]["converged_ns"], result["phases"][0]["to_ns"])

    def test_table_that_the_program_never_made(self):
        self.judged("typo", 3, None)
        self.assertIn("workload.tables: the program made no table 'ordres'; it made ",
                      notes.one(self.report, "losses_uncounted")["why"])


if __name__ == "__main__":
    main()
