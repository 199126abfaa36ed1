#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""`tidemark chaos` on real clusters: two shipped scenarios, short ones for every exit code, what is
left behind after SIGINT and after kill -9, a program of the user's as workload, and that a run judged
again from its files is judged the same."""

import bisect
import glob
import gzip
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
import xml.etree.ElementTree
from pathlib import Path

from lib import notes
from lib.cluster import DEADLINE, ROOT, TIDEMARK, children_of, is_running, main, wait_until
from lib.runs import json_lines

PASS, WRONG, HARNESS, UNKNOWN, SLOW = range(5)
WORDS = "pass", "wrong", "harness error", "unknown", "too slow"

QUICK = """
name: quick
cluster:
  {{mode: {mode}, durability: os, regions: [us-east-1, eu-west-1, ap-northeast-1], links: {{default: {{rtt: 4ms}}}}}}
workload: {workload}
phases:
  - {{name: before, for: 500ms}}
  - name: trouble
    for: {length}
    faults: [{faults}]
  - {{name: heal, do: heal-all, for: 200ms, until: {{{until}, timeout: 60s}}}}
expect: {{{expect}}}
"""
BRIEF = """
name: quick
cluster: {mode: eventual, durability: os, regions: [us-east-1, eu-west-1]}
workload: {kind: exec, exec: ["true"]}
phases: [{name: only, for: 100ms}]
expect: {writes: 0}
"""
LWW = "{kind: lww-conflict, keys: 10, rate: 150/s, clients_per_region: 3, mix: {write: 0.9, read_eventual: 0.1}}"
SWAP = "{kind: swap-register, keys: 10, rate: 150/s, clients_per_region: 3}"
# A program that will not end, with a child in a session of its own that will not either.
DEAF = "{kind: exec, exec: [sh, -c, \"trap '' TERM HUP INT; (setsid sleep 1000 &); while :; do sleep 1000; done\"]}"
CUT = "{at: 0s, for: 1s, do: partition, shape: halves, id: split}"
# Sleeps, writes 5 sessions and some orders, and sleeps again.
WRITER = """
import json, os, sys, time, urllib.request
def call(operation, **members):
    urllib.request.urlopen(urllib.request.Request(os.environ["TIDEMARK_ENDPOINT"], json.dumps(members).encode(), {
        "X-Amz-Target": "DynamoDB_20120810." + operation, "Content-Type": "application/x-amz-json-1.0"})).read()
before, orders, after = map(int, sys.argv[1:])
time.sleep(before)
for table, count in ("sessions", 5), ("orders", orders):
    call("CreateTable", TableName=table, BillingMode="PAY_PER_REQUEST",
         KeySchema=[dict(AttributeName="id", KeyType="HASH")],
         AttributeDefinitions=[dict(AttributeName="id", AttributeType="S")])
    for number in range(count):
        time.sleep(0.05)
        call("PutItem", TableName=table, Item={"id": {"S": str(number)}})
