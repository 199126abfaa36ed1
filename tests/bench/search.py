# SPDX-License-Identifier: Apache-2.0
"""What `tidemark explore` costs: a run beside the program alone, and a whole search inside pytest.

The table is global, and the cluster has the default options. With another build, it also counts the instructions of
the front door and the Region for a request, while no fault is set.

`narrowing` times a search of a suite with three bugs, until it has confirmed all three at their calls.
`narrowing-go` times a whole search of one Go package with three bugs, with the least --runs that covers every shape."""

import json
import os
import pty
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from load import HERE, WORK, Verdict, show
from lib.cluster import BUILD, ROOT, TIDEMARK, USA, Cluster
from lib.go_suite import BUGS, HUNDRED, write_package
from door import CALLGRIND, count_instructions, send
from reset import up

TABLES = f"{ROOT}/tests/live/programs/explore/tables.yaml"
PROGRAM = [sys.executable, "-S", f"{HERE}/searched/program.py"]
PYTEST = [sys.executable, "-B", "-m", "pytest", f"{HERE}/searched/with_pytest.py"]
TARGETS_MS = {"requests": 60, "region-outage": 69, "region-loss": 82}
PYTEST_TARGET_SECONDS, ALONE_ROUNDS = 7.4, 21
SUITE = [sys.executable, "-m", "pytest", "-q"]
FILES, TESTS_PER_FILE, NARROWING_TARGET = 20, (5, 20), 12
GO_SUITE, GO_TARGETS = ["go", "test", "-count=1", "./..."], {"0ms": 16, "50ms": 13}  # by each test's pause


