# SPDX-License-Identifier: Apache-2.0
"""Times the payments example in all eight outages with `--jobs 8`, beside the longest outage alone. All must pass.
It also times the shop's drill with a million seeded items of 190 bytes, beside that with none."""

import json
import random
import re
import subprocess
import tempfile
import time

from load import Verdict, show
from lib.cluster import ROOT, TIDEMARK

APP = f"{ROOT}/docs/examples/payments"
TARGET, SEEDED_ITEMS = 2, 1_000_000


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


def time_shop(*options: str) -> tuple[float, float]:
    """Returns the drill's seconds, and its announced length as a share of the time that followed."""
    with tempfile.TemporaryDirectory() as out, subprocess.Popen(
            [TIDEMARK, "drill", "--out", out, *options], cwd=f"{ROOT}/docs/examples/shop", text=True,
            stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as drill:
        began = time.perf_counter()
        (announced, at), = [(int(found[1]), time.perf_counter()) for line in drill.stderr or ()
                            if (found := re.search(r"take about (\d+) s\b", line))]
        assert drill.wait() in (0, 4), "an outage is neither passed nor too slow"
        return time.perf_counter() - began, announced / (time.perf_counter() - at)


def measure_seeded() -> list[Verdict]:
    draw = random.Random(1)
    with tempfile.NamedTemporaryFile("w", suffix=".ndjson") as items:
        items.writelines(json.dumps({"id": draw.randbytes(18).hex(), "total": number, "note": draw.randbytes(55).hex()})
                         + "\n" for number in range(SEEDED_ITEMS))
        items.flush()
        (bare, _), (seeded, share) = time_shop(), time_shop("--items", f"orders={items.name}")
    return show([Verdict("seconds more with a million items", seeded - bare, -40, f"{seeded:.0f} s, {bare:.0f} s"),
                 Verdict("error of the announced length", abs(1 - share), -0.25, f"{share:.2f} of the real one")])
