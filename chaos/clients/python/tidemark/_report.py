# SPDX-License-Identifier: Apache-2.0
"""The measurements of /v1/live-report. The route gives null for an unknown measurement, and `assert not None` passes.
So reading an unknown measurement raises."""

from __future__ import annotations

import json
import math
from typing import Any, Literal

from ._error import TidemarkError

# Measurements that count missing writes. They are only lower bounds unless the report is complete.
OF_MISSING_WRITES = ("rpo_", "lost_", "missing", "resurrected", "torn_transactions", "granted_twice")


class Report:
    """`summary` tells what happened, in sentences. `answer` is the route's JSON."""

    def __init__(self, answer: dict[str, Any]) -> None:
        self.answer = answer
        self.summary = "\n".join(answer["summary"])

    def __repr__(self) -> str:
        return f"<Report {self.answer['verdict']}>"

    @property
    def headline(self) -> str:
        """The failover time, the lost and the overwritten writes, and any further finding, in one line."""
        return str(self.answer["headline"])

    @property
    def missing(self) -> int:
        """The acknowledged writes that are lost or overwritten."""
        return int(self.figure("missing"))

    @property
    def rpo_count(self) -> int:
        """The acknowledged writes that were lost with a Region. Overwritten writes do not count."""
        return int(self.figure("rpo_count"))

    @property
    def rpo_seconds(self) -> float:
        """The time from the oldest of these writes to the loss."""
        return self.figure("rpo_seconds")

    @property
    def failover_seconds(self) -> float:
        """The failover time: the longest wait for a successful write, in any Region. Of a range, its upper bound."""
        most = self.answer["bounds"].get("failover", {}).get("at_most")
        return float(most) if isinstance(most, (int, float)) else self.figure("failover")

    @property
    def lost_tables(self) -> list[dict[str, Any]]:
        """The tables that no serving Region has."""
        return list(self.answer["findings"]["lost_tables"])

    def findings(self, name: Literal["resurrected", "torn_transactions", "granted_twice"]) -> list[dict[str, Any]]:
        """The cases that the measurement of this name counts. Raises if that measurement is unknown."""
        self.figure(name)
        return list(self.answer["findings"][name])

    def figure(self, name: str, region: str | None = None) -> float:
        """Any of the measurements, or of a Region's. Times are seconds, and one that has not ended is infinite."""
        answer = self.answer
        what = name if region is None else f"{name} of {region}"
        figures = answer["figures"] if region is None else answer["regions"].get(region, {})
        if name not in figures:
            raise TidemarkError(f"The report has no measurement {what}.", answer=answer)
        if name.startswith(OF_MISSING_WRITES) and not answer["complete"]:
            why = answer["why_incomplete"]
        elif name.startswith(OF_MISSING_WRITES) and answer["judged_writes"] == 0:
            why = "the front door acknowledged no write"
        elif figures[name] is not None:
            return math.inf if figures[name] == "never" else float(figures[name])
        elif region is None and name in answer["bounds"]:
            why = f"its bounds are {json.dumps(answer['bounds'][name])}"
        else:
            why = "the cluster did not measure it"
        raise TidemarkError(f"{what} is unknown: {why}", answer=answer)
