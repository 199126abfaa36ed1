# SPDX-License-Identifier: Apache-2.0
"""Runs programs/styles_program.py through one outage, and asks a gate for its verdict on thresholds.

A Run gets its thresholds before it starts, and gives one verdict. A Live gate can be asked again and again."""

import contextlib
import json
import math
import os
import shlex
import subprocess
import sys
import time
import urllib.parse

from lib import notes
from lib.cluster import BUILD, DEADLINE, LIVE, PROGRAMS, ROOT, TIDEMARK, ApiError, Client, Cluster, Unknown, wait_until
from lib.drill import Drill
from lib.runs import json_lines
from lib.styles_record import SETTLE_S, Record, Scan
from programs.styles_program import HOME, NEIGHBOUR, STANDBY

sys.path.insert(0, os.path.join(ROOT, "chaos", "clients", "python"))
import tidemark  # noqa: E402

PASS, FAIL, UNKNOWN = "pass", "fail", "unknown"
RESULTS = {0: PASS, 1: FAIL, 3: UNKNOWN, 4: FAIL}  # by exit code
os.environ.update(TIDEMARK_BUILD=BUILD, PYTHONPATH=str(LIVE))  # relative paths would fail in the programs' folders
PROGRAM = [sys.executable, "-S", os.path.join(PROGRAMS, "styles_program.py")]
SERVICE = {"exec": "exec " + shlex.join([*PROGRAM, "serve"]), "health": "/health",
           "preset": "quick", "interval": "250ms", "checkers": 1, "threshold": 2, "ttl": "200ms"}
OUTAGE_S = 3
SCAN_AFTER_S = 1.5  # by then, the standby has applied all writes that reached it before the outage


def table_file(table):
    return {"TableName": table, "BillingMode": "PAY_PER_REQUEST",
            "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
            "AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}],
            "Replicas": [{"RegionName": HOME}, {"RegionName": STANDBY}]}


def outage_of(out):
    """Reads when a run's outage began and ended, in seconds of the monotonic clock. A lag is no outage."""
    run, *events = json_lines(out / "events.ndjson")
    fault, = (event for event in events if event["type"] == "fault" and event["verb"] != "replication.lag")
    return [(run["began_ns"] + fault[member]) / 1e9 for member in ("from_ns", "to_ns")]


def failover_bounds(report):
    """Returns both bounds of the failover time in a run's figures.json. A missing upper bound is infinite."""
    figure = report["figures"]["failover"]
    bounds = report["bounds"].get("failover", {"at_least": figure, "at_most": figure})
    at_least, at_most = (math.inf if bound == "never" else bound for bound in (bounds["at_least"], bounds["at_most"]))
    return at_least or 0, math.inf if at_most is None else at_most


def options_of(thresholds, table_option):
    tables = {threshold.table for threshold in thresholds} - {None}
    return [*(threshold.option for threshold in thresholds), *(f"{table_option}={table}" for table in tables)]


