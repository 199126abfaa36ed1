# SPDX-License-Identifier: Apache-2.0
"""A `tidemark chaos run` of `kind: exec` whose requests come from the test. The run's own program only prints its
endpoints and waits.

Only a scenario can take a disk away, and it does so by the clock. A test therefore says when it has done the work of
a phase. If that was too late, the run is played again with longer phases. No other failure is tried again."""

import argparse
import collections
import contextlib
import json
import os
import re
import select
import shutil
import subprocess
import sys
import tempfile
import time
import traceback
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from lib import notes
from lib.cluster import DEADLINE, REGIONS, Client, Cluster, wait_until
from lib.inheritance import TEST_NAME
from lib.runs import HARNESS, json_lines

PROGRAM = 'echo "$TIDEMARK_ENDPOINT $TIDEMARK_CONTROL" >endpoints; read line <end'
SLOWEST = 16
DISK, OVERWRITTEN = "lost_with_disk", "overwritten"
DOWN_S = 0.3  # a Region that loses data stays down at least so long


class Mismatch(AssertionError):
    """A result is not what the test expects. Unlike other errors, this shows that the test got so far."""


expect = unittest.TestCase()
expect.failureException = Mismatch
expect.maxDiff = 8000


class Late(Exception):
    """The machine was too slow for the scenario's times."""


def wipe(region):
    return {"at": 0, "for": DOWN_S, "do": "disk.wipe", "region": region}


def power_cut(region):
    return {**wipe(region), "do": "process.kill", "lose_unsynced": True}


class ScriptedRun(Cluster):
    """A Cluster whose clients use the front door. After finish() it has the run's results."""

    def __init__(self, slowness):
        super().__init__(data=tempfile.mkdtemp(prefix="tidemark-scripted-"))
        self.folder, self.slowness = Path(self.data), slowness
        self.out = self.folder / "out"
        self.done_ns = []  # when the test had done the work of each phase
        self.cleanup = contextlib.ExitStack()
        self.verdict, self.had_time_to_spare = None, True

    def _scaled(self, part):
        return {key: f"{round(1000 * self.slowness * value)}ms" if key in ("at", "for") else
                [self._scaled(fault) for fault in value] if key == "faults" else value for key, value in part.items()}

    def begin(self, *phases, regions=REGIONS[:2], rtt_ms=2, cluster=None, workload=None, **more):
        """`at` and `for` are numbers of seconds. The last phase lasts until finish()."""
        self.regions = tuple(regions)
        phases = [{"name": f"step-{i}", "for": "10m", **self._scaled(phase)} for i, phase in enumerate(phases or [{}])]
        self.scenario = {
            "name": "scripted", "phases": phases, "workload": {"exec": PROGRAM, **(workload or {})}, **more,
            "cluster": {"durability": "os", "regions": regions, "links": {"default": {"rtt": f"{rtt_ms}ms"}},
                        **(cluster or {})}}
        (self.folder / "run.yaml").write_text(json.dumps(self.scenario))
        os.mkfifo(self.folder / "end")
        self.end = self.cleanup.enter_context(open(self.folder / "end", "r+b", buffering=0))
        endpoints = self.folder / "endpoints"
        endpoints.touch()
        with open(self.folder / "printed", "w") as printed:
            self.process = self.spawn(self._chaos("run", "run.yaml", "--out", "out"), stdout=printed, stderr=printed)
        wait_until("the program has started", lambda: endpoints.read_text() or self.process.poll() is not None)
        assert endpoints.read_text(), self.printed()
        self.front, self.control_port = (int(url.rpartition(":")[2]) for url in endpoints.read_text().split())
        self.control = f"http://127.0.0.1:{self.control_port}"
        self.ports = {site["name"]: int(site["address"].rpartition(":")[2]) for site in self.ask("GET", "regions")}

    def _chaos(self, *words):
        return [self.program, "chaos", *words, *self.options]

    def spawn(self, words, stdout=subprocess.PIPE, **options):
        """A process that ends with the run at the latest."""
        process = self.cleanup.enter_context(
            subprocess.Popen(words, cwd=self.folder, text=True, stdin=subprocess.PIPE, stdout=stdout, **options))
        self.cleanup.callback(process.kill)
        return process

    def read_line(self, process):
        """Of a process that prints one line at a time."""
        wait_until("a line is printed", lambda: self.keep_up() or select.select([process.stdout], [], [], 0)[0])
        return process.stdout.readline().strip()

    def printed(self):
        return (self.folder / "printed").read_text()

    def port(self, region):
        return self.ports[region]

    def client(self, region, through_door=True, **options):
        self.keep_up()
        return super().client(region, through_door, **options)

    def direct(self, region):
        """A client whose requests are not in the journal."""
        return self.client(region, through_door=False)

    def region_status(self, region):
        return json.loads(self.direct(region).http("GET", "/tidemark/status")[2])

    def ask(self, method, path, **body):
        with contextlib.closing(Client(None, self.control_port)) as control:
            status, _, answer = control.http(method, "/v1/" + path, json.dumps(body) if body else b"")
        assert status == 200, answer
        return json.loads(answer)

    def region(self, verb, region):
        self.ask("POST", f"regions/{region}/{verb}")

    def sync(self, region):
        """Puts the Region's data beyond a power cut: LevelDB syncs what it recovers at a start."""
        self.region("kill", region)
        self.region("restart", region)

    def delete_table(self, table, regions):
        for region in reversed(regions):
            wait_until("the table can be deleted", lambda: self.client(region).call("DeleteTable", TableName=table))
            wait_until("the table is gone", lambda: table not in self.client(region).call("ListTables")["TableNames"])

    def wait_equal(self, table, regions=None):
        """The items, once all Regions hold the same. The journal learns nothing by it."""
        def equal():
            first, *others = (self.direct(region).scan(table) for region in regions or self.regions)
            return all(other == first for other in others) and [first]
        return wait_until(f"the replicas of {table} are equal", equal, poll=0.1)[0]

    def _phase(self):
        return max(map(int, re.findall(r"phase step-(\d+)", self.printed())), default=0)

    def is_late(self):
        return self._phase() > len(self.done_ns)

    def keep_up(self):
        if self.process.poll() is not None:
            raise RuntimeError("The run has ended early:\n" + self.printed())
        if self.is_late():
            raise Late(f"phase {len(self.done_ns)} was too short")

    def next_phase(self):
        self.keep_up()
        self.done_ns.append(time.monotonic_ns())
        wait_until("the next phase", lambda: self.keep_up() or self._phase() == len(self.done_ns), 6 * DEADLINE)

    def await_return(self, region):
        """Goes on to the next phase, whose fault ends the Region, and waits until the Region serves again."""
        def pid():
            return next((site["pid"] for site in self.ask("GET", "regions")
                         if (site["name"], site["state"]) == (region, "running")), None)
        before = pid()
        self.next_phase()
        wait_until(f"{region} is back", lambda: pid() not in (None, before))

    def events(self, kind):
        """Lines of events.ndjson, with times of the monotonic clock."""
        lines = json_lines(self.out / "events.ndjson")
        return [{key: value + lines[0]["began_ns"] if key in ("at_ns", "from_ns", "to_ns") else value
                 for key, value in line.items()} for line in lines if line["type"] == kind]

    def finish(self):
        """Ends the run and reads its files. A recheck must come to the same."""
        self.end.write(b"\n")
        self.code = self.process.wait(4 * DEADLINE)
        assert (self.out / "result.json").exists() and "Sanitizer" not in self.printed(), self.printed()
        used = max(((done_ns - phase["from_ns"]) / (phase["to_ns"] - phase["from_ns"])
                    for done_ns, phase in zip(self.done_ns, self.events("phase"))), default=0)
        if used >= 1:
            raise Late("a phase was too short")
        self.had_time_to_spare = used < 1 / 3
        assert not self.events("run")[0].get("harness"), self.printed()
        for fault in self.events("fault"):
            if not fault.get("effective"):
                raise Late(f"{fault['verb']} hit nothing: {fault.get('evidence')}")
        self.lost, self.report = self._results(self.out)
        self.figures, self.verdict = self.report["figures"], self.report["verdict"]
        self.began_ns = self.events("run")[0]["began_ns"]
        expect.assertNotEqual(self.code, HARNESS, self.verdict)
        expect.assertIn(f"\nscripted: {self.verdict.partition(':')[0]}: ", self.printed())
        again = subprocess.run(self._chaos("recheck", "out", "--out", "again"), cwd=self.folder, text=True,
                               capture_output=True, timeout=DEADLINE, check=False)
        expect.assertEqual((again.returncode, again.stderr), (self.code, ""))
        expect.assertIn(" ".join(f"scripted: {self.verdict}".split()), " ".join(again.stdout.split()))
        expect.assertEqual(self._results(self.folder / "again"), (self.lost, self.report))

    @staticmethod
    def _results(folder):
        report = notes.of_run(folder)
        notes.check_explained(report)
        return json_lines(folder / "lost.ndjson"), report

    def expect_figures(self, **figures):
        expect.assertEqual({name: self.figures[name] for name in figures}, figures, self.verdict)


