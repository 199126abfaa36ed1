# SPDX-License-Identifier: Apache-2.0
"""What the benchmarks share: clusters on one core, load by wrk and h2load on the other, and figures with targets."""

import contextlib
import ctypes
import dataclasses
import json
import os
import re
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterable, Iterator
from typing import Any, NamedTuple

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(os.path.dirname(HERE), "live"))
from lib.cluster import (REGIONS, ROOT, USA, Client, Cluster, authorization, children_of, free_ports,  # noqa: E402
                         item, wait_until)
from lib.processes import peak_kib  # noqa: E402

WORK = os.path.join(ROOT, "build", "bench")
KEYS, CONNECTIONS = 10_000, 32
SERVER_CORE, LOAD_CORE = "0", "1"


class Load(NamedTuple):
    """What a load generator tells of its run. h2load tells no latency."""

    rate: float
    requests: int
    p50_ms: float | None = None
    p99_ms: float | None = None


@dataclasses.dataclass(frozen=True)
class Verdict:
    """A figure beside its target. A target below zero is a limit: at most that much."""

    name: str
    value: float
    target: float
    remark: str = ""

    @property
    def met(self) -> bool:
        return self.value >= self.target if self.target > 0 else self.value <= -self.target


def show(verdicts: list[Verdict]) -> list[Verdict]:
    """Prints them, and gives them back."""
    if verdicts:
        print()
    for verdict in verdicts:
        sense = "at least" if verdict.target > 0 else "at most"
        print(f"  {verdict.name:<48}{verdict.value:>8.2f}   {sense} {abs(verdict.target):g}: "
              f"{'met' if verdict.met else 'NOT met'}{verdict.remark and f'   ({verdict.remark})'}")
    print(flush=True)
    return verdicts


def pinned(core: str, *command: str) -> list[str]:
    return ["taskset", "-c", core, *command]


def run(command: list[str]) -> str:
    return subprocess.run(command, text=True, capture_output=True, check=True).stdout


def wrk_command(port: int, operation: str, seconds: int, rate: float | None = None, region: str = USA,
                connections: int = CONNECTIONS, prefix: str = "k", keys: int = KEYS) -> list[str]:
    return ["wrk", "-t1", f"-c{connections}", f"-d{seconds}s", "--timeout", "20s",
            "-s", os.path.join(HERE, "request.lua"), f"http://127.0.0.1:{port}/", "--",
            operation, "bench", region, str(keys), str(rate / connections if rate else 0), prefix]


def wrk(port: int, operation: str, seconds: int, rate: float | None = None) -> Load:
    return wrk_load(operation, run(pinned(LOAD_CORE, *wrk_command(port, operation, seconds, rate))))


def wrk_load(operation: str, output: str) -> Load:
    found = re.search(r"RESULT ([\d.]+) ([\d.]+) ([\d.]+) (\d+)", output)
    requests = re.search(r"(\d+) requests in", output)
    assert found and requests and found[4] == "0", f"{operation}: errors among the answers:\n{output}"
    return Load(float(found[1]), int(requests[1]), float(found[2]), float(found[3]))


def h2load(port: int, seconds: int, *protocol: str) -> Load:
    """GetItem by h2load, which repeats one request."""
    with tempfile.NamedTemporaryFile("w") as body:
        json.dump({"TableName": "bench", "Key": item(pk="k1", sk="00")}, body)
        body.flush()
        output = run(pinned(
            LOAD_CORE, "h2load", "-t1", f"-c{CONNECTIONS}", "-D", str(seconds), *protocol,
            "-d", body.name, "-H", "content-type: application/x-amz-json-1.0",
            "-H", "x-amz-target: DynamoDB_20120810.GetItem", "-H", "authorization: " + authorization(USA),
            f"http://127.0.0.1:{port}/"))
    counts = re.search(r"requests: .*?(\d+) succeeded, (\d+) failed, (\d+) errored", output)
    rate = re.search(r"finished in .*?, ([\d.]+) req/s", output)
    assert counts and rate and counts[2] == counts[3] == "0", output
    assert re.search(r"status codes: (\d+) 2xx, 0 3xx, 0 4xx, 0 5xx", output), output
    return Load(float(rate[1]), int(counts[1]))


def processor_seconds(pid: int) -> float:
    """User and kernel time of all threads, those that have ended too. The kernel counts it in nanoseconds."""
    clock = ctypes.c_int()
    error = ctypes.CDLL(None).clock_getcpuclockid(pid, ctypes.byref(clock))
    if error:
        raise OSError(error, os.strerror(error))
    return time.clock_gettime(clock.value)


