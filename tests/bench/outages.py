# SPDX-License-Identifier: Apache-2.0
"""Times the payments example in all eight outages with `--jobs 8`, beside the longest outage alone. All must pass."""

import subprocess
import tempfile
import time

from load import Verdict, show
from lib.cluster import ROOT, TIDEMARK

APP = f"{ROOT}/docs/examples/payments"
TARGET = 2


def seconds_of(outages: str) -> float:
    with tempfile.TemporaryDirectory() as out:
        began = time.perf_counter()
        subprocess.run([TIDEMARK, "drill", "--outages", outages, "--jobs", "8", "--tables", "tables.yaml", "--failover",
                        "5s", "--check", "./check.py", "--out", out, "--", "./app.py"],
                       cwd=APP, capture_output=True, check=True)
        return time.perf_counter() - began


def measure() -> list[Verdict]:
    alone = seconds_of("lagging")
    return show([Verdict("8 outages, times the longest", seconds_of("all") / alone, -TARGET, f"of {alone:.0f} s")])
