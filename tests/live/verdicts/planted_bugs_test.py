#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Planted bugs in the journal and its judge (conflict/base/plant.h). Each must fail its case of
verdicts/known_losses_test.py, and the same programs must pass that case without the bug. TIDEMARK_BUILD names the
programs of the target planted_programs: build/test/planted."""

from lib.cluster import EUROPE, REGIONS
from lib.opinions import opinion_by_values
from lib.runs import WRONG
from lib.scripted_run import Late, Mismatch, command_line, expect, play_all
from lib import known_losses as cases

BUGS = {
    "door-repeats": cases.increment_whose_connection_breaks,
    "row-dropped": cases.fifty_overwrites,
    "untold-promised": cases.answer_that_was_never_read,
    "tail-stale": cases.fifty_overwrites,
    "number-claimed": cases.table_deleted_at_the_end,
    "tables-by-name": cases.tables_of_one_name,
    "deletion-hides": cases.table_deleted_at_the_end,
}


def with_bug(run, bug):
    run.options = "--plant", bug
    try:
        BUGS[bug](run)
    except Mismatch as mismatch:
        print(f"{bug} gives: {run.verdict or mismatch}", flush=True)
    else:
        raise AssertionError(f"{BUGS[bug].__name__} passes with the bug")


def stale_strong_reads(run):
    """The two opinions of verdicts/two_judges_test.py also agree on a run that is not linearizable."""
    run.options = "--plant", "read-unstable"
    slow = {"at": 0, "do": "disk.slow", "region": EUROPE, "calls": "write", "delay": "40ms"}
    run.begin({"for": 2}, {"for": 2, "faults": [slow]}, {"do": "heal-all"}, regions=REGIONS,
              cluster={"mode": "strong", "durability": "fsync"})
    values = opinion_by_values(run, 1, {"kind": "swap-register", "keys": 8,
                                        "mix": {"write": 0.3, "read_strong": 0.7}})
    if values["order"] == "ok":
        raise Late("no client met a stale read")
    expect.assertEqual((values["order"], run.figures["linearizable"], run.code), ("wrong", False, WRONG))


def main():
    parser = command_line()
    parser.add_argument("--bug", action="append", choices=BUGS)
    options = parser.parse_args()
    bugs = options.bug or BUGS
    more = {} if options.bug else {"stale reads are found by values and by versions": (stale_strong_reads,)}
    play_all({**more, **{f"{bug} is found": (with_bug, bug) for bug in bugs},
              **{f"{BUGS[bug].__name__} without a bug": (BUGS[bug],) for bug in bugs}}, options)


if __name__ == "__main__":
    main()
