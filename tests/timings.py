#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Reads the times that ./check has measured.

    timings.py show FILE   prints the slowest stages and tests of the run that has written FILE
    timings.py record      writes tests/timings/ anew, from the last ./check and the last ./check deep.
                           A test that their share has left out keeps its line.

A line of FILE is `stage SECONDS NAME`, or `tests PRESET PATH` with the JUnit file of a run of ctest. A line of
tests/timings/ has a test's name, a 1, its seconds, and for a live test its seconds of processor time. ctest reads the
first three as its CTestCostData.txt, and so begins with the longest tests. tests.cmake reads the last two."""

import re
import sys
import xml.etree.ElementTree as tree
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parent.parent
SHOWN = 10
LEAST_SECONDS = 1  # the order of shorter tests makes no difference


def rows(file: Path, kind: str) -> list[list[str]]:
    return [line.split(" ", 2)[1:] for line in file.read_text().splitlines() if line.startswith(kind + " ")]


class Test(NamedTuple):
    seconds: float
    name: str
    preset: str
    output: str

    def line(self) -> str:
        """A live test ends with the output of the shell's `times`, whose last line has its user and system time."""
        times = re.search(r"(\d+)m([\d.]+)s (\d+)m([\d.]+)s\s*\Z", self.output[-100:])
        busy = [f"{60 * (int(times[1]) + int(times[3])) + float(times[2]) + float(times[4]):.0f}"] if times else []
        return " ".join([self.name, "1", f"{self.seconds:.0f}", *busy]) + "\n"


def tests(file: Path) -> list[Test]:
    """Returns the longest first. count_results.py reports a damaged file."""
    found = []
    for preset, path in rows(file, "tests"):
        try:
            found += [Test(float(case.get("time", 0)), case.get("name", ""), preset, case.findtext("system-out", ""))
                      for case in tree.parse(path).iter("testcase")]
        except (OSError, tree.ParseError):
            continue
    return sorted(found, reverse=True)


def show(file: Path) -> None:
    stages = sorted(((float(seconds), name) for seconds, name in rows(file, "stage")), reverse=True)
    programs = [(test.seconds, f"{test.name} ({test.preset})") for test in tests(file)]
    for title, times in ("stages", stages), ("tests", programs):
        slowest = [f"{seconds:7.0f} s  {name}" for seconds, name in times[:SHOWN] if seconds >= LEAST_SECONDS]
        if slowest:
            print(f"The slowest {title}:", *slowest, sep="\n")


def record() -> None:
    measured = [test for check in ("check", "deep") for test in tests(ROOT / f"build/check/times-{check}.txt")]
    for preset in {test.preset for test in measured}:
        path = ROOT / f"tests/timings/{preset}.txt"
        lines = {test.line() for test in measured if test.preset == preset and test.seconds >= LEAST_SECONDS}
        left_out = {name for file in ROOT.glob("build/check/*.left-out") for name in file.read_text().split()}
        ran = {test.name for test in measured if test.preset == preset}
        lines |= {line for line in path.read_text().splitlines(True) if line.split()[0] in left_out - ran}
        path.write_text("".join(sorted(lines)))


if __name__ == "__main__":
    if sys.argv[1:] == ["record"]:
        record()
    elif len(sys.argv) == 3 and sys.argv[1] == "show":
        show(Path(sys.argv[2]))
    else:
        sys.exit(__doc__)
