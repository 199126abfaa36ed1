#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""A run that is cut short shows no more than the whole run: no lower bound is higher, and no threshold holds that the
whole run breaks. Seeds choose the moments. Saved runs are cut by rewriting their files, and live runs by a failure."""

import collections
import json
import math
import os
import random
import shutil
import signal
import subprocess
import sys
import tarfile
import tempfile
import time
import unittest
from pathlib import Path

from lib import notes
from lib.cluster import DEADLINE, EUROPE, ROOT, TIDEMARK, USA, authorization, main, wait_until
from lib.drawn_runs import TABLES, Program, save
from lib.runs import HARNESS, WRONG, json_lines

SEEDS = int(os.environ.get("TIDEMARK_SEEDS", 60))
FIXTURES = Path(ROOT, "tests/fixtures")
OF_THE_END = ("converged_ns", "healed_ns", "logged_writes", "region_rpo_count", "region_rpo_why", "omitted.items",
              "lost_ns", "lost_regions", "user_check.ended")
TABLE = {"TableName": "orders", "BillingMode": "PAY_PER_REQUEST", "Replicas": [{"Region": USA}, {"Region": EUROPE}],
         "AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}],
         "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
         "StreamSpecification": {"StreamViewType": "NEW_AND_OLD_IMAGES"}}
# Fails over at once, and logs the time and the Region of each success. A signal cannot cut a line of one write.
WRITER = f"""
import itertools, json, os, time, urllib.request
def report(**line):
    with open(os.environ["TIDEMARK_OPERATIONS"], "a") as file:
        file.write(json.dumps(line) + chr(10))
def log(word):
    os.write(1, ("%r %s" % (time.monotonic(), word) + chr(10)).encode())
log("start")
for number in itertools.count():
    report(id=number, start=time.time())
    body = json.dumps(dict(TableName="orders", Item=dict(pk=dict(S=str(number))))).encode()
    for region, signature in {[(region, authorization(region)) for region in (USA, EUROPE)]}:
        headers = {{"X-Amz-Target": "DynamoDB_20120810.PutItem", "Authorization": signature,
                   "Content-Type": "application/x-amz-json-1.0"}}
        try:
            urllib.request.urlopen(urllib.request.Request(os.environ["TIDEMARK_ENDPOINT"], body, headers)).close()
        except OSError:
            continue
        log(region)
        report(id=number, end=time.time(), ok=True)
        break
    else:
        report(id=number, end=time.time(), ok=False)
    time.sleep(0.05)
"""


def end_of(run):
    return max(line["to_ns"] for line in json_lines(run / "events.ndjson") if line["type"] == "phase")


def cut_events(lines, at_ns):
    run = {name: value for name, value in lines[0].items() if name not in OF_THE_END}
    kept = [{**run, "ended_ns": at_ns + 1, "harness": "interrupted", "exit_code": 143, "cut_off": True}]
    if "operations.stopped_ns" in run:
        kept[0]["operations.stopped_ns"] = at_ns
    for line in lines[1:]:
        known_ns = line["to_ns"] if line["type"] == "switch" else line.get("at_ns", line.get("from_ns", math.inf))
        if known_ns <= at_ns:
            kept.append({**line, **({"to_ns": min(line["to_ns"], at_ns)} if "to_ns" in line else {})})
    for loss in (line for line in list(kept) if line["type"] == "loss"):
        kept[0].update(lost_ns=loss["at_ns"], lost_regions=[loss["region"]])
    return [*kept, {"type": "event", "at_ns": at_ns, "kind": "stop", "text": "interrupted"}]


def cut(whole, folder, at_ns, tables):
    """Writes the files of the run as an interruption at that moment would have left them. Requests in flight are
    still answered. `tables` has the line of each table's key names, which releases up to 0.6.0 did not save."""
    def lines(name):
        return json_lines(whole / name)[:-1]

    folder.mkdir()
    shutil.copy(whole / "scenario.yaml", folder)
    save(folder / "events.ndjson", cut_events(lines("events.ndjson"), at_ns))
    save(folder / "history.ndjson.gz", [op for op in lines("history.ndjson.gz")
                                        if op["invoke_ns"] <= at_ns and not op.get("final")], "kind")
    if (whole / "operations.ndjson").exists():
        save(folder / "operations.ndjson", [row for row in lines("operations.ndjson") if row["end_ns"] <= at_ns])
    if (whole / "journal.ndjson.gz").exists():
        save(folder / "journal.ndjson.gz", [row for row in lines("journal.ndjson.gz") if row["start_ns"] <= at_ns])
        save(folder / "remains.ndjson.gz", [{"type": "ledger"}, *({"type": "unjudged", **each} for each in tables)])


