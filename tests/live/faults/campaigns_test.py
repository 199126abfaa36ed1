#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Campaigns with real files and processes: shares that are killed and started again, folders as CI leaves them, live
runs and their lost writes, and the engines of docs/guides/ci.md and docs/examples/. Each case has a folder of its own.
Most cases wait for live runs, so all run side by side."""

import concurrent.futures
import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
import xml.etree.ElementTree as tree
from pathlib import Path

import yaml

from lib.cluster import DEADLINE, LIVE, ROOT, TIDEMARK, main, wait_until
from lib.junit import JUNIT
from lib.manual import blocks

EXAMPLES = Path(ROOT, "docs/examples")
LOSS = """name: loss
cluster: {regions: [us-east-1, eu-west-1], durability: os, links: {default: {rtt: 300ms}}}
workload: {kind: swap-register, keys: 10, rate: 50/s, mix: {write: 1}}
phases:
  - {for: 600ms}
  - {for: 100ms, faults: [{at: 0s, do: disk.wipe, region: us-east-1}]}
expect: {rpo_count: ">=1000"}  # fails whatever the timing is
"""
CALM = """name: calm
cluster: {regions: [us-east-1, eu-west-1], durability: os}
workload: {kind: swap-register, keys: 2, rate: 50/s, mix: {write: 1}}
phases: [{for: 200ms}]
"""
PROGRAM = """name: program
cluster: {regions: [us-east-1, eu-west-1], durability: os}
workload: {exec: [%s, writer.py]}
phases: [{for: 1m}]
expect: {lost_updates: 0, exit_code: 0}
""" % sys.executable
# Writes one item on both sides of a cut, so that one write is overwritten.
WRITER = """import os, subprocess, sys
sys.path.insert(0, %r)
from lib.cluster import TIDEMARK, USA, EUROPE, Client, wait_until
def link(verb):
    for pair in (USA, EUROPE), (EUROPE, USA):
        subprocess.run([TIDEMARK, "link", verb, *pair], check=True)
usa, europe = (Client(region, int(os.environ["TIDEMARK_ENDPOINT"].rpartition(":")[2])) for region in (USA, EUROPE))
usa.call("CreateTable", TableName="orders", BillingMode="PAY_PER_REQUEST",
         KeySchema=[{"AttributeName": "id", "KeyType": "HASH"}],
         AttributeDefinitions=[{"AttributeName": "id", "AttributeType": "S"}])
usa.call("UpdateTable", TableName="orders", ReplicaUpdates=[{"Create": {"RegionName": EUROPE}}])
wait_until("the replica", lambda: {replica["ReplicaStatus"] for replica in usa.call(
    "DescribeTable", TableName="orders")["Table"].get("Replicas", [])} == {"ACTIVE"})
subprocess.run([TIDEMARK, "wait", "converged"], check=True)
link("cut")
for client, name in (usa, USA), (europe, EUROPE):
    client.call("PutItem", TableName="orders", Item={"id": {"S": "a"}, "by": {"S": name}})
