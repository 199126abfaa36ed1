#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Reads the times that ./check has measured.

    timings.py show FILE   prints the slowest stages and tests of the run that has written FILE
    timings.py record      writes tests/timings/ anew, from the last ./check and the last ./check deep

A line of FILE is `stage SECONDS NAME`, or `tests PRESET PATH` with the JUnit file of a run of ctest. A file of
tests/timings/ has the form of ctest's CTestCostData.txt, by which ctest begins with the longest tests."""

import sys
import xml.etree.ElementTree as tree
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
SHOWN = 10
LEAST_SECONDS = 1  # the order of shorter tests makes no difference


def rows(file: Path, kind: str) -> list[list[str]]:
    return [line.split(" ", 2)[1:] for line in file.read_text().splitlines() if line.startswith(kind + " ")]


def tests(file: Path) -> list[tuple[float, str, str]]:
    """Returns the seconds, the name and the preset of each test. count_results.py reports a damaged file."""
    found = []
    for preset, path in rows(file, "tests"):
        try:
            found += [(float(case.get("time", 0)), case.get("name", ""), preset)
                      for case in tree.parse(path).iter("testcase")]
        except (OSError, tree.ParseError):
            continue
    return sorted(found, reverse=True)


def show(file: Path) -> None:
    stages = sorted(((float(seconds), name) for seconds, name in rows(file, "stage")), reverse=True)
    programs = [(seconds, f"{name} ({preset})") for seconds, name, preset in tests(file)]
    for title, times in ("stages", stages), ("tests", programs):
        slowest = [f"{seconds:7.0f} s  {name}" for seconds, name in times[:SHOWN] if seconds >= LEAST_SECONDS]
        if slowest:
            print(f"The slowest {title}:", *slowest, sep="\n")


def record() -> None:
    measured = [test for check in ("check", "deep") for test in tests(ROOT / f"build/check/times-{check}.txt")]
    for preset in {preset for _, _, preset in measured}:
        lines = [f"{name} 1 {seconds:.0f}\n" for seconds, name, of in measured
                 if of == preset and seconds >= LEAST_SECONDS]
        (ROOT / f"tests/timings/{preset}.txt").write_text("".join(sorted(lines)))


if __name__ == "__main__":
    if sys.argv[1:] == ["record"]:
        record()
    elif len(sys.argv) == 3 and sys.argv[1] == "show":
        show(Path(sys.argv[2]))
    else:
        sys.exit(__doc__)
