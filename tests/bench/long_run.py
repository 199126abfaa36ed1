#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""What the end of a long `chaos run` of kind exec costs. wrk writes orders to three Regions through the front door,
and one Region loses its disk on the way. The exit code is 1 if the run does not pass or a figure misses its limit."""

import argparse
import collections
import gzip
import json
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import NamedTuple
from urllib.parse import urlsplit

from load import HERE, WORK, Verdict, show
from lib.cluster import REGIONS, TIDEMARK, USA, Client, authorization, wait_until

MIB = 1 << 20
# A stage ends when the run prints a line, or has written a file.
ENDING_LINES = {"waiting for the last answers": "the program", "reading everything once more": "healing and settling",
                "judging": "reading ledgers and items"}
ENDING_FILES = {"journal.ndjson.gz": "reading and saving the journal", "remains.ndjson.gz": "checkers, saving remains"}


class Measured(NamedTuple):
    exit_code: int
    ends: dict[str, float]  # of the stages, by the wall clock
    journal_bytes: int
    peak_bytes: int  # of the largest process


def program(options: argparse.Namespace) -> None:
    """The workload."""
    door = os.environ["AWS_ENDPOINT_URL_DYNAMODB"]
    port = urlsplit(door).port
    assert port
    home = Client(USA, port)
    home.create("orders")
    for region in REGIONS[1:]:
        wait_until("a replica can be added", lambda: home.call(
            "UpdateTable", TableName="orders", ReplicaUpdates=[{"Create": {"RegionName": region}}]))
        wait_until("it is ACTIVE", lambda: Client(region, port).describe("orders")["TableStatus"] == "ACTIVE")
    os.execvp("wrk", ["wrk", "-t1", "-c32", f"-d{options.seconds}s", "-s", os.path.join(HERE, "orders.lua"), door, "--",
                      str(options.rate), str(options.keys or 1 << 30), str(options.reads),
                      *map(authorization, REGIONS)])


def scenario(options: argparse.Namespace) -> str:
    """The Region is cut off before it loses its disk, so that there are lost writes to find."""
    loss_s = options.loss_at or options.seconds // 2
    faults = [{"at": f"{loss_s - 1}s", "for": "2s", "do": "partition", "shape": "one", "how": "cut", "region": USA},
              {"at": f"{loss_s}s", "for": "2s", "do": "disk.wipe", "region": USA}]
    return json.dumps({
        "name": "long-run", "cluster": {"mode": "eventual", "durability": "os", "regions": REGIONS,
                                        "links": {"default": {"rtt": "80ms"}}},
        "workload": {"exec": [sys.executable, os.path.abspath(__file__), "--program", *sys.argv[1:]]},
        "phases": [{"name": "orders", "for": f"{options.seconds + 60}s", "faults": faults}],
        "budgets": {"wall": f"{options.seconds + 600}s"},
        "expect": {"converged": True, "rpo_count": f"<={10 * options.rate}"}})


def measure(path: Path, out: Path) -> Measured:
    ends, journal_bytes = {}, 0
    with subprocess.Popen([TIDEMARK, "chaos", "run", path, "--out", out], stdout=subprocess.PIPE, text=True) as run:
        assert run.stdout
        for line in run.stdout:
            print(line, end="", flush=True)
            stage = ENDING_LINES.get(line.partition("] ")[2].strip())
            if stage:
                ends[stage] = time.time()
            if stage == "healing and settling":
                journal_bytes = sum(file.stat().st_size for file in out.glob("*/journal/*"))
        _, status, usage = os.wait4(run.pid, 0)
    ends["the other files"] = time.time()
    ends.update({stage: (out / name).stat().st_mtime for name, stage in ENDING_FILES.items() if (out / name).exists()})
    return Measured(os.waitstatus_to_exitcode(status), ends, journal_bytes, usage.ru_maxrss * 1024)


def count_lines(path: Path) -> collections.Counter[bytes]:
    """By their type, which is their first member."""
    with gzip.open(path) as file:
        return collections.Counter(line.split(b'"', 4)[3] for line in file)


def report(options: argparse.Namespace, measured: Measured, out: Path) -> list[Verdict]:
    requests = count_lines(out / "journal.ndjson.gz")[b"request"]
    print(f"\n{requests:,} requests, {count_lines(out / 'remains.ndjson.gz')[b'item']:,} items, "
          f"{measured.journal_bytes:,} bytes of journal")
    ends = sorted(measured.ends.items(), key=lambda pair: pair[1])
    for (_, began), (stage, ended) in zip(ends, ends[1:]):
        print(f"  {stage:<38}{ended - began:>8.2f} s")
    for file in sorted(out.glob("*.ndjson*")):
        print(f"  {file.name:<38}{file.stat().st_size / MIB:>8.2f} MiB")
    return show([Verdict("requests a second", requests / options.seconds, 0.98 * options.rate),
                 Verdict("journal, MiB", measured.journal_bytes / MIB, -1024),
                 Verdict("program's end to verdict, seconds", ends[-1][1] - ends[0][1], -60),
                 Verdict("peak memory of a process, MiB", measured.peak_bytes / MIB, -2048)])


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=int, default=600)
    parser.add_argument("--rate", type=int, default=5000, help="requests a second")
    parser.add_argument("--keys", type=int, help="default: each write has a new key")
    parser.add_argument("--reads", type=int, default=0, help="GetItems after each write")
    parser.add_argument("--loss-at", type=int, metavar="SECOND", help="default: half-way")
    parser.add_argument("--out", type=Path, help="keep the run's files in this directory")
    parser.add_argument("--program", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.program:
        program(options)
    os.makedirs(WORK, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=WORK) as folder:
        path, out = Path(folder, "long-run.yaml"), options.out or Path(folder, "out")
        path.write_text(scenario(options), encoding="utf-8")
        measured = measure(path, out)
        if measured.journal_bytes == 0:
            sys.exit("the run ended before its journal could be measured")
        verdicts = report(options, measured, out)
    return int(measured.exit_code != 0 or not all(verdict.met for verdict in verdicts))


if __name__ == "__main__":
    sys.exit(main())