link("heal")
""" % LIVE
SBATCH = """#!/bin/bash
tasks=0
for word; do [[ $word == --array=* ]] && tasks=$(seq "${word##*-}"); done
for task in $tasks; do SLURM_ARRAY_TASK_ID=$task sh -c "${!#}" >>verdict.txt || exit; done
echo '17;cluster'
"""


class Place:
    """A folder with the scenarios, in which `tidemark` is the program under test."""

    def __init__(self, test):
        self.test = test
        self.path = Path(test.enterContext(tempfile.TemporaryDirectory(prefix="tidemark-campaign-")))
        self.environment = {**os.environ, "PATH": f"{os.path.dirname(TIDEMARK)}:{self.path}:{os.environ['PATH']}",
                            "HOME": str(self.path), "PYTHONDONTWRITEBYTECODE": "1"}
        (self.path / "loss.yaml").write_text(LOSS)
        (self.path / "calm.yaml").write_text(CALM)

    def __truediv__(self, name):
        return self.path / name

    def run(self, script, code=0, cwd=".", **variables):
        done = subprocess.run(["bash", "-ec", script], cwd=self / cwd, env={**self.environment, **variables},
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=2 * DEADLINE)
        self.test.assertEqual(done.returncode, code, f"{script}\n{done.stdout}{done.stderr}")
        return done.stdout + done.stderr

    def start(self, command):
        process = subprocess.Popen(shlex.split(command), cwd=self.path, env=self.environment,
                                   stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.test.addCleanup(process.wait)
        self.test.addCleanup(process.kill)
        return process

    def merge(self, folder, code):
        return json.loads(self.run(f"tidemark merge --json {folder}", code))

    def lines(self, name):
        return (self / name).read_bytes().splitlines() if (self / name).exists() else []


class SideBySide(unittest.TestCase):
    """Each chosen case starts with the first one, and its test waits for its end."""

    chosen, futures = [], {}

    def __init__(self, name="runTest"):
        super().__init__(name)
        if name.startswith("test"):
            self.chosen.append((self, getattr(self, name)))
            setattr(self, name, self.wait)

    def wait(self):
        self.futures[self.id()].result()

    @classmethod
    def setUpClass(cls):
        threads = cls.enterClassContext(concurrent.futures.ThreadPoolExecutor(6))
        cls.futures.update({test.id(): threads.submit(case, Place(test)) for test, case in cls.chosen})


class Campaigns(SideBySide):
    def test_a_failed_live_run_keeps_its_folder_and_is_simulated(self, place):
        name = "-it's $(a) <b>.yaml"
        (place / name).write_text(LOSS)
        share = f"tidemark chaos run --seed 5 --shard 1/1 --out 'c/a b' -- {shlex.quote(name)}"
        place.run(share)
        kept = (place / "c/a b/seed-5/result.json").read_bytes()
        self.assertIn("1 had been run before", place.run(share))
        self.assertEqual((place / "c/a b/seed-5/result.json").read_bytes(), kept)
        (place / name).rename(place / "aside")  # merge needs no file of the scenario
        merged = place.merge("c/", 1)
        (place / "aside").rename(place / name)
        failure, = merged["failures"]
        self.assertEqual(shlex.split(failure["again"]), ["tidemark", "chaos", "run", "./" + name, "--seed", "5"])
        unreduced = failure["simulator"]["again"] + " --luck 0"
        self.assertIn(failure["simulator"]["verdict"], place.run(unreduced, 1))
        figures = json.loads((place / "c/a b/seed-5/figures.json").read_text())["figures"]
        self.assertEqual({key: value["max"] for key, value in merged["figures"].items()},
                         {key: figures[key] for key in ("rpo_count", "rpo_seconds", "failover", "rto")})
        self.assertIsNone(merged["lost"])
        self.assertEqual([link.get("href") for link in tree.parse(place / "c/report.html").iter("a")],
                         ["./a%20b/seed-5/report.html"])
        place.run("tidemark merge c --out c2/d --simulate 0", 1)
        self.assertEqual([link.get("href") for link in tree.parse(place / "c2/d/report.html").iter("a")],
                         ["./../../c/a%20b/seed-5/report.html"])
        self.assertIn("did not play 1 failed seed: this is release", place.run(
            """sed -i '1s/"release":"/&0/' c/*/share-*; tidemark merge c""", 1))

    def test_an_interrupted_live_run_gets_no_line(self, place):
        (place / "calm.yaml").write_text(CALM.replace("200ms", "500ms"))
        share, file = "tidemark chaos run calm.yaml --shard 1/1 --out c", "c/share-1-of-1.ndjson"
        for number, code in (signal.SIGTERM, 2), (signal.SIGKILL, -9):
            process = place.start(share)
            wait_until("the run", (place / "c/seed-1/data/eu-west-1").exists, poll=0.005)
            if number == signal.SIGKILL:
                process.send_signal(signal.SIGSTOP)
                self.assertIn("another process runs this shard", place.run(share, 2))
            process.send_signal(number)
            self.assertEqual(process.wait(DEADLINE), code)
            self.assertEqual(len(place.lines(file)), 1)
        self.assertIn("shard 1 is unfinished: it has 0 of 1 runs", place.run("tidemark merge c", 2))
        place.run(share)
        self.assertEqual(os.listdir(place / "c"), ["share-1-of-1.ndjson"])
        merged = place.merge("c", 0)
        self.assertEqual(merged["results"]["pass"], 1)
        self.assertEqual(merged["figures"]["rto"]["why_unknown"]["reason"], "no_request")

    def test_the_lost_writes_of_a_program_are_joined(self, place):
        (place / "program.yaml").write_text(PROGRAM)
        (place / "writer.py").write_text(WRITER)
        share = "tidemark chaos run program.yaml --repeat 2 --shard %d/2 --out c"
        place.run(f"{share % 1} & {share % 2}; wait $!")
        merged = place.merge("c", 1)
        lists = [[{"seed": seed, **json.loads(line)} for line in place.lines(f"c/seed-{seed}/lost.ndjson")]
                 for seed in (1, 2)]
        self.assertEqual([len(each) for each in lists], [1, 1])
        self.assertEqual([json.loads(line) for line in place.lines(merged["lost"])], lists[0] + lists[1])
        self.assertEqual(merged["notes"], [])
        self.assertIsNone(merged["figures"]["rto"]["why_unknown"])
        place.run(r"sed -i 's/$/\r/' c/seed-2/lost.ndjson c/seed-2/figures.json; cp -r c/seed-1 own")
        for name, note in ("lost.ndjson", "lost.ndjson is incomplete"), ("figures.json", "seed-N is of another run"):
            place.run(f"cp c/seed-2/{name} c/seed-1")
            self.assertRegex(place.merge("c", 1)["notes"][0], note + ".* 1 failed run, first for seed 1")
            self.assertEqual([json.loads(line) for line in place.lines(merged["lost"])], lists[1])
        place.run("cp own/lost.ndjson own/figures.json c/seed-1")
        place.run("mv c/seed-1/lost.ndjson elsewhere; ln -s ../../elsewhere c/seed-1/lost.ndjson")
        self.assertIn("lost.ndjson is incomplete", place.merge("c", 1)["notes"][-1])
        self.assertEqual([json.loads(line) for line in place.lines(merged["lost"])], lists[1])
        place.run("""sed -i '2s/"lost":1,//' c/share-1-of-2.ndjson""")  # as of a run that saw no write
        self.assertRegex(*place.merge("c", 1)["notes"], "^Losses are unknown")
        self.assertIn("program has changed", place.run("echo >>writer.py; " + share % 1, 2))

    def test_a_simulated_share_goes_on_to_the_same_bytes(self, place):
        share, file = "tidemark sim --scenario calm.yaml --seeds 8 --shard 0/2 --out c", place / "c/share-2-of-2.ndjson"
        self.assertEqual(json.loads(place.run(share + " --json"))["runs"], 4)
        whole = file.read_bytes()
        plan = whole.index(b"\n")
        for rest in whole[:0], whole[:9], whole[:plan], whole[:plan + 9] + b"\0" * 9, whole[:-1]:
            file.write_bytes(rest)
            place.run(share)
            self.assertEqual(file.read_bytes(), whole)
        file.unlink()  # a limit of the file's size stands for a full disk
        self.assertIn("can't be written", place.run(f"trap '' XFSZ; prlimit --fsize={len(whole) - 9} {share}", 2))
        self.assertIn("3 had been run before", place.run(share))
        for change, reason in (("--twice", "options differ"), ("--first 2", "seeds differ"),
                               ("--shard 1/3", "another number of shards"), ("--scenario loss.yaml", "scenarios")):
            self.assertIn(reason, place.run(f"{share} {change}", 2))
        self.assertIn("texts of the scenario differ", place.run("echo '# new' >>calm.yaml; " + share, 2))
        self.assertEqual(file.read_bytes(), whole)

    def test_a_simulated_run_that_is_killed_is_no_finding(self, place):
        (place / "calm.yaml").write_text(CALM.replace("200ms", "50m"))
        process = place.start("tidemark sim --scenario calm.yaml --shard 1/1 --out c")
        child = wait_until("the run", Path(f"/proc/{process.pid}/task/{process.pid}/children").read_text, poll=0.005)
        os.kill(int(child), signal.SIGKILL)
        self.assertEqual(process.wait(DEADLINE), 2)
        self.assertEqual(len(place.lines("c/share-1-of-1.ndjson")), 1)

    def test_merge_takes_the_folders_of_ci(self, place):
        share = "tidemark sim --seeds 2 --operations 999 --scenario %s --shard %d/3 --out %s"
        (place / "windows.yaml").write_bytes(b"\xef\xbb\xbf" + LOSS.replace("\n", "\r\n").encode())
        place.run(f"{share % ('loss.yaml', 1, 'c/a/b')}; {share % ('windows.yaml', 2, 'c')}")
        self.assertIn("1 of 3 shards is missing: 3", place.run("tidemark merge c", 2))
        place.run(share % ("loss.yaml", 0, "c/empty") + r"; sed -i 's/$/\r/' c/share-2*")
        failure = place.merge("c", 1)["failures"][0]
        self.assertIn("--operations 999", failure["again"])
        self.assertIn(failure["verdict"], place.run(failure["again"], 1))
        first = [(place / "c" / name).read_bytes() for name in ("report.html", "junit.xml")]
        self.assertIn("loss: wrong: 0 of 2 runs passed, 2 wrong", place.run("tidemark merge c", 1))
        self.assertEqual([(place / "c" / name).read_bytes() for name in ("report.html", "junit.xml")], first)
        junit = tree.fromstring(first[1])
        self.assertEqual([case.get("name") for case in junit.iter("testcase")],
                         ["share 1 of 3", "share 2 of 3", "share 3 of 3", "seed 1", "seed 2"])
        for element in junit.iter():
            required, optional, children = (set(words.split()) for words in JUNIT[element.tag])
            self.assertEqual(set(element.attrib) - optional, required)
            self.assertLessEqual({child.tag for child in element}, children)
        self.assertIn("can't be written", place.run("trap '' XFSZ; prlimit --fsize=4000 tidemark merge c --out d", 2))
        self.assertEqual(os.listdir(place / "d"), ["junit.xml"])
        self.assertIn("was not written by", place.run("echo mine >junit.xml; tidemark merge .", 2))
        self.assertEqual((place / "junit.xml").read_text(), "mine\n")
        shutil.copy(place / "c/share-2-of-3.ndjson", place / "c/a/share-2-of-3 (1).ndjson")
        os.mkfifo(place / "c/share-pipe.ndjson")
        with open(place / "c/share-long.ndjson", "wb") as file:
            file.truncate(9 << 20)
        self.assertRegex(place.run("tidemark merge c", 2), r"(?s)shard 2 is there twice.*8 MiB.*not a regular file")
        self.assertFalse((place / "c/junit.xml").exists())

    def test_mistakes_are_named(self, place):
        for command, reason in (("sim --shard 1/1", "needs --out"), ("sim --out c", "add --shard"),
                                ("sim --shard 1/2 --out c", "needs --seeds"), ("sim --repeat 2", "it is --seeds"),
                                ("chaos run calm.yaml --shard 2/3 --out c", "needs --repeat"),
                                ("chaos run calm.yaml --seeds 2", "it is --repeat"),
                                ("chaos run calm.yaml --shard /50 --out c", "expected I/N"),
                                ("sim --shard 1/2 --out c --diagram d.svg", "not for --shard"),
                                ("merge", "one directory"),
                                ("merge .", "holds no share"), ("merge c", "No such file")):
            self.assertIn(reason, place.run("tidemark " + command, 2))

    # ---- The manual's engines, with one run in two shares

    def example(self, place, text):
        place.run(f"cp calm.yaml loss.yaml; mkdir -p tools packed/t/bin; ln -s {shlex.quote(TIDEMARK)} packed/t/bin;"
                  "tar -czf tools/tidemark-0.tar.gz -C packed t")
        return self.shorten(text)

    def shorten(self, text):
        return re.sub(r"\b50\b(?!%)", "2", text).replace("1000", "1")

    def checkout(self, place, name):
        place.run(f"mkdir -p {name}/temporary; cp -r tools loss.yaml {name}")
        return {"cwd": name, "RUNNER_TEMP": str(place / name / "temporary"), "PATH": "/usr/bin:/bin"}

    def test_gnu_parallel(self, place):
        if not shutil.which("parallel"):
            self.skipTest("GNU parallel is not installed")
        text, = (block.text for block in blocks(Path(ROOT, "docs/guides/ci.md")) if "parallel -j" in block.text)
        self.assertIn("pass: 1 of 1 run passed", place.run(self.example(place, text)))

    def test_slurm(self, place):
        (place / "sbatch").write_text(SBATCH)
        (place / "sbatch").chmod(0o755)
        place.run(self.example(place, (EXAMPLES / "campaign-slurm.sh").read_text()))
        self.assertIn("pass: 1 of 1 run passed", (place / "verdict.txt").read_text())

    def test_github(self, place):
        workflow = yaml.safe_load(self.example(place, (EXAMPLES / "campaign-github.yaml").read_text()))
        shares, merge = workflow["jobs"].values()
        (_, run, upload), (_, download, verdict, _) = shares["steps"], merge["steps"]
        merging = self.checkout(place, "merge")
        for index in "0", "1":
            script = run["run"].replace("${{ strategy.job-index }}", index).replace("${{ strategy.job-total }}", "2")
            place.run(script, **self.checkout(place, index))
            shutil.copytree(place / index / upload["with"]["path"], place / "merge" / download["with"]["path"] / index)
        self.assertIn("pass: 1 of 1 run passed", place.run(verdict["run"], **merging))

    def test_gitlab(self, place):
        jobs = yaml.safe_load(self.example(place, (EXAMPLES / "campaign-gitlab.yaml").read_text()))
        shares, merge = ("\n".join(jobs["default"]["before_script"] + jobs[job]["script"])
                         for job in ("shards", "merge"))
        total, (kept,) = jobs["shards"]["parallel"], jobs["shards"]["artifacts"]["paths"]
        merging = self.checkout(place, "merge")
        for index in map(str, range(1, total + 1)):
            place.run(shares, **self.checkout(place, index), CI_NODE_INDEX=index, CI_NODE_TOTAL=str(total))
            shutil.copytree(place / index / kept, place / "merge" / kept, dirs_exist_ok=True)
        self.assertIn("pass: 1 of 1 run passed", place.run(merge, **merging))
        self.assertTrue((place / "merge" / jobs["merge"]["artifacts"]["reports"]["junit"]).exists())

    def test_kubernetes(self, place):
        place.run("mkdir scenario; cp calm.yaml scenario/loss.yaml")
        _, *jobs = yaml.safe_load_all(self.shorten(Path(ROOT, "docs/examples/campaign-job.yaml").read_text()))
        for job in (each["spec"] for each in jobs):
            container, = job["template"]["spec"]["containers"]
            mounts = tuple(mount["mountPath"] for mount in container["volumeMounts"])
            for index in range(job.get("completions", 1)):
                words = [word.replace("$(JOB_COMPLETION_INDEX)", str(index)) for word in container["args"]]
                told = place.run(shlex.join(["tidemark", *("." * word.startswith(mounts) + word for word in words)]))
        self.assertIn("pass: 1 of 1 run passed", told)


if __name__ == "__main__":
    main()