def play(recent, script, *arguments):
    """The result of script(run, *arguments). The files of a run that fails are kept.

    `recent` holds the slowness of the last runs. A run begins with their least, so a busy machine wastes few."""
    slowness = min(recent, default=1)
    while True:
        run = ScriptedRun(slowness)
        try:
            with run.cleanup:
                result = script(run, *arguments)
            shutil.rmtree(run.folder)
            recent.append(max(1, slowness // 2) if run.had_time_to_spare else slowness)
            return result
        except Exception as error:
            # A fault that came before the test was ready explains any error.
            if slowness == SLOWEST or not (isinstance(error, Late) or run.is_late()):
                error.add_note(f"The run's files are in {run.folder}")
                raise
            print(f"{script.__name__}{list(arguments) or ''}: played again at half the speed: {error}", flush=True)
        shutil.rmtree(run.folder, ignore_errors=True)
        slowness *= 2


def command_line():
    parser = argparse.ArgumentParser(description=sys.modules["__main__"].__doc__)
    parser.add_argument("--at-once", type=int, default=4)
    return parser


def play_all(jobs, options):
    """Plays {title: (script, argument...)} and exits. A script may return counts, which are added up."""
    totals, failed, recent = collections.Counter(), 0, collections.deque(maxlen=2)
    with ThreadPoolExecutor(options.at_once) as pool:
        futures = {title: pool.submit(play, recent, *job) for title, job in jobs.items()}
        for title, future in futures.items():
            if future.exception():
                failed += 1
                print(f"{title}: FAILED\n" + "".join(traceback.format_exception(future.exception())), flush=True)
            else:
                totals.update(future.result())
                print(f"{title}: ok", flush=True)
    for what, count in sorted(totals.items()):
        print(f"{count:8} {what}")
    print(f"{TEST_NAME}: {len(jobs) - failed} passed, {failed} failed, 0 skipped")
    sys.exit(1 if failed else 0)


def play_seeds(script, runs):
    parser = command_line()
    parser.add_argument("--runs", type=int, default=runs)
    parser.add_argument("--seed", type=int, default=1, help="of the first run")
    options = parser.parse_args()
    play_all({f"seed {seed}": (script, seed) for seed in range(options.seed, options.seed + options.runs)}, options)
