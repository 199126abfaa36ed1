# SPDX-License-Identifier: Apache-2.0
"""Looks for false verdicts. A seed draws a style of program, a defect, an outage, a gate and the address that the
program connects to. Even seeds have no defect.

Law 1: If the program's own record breaks a threshold, the gate does not pass. `Limit` lists the exceptions.
Law 2: A program without a defect passes generous thresholds. At most 2 % of such runs are unknown.
Law 3: A drill never passes a program without failover, at any threshold.

Without a seed, the test plays a few draws that once broke a law."""

import argparse
import collections
import concurrent.futures
import dataclasses
import math
import random
import shutil
import sys
import tempfile
import traceback
from pathlib import Path
from typing import Callable

from lib.cluster import BUILD, LIVE
from lib.inheritance import TEST_NAME
from lib.styles_gates import FAIL, PASS, Assertion, Drill, Live, Reading, Report, Scenario
from lib.styles_record import Record
from programs.styles_program import MISTYPED, READ, WRITE, Switches

ORDERS, AUDIT = BOTH = "orders", "audit"
UNKNOWN_SHARE_MAX = 0.02
RUNS_FOR_STRICT_SHARE = 100  # a smaller sample may have one more unknown run
TOO_SLOW = "law 2: not applied, because the program did not fail over before the outage ended"


@dataclasses.dataclass
class Defect:
    switches: dict
    breaks: tuple  # the measurements of which a drill or scenario draws one
    suits: Callable = lambda style: not style.service


@dataclasses.dataclass
class Outage:
    fault: dict  # as in a scenario
    drill: tuple | None = None  # the options, if a drill can cause it
    kills: bool = False
    wipes: bool = False
    closes: bool = False  # connects to the endpoint fail
    switches: dict = dataclasses.field(default_factory=dict)  # what a correct program needs to survive it


@dataclasses.dataclass
class Measurement:
    truth: Callable
    option: str
    tight: float  # this threshold and the next are for drills and scenarios, which need them in advance
    generous: float
    slack_s: float = 0  # of a time: the record must exceed a threshold by so much
    by_table: bool = False
    suits: Callable = lambda style: True


STYLES = {
    "blind-writes": Switches([[(WRITE, ORDERS)]]),
    "updates": Switches([[(WRITE, ORDERS)]], shared_items=3),
    "read-then-write": Switches([[(READ, ORDERS), (WRITE, ORDERS)]]),
    "transactions": Switches([[(WRITE, *BOTH)]]),
    "read-then-transaction": Switches([[(READ, ORDERS), (WRITE, *BOTH)]]),
    "two-tables": Switches([[(WRITE, ORDERS), (WRITE, AUDIT)]]),
    "two-tables-with-read": Switches([[(WRITE, ORDERS), (READ, AUDIT), (WRITE, AUDIT)]]),
    "threads": Switches([[(WRITE, ORDERS)], [(WRITE, ORDERS)], [(READ, AUDIT), (WRITE, AUDIT)]], pause_s=0.15),
    "bursts": Switches([[(WRITE, ORDERS)]], burst=5, pause_s=1.2),
    "service": Switches([[(WRITE, ORDERS)]], service=True, homes=False),
    "two-homes": Switches([[(WRITE, ORDERS)]], neighbour=True),
    "shared-table": Switches([[(WRITE, ORDERS)]], neighbour=True, homes=False),
}
UNCOUNTED = {"error_span"}  # it has no upper bound while connects fail, so only defects are tried with it then

WAITS = ("failover", "user_outage")
DEFECTS = {
    "none": Defect({}, ("rpo_count", "rpo_seconds", "missing"), lambda style: True),
    "no-failover": Defect({"home_only": BOTH}, (*WAITS, "error_span"), lambda style: True),
    "one-table-waits": Defect({"home_only": [AUDIT]}, WAITS, lambda style: AUDIT in style.tables),
    "one-table-gives-up": Defect({"home_only": [AUDIT], "on_error": "swallow"}, WAITS,
                                 lambda style: AUDIT in style.tables),
    "slow-failover": Defect({"patience_s": 1.6}, WAITS),
    "errors-swallowed": Defect({"home_only": BOTH, "on_error": "swallow"}, WAITS, lambda style: True),
    "exit-at-first-error": Defect({"home_only": BOTH, "on_error": "exit"}, WAITS),
    "mistyped-standby": Defect({"standby": MISTYPED}, (*WAITS, "routed")),
    "mistyped-share": Defect({"mistyped_every": 3}, ("routed",), lambda style: style.homes),
    "no-failback": Defect({"away_s": 3600}, ("routed",), lambda style: style.homes),
}

