#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Chooses the share of the repeated work that one run of CI does. .ci/run puts the commit's hash into TIDEMARK_SHARE.
Without that variable, the share is everything.

    share.py files <NAMES           prints the lines of the share
    share.py others TIMINGS <JSON   prints the tests of `ctest --show-only=json-v1` that are not in the share

A share is every third entry of a list, and the hash chooses where to begin. So the three possible shares cover the
list. Tests are ordered by their recorded times first, so that all shares take about equally long."""

import json
import os
import sys
from collections.abc import Sequence
from pathlib import Path

VARIABLE = "TIDEMARK_SHARE"
PARTS = 3
LIVE_SEEDS = 3


def commit() -> int | None:
    return int(os.environ[VARIABLE], 16) if os.environ.get(VARIABLE) else None


def third(names: list[str]) -> list[str]:
    """A share that would have less than a third gets the list's first entry too."""
    if (number := commit()) is None:
        return names
    share = names[number % PARTS::PARTS]
    return share if PARTS * len(share) >= len(names) else [names[0], *share]


def seeds(all_seeds: Sequence[int]) -> list[int]:
    """The seeds of a sweep over processes. They are neighbours, because even and odd seeds play different kinds."""
    if (number := commit()) is None or len(all_seeds) <= LIVE_SEEDS:
        return list(all_seeds)
    return [all_seeds[(number + offset) % len(all_seeds)] for offset in range(LIVE_SEEDS)]


def other_tests(timings: Path, listing: str) -> list[str]:
    seconds = {name: int(time) for name, _, time, *_ in map(str.split, timings.read_text().splitlines())}
    names = sorted((test["name"] for test in json.loads(listing)["tests"]),
                   key=lambda name: (seconds.get(name, 0), name))
    return sorted(set(names) - set(third(names)))


if __name__ == "__main__":
    if sys.argv[1:] == ["files"]:
        chosen = third(sys.stdin.read().splitlines())
    elif len(sys.argv) == 3 and sys.argv[1] == "others":
        chosen = other_tests(Path(sys.argv[2]), sys.stdin.read())
    else:
        sys.exit(__doc__)
    sys.stdout.writelines(f"{line}\n" for line in chosen)
