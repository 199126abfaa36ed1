# SPDX-License-Identifier: Apache-2.0
"""Elections that no death or cut explains, in a strong table of four partitions, beside another build.

An election is a new term in a partition. A simulated row sums its seeds, half of them with a witness. Each lasts a
minute, after 30 s on its links. A real row lasts 20 s, with a writer in each Region."""

import contextlib
import itertools
import json
import re
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

from load import DiskCluster, Verdict, show
from lib.cluster import BUILD, REGIONS, ApiError
from lib.strong_check import groups_of

SEEDS, SETTLE_S, SIMULATED_S, REAL_S = 40, 30, 60, 20
PARTITIONS = 4
ALL_LINKS: dict[str, object] = {"from": "all", "to": "all"}


class Simulated(NamedTuple):
    round_trip_ms: int
    fault: dict[str, object] | None = None
    rate: str = "20/s"


class Real(NamedTuple):
    delay_ms: int
    busy_processes: int = 0
    item_bytes: int = 200
    link_rate: str | None = None


ROWS = {
    "round trip 80 ms": Simulated(80),
    "round trip 600 ms": Simulated(600),
    "round trip 2 s": Simulated(2000),
    "round trip 600 ms, often idle": Simulated(600, rate="1/s"),
    "round trip 2 s, often idle": Simulated(2000, rate="1/s"),
    "jitter 100 ms": Simulated(80, {"do": "link.jitter", **ALL_LINKS, "jitter": "100ms"}),
    "jitter 400 ms": Simulated(80, {"do": "link.jitter", **ALL_LINKS, "jitter": "400ms"}),
    "jitter 1 s": Simulated(80, {"do": "link.jitter", **ALL_LINKS, "jitter": "1s"}),
    "jitter 400 ms, often idle": Simulated(80, {"do": "link.jitter", **ALL_LINKS, "jitter": "400ms"}, "1/s"),
    "jitter 200 ms, long tail": Simulated(80, {"do": "link.jitter", **ALL_LINKS, "jitter": "200ms",
                                               "distribution": "pareto"}),
    "20 % of messages lost": Simulated(80, {"do": "link.loss", **ALL_LINKS, "percent": 20}),
    "a delay of 300 ms begins": Simulated(80, {"do": "link.delay", **ALL_LINKS, "delay": "300ms"}),
    "a delay of 1 s begins": Simulated(200, {"do": "link.delay", **ALL_LINKS, "delay": "1s"}),
    "the same, from one Region": Simulated(200, {"do": "link.delay", "from": "leader", "to": "all", "delay": "1s"}),
    "links of 20 KB/s": Simulated(80, {"do": "link.bandwidth", **ALL_LINKS, "rate": "20KB/s"}),
    "links of 5 KB/s": Simulated(80, {"do": "link.bandwidth", **ALL_LINKS, "rate": "5KB/s"}),
    "disks of 100 ms": Simulated(80, {"do": "disk.slow", "region": "all", "delay": "100ms"}),
    "disks of 300 ms": Simulated(80, {"do": "disk.slow", "region": "all", "delay": "300ms"}),
    "disks of 700 ms": Simulated(80, {"do": "disk.slow", "region": "all", "delay": "700ms"}),
    "real: 16 busy processes": Real(0, busy_processes=16),
    "real: the same, round trip 80 ms": Real(40, busy_processes=16),
    "real: items of 100 KB on 200 KB/s": Real(40, item_bytes=100_000, link_rate="200KB/s"),
}


def simulate(build: str, row: Simulated, seed: int) -> int:
    members = {"regions": REGIONS[:2], "witness": REGIONS[2]} if seed % 2 else {"regions": REGIONS}
    delay = ALL_LINKS | {"at": "0s", "do": "link.delay", "delay": f"{row.round_trip_ms // 2}ms"}
    faults = [row.fault | {"at": "0s"}] if row.fault else []
    scenario = {"name": "elections", "expect": {"rpo_count": 0},
                "cluster": {"mode": "strong", **members, "links": {"default": {"rtt": "0ms"}}},
                "workload": {"kind": "swap-register", "keys": 100, "rate": row.rate},
                "phases": [{"for": f"{SETTLE_S}s", "faults": [delay]}, {"for": f"{SIMULATED_S}s", "faults": faults}]}
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "s.json").write_text(json.dumps(scenario))
        trace = subprocess.run([Path(build, "tidemark").absolute(), "sim", "--scenario=s.json", f"--first={seed}",
                                "--seeds=1", "--trace"], cwd=folder, text=True, capture_output=True).stderr
    stands = re.findall(r"(?m)^ *([\d.]+) .* term (\d+): stands.* partition=(\d+)", trace)
    assert stands, trace[-2000:]
    return len({tuple(election) for at, *election in stands if SETTLE_S <= float(at) < SETTLE_S + SIMULATED_S})


def run_real(build: str, row: Real) -> int:
    def terms() -> int:
        groups = groups_of(cluster, "bench")
        return sum(max(g["term"] for g in groups if g["partition"] == partition) for partition in range(PARTITIONS))

    def write(region: str) -> None:
        for number in itertools.takewhile(lambda _: time.monotonic() < end, itertools.count()):
            with contextlib.suppress(ApiError):
                cluster.client(region).put("bench", pk=f"{region}{number}", pad="x" * row.item_bytes)

    with DiskCluster(REGIONS, "fsync", build) as cluster, contextlib.ExitStack() as stack:
        cluster.make_strong("bench")
        for pair in itertools.permutations(REGIONS, 2) if row.delay_ms else ():
            cluster.command("link", "delay", *pair, f"{row.delay_ms}ms")
        if row.link_rate:
            cluster.command("fault", "link.bandwidth", "from=all", "to=all", f"rate={row.link_rate}")
        before, end = terms(), time.monotonic() + REAL_S
        for _ in range(row.busy_processes):
            stack.enter_context(subprocess.Popen(["timeout", str(REAL_S), sys.executable, "-c", "while True: pass"]))
        with ThreadPoolExecutor(len(REGIONS)) as threads:
            list(threads.map(write, REGIONS))
        after = terms()
    return after - before


def elections(beside: str, seeds: int) -> list[Verdict]:
    print(f"Elections without a death or a cut, today and in {beside}:")
    excess = 0.0
    for name, row in ROWS.items():
        if isinstance(row, Real):
            runs, counts = 1, [run_real(build, row) for build in (BUILD, beside)]
        else:
            assert isinstance(row, Simulated)
            runs, counts = seeds, [sum(simulate(build, row, 1 + n) for n in range(seeds)) for build in (BUILD, beside)]
        print(f"  {name:<40}{counts[0]:6}{counts[1]:6}", flush=True)
        excess = max(excess, (counts[0] - counts[1]) / runs / PARTITIONS)
    return show([Verdict("most further elections of a partition in a run", excess, -1)])