SHORT_TIMEOUT = {"timeout_s": 0.5}
OUTAGES = {
    "kill": Outage({"do": "process.kill"}, drill=(), kills=True, closes=True),
    "wipe": Outage({"do": "disk.wipe"}, drill=("--disk",), kills=True, closes=True, wipes=True),
    "pause": Outage({"do": "process.pause"}, switches=SHORT_TIMEOUT),
    "clients-cut": Outage({"do": "client.block", "how": "cut"}, closes=True),
    "clients-held": Outage({"do": "client.block", "how": "blackhole"}, closes=True, switches=SHORT_TIMEOUT),
    "api-errors": Outage({"do": "api.error"}),
    "throttling": Outage({"do": "api.throttle"}),
    "clients-refused": Outage({"do": "client.block", "how": "refuse"}, closes=True),
    "no-name": Outage({"do": "dns.fail"}, closes=True),
    "slow": Outage({"do": "api.delay", "delay": "2s"}, switches=SHORT_TIMEOUT),
    "most-cut": Outage({"do": "client.block", "percent": 95}),
    "stalled": Outage({"do": "client.block", "how": "stall"}, switches=SHORT_TIMEOUT),
    "errors-after-write": Outage({"do": "api.error", "applied": True}),
    "html-errors": Outage({"do": "api.error", "form": "html"}),
}
LINK_DELAYS_MS = (1, 100, 300, 300)

GATES = {"report": Report, "drill": Drill, "scenario": Scenario, "assertion": Assertion, "reading": Reading}

MEASUREMENTS = {
    "failover": Measurement(Record.failover, "--failover", 1, 20, slack_s=0.25),
    "error_span": Measurement(Record.error_span, "--error-span", 1, 30, slack_s=0.1, suits=lambda s: not s.service),
    "user_outage": Measurement(Record.error_span, "--user-outage", 1, 30, slack_s=0.1, suits=lambda s: s.service),
    "missing": Measurement(Record.missing, "--missing", 0, 500, by_table=True),
    "rpo_count": Measurement(Record.rpo_count, "--rpo", 0, 500, by_table=True),
    "rpo_seconds": Measurement(Record.rpo_seconds, "--rpo", 0.05, 20, slack_s=0.02, by_table=True),
    "routed": Measurement(Record.misrouted, "--routed", 0, 0, suits=lambda s: s.homes),
}

ADDRESSES = {"front-door": {}, "endpoints": {"endpoints": True}}

CHOICES = {"style": STYLES, "defect": DEFECTS, "gate": GATES, "outage": OUTAGES, "address": ADDRESSES}
WEIGHTS = {"drill": 2, "service": 2}  # they have rules of their own; all other rows have the weight 1
# A seed and its CHOICES. They are named, so that a new row in a table does not change them.
REGRESSIONS = [
    (31, "blind-writes", "no-failover", "drill", "kill", "front-door"),
    (76, "threads", "none", "drill", "kill", "front-door"),
    (91, "service", "errors-swallowed", "scenario", "throttling", "front-door"),
    (89, "two-tables-with-read", "one-table-waits", "reading", "clients-cut", "front-door"),
    (55, "bursts", "mistyped-share", "assertion", "api-errors", "front-door"),
    (1, "read-then-transaction", "slow-failover", "report", "kill", "front-door"),
    (7, "two-tables", "slow-failover", "report", "pause", "front-door"),
    (10, "transactions", "none", "report", "kill", "front-door"),
    (3, "two-homes", "slow-failover", "scenario", "clients-refused", "endpoints"),
]


@dataclasses.dataclass
class Threshold:
    name: str
    table: str | None
    value: float

    def __post_init__(self):
        self.measurement = MEASUREMENTS[self.name]
        self.text = f"{round(1000 * self.value)}ms" if self.measurement.slack_s else str(self.value)
        unit = " writes" if self.name == "rpo_count" else ""
        self.option = self.measurement.option + ("" if self.name == "routed" else f"={self.text}{unit}")
        self.expectation = True if self.name == "routed" else f"<={self.text}"

    def __str__(self):
        return self.option + (f" of {self.table}" if self.table else "")