class Gate(contextlib.ExitStack):
    judges_stranded = False  # whether its RPO covers the writes that a killed Region has brought back

    def __init__(self, draw, folder):
        super().__init__()
        self.draw, self.folder, self.switches = draw, folder, draw.switches
        self.record = Record(folder / "record.ndjson", self.switches, draw.connects_fail)
        self.record.stranded_is_lost = draw.outage.wipes or draw.outage.kills and (
            self.judges_stranded or not draw.repaired)
        self.save("switches.json", vars(self.switches))
        for table in self.switches.tables:
            self.save(f"{table}.json", table_file(table))
        rules = [f"pk={NEIGHBOUR}*:{STANDBY}"] * self.switches.neighbour + [HOME]
        homes = {table: {"rules": rules, "settle": f"{SETTLE_S}s"} for table in self.switches.tables}
        self.save("cluster.json", {
            "regions": [HOME, STANDBY], "durability": "os",
            "links": {"default": {"delay": f"{draw.delay_ms}ms", "lag": "0ms"}},
            "tables": [f"{table}.json" for table in self.switches.tables],
            **({"service": SERVICE} if self.switches.service else {}),
            **({"homes": homes} if self.switches.homes else {})})

    def save(self, name, value):
        (self.folder / name).write_text(json.dumps(value))

    def printed(self):
        return (self.folder / "printed").read_text()

    def has_ended(self):
        return self.process.poll() is not None

    def start(self, words, **variables):
        """Starts the program, or the run around it, and waits for its first write."""
        with open(self.folder / "printed", "w") as printed:
            self.process = self.enter_context(subprocess.Popen(
                words, cwd=self.folder, env={**os.environ, **variables}, stdin=subprocess.DEVNULL, stdout=printed,
                stderr=printed))
        self.callback(self.process.terminate)
        self.await_first_write()

    def await_first_write(self):
        wait_until("the program writes", lambda: self.has_ended() or self.record.read().acknowledged())
        assert self.record.read().requests, self.printed()
        port = int((self.folder / "control").read_text().rpartition(":")[2])
        self.control = self.enter_context(contextlib.closing(Client(None, port)))
        self.ports = {site["name"]: int(site["address"].rpartition(":")[2]) for site in self.get("regions")}

    def stop(self):
        (self.folder / "stop").touch()
        self.process.wait(2 * DEADLINE)
        self.record.read()

    def get(self, route):
        status, _, content = self.control.http("GET", f"/v1/{route}")
        assert status == 200, content
        return json.loads(content)

    def scan(self, *regions):
        """Reads the items at the Regions' own ports, which keeps the reads out of the journal."""
        scan = Scan(time.monotonic(), set())
        for region in regions:
            with contextlib.closing(Client(region, self.ports[region])) as client:
                scan.found |= {(table, work) for table in self.switches.tables for item in client.scan(table)
                               for work in item["works"]["SS"]}
        return scan

    def watch_outage(self, holds):
        """Notes the outage's times, and scans the standby meanwhile."""
        record, scan = self.record, None
        record.down_from = record.down_until = now = time.monotonic()
        while holds():
            record.down_until, record.standby_scan = now, scan
            if not scan and now > record.down_from + SCAN_AFTER_S:
                scan = self.scan(STANDBY)
            time.sleep(0.1)
            now = time.monotonic()

    def watch_return(self):
        """Lets the program fail back, and scans the Regions. A program with a defect may never fail back."""
        give_up = time.monotonic() + 3 * SETTLE_S
        wait_until("the program has failed back", lambda: self.has_ended() or self.record.read().has_settled() or
                   not self.draw.correct and time.monotonic() > give_up)
        if self.draw.outage.wipes:
            self.record.last_scan = self.record.standby_scan
        elif self.record.back_home():
            self.record.last_scan = self.scan(HOME, STANDBY)


class Run(Gate):
    def is_down(self):
        return any(fault["verb"] == self.draw.outage.fault["do"] for fault in self.get("faults")["faults"])

    def play(self, thresholds):
        """Returns the result and the report. The run's last phase ends with the program."""
        self.begin(thresholds)
        wait_until("the outage begins", self.is_down)
        try:
            self.watch_outage(self.is_down)
            self.watch_return()
        except (ApiError, Unknown):
            if self.switches.on_error != "exit":  # the cluster may end soon after that program
                raise
        self.stop()
        assert self.process.returncode in RESULTS and "Sanitizer" not in self.printed(), self.printed()
        return RESULTS[self.process.returncode], self.printed()


class DrillGate(Run):
    judges_stranded = True

    def play(self, thresholds):
        result, report = super().play(thresholds)
        if self.draw.correct and self.record.lost(None) and not self.draw.outage.wipes:
            notes.one(notes.of_run(self.folder / "out/crash"), "delayed", home=HOME)
        return result, report

    def begin(self, thresholds):
        strays = [] if self.switches.service else ["--strays=1000"]  # so that only the drawn thresholds decide
        self.drill = self.enter_context(Drill(
            self.folder, "--cluster=cluster.json", "--quiet", f"--lose={HOME}", *self.draw.outage.drill,
            f"--before={self.draw.before_ms}ms", f"--for={OUTAGE_S}s", "--after=2m", *strays,
            *options_of(thresholds, "--judge"), "--", *PROGRAM))
        self.process = self.drill.process
        self.await_first_write()

    def printed(self):
        return self.drill.printed


