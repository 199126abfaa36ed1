# SPDX-License-Identifier: Apache-2.0
"""The measurements of /v1/live-report. Reading an unknown one raises, with the cluster's text."""

import abc
import math
from typing import Any, Literal

from ._error import TidemarkError


def _read(answer: dict[str, Any], reading: dict[str, Any] | None, what: str) -> float:
    if reading is None:
        raise TidemarkError(f"The report has no measurement {what}.", answer=answer)
    if "value" not in reading:
        raise TidemarkError(reading["unknown"], answer=answer)
    return math.inf if reading["value"] == "never" else float(reading["value"])


class _Figures(abc.ABC):
    """The measurements that a report has for all tables together, and for each."""

    @abc.abstractmethod
    def figure(self, name: str) -> float:
        """Raises if the measurement is unknown."""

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
    def at_risk_count(self) -> int:
        """The peak of the acknowledged writes that no other Region had confirmed, before any outage."""
        return int(self.figure("at_risk_count"))

    @property
    def at_risk_seconds(self) -> float:
        """The greatest age of such a write."""
        return self.figure("at_risk_seconds")

    @property
    def failover_seconds(self) -> float:
        """The failover time of the users' operations, or the upper bound of its range. A table has none."""
        return self.figure("failover_at_most")


class TableReport(_Figures):
    """The measurements of one table. `row` is its entry of `by_table`."""

    def __init__(self, answer: dict[str, Any], name: str) -> None:
        rows = [row for row in answer["by_table"] if row["table"] == name]
        if not rows:
            raise TidemarkError(f"The report has no write to table {name}.", answer=answer)
        self.row: dict[str, Any] = rows[0]
        self._answer = answer

    def figure(self, name: str) -> float:
        """Any member of `row["figures"]`, such as `lost_updates`. Raises if it is unknown."""
        return _read(self._answer, self.row["readings"].get(name), f"{name} of table {self.row['table']}")


class Report(_Figures):
    """`str(report)` is the text of `tidemark report`, and `notes` has its facts, each with a `code` and arguments.
    `summary` has these facts in three lines. `answer` is the route's JSON."""

    def __init__(self, answer: dict[str, Any]) -> None:
        self.answer = answer
        self.summary = "\n".join(answer["summary"])
        self.notes: list[dict[str, Any]] = answer["notes"]

    def __str__(self) -> str:
        return str(self.answer["text"])

    def __repr__(self) -> str:
        return f"<Report {self.answer['verdict']}>"

    @property
    def headline(self) -> str:
        """The failover time, the lost and the overwritten writes, and any further finding, in one line."""
        return str(self.answer["headline"])

    def table(self, name: str) -> TableReport:
        """The measurements of one table. Raises if the report has no write to it."""
        return TableReport(self.answer, name)

    @property
    def takeover_seconds(self) -> float:
        """The time from an outage's start to the first write in another Region. Users may have waited longer."""
        return self.figure("takeover")

    @property
    def strays(self) -> int:
        """The writes outside their item's home Region while it served."""
        return int(self.figure("strays"))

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
        if region is None:
            return _read(self.answer, self.answer["readings"].get(name), name)
        return _read(self.answer, self.answer["region_readings"].get(region, {}).get(name), f"{name} of {region}")