def seconds_of(command: list[str], directory: str = WORK, **variables: str) -> float:
    began = time.perf_counter()
    done = subprocess.run(command, cwd=directory, env={**os.environ, **variables}, stdout=subprocess.DEVNULL,
                          stderr=subprocess.PIPE, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return time.perf_counter() - began


def timed_search(command: list[str], **variables: str) -> tuple[float, int]:
    """The seconds of the whole command, with the start of its cluster, and its runs."""
    with tempfile.TemporaryDirectory(dir=WORK) as directory:
        seconds = seconds_of(command, directory, **variables)
        report = json.loads(next(Path(directory).rglob("explore.json")).read_text())
    assert report["stories"] > 0 and report["untried"] == 0, report
    return seconds, report["runs"]


def extra_ms(faults: str) -> float:
    with up("--tables", TABLES) as cluster:
        endpoint = f"http://127.0.0.1:{cluster.clients[USA].port}"
        alone = statistics.median(seconds_of(PROGRAM, TIDEMARK_ENDPOINT=endpoint) for _ in range(ALONE_ROUNDS))
    seconds, runs = timed_search([TIDEMARK, "explore", "--tables", TABLES, "--faults", faults, "--", *PROGRAM])
    print(f"{faults:<16}{runs:>4} runs of {1000 * seconds / runs:4.0f} ms; alone {1000 * alone:4.0f} ms", flush=True)
    return 1000 * (seconds / runs - alone)


def instructions(program: str, operation: str) -> float:
    with tempfile.TemporaryDirectory(dir=WORK) as data:
        cluster = Cluster([USA], data=data)
        cluster.program = program
        cluster.wrapper = (*CALLGRIND, "--trace-children=yes", f"--callgrind-out-file={data}/counts-%p")
        with cluster:
            client = cluster.client(USA, through_door=True)
            client.create("bench")
            send(client, "PutItem")
            door, region = (count_instructions(client, operation, pid, f"{data}/counts-{pid}.1")
                            for pid in (cluster.process.pid, cluster.pid(USA)))
    print(f"{operation}: {door:,.0f} instructions at the front door, {region:,.0f} in the Region ({program})")
    return door + region


def search(beside: str | None, rounds: int) -> list[Verdict]:
    verdicts = [Verdict(f"{faults}, ms more for a run", statistics.median(extra_ms(faults) for _ in range(rounds)), -ms)
                for faults, ms in TARGETS_MS.items()]
    seconds, runs = statistics.median_low(
        timed_search(PYTEST, PYTHONPATH=f"{ROOT}/chaos/clients/python", TIDEMARK_PROGRAMS=BUILD) for _ in range(rounds))
    verdicts.append(Verdict("20 calls in pytest, seconds", seconds, -PYTEST_TARGET_SECONDS,
                            f"{runs} runs, with the SDK's pauses"))
    if beside:
        for operation in "PutItem", "GetItem":
            ratio = instructions(TIDEMARK, operation) / instructions(os.path.abspath(f"{beside}/tidemark"), operation)
            verdicts.append(Verdict(f"{operation}, % more instructions", 100 * (ratio - 1), -0.5))
    return show(verdicts)


def seconds_to_find(program: str, directory: str, **variables: str) -> float:
    """Reads the progress that a terminal would show, because all releases have that."""
    ours, theirs = pty.openpty()
    began, shown = time.perf_counter(), b""
    with subprocess.Popen([program, "explore", "--regions", USA, "--out", "out", "--", *SUITE], cwd=directory,
                          env={**os.environ, **variables}, stdout=subprocess.DEVNULL, stderr=theirs) as process:
        os.close(theirs)
        while b" 3 findings" not in shown:
            shown = shown[-100:] + os.read(ours, 4096)
        seconds = time.perf_counter() - began
        process.terminate()
    os.close(ours)
    findings = json.loads(Path(directory, "out/explore.json").read_text())["findings"]
    assert [bool(finding["calls"]) for finding in findings] == [True] * 3, findings
    return seconds


def narrowing(beside: str | None) -> list[Verdict]:
    verdicts = []
    for count in TESTS_PER_FILE:
        variables = {"TESTS_PER_FILE": str(count), "AWS_ACCESS_KEY_ID": "key", "AWS_SECRET_ACCESS_KEY": "key",
                     "AWS_DEFAULT_REGION": USA}
        with tempfile.TemporaryDirectory() as directory:
            for number in range(FILES):
                shutil.copy(f"{HERE}/searched/carts.py", f"{directory}/test_{number}.py")
            times = []
            for _ in range(3):
                with up() as cluster:
                    endpoint = f"http://127.0.0.1:{cluster.clients[USA].port}"
                    times.append(seconds_of(SUITE, directory, TIDEMARK_ENDPOINT=endpoint, **variables))
            alone = statistics.median(times)
            remark = f"the suite takes {alone:.1f} s"
            if beside:
                other = seconds_to_find(os.path.abspath(f"{beside}/tidemark"), directory, **variables)
                remark += f"; the other build: {other / alone:.1f}"
            ratio = seconds_to_find(TIDEMARK, directory, **variables) / alone
        verdicts.append(Verdict(f"3 bugs in {FILES * count} tests, suite times", ratio, -NARROWING_TARGET, remark))
    return show(verdicts)


def seconds_to_search_go(program: str, directory: str, pause: str) -> float:
    """Also prints how many tests have run, which does not depend on the machine's load."""
    log = Path(directory, "ran")
    log.write_text("")
    began = time.perf_counter()
    done = subprocess.run([program, "explore", "--tables", TABLES, "--runs", "5", "--json", "--", *GO_SUITE],
                          cwd=directory, env={**os.environ, "PAUSE": pause, "RAN": "ran"}, capture_output=True,
                          check=False)
    assert len(json.loads(done.stdout)["findings"]) == len(BUGS), done.stderr
    print(f"{program} ran {len(log.read_text().split())} tests", flush=True)
    return time.perf_counter() - began


def narrowing_go(beside: str | None) -> list[Verdict]:
    verdicts = []
    for pause, target in GO_TARGETS.items():
        with tempfile.TemporaryDirectory() as directory:
            write_package(Path(directory), HUNDRED)
            times = []
            for _ in range(3):
                with up("--tables", TABLES) as cluster:
                    endpoint = f"http://127.0.0.1:{cluster.clients[USA].port}"
                    times.append(seconds_of(GO_SUITE, directory, TIDEMARK_ENDPOINT=endpoint, PAUSE=pause))
            alone = statistics.median(times)
            ratio, remark = seconds_to_search_go(TIDEMARK, directory, pause) / alone, f"the suite takes {alone:.1f} s"
            if beside:
                other = seconds_to_search_go(os.path.abspath(f"{beside}/tidemark"), directory, pause)
                remark += f"; the other build: {other / alone:.1f}"
        verdicts.append(Verdict(f"100 Go tests of {pause}, suite times", ratio, -target, remark))
    return show(verdicts)