class Scenario(Run):
    def begin(self, thresholds):
        self.save("scenario.json", {
            "name": "styles", "cluster": {"config": "cluster.json"}, "workload": {"exec": PROGRAM},
            "phases": [{"until": {"writes": 1}}, {"for": f"{self.draw.before_ms}ms"},
                       {"for": f"{OUTAGE_S}s", "faults": [{"at": "0s", "region": HOME, **self.draw.outage.fault}]},
                       {"do": "heal-all", "for": "2m"}],
            "expect": {t.name: {t.table: t.expectation} if t.table else t.expectation for t in thresholds}})
        self.start([TIDEMARK, "chaos", "run", "scenario.json", "--out=out"])


class Live(Gate):
    def play(self):
        switch = ["--switch=0"] if self.switches.service else []
        cluster = self.cluster = self.enter_context(Cluster(
            (HOME, STANDBY), data=str(self.folder), home=self.folder, resets=False,
            options=["--config=cluster.json", "--only-regions", *switch]))
        self.helper = tidemark.attach(cluster.control)
        self.start(PROGRAM, **self.helper.request("GET", "/v1/environment")["variables"],
                   TIDEMARK_OPERATIONS=str(self.folder / "operations.log"),
                   TIDEMARK_SERVICE_URL=cluster.status()["service"]["url"] if switch else "")
        time.sleep(self.draw.before_ms / 1000)
        if self.draw.outage.wipes:
            self.helper.wipe(HOME)
        else:
            self.helper.request("POST", "/v1/faults", {"region": HOME, **self.draw.outage.fault})
        self.watch_outage(lambda: time.monotonic() < self.record.down_from + OUTAGE_S)
        if self.draw.repaired:
            self.helper.request("POST", "/v1/heal")
            self.watch_return()
        self.stop()
        assert (self.process.returncode, self.printed()) == (0, ""), self.printed()
        if not switch:
            cluster.report_operations(*json_lines(self.folder / "operations.log"))
        if self.draw.repaired:
            self.helper.wait_converged(timeout=DEADLINE)
        elif self.draw.outage.kills:
            self.record.last_scan = self.scan(STANDBY)


class Report(Live):
    def ask(self, threshold):
        done = subprocess.run([TIDEMARK, "report", "-c", self.cluster.control, *options_of([threshold], "--table")],
                              cwd=self.folder, text=True, capture_output=True, timeout=DEADLINE, check=False)
        assert done.returncode in RESULTS and "Sanitizer" not in done.stderr, done
        return RESULTS[done.returncode], done.stdout


class Assertion(Live):
    """The control API's assertion, on which those of all helpers rest."""

    def ask(self, threshold):
        query = {"routed": "true"} if threshold.name == "routed" else {f"max_{threshold.name}": threshold.text}
        query.update({"table": threshold.table} if threshold.table else {})
        status, _, content = self.control.http(
            "GET", "/v1/live-report?format=json&assert=true&" + urllib.parse.urlencode(query))
        assert status in (200, 417), content
        if status == 200:
            return PASS, json.loads(content)["text"]
        report = json.loads(content)["answer"]
        return UNKNOWN if report["result"] == "unknown" else FAIL, report["text"]


class Reading(Assertion):
    """A test's own comparison, such as `assert report.failover_seconds <= 2`."""

    def ask(self, threshold):
        if threshold.name == "routed":
            return super().ask(threshold)
        report = self.helper.report()
        try:
            figures = report.table(threshold.table) if threshold.table else report
            figure = figures.failover_seconds if threshold.name == "failover" else figures.figure(threshold.name)
        except tidemark.TidemarkError as error:
            return UNKNOWN, f"{report}\n{error}"
        return PASS if figure <= threshold.value else FAIL, str(report)
