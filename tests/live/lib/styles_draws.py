# SPDX-License-Identifier: Apache-2.0
"""What a seed draws for programs/styles_program.py: a style, a defect, an outage, a gate and an address."""

import dataclasses
import random
import sys
from typing import Callable

from lib.cluster import BUILD, LIVE
from lib.styles_gates import Assertion, DrillGate, Live, Reading, Report, Scenario
from lib.styles_record import Record
from programs.styles_program import MISTYPED, READ, WRITE, Switches

ORDERS, AUDIT = BOTH = "orders", "audit"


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
GATES = {"report": Report, "drill": DrillGate, "scenario": Scenario, "assertion": Assertion, "reading": Reading}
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
            may_break, may_pass = True, self.gate is DrillGate and "failover" in self.defect.breaks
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
    return gate is not DrillGate or outage.drill is not None and (style.homes or style.service)