def lower_bounds(report):
    """By the part of the report and the measurement. True counts as 1, and an unknown figure as 0."""
    parts = {"run": report, **{row["table"]: row for row in report["by_table"] or ()},
             **{region: {"figures": figures} for region, figures in report["regions"].items()}}
    found = collections.defaultdict(float)
    for part, members in parts.items():
        for name, figure in members["figures"].items():
            least = members.get("bounds", {}).get(name, {}).get("at_least", figure)
            found[part, name] = math.inf if least == "never" else float(least or 0)
    return found


def broken_thresholds(report):
    """A threshold on each measurement that the run breaks, however narrowly."""
    units = {"failover": "s", "error_span": "s", "user_outage": "s", "latency_p99": "s", "rpo_seconds": "s",
             "missing": "", "rpo_count": "", "lost_updates": "", "writes": "", "error_rate": ""}
    bounds = lower_bounds(report)
    return {name: f"<{min(bounds['run', name], 1e6) * 0.999:.9f}{unit}" for name, unit in units.items()
            if bounds["run", name] > 0}


def kept_thresholds(report):
    return {key for note in notes.every(report, "limit_kept") for key in note["about"]}


class Case(unittest.TestCase):
    def setUp(self):
        self.place = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def unpack(self, archive):
        place = Path(tempfile.mkdtemp(dir=self.place))
        with tarfile.open(FIXTURES / archive) as file:
            file.extractall(place)
        return sorted(path.parent for path in place.rglob("events.ndjson"))

    def start(self, name, scenario):
        (self.place / f"{name}.yaml").write_text(json.dumps({"name": "cut", **scenario}))
        run = self.enterContext(subprocess.Popen([TIDEMARK, "chaos", "run", f"{name}.yaml", "--out", name, "--quiet"],
                                                 cwd=self.place, stdout=subprocess.DEVNULL))
        self.addCleanup(run.terminate)
        return run

    def recheck(self, folder):
        shutil.rmtree(folder / "out", ignore_errors=True)
        done = subprocess.run([TIDEMARK, "chaos", "recheck", folder, "--out", folder / "out"], text=True,
                              capture_output=True, timeout=DEADLINE, check=False)
        self.assertTrue((folder / "out/figures.json").exists(), done.stderr)
        return notes.of_run(folder / "out")


