# SPDX-License-Identifier: Apache-2.0
"""What a default cluster costs before it is used, beside another build: the time until `ready`, and idle memory.

Memory is the proportional set size of all its processes, so a page that Regions share counts once. Each build runs
from a copy of its own, because other clusters on the machine would share its pages too."""

import re
import shlex
import shutil
import statistics
import sys
import tempfile
import time
from pathlib import Path

from load import WORK, DiskCluster, Verdict, show
from lib.cluster import BUILD, REGIONS
from search import instructions

STARTS = 9  # for each reading of memory
IDLE_SECONDS = 1.5


def megabytes(pid: int) -> float:
    return int(re.findall(r"^Pss: +(\d+)", Path(f"/proc/{pid}/smaps_rollup").read_text(), re.M)[0]) * 1024 / 1e6


class Build:
    def __init__(self, source: str, folder: Path) -> None:
        folder.mkdir()
        for name in "tidemark", "tidemark-region", "tidemark-witness":
            shutil.copy(Path(source, name), folder)
        self.source, self.program = source, str(folder / "tidemark")
        self.start_ms: list[float] = []
        self.idle_mb: list[float] = []

    def run(self, idles: bool) -> None:
        cluster = DiskCluster(REGIONS, "fsync")
        cluster.program = self.program
        with cluster:
            self.start_ms.append(cluster.seconds_to_ready * 1000)
            if idles:
                time.sleep(IDLE_SECONDS)
                self.idle_mb.append(sum(map(megabytes, (cluster.process.pid, *map(cluster.pid, REGIONS)))))


def sandbox(runs: int) -> list[Verdict]:
    """Times `up --service` with and without --sandbox, which makes four networks. The service sends no request."""
    listen = ("import os, signal, socket;"
              "s = socket.create_server(('127.0.0.1', int(os.environ['PORT']))); signal.pause()")
    service = ("--switch", "0", "--service", shlex.join([sys.executable, "-S", "-c", listen]))
    times: dict[bool, list[float]] = {False: [], True: []}
    for turn in range(runs * STARTS):
        for inside in (False, True) if turn % 2 else (True, False):
            cluster = DiskCluster(REGIONS, "fsync")
            cluster.options += (*service, "--sandbox") if inside else service
            with cluster:
                times[inside].append(cluster.seconds_to_ready * 1000)
    plain, confined = statistics.median(times[False]), statistics.median(times[True])
    print(f"ready after {plain:.0f} ms, and {confined:.0f} ms with --sandbox: {confined / plain:.2f} times as long")
    return show([Verdict("sandbox, ms more", statistics.median(b - a for a, b in zip(*times.values())), -100)])


def start(beside: str, runs: int) -> list[Verdict]:
    with tempfile.TemporaryDirectory(dir=WORK) as folder:
        ours, theirs = Build(BUILD, Path(folder, "a")), Build(beside, Path(folder, "b"))
        for turn in range(runs * STARTS):
            for build in (ours, theirs) if turn % 2 else (theirs, ours):
                build.run(turn % STARTS == 0)
        work = instructions(ours.program, "GetItem") / instructions(theirs.program, "GetItem")
    for build in ours, theirs:
        print(f"ready after {statistics.median(build.start_ms):.1f} ms, idle with "
              f"{statistics.median(build.idle_mb):.2f} MB ({build.source})")
    return show([
        Verdict("start, times as long", statistics.median(a / b for a, b in zip(ours.start_ms, theirs.start_ms)), -1.1),
        Verdict("idle, MB more", statistics.median(a - b for a, b in zip(ours.idle_mb, theirs.idle_mb)), -1),
        Verdict("GetItem, % more instructions", 100 * (work - 1), -1)])