time.sleep(after)
"""


def scenario(mode="eventual", workload=LWW, length="1s", faults="", expect="lost_other: 0"):
    until = "converged: true" if mode == "eventual" else "caught_up: true, leaders: true"
    return QUICK.format(**locals())


class Chaos(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.folder = tempfile.mkdtemp(prefix="tidemark-chaos-")
        self.addCleanup(shutil.rmtree, self.folder, ignore_errors=True)

    def path(self, *parts):
        return os.path.join(self.folder, *parts)

    def command(self, *words, **options):
        options = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True,
                   "cwd": self.folder, **options}
        before = options.pop("before", ())
        return subprocess.Popen([*before, TIDEMARK, "chaos", *words], **options)

    def chaos(self, *words, code=0):
        process = self.command(*words)
        out, errors = process.communicate(timeout=6 * DEADLINE)
        self.assertEqual(process.returncode, code, out + errors)
        self.assertNotIn("Sanitizer", errors)
        return out, errors

    def write(self, text, name="quick.yaml"):
        with open(self.path(name), "w") as file:
            file.write(text)
        return name

    def result(self, out="out"):
        with open(self.path(out, "result.json")) as file:
            return json.load(file)

    def run_one(self, text, code, out="out"):
        """Runs a scenario; gives its figures.json, having judged it again."""
        said = self.chaos("run", self.write(text), "--out", out, "--quiet", code=code)[0]
        self.assertIn(f"report: {out}/report.html", said)
        self.assertRegex(said, f"(?s)^Failover .*\nquick: {WORDS[code]}: ")  # the whole report, and no progress
        again = self.chaos("recheck", out, code=code)[0]
        self.assertIn(again.splitlines()[0], said)
        self.assertLessEqual(set(re.findall(r"\w+", again)), set(re.findall(r"\w+", said)))
        self.assertFalse(os.path.exists(self.path(out, "data")))
        self.assertFalse(os.path.exists(self.path(out, ".undo")))
        report = notes.of_run(self.path(out))
        notes.check_explained(report)
        return report

    # ---- Words

    def test_texts(self):
        listed = self.chaos("list")[0].splitlines()
        shipped = [name[:-5] for name in sorted(os.listdir(os.path.join(ROOT, "chaos/scenario/shipped")))]
        self.assertEqual([line.split()[0] for line in listed], shipped)
        self.assertIn("region-loss-eventual: region-loss-eventual, 3 phases",
                      self.chaos("check", *shipped)[0])
        with open(os.path.join(ROOT, "chaos/scenario/shipped", "disk-full.yaml")) as file:
            self.assertEqual(self.chaos("show", "disk-full")[0], file.read())
        with open(os.path.join(ROOT, "chaos", "scenario", "scenario.schema.json")) as file:
            self.assertEqual(self.chaos("schema")[0], file.read())

    def test_mistakes(self):
        wrong = self.write(scenario().replace("keys: 10", "kees: 10"))
        self.assertIn("quick.yaml:5: workload.kees: there is no such key: did you mean 'keys'?",
                      self.chaos("check", wrong, code=1)[1])
        self.assertIn("quick.yaml:5: ", self.chaos("run", wrong, code=HARNESS)[1])
        self.assertIn("no scenario 'region-los'; built in are clock-ahead,",
                      self.chaos("run", "region-los", code=HARNESS)[1])
        for words in ([], ["runn"], ["run"], ["recheck", "a", "b"], ["import", "other", "x"],
                      ["run", "disk-full", "--seed", "x"], ["run", "disk-full", "--repeat", "0"]):
            self.assertIn("tidemark chaos", self.chaos(*words, code=2)[1])
        self.assertIn("nowhere", self.chaos("recheck", "nowhere", code=HARNESS)[1])

    def test_imports(self):
        for kind, sample in ("fis", "fis_pause.json"), ("chaos-mesh", "mesh.yaml"):
            path = os.path.join(ROOT, "tests", "scenario", sample)
            options = ["--map", "db-west=eu-west-1", "--stop-if", "error_rate: '>0.5 for 30s'"]
            text, notes = self.chaos("import", kind, path, *options)[:2]
            self.assertIn(": note: ", notes)
            self.write(text, kind + ".yaml")
            self.chaos("check", kind + ".yaml")
        errors = self.chaos("import", "fis", path, code=1)[1]
        self.assertIn("mesh.yaml:", errors)

    def test_import_with_parameters(self):
        self.write("Parameters: {Time: {}}\nResources: {A: {Type: 'AWS::FIS::ExperimentTemplate', Properties: {\n"
                   "  Actions: {B: {ActionId: 'aws:dynamodb:global-table-pause-replication',\n"
                   "                Parameters: {duration: !Ref Time}}}}}}", "stack.yaml")
        words = "import", "fis", "stack.yaml", "--parameters=Time=PT1M"
        self.assertIn("for: 3m, do: replication.pause", self.chaos(*words, "--parameters", "Time=PT3M")[0])
        for pairs in ["Time"], ["Time=" + "1" * 4097], ["Time=1"] * 256:
            self.assertIn("--parameters: ", self.chaos(*words, *(f"--parameters={p}" for p in pairs), code=2)[1])
        self.assertIn("--parameters", self.chaos("check", *words[2:], code=2)[1])

    # ---- What runs come to

    def test_region_loss_eventual(self):
        self.chaos("run", "region-loss-eventual", "--out", "out")
        result = self.result()
        checks = {check["name"]: check for check in result["checkers"]}
        clients = checks["rpo"]["figures"]["rpo_count"]
        self.assertGreater(clients, 0)
        # The Regions count for themselves, from the data that was lost.
        self.assertIn("recount", checks)
        self.assertEqual(checks["recount"]["verdict"], "ok", checks["recount"])
        with gzip.open(self.path("out", "history.ndjson.gz")) as history:
            self.assertGreater(sum(1 for _ in history), 1000)
        with open(self.path("out", "report.html")) as page:
            self.assertIn("RPO", page.read())
        suite = xml.etree.ElementTree.parse(self.path("out", "junit.xml")).getroot()
        self.assertEqual(list(suite.iter("failure")), [])
        self.chaos("recheck", "out")

    def test_region_loss_strong(self):
        self.assertIn("\nregion-loss-strong: pass: ", self.chaos("run", "region-loss-strong", "--out", "out")[0])
        notes.one(notes.of_run(self.path("out")), "lost", count=0)
        notes.one(notes.of_run(self.path("out")), "linearizable")

    def test_wrong(self):
        report = self.run_one(scenario(faults=CUT, expect="lost_updates: 0"), WRONG)
        notes.one(report, "limit_broken", about=["lost_updates"], figure=report["figures"]["lost_updates"])
        suite = xml.etree.ElementTree.parse(self.path("out", "junit.xml")).getroot()
        self.assertEqual(len(list(suite.iter("failure"))), 1)
        # The same, expected; and every one of them is in the Regions' ledgers.
        self.run_one(scenario(faults=CUT, expect="lost_updates: '>0', ledger_complete: true"), PASS)

    def test_slow_and_stopped(self):
        report = self.run_one(scenario(faults=CUT, expect="converge: '<=1ms'"), SLOW)
        notes.one(report, "limit_broken", label="converge <=1ms")
        text = scenario(length="60s", faults="{at: 0s, do: client.block, region: us-east-1, id: b}")
        report = self.run_one(text + "stop_if: {error_rate: '>0.9 for 1s'}\n", SLOW)
        self.assertIn("stop_if error_rate >0.9 for 1s", notes.one(report, "stopped")["why"])

    def test_harness(self):
        # There is no table file yet that could be read.
        text = scenario(faults="{at: 0s, for: 500ms, do: disk.io_error, region: us-east-1, "
                               "files: tables, calls: read, id: nothing}")
        notes.one(self.run_one(text, HARNESS), "fault_missed", id="nothing", verb="disk.io_error", target="us-east-1")

    def test_unknown(self):
        report = self.run_one(scenario(faults="", expect="catch_up: '<1s'"), UNKNOWN)
        notes.one(report, "limit_unknown", label="catch_up <1s")
        self.assertEqual(notes.doubts(report, "catch_up"), ["nothing_to_measure"])

    def test_strong_leader_lost(self):
        text = scenario("strong", SWAP, "3s", "{at: 0s, for: 1500ms, do: leader.kill, id: kill}",
                        "linearizable: true, rpo_count: 0, converged: true, catch_up: '<10s'")
        notes.one(self.run_one(text, PASS), "linearizable")

    def test_seeds(self):
        text = scenario(faults=CUT, expect="lost_updates: '>0'")
        said = self.chaos("run", self.write(text), "--seed", "5", "--repeat", "2", "--quiet")[0]
        self.assertIn("2 of 2 runs passed", said)
        folders = [self.path("runs", "quick", name) for name in
                   os.listdir(self.path("runs", "quick")) if not name.startswith(".")]
        self.assertEqual(len(folders), 2)
        seeds = [open(os.path.join(folder, "seed")).read().strip() for folder in folders]
        self.assertEqual(sorted(seeds), ["5", "6"])

    def test_program_as_workload(self):
        ask = ("import os, sys, urllib.request as u; e = os.environ; print('asked'); "
               "u.urlopen(e['AWS_ENDPOINT_URL_DYNAMODB']); "
               "u.urlopen(u.Request(e['TIDEMARK_CONTROL'] + '/v1/status')); "
               "sys.exit(7 if 'eu-west-1' in e['TIDEMARK_REGIONS'] else 1)")
        text = scenario(workload='{kind: exec, exec: [%s, "-c", "%s"]}' % (sys.executable, ask),
                        faults="", expect="exit_code: 7, writes: 0, converged: true")
        self.run_one(text, PASS)
        with open(self.path("out", "exec.log")) as log:
            self.assertEqual(log.read(), "asked\n")

    def test_program_in_the_docs(self):
        """The manual names what a program finds in its environment, and each figure that can be expected of it."""
        known = set()
        for page in "reference/scenario-files.md", "reference/measurements.md", "reference/built-in-workloads.md":
            with open(os.path.join(ROOT, "docs", page), encoding="utf-8") as file:
                known.update(re.findall(r"`(\w+)`", file.read()))
        text = scenario(workload="{kind: exec, exec: env}", faults="", expect="writes: 0")
        self.run_one(text, PASS)
        with open(self.path("out", "exec.log")) as log:
            found = set(re.findall(r"^((?:AWS|TIDEMARK)_\w+)=", log.read(), re.M))
        self.assertGreater(len(found), 5)
        self.assertEqual(found - set(os.environ) - {"TIDEMARK_RUN"} - known, set())
        metrics = json.loads(self.chaos("schema")[0])["properties"]["expect"]["properties"]
        self.assertEqual(set(metrics) - known, set())

    def test_program_that_gives_up(self):
        for program, said in ("[sh, -c, 'echo why; exit 3']", "why"), ("[/nonexistent/program]", "No such file"):
            text = scenario(workload="{kind: exec, exec: %s}" % program, faults="", expect="converged: true",
                            length="60s")
            out, errors = self.chaos("run", self.write(text), "--out", "out", "--quiet", code=HARNESS)
            self.assertIn("output: out/exec.log", out)
            self.assertIn(said, errors)

    def test_program_that_should_end_well(self):
        """Its own exit code is judged. One that can't be started, or that the run has to end, has none."""
        missing = {"why": "your program could not be started (exit code 127); out/exec.log says why"}
        for program, code, note, arguments in (("[sleep, '1000']", SLOW, "program_cut_off", {}),
                                               ("[/nonexistent/program]", HARNESS, "run_failed", missing),
                                               ("/nonexistent/program", HARNESS, "run_failed", missing),
                                               ("exit 3", WRONG, "limit_broken", dict(label="exit_code 0", figure=3))):
            text = scenario(workload="{kind: exec, exec: %s}" % program, faults="", expect="exit_code: 0, writes: 0")
            notes.one(self.run_one(text, code), note, **arguments)

    def test_program_that_ends_early(self):
        """The phases go on without it. Its report can't be written: then standard output has it all."""
        text = scenario(workload="{kind: exec, exec: [sh, -c, exit 0]}", expect="writes: 0",
                        faults="{at: 500ms, for: 300ms, do: link.cut, from: us-east-1, to: eu-west-1, id: late}")
        os.makedirs(self.path("out", "result.json.part"))
        open(self.path("out", ".tidemark"), "w").close()
        said, errors = self.chaos("run", self.write(text), "--out", "out", code=HARNESS)
        self.assertIn("program has ended with exit code 0; 1 fault is still to begin without it", said)
        self.assertIn("phase heal", said)
        self.assertIn("harness error: the report could not be written", said)
        self.assertIn("(pass: ", said)
        self.assertIn("result.json: cannot be written", errors)

    def wait_for_writes(self, workload, untils, code):
        """A wipe follows the waits. Gives `timed_out` of each phase that began, and the figures."""
        self.write(WRITER, "writer.py")
        if isinstance(workload, str):
            workload = {"exec": f"exec {sys.executable} writer.py {workload}", "tables": ["orders"]}
        wipe = {"for": "100ms", "faults": [{"at": "0s", "do": "disk.wipe", "region": "us-east-1"}]}
        report = self.run_one(json.dumps({
            "name": "quick", "cluster": {"durability": "os", "regions": ["us-east-1", "eu-west-1"]},
            "workload": workload, "expect": {"rpo_count": "<=5"} if code == PASS else {},
            "phases": [*({"until": until} for until in untils), wipe]}), code)
        return [phase["timed_out"] for phase in self.result()["phases"]], report["figures"]

    def test_a_late_program_is_struck_after_its_writes(self):
        timed_out, figures = self.wait_for_writes("2 5 600", [{"writes": 5}], PASS)
        self.assertEqual((timed_out, figures["writes"], figures["rpo_count"]), ([False, False], 5, 5))

    def test_writes_that_do_not_come_end_the_run(self):
        untils = [{"writes": 1}, {"writes": 1, "timeout": "300ms"}]
        self.assertEqual(self.wait_for_writes("0 1 600", untils, SLOW)[0], [False, True])

    def test_no_phase_waits_for_a_program_that_has_ended(self):
        self.assertEqual(self.wait_for_writes("0 1 0", [{"writes": 2, "timeout": "1h"}], SLOW)[0], [True])

    def test_a_phase_waits_for_the_writes_of_a_built_in_workload(self):
        untils = [{"writes": 20}, {"writes": 1000, "timeout": "100ms"}]
        workload = {"kind": "swap-register", "rate": "100/s"}
        self.assertEqual(self.wait_for_writes(workload, untils, SLOW)[0], [False, True])

    # ---- What is said, and where

    def test_output_that_is_lost(self):
        for words in ["schema"], ["list"], ["show", "disk-full"], ["check", "disk-full"], ["--help"]:
            with open("/dev/full", "w") as full:
                process = self.command(*words, stdout=full)
                self.assertIn("standard output could not be written", process.communicate()[1])
                self.assertEqual(process.returncode, 2, words)

    def test_reader_that_leaves(self):
        process, children = self.begin_long("1s")
        process.stdout.close()
        self.assertEqual(process.wait(6 * DEADLINE), PASS, process.stderr.read())
        self.gone(children)
        self.assertEqual(self.result()["result"], "pass")

    def test_the_log_tells_why_no_region_started(self):
        alone = shutil.copy(TIDEMARK, self.folder)
        done = subprocess.run([alone, "chaos", "run", self.write(BRIEF), "--out", "out"], cwd=self.folder,
                              capture_output=True, timeout=DEADLINE)
        self.assertEqual(done.returncode, HARNESS)
        with open(self.path("out", "log")) as log:
            self.assertIn("tidemark-region", log.read())

    def test_places(self):
        os.mkdir(self.path("mine"))
        with open(self.path("mine", "result.json"), "w") as file:
            file.write("{}")
        text = self.write(scenario())
        for words in ("run", text, "--out", "mine"), ("run", text, "--out", "quick.yaml"):
            self.assertIn("directory", self.chaos(*words, code=HARNESS)[1])
        self.assertEqual(os.listdir(self.path("mine")), ["result.json"])

    # ---- Ends before their time

    def begin_long(self, length="60s", workload=LWW, before=(), place=("--out", "out")):
        """A run with a Region that is paused for a minute; waits until it is."""
        text = scenario(length=length, workload=workload, expect="converged: true",
                        faults="{at: 0s, do: process.pause, region: us-east-1, id: p}")
        process = self.command("run", self.write(text), *place, before=before)
        for line in process.stdout:
            if "paused us-east-1" in line:
                break
        children = children_of(process.pid)
        self.assertGreaterEqual(len(children), 3)
        return process, children

    def gone(self, children):
        wait_until("every process is gone", lambda: not any(map(is_running, children)))

    def test_interrupted(self):
        process, children = self.begin_long()
        process.send_signal(signal.SIGHUP)
        out, errors = process.communicate(timeout=DEADLINE)
        self.assertEqual(process.returncode, HARNESS, out + errors)
        self.assertIn("harness error: interrupted by SIGHUP", out)
        self.assertIn("heal: all faults undone", out)
        self.gone(children)
        fault = self.result()["faults"][0]
        self.assertTrue(fault["effective"], fault)
        self.assertFalse(os.path.exists(self.path("out", "data")))

    def test_each_heal_ends_the_earlier_faults_and_no_later_one(self):
        """The restart keeps the first heal under way, until the second begins. A step waits for its phase's heal,
        but not for the end of that phase's own faults."""
        kill = {"do": "process.kill", "region": "us-east-1", "id": "kill"}
        cut = {"do": "link.cut", "from": "eu-west-1", "to": "ap-northeast-1", "id": "cut"}
        phases = [{"for": "200ms", "faults": {"do": "process.restart", "region": "eu-west-1", "down": "2s"}},
                  {"for": "500ms", "do": "heal-all", "faults": kill},
                  {"do": "heal-all", "run": "true"},
                  {"for": "500ms", "do": "heal-all", "faults": [cut, {**kill, "id": "again"}], "run": "true"},
                  {"for": "300ms", "do": "heal-all"}]
        self.chaos("run", self.write(json.dumps(
            {"name": "quick", "cluster": {"durability": "os"}, "phases": phases,
             "workload": {"kind": "lww-conflict", "rate": "50/s"}})), "--out", "out", "--quiet")
        events = json_lines(Path(self.path("out", "events.ndjson")))
        starts = [line["from_ns"] for line in events if line["type"] == "phase"]
        ends = {line["id"]: line["to_ns"] for line in events if line["type"] == "fault"}
        self.assertEqual([bisect.bisect(starts, ends[name]) - 1 for name in ("kill", "cut", "again")], [2, 4, 4])

    def test_phases_that_outlast_the_budget_get_a_note_at_once(self):
        text = "{name: quick, phases: {for: 1h}, budgets: {wall: 1s}}"
        self.assertIn("`budgets.wall`", self.chaos("run", self.write(text), "--out", "out", "--quiet", code=HARNESS)[1])

    def test_interrupted_twice(self):
        process, children = self.begin_long(workload=DEAF, before=["nohup"])
        process.send_signal(signal.SIGHUP)  # stays ignored
        process.send_signal(signal.SIGINT)
        process.send_signal(signal.SIGTERM)
        out, errors = process.communicate(timeout=DEADLINE)
        self.assertEqual(process.returncode, HARNESS)
        self.assertIn("interrupted by SIGINT", out + errors)
        self.gone(children)

    def test_killed(self):
        process, children = self.begin_long(workload=DEAF)
        self.assertIn("another run is under way here (process",
                      self.chaos("run", "quick.yaml", "--out", "out", code=HARNESS)[1])
        process.kill()
        process.communicate(timeout=DEADLINE)
        self.gone(children)
        self.assertTrue(os.path.exists(self.path("out", "data")))
        # The next one clears away what it has left.
        self.run_one(scenario(faults=CUT, expect="lost_updates: '>0'"), PASS)

    def test_folders_of_runs(self):
        def brief(*more):
            said = self.chaos("run", self.write(BRIEF, "brief.yaml"), "--quiet", "--max-runs", "1", *more)[0]
            return [self.path(folder) for folder in re.findall(r"^report: (.*)/report.html", said, re.M)]

        process, children = self.begin_long(length="1h", place=())
        self.addCleanup(process.kill)
        [data] = glob.glob(self.path("runs", "quick", "*", "data"))
        kept, repeated = brief("--keep-data"), brief("--repeat", "2")
        self.assertTrue(all(map(os.path.exists, [data, *kept, *repeated])))
        self.assertTrue(all(map(is_running, children)))
        process.kill()
        process.communicate(timeout=DEADLINE)
        self.gone(children)
        [newest] = brief()
        self.assertCountEqual(glob.glob(self.path("runs", "quick", "*")), [os.path.dirname(data), *kept, newest])
        self.assertFalse(os.path.exists(data))
        with open(os.path.join(newest, "log")) as log:
            self.assertIn("serving on port", log.read())
        self.write("", "runs/quick/notes")
        subprocess.run(["git", "init", "-q"], cwd=self.folder, check=True)
        self.assertEqual(subprocess.check_output(["git", "ls-files", "-o", "--exclude-standard", "runs"],
                                                 cwd=self.folder), b"runs/quick/notes\n")


if __name__ == "__main__":
    main()