class Saved(Case):
    def check_cuts(self, whole, draw, count, tables, from_ns=1):
        """Returns the lower bounds of the failover time or the errors' span in the cut runs."""
        scenario = json.loads((whole / "scenario.yaml").read_text())
        report = self.recheck(whole)
        scenario["expect"] = broken = broken_thresholds(report)
        (whole / "scenario.yaml").write_text(json.dumps(scenario))
        limits, found = lower_bounds(report), []
        end_ns = end_of(whole)
        for at_ns in (draw.randrange(from_ns, end_ns) for _ in range(count)):
            with self.subTest(at_ns=at_ns):
                cut(whole, whole / str(at_ns), at_ns, tables if draw.random() < 0.8 else ())
                short = self.recheck(whole / str(at_ns))
                notes.check_explained(short)
                bounds = lower_bounds(short)
                self.assertEqual({key: (least, limits[key]) for key, least in bounds.items()
                                  if least > limits[key] and (limits[key] or key[0] == "run")}, {})
                self.assertEqual((short["exit_code"], kept_thresholds(short) & set(broken)), (HARNESS, set()))
                self.assertIsNone(short["figures"]["failover"])
                found.append(max(bounds["run", "failover"], bounds["run", "error_span"]))
        return found

    def test_drawn_programs(self):
        tables = [{"id": id, "name": name, "partition_key": "pk"} for name, id in TABLES.items()]
        found = []
        for seed in range(SEEDS):
            with self.subTest(seed=seed), tempfile.TemporaryDirectory() as folder:
                program = Program(seed)
                end_ns = max(line["end_ns"] for line in program.lines)
                program.save(Path(folder), {"type": "phase", "name": "all", "from_ns": 0, "to_ns": end_ns})
                found += self.check_cuts(Path(folder), random.Random(seed), 2, tables)
        self.assertGreater(sum(least > 1 for least in found), SEEDS // 10)  # not all are simply unknown

    def test_the_drills_of_a_release(self):
        for run in *self.unpack("drills-0.6.0/program.tar.xz"), *self.unpack("drills-0.7.0/service.tar.xz")[:1]:
            names = {line["id"]: line["name"] for line in json_lines(run / "events.ndjson") if line["type"] == "table"}
            tables = [{"id": line["id"], "name": names[line["id"]], "partition_key": line["partition_key"]}
                      for line in json_lines(run / "remains.ndjson.gz") if line["type"] == "table"]
            with self.subTest(run=run):
                self.assertGreater(max(self.check_cuts(run, random.Random(1), SEEDS // 6, tables)), 1)

    def test_a_built_in_workload(self):
        """Cuts only after the wipe. Without the wipe, some of the lost writes are truly overwritten instead."""
        self.start("whole", {
            "cluster": {"regions": [USA, EUROPE], "durability": "os", "links": {"default": {"rtt": "200ms"}}},
            "workload": {"kind": "lww-conflict", "keys": 20, "rate": "100/s"},
            "phases": [{"for": "1s"}, {"for": "1500ms", "faults": [{"do": "disk.wipe", "region": USA}]},
                       {"do": "heal-all", "for": "1s"}]}).wait(DEADLINE)
        loss, = (line for line in json_lines(self.place / "whole/events.ndjson") if line["type"] == "loss")
        self.check_cuts(self.place / "whole", random.Random(1), SEEDS // 6, (), loss["at_ns"])


class Damaged(Case):
    """A folder whose files are not those of one run is refused, and at once."""

    def refused(self, path, *words):
        done = subprocess.run([TIDEMARK, *words], text=True, capture_output=True, timeout=DEADLINE, check=False)
        self.assertEqual((done.returncode, done.stdout), (HARNESS, ""), done.stderr)
        self.assertIn(str(path), done.stderr)

    def test_a_file_of_another_run(self):
        one, other = self.unpack("drills-0.6.0/program.tar.xz")
        self.recheck(one), self.recheck(other)
        for own, foreign, name in [(one, other, "journal")] + [
                (one / "out", other / "out", name) for name in ("journal", "history", "remains")]:
            with self.subTest(own=own, name=name):
                mixed = shutil.copytree(own, self.place / "mixed", dirs_exist_ok=True)
                path = shutil.copy(foreign / f"{name}.ndjson.gz", mixed)
                self.refused(path, "chaos", "recheck", mixed)
                self.refused(path, "compare", own, mixed)

    def test_a_journal_that_names_its_run_may_write_only_to_unlisted_tables(self):
        """A run does not list a table that lived only between two of its polls."""
        run = self.unpack("drills-0.6.0/program.tar.xz")[0]
        self.recheck(run)
        for name in "events.ndjson", "remains.ndjson.gz":
            save(run / "out" / name, [{**line, "id": "0" * 32} if line["type"] == "table" else line
                                      for line in json_lines(run / "out" / name)[:-1]])
        writes = notes.of_run(run)["accounting"]["writes"]
        self.assertGreater(writes, 0)
        self.assertEqual(self.recheck(run / "out")["accounting"]["unknown"], writes)

    def test_a_scenario_without_the_runs_check_or_service(self):
        run, = self.unpack("drills-0.6.0/service.tar.xz")
        path, (first, *events, _) = run / "scenario.yaml", json_lines(run / "events.ndjson")
        scenario = {**json.loads(path.read_text()), "check": "false", "expect": {}}
        save(run / "events.ndjson", [{**first, "user_check.ended": True, "user_check.exit_code": 1}, *events])
        path.write_text(json.dumps(scenario))
        self.assertEqual(self.recheck(run)["exit_code"], WRONG)
        for key in "check", "service":
            path.write_text(json.dumps({name: part for name, part in scenario.items() if name != key}))
            self.refused(f"`{key}`", "chaos", "recheck", run)

    def test_a_fifo_in_place_of_a_file(self):
        run = self.unpack("drills-0.6.0/program.tar.xz")[0]
        for path in run.parent / "outages.json", run / "scenario.yaml", *run.glob("[ehjr]*.ndjson*"):
            with self.subTest(path=path):
                kept = path.rename(self.place / "kept")
                os.mkfifo(path)
                self.refused(path, "compare", run.parent, run.parent)
                kept.replace(path)
        out = self.place / "out"
        out.mkdir()
        os.mkfifo(out / "result.json")
        done = subprocess.run([TIDEMARK, "chaos", "recheck", run, "--out", out], capture_output=True, timeout=DEADLINE,
                              check=False)
        self.assertEqual((done.returncode, os.listdir(out)), (HARNESS, ["result.json"]))


class Live(Case):
    """Live runs differ in their timing, so a cut run's failover time is compared with its program's own log."""

    def scenario(self, *steps):
        return {"cluster": {"regions": [USA, EUROPE], "durability": "os", "tables": "table.json"},
                "workload": {"exec": [sys.executable, "-c", WRITER]},
                "phases": [{"until": {"writes": 5}},
                           {"faults": {"do": "process.kill", "region": USA}, "until": {"writes": 3}}, *steps,
                           {"do": "heal-all", "until": {"writes": 3, "regions": USA}},
                           {"faults": {"do": "link.cut", "from": USA, "to": EUROPE}, "until": {"writes": 5}},
                           {"faults": {"do": "disk.wipe", "region": USA}, "for": "500ms"}],
                "expect": {"missing": 0, "rpo_count": 0, "writes": "<1000000"}}

    def successes(self, name):
        log = self.place / name / "exec.log"
        return [line.split() for line in log.read_text().splitlines()] if log.exists() else []

    def check(self, name, run):
        self.assertEqual(run.wait(DEADLINE), HARNESS)
        report = notes.of_run(self.place / name)
        times = [float(at) for at, _ in self.successes(name)]
        cut_s = (int(json_lines(self.place / name / "events.ndjson")[0]["began_ns"]) + end_of(self.place / name)) / 1e9
        longest = max(after - before for before, after in zip(times, [*times[1:], cut_s]))
        self.assertEqual((report["figures"]["failover"], report["bounds"]["failover"]["at_most"]), (None, None))
        self.assertTrue(0 < report["bounds"]["failover"]["at_least"] <= longest, (report["bounds"], longest))
        self.assertEqual((kept_thresholds(report), notes.doubts(report, "failover")), (set(), ["broke_off"]))
        self.assertEqual(lower_bounds(self.recheck(self.place / name)), lower_bounds(report))
        return report

    def test_interruptions_and_failures(self):
        draw = random.Random(os.environ.get("TIDEMARK_SEED", 1))
        (self.place / "table.json").write_text(json.dumps(
            {"Resources": {"orders": {"Type": "AWS::DynamoDB::GlobalTable", "Properties": TABLE}}}))
        whole = self.start("whole", self.scenario())
        step = self.start("step", self.scenario({"for": f"{draw.randrange(500, 1500)}ms"}, {"run": "false"}))
        for name, signals in ("once", [signal.SIGINT]), ("twice", [signal.SIGINT, signal.SIGTERM]):
            run = self.start(name, self.scenario({"for": "5m"}))
            wait_until("the program has failed over", lambda: [EUROPE] in (each[1:] for each in self.successes(name)))
            time.sleep(draw.uniform(0.5, 1.5))
            for number in signals:
                run.send_signal(number)
            self.assertIsNone(self.check(name, run)["figures"]["missing"])
        self.assertEqual(self.check("step", step)["figures"]["missing"], 0)  # it still heals and counts
        self.assertEqual(whole.wait(DEADLINE), WRONG)
        self.assertEqual(kept_thresholds(notes.of_run(self.place / "whole")), {"writes"})


if __name__ == "__main__":
    main()
