#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Runs the live tests of the API, replication and killed Regions on another engine, one at a time.

    on_engine.py postgresql|copies [PROGRAM...]       # by default all that apply

A program that starts its clusters without cluster.py would use LevelDB again, so none is listed."""

import os
import re
import subprocess
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
API = """api cases indexes transactions streams expiry partiql backups exports vectors boto3 cli js go libraries
    backfill settings capacity insights table_files status strong_sdk ranges read_delay zones""".split()
REPLICATION = "replication ledger diff versions homes home_modes moves split any_region control".split()
KILLED = "kill bank epochs forget lost rpo witness strong_faults strong_rounds reset baseline".split()
ARGUMENTS = {"live_strong_rounds": ["--rounds", "4"]}


def run(engine, name):
    """Gives how many cases passed, failed and were skipped."""
    done = subprocess.run([sys.executable, f"{HERE}/{name}.py", *ARGUMENTS.get(name, [])], text=True, check=False,
                          env={**os.environ, "TIDEMARK_ENGINE": engine}, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT)
    told = re.search(rf"^{name}: (\d+) passed, (\d+) failed, (\d+) skipped$", done.stdout, re.M)
    passed, failed, skipped = map(int, told.groups()) if told else (0, 1, 0)
    failed = max(failed, done.returncode not in (0, 77))
    print(done.stdout if failed else "\n".join(re.findall(rf"^{name}: .*", done.stdout, re.M)), flush=True)
    return passed, failed, skipped


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    names = sys.argv[2:] or [f"live_{each}" for each in API + REPLICATION + KILLED]
    counts = [run(sys.argv[1], name) for name in names]
    totals = [sum(column) for column in zip(*counts)]
    print("on_{}: {} passed, {} failed, {} skipped".format(sys.argv[1], *totals))
    sys.exit(1 if totals[1] else 0)