def peak_mib(cluster: Cluster) -> float:
    """Of `tidemark up`."""
    return peak_kib(cluster.process.pid) / 1024


class DiskCluster(Cluster):
    """A cluster whose data is on the disk of the tree. `build` is the directory of the programs it runs."""

    limits = ""  # for `tidemark up --limits`, of today's build

    def __init__(self, regions: Iterable[str], durability: str, build: str | None = None) -> None:
        options = ("--limits", self.limits) if self.limits and not build else ()
        super().__init__(regions, durability, tempfile.mkdtemp(dir=WORK), options)
        self.own_data = True  # to be removed
        if build:
            self.program = os.path.join(os.path.abspath(build), "tidemark")


class PinnedCluster(DiskCluster):
    """Every process of it is on the server's core."""

    def start(self, tries: int = 3) -> "PinnedCluster":
        super().start(tries)
        for pid in [self.process.pid, *children_of(self.process.pid)]:
            run(["taskset", "-a", "-c", "-p", SERVER_CORE, str(pid)])
        return self


def fill(client: Client) -> None:
    """10,000 items to read and write one by one, and 100 partitions of 20 items to query."""
    pad = {"S": "x" * 160}
    images = [item(pk=f"k{n}", sk="00", n=1, pad=pad) for n in range(KEYS)]
    images += [item(pk=f"q{p}", sk=f"{n:02}", n=1, pad=pad) for p in range(100) for n in range(20)]
    for first in range(0, len(images), 25):
        answer = client.call("BatchWriteItem", RequestItems={
            "bench": [{"PutRequest": {"Item": image}} for image in images[first:first + 25]]})
        assert not answer["UnprocessedItems"]


def lags(cluster: Cluster) -> dict[str, dict[str, Any]]:
    """How far behind USA each other Region's replica is."""
    table = next(t for t in cluster.region_status(USA)["tables"] if t["name"] == "bench")
    return {pipe["to"]: pipe for pipe in table["replication"]}


@contextlib.contextmanager
def filled_region(durability: str, build: str | None = None) -> Iterator[tuple[int, int]]:
    """One Region with the table `bench`: its port and its process."""
    with PinnedCluster([USA], durability, build) as cluster:
        client = cluster.client(USA)
        client.create("bench", sort=True)
        fill(client)
        yield cluster.port(USA), cluster.pid(USA)


@contextlib.contextmanager
def replicated(regions: Iterable[str] = REGIONS, durability: str = "os",
               build: str | None = None) -> Iterator[Cluster]:
    """A cluster with the global table `bench`."""
    with PinnedCluster(regions, durability, build) as cluster:
        cluster.client(USA).create("bench", sort=True)
        fill(cluster.client(USA))
        cluster.make_global("bench", create=False)
        cluster.wait_converged("bench")
        yield cluster


def wait_replicated(cluster: Cluster) -> None:
    wait_until("nothing is pending", lambda: not any(lag["pending"] for lag in lags(cluster).values()), deadline=300)


def leader(cluster: Cluster) -> str:
    """The Region that leads most groups of the strong table `bench`."""
    leads = [g["leader"] for g in cluster.status()["groups"] if g["table"] == "bench"]
    return max(REGIONS, key=leads.count)


@contextlib.contextmanager
def nginx(core: str = SERVER_CORE, upstream: int | None = None) -> Iterator[tuple[int, int]]:
    """nginx with a static answer of 200 bytes, or as a proxy before a port: its port and its process."""
    pool = f"upstream pool {{ server 127.0.0.1:{upstream}; keepalive 64; keepalive_requests 100000000; }}"
    proxy = 'proxy_pass http://pool; proxy_http_version 1.1; proxy_set_header Connection "";'
    static = f"return 200 {'x' * 200};"
    port = free_ports(1)
    configuration = os.path.join(WORK, "nginx.conf")
    with open(configuration, "w", encoding="ascii") as file:
        file.write(f"""daemon off; master_process off; pid {WORK}/nginx.pid; error_log {WORK}/nginx.log;
            events {{ worker_connections 1024; }}
            http {{ access_log off; keepalive_requests 100000000; client_body_temp_path {WORK}/body;
            {pool if upstream else ""}
            server {{ listen 127.0.0.1:{port}; location / {{ {proxy if upstream else static} }} }} }}""")
    with subprocess.Popen(pinned(core, "nginx", "-p", WORK, "-c", configuration),
                          stderr=subprocess.DEVNULL) as server:
        try:
            wait_until("nginx serves", lambda: Client(USA, port).http("GET", "/")[0] == 200)
            yield port, server.pid
        finally:
            server.terminate()