class Draw:
    def __init__(self, seed, *fixed):
        self.seed, self.names = seed, dict(zip(CHOICES, fixed))
        style = self.pick("style", lambda style: DEFECTS[self.names["defect"] or "none"].suits(style))
        self.defect = self.pick("defect", lambda d: d.suits(style) and bool(d.switches) == bool(seed % 2))
        self.gate = self.pick("gate", lambda gate: can_play(gate, style, OUTAGES[self.names["outage"] or "kill"]))
        self.outage = self.pick("outage", lambda outage: can_play(self.gate, style, outage))
        self.correct = not self.defect.switches
        address = self.pick("address", lambda _: True)
        self.connects_fail = bool(address) and self.outage.closes
        self.switches = dataclasses.replace(style, **{**address, **self.outage.switches, **self.defect.switches})
        self.delay_ms = self.choose("delay", LINK_DELAYS_MS)
        self.before_ms = self.choose("before", range(800, 1600))
        self.repaired = not issubclass(self.gate, Live) or self.choose("repaired", (True, False))
        self.measurements = {name: row for name, row in MEASUREMENTS.items()
                             if row.suits(style) and not (name in UNCOUNTED and self.connects_fail and self.correct)}

    def choose(self, what, values):
        return random.Random(f"{self.seed} {what}").choice(values)

    def pick(self, what, suits):
        rows = CHOICES[what]
        names = [name for name in rows if suits(rows[name]) for _ in range(WEIGHTS.get(name, 1))]
        self.names[what] = self.names[what] or self.choose(what, names)
        return rows[self.names[what]]

    def scopes(self, measurement):
        """Lists the tables for which a threshold can be set. None stands for all together."""
        return [None, *self.switches.tables] if measurement.by_table and len(self.switches.tables) > 1 else [None]

    def thresholds_in_advance(self):
        """Draws generous thresholds, or a single tight one: a second could fail the gate, and hide a false pass."""
        if self.correct:
            may_break, may_pass = self.outage.kills and self.delay_ms > 1, True
        else:
            may_break, may_pass = True, self.gate is Drill and "failover" in self.defect.breaks
        tight = self.choose("tight", [True] * may_break + [False] * may_pass)
        names = list(self.measurements)
        if tight or not self.correct:
            names = [self.choose("measurement", [name for name in self.defect.breaks if name in names])]
        table = self.choose("table", self.scopes(MEASUREMENTS[names[0]]))
        return [Threshold(name, table if row.by_table else None, row.tight if tight else row.generous)
                for name, row in MEASUREMENTS.items() if name in names]

    def __str__(self):
        return (f"seed {self.seed} ({', '.join(self.names.values())}, links of {self.delay_ms} ms"
                f"{'' if self.repaired else ', not repaired'})")

    def command(self):
        return (f"TIDEMARK_BUILD={BUILD} PYTHONPATH={LIVE} {sys.executable} {__file__} --seed {self.seed} " +
                " ".join(f"--{what} {name}" for what, name in self.names.items()))


def can_play(gate, style, outage):
    return gate is not Drill or outage.drill is not None and (style.homes or style.service)


def thresholds_around(draw, record):
    """Yields thresholds just below each figure of the record, and generous ones for a correct program."""
    for name, measurement in draw.measurements.items():
        for table in draw.scopes(measurement):
            truth = measurement.truth(record, table)
            values = {truth.least(with_limits) - (1.1 * measurement.slack_s or 1) for with_limits in (False, True)}
            values |= {truth.generous} if draw.correct else set()
            yield from (Threshold(name, table, value) for value in sorted(values) if 0 <= value < math.inf)


class Trial:
    """Plays one draw, and applies the laws to each verdict."""

    def __init__(self, draw):
        self.draw, self.failed, self.messages = draw, False, []
        self.facts = set()  # the summary counts the runs with each fact
        folder = Path(tempfile.mkdtemp(prefix="tidemark-styles-"))
        try:
            with draw.gate(draw, folder) as gate:
                self.play(gate)
        except Exception:
            self.note("error", traceback.format_exc())
        if self.messages:
            self.messages.append(f"The record is in {folder}. To repeat the run:\n{draw.command()}\n")
        else:
            shutil.rmtree(folder)
        print("\n".join([f"{draw}: {'FAILED' if self.failed else 'ok'}", *self.messages, ""]), end="", flush=True)

    def play(self, gate):
        self.record = gate.record
        if isinstance(gate, Live):
            gate.play()
            for threshold in thresholds_around(self.draw, self.record):
                self.judge([threshold], *gate.ask(threshold))
        else:
            thresholds = self.draw.thresholds_in_advance()
            self.judge(thresholds, *gate.play(thresholds))

    def note(self, fact, details, fails=True):
        self.facts.add(fact)
        self.failed |= fails
        self.messages.append(f"{fact}: {details}")

    def judge(self, thresholds, result, report):
        truths = [(t, t.measurement.truth(self.record, t.table)) for t in thresholds]
        details = "; ".join(f"{t}, its ledger gives {truth.least(False):.3g}" for t, truth in truths) + "\n" + report
        for threshold, truth in truths:
            self.first_law(threshold, truth, result, details)
        if self.draw.correct and all(threshold.value >= truth.generous for threshold, truth in truths):
            self.second_law(result, details)
        if self.draw.gate is Drill and self.record.lacks_failover():
            self.facts.add("law 3: applied")
            if result == PASS:
                self.note("law 3: false pass", details)

    def first_law(self, threshold, truth, result, details):
        limits = {limit for figure, limit in truth.proven if figure > threshold.value + threshold.measurement.slack_s}
        if None in limits:
            self.facts |= {"law 1: applied", f"law 1: applied to {threshold.name}"}
            if result == PASS:
                self.note("law 1: false pass", details)
        elif result == PASS:
            self.facts |= {f"law 1: exception {limit.name} ({limit.value})" for limit in limits}

    def second_law(self, result, details):
        if not self.record.failed_over_in_time():
            self.facts.add(TOO_SLOW)
        else:
            self.facts.add("law 2: applied")
            if result != PASS:
                self.note("law 2: false failure" if result == FAIL else "law 2: unknown", details, result == FAIL)


def summarize(trials):
    """Prints the number of runs with each fact. Returns whether few enough runs escaped law 2."""
    counts = collections.Counter(dict.fromkeys(("law 1: false pass", "law 2: false failure", "law 3: false pass"), 0))
    counts.update(fact for trial in trials for fact in trial.facts)
    print(f"Of {len(trials)} runs:")
    for fact, count in sorted(counts.items()):
        print(f"{count:6} {fact}")
    unknown, runs = counts["law 2: unknown"], counts["law 2: applied"]
    holds = unknown <= UNKNOWN_SHARE_MAX * runs + (1 < runs < RUNS_FOR_STRICT_SHARE)
    holds &= counts[TOO_SLOW] <= 1 + runs / 4
    print(f"Law 2: {unknown} of {runs} runs were unknown ({unknown / max(1, runs):.1%}), "
          f"and {counts[TOO_SLOW]} more were too slow to judge: {'ok' if holds else 'FAILED'}")
    return holds


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seed", type=int, help="the first seed (1)")
    parser.add_argument("--seeds", type=int, help="how many seeds to run (1)")
    parser.add_argument("--at-once", type=int, default=10, help="how many clusters run side by side")
    for what, rows in CHOICES.items():
        parser.add_argument(f"--{what}", choices=rows, help="in place of the drawn one")
    options = parser.parse_args()
    fixed = [getattr(options, what) for what in CHOICES]
    rows = REGRESSIONS
    if any([options.seed, options.seeds, *fixed]):
        rows = [((options.seed or 1) + index, *fixed) for index in range(options.seeds or 1)]
    with concurrent.futures.ThreadPoolExecutor(options.at_once) as pool:
        trials = list(pool.map(Trial, [Draw(*row) for row in rows]))
    failures = [trial.failed for trial in trials] + [not summarize(trials)]
    print(f"{TEST_NAME}: {failures.count(False)} passed, {failures.count(True)} failed, 0 skipped")
    sys.exit(any(failures))


if __name__ == "__main__":
    main()
