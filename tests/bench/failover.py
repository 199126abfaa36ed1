# SPDX-License-Identifier: Apache-2.0
"""The gap in writes after a leader's death: a strong table with three replicas, one with a witness, and etcd.

All have a heartbeat of 100 ms, an election timeout of 500 ms, pre-votes and fsync. Tidemark's proxies delay the links
of all three, which run side by side on new clusters for each kill. A client begins a write of one key every 25 ms at a
member that will survive. It does not wait for earlier writes, so no timeout of its own is in the figure.
The gap runs from SIGKILL to the first acknowledgement of a write that began after it."""

import contextlib
import http.client
import itertools
import json
import os
import random
import signal
import statistics
import subprocess
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any, NamedTuple

from load import DiskCluster, Verdict, show
from lib.cluster import DEADLINE, REGIONS, USA, free_ports, item, wait_until
from lib.strong_check import groups_of

KILLS, ROUND_TRIPS_MS = 20, (2, 80, 200)
WRITE_EVERY_S, WRITE_TIMEOUT_S, WARM_UP_S = 0.025, 3, 1.5


class Group(NamedTuple):
    find_leader: Callable[[], int]  # the index of a member, as in the next two
    pids: list[int]
    write: Callable[[int], object]  # None: the write has failed


def post(port: int, path: str, body: object, headers: dict[str, str] | None = None) -> Any:
    """None: the request has failed."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=WRITE_TIMEOUT_S)) as connection:
        try:
            connection.request("POST", path, json.dumps(body), headers or {})
            response = connection.getresponse()
            return json.load(response) if response.status < 300 else None
        except (OSError, http.client.HTTPException):
            return None


def add_toxic(cluster: DiskCluster, proxy: str, stream: str, delay_ms: int) -> None:
    assert post(cluster.control_port, f"/proxies/{proxy}/toxics",
                {"type": "latency", "stream": stream, "attributes": {"latency": delay_ms}})


@contextlib.contextmanager
def tidemark(round_trip_ms: int, replicas: int) -> Iterator[Group]:
    put = {"X-Amz-Target": "DynamoDB_20120810.PutItem", "Content-Type": "application/x-amz-json-1.0"}
    with DiskCluster(REGIONS, "fsync") as cluster:
        cluster.make_strong("bench", REGIONS[:replicas], witness=REGIONS[2])
        for pair in itertools.permutations(REGIONS, 2):
            cluster.command("link", "delay", *pair, f"{round_trip_ms // 2}ms")
        yield Group(lambda: REGIONS.index(max(groups_of(cluster, "bench"), key=lambda g: g["last"])["leader"]),
                    [cluster.pid(region) for region in REGIONS],
                    lambda member: post(cluster.port(REGIONS[member]), "/",
                                        {"TableName": "bench", "Item": item(pk="key")}, put))


@contextlib.contextmanager
def etcd(round_trip_ms: int) -> Iterator[Group]:
    def statuses() -> list[Any]:
        found = [post(port, "/v3/maintenance/status", {}) for port in clients]
        return found if all(status and "leader" in status for status in found) else []

    def find_leader() -> int:
        return [status["leader"] == status["header"]["member_id"] for status in statuses()].index(True)

    with DiskCluster([USA], "os") as proxies, contextlib.ExitStack() as stack:
        first, urls, pids = free_ports(6), [], []
        clients, peers = range(first, first + 3), range(first + 3, first + 6)
        for member, port in enumerate(peers):
            proxy = post(proxies.control_port, "/proxies",
                         {"name": f"m{member}", "listen": "127.0.0.1:0", "upstream": f"127.0.0.1:{port}"})
            urls.append(f"http://{proxy['listen']}")
            for stream in "upstream", "downstream":
                add_toxic(proxies, f"m{member}", stream, round_trip_ms // 2)
        members = ",".join(f"m{member}={url}" for member, url in enumerate(urls))
        for member, url in enumerate(urls):
            client = f"http://127.0.0.1:{clients[member]}"
            process = stack.enter_context(subprocess.Popen(
                ["etcd", f"--name=m{member}", f"--data-dir={proxies.data}/m{member}", f"--initial-cluster={members}",
                 f"--listen-peer-urls=http://127.0.0.1:{peers[member]}", f"--initial-advertise-peer-urls={url}",
                 f"--listen-client-urls={client}", f"--advertise-client-urls={client}", "--heartbeat-interval=100",
                 "--election-timeout=500", "--pre-vote"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
            stack.callback(process.kill)
            pids.append(process.pid)
        wait_until("etcd has a leader", statuses)
        yield Group(find_leader, pids, lambda member: post(clients[member], "/v3/kv/put", {"key": "a2V5"}))


def measure_gap(group: Group) -> float:
    acknowledged: list[tuple[float, float]] = []  # the beginning and the end of each write

    def write(member: int) -> None:
        began = time.monotonic()
        if group.write(member) is not None:
            acknowledged.append((began, time.monotonic()))

    def write_until(member: int, done: Callable[[], bool]) -> None:
        wait_until("writes succeed", lambda: done() or not threads.submit(write, member), DEADLINE, WRITE_EVERY_S)

    wait_until("a first write succeeds", lambda: group.write(0) is not None)
    leader = group.find_leader()
    survivor = 1 if leader == 0 else 0  # never the witness
    with ThreadPoolExecutor(round(WRITE_TIMEOUT_S / WRITE_EVERY_S) + 1) as threads:
        warm = time.monotonic() + WARM_UP_S + random.random() / 10  # at any time between two heartbeats
        write_until(survivor, lambda: time.monotonic() > warm)
        assert acknowledged and group.find_leader() == leader, "The leader has moved: is the machine busy?"
        os.kill(group.pids[leader], signal.SIGKILL)
        killed = time.monotonic()
        write_until(survivor, lambda: any(began > killed for began, _ in acknowledged))
    return min(ended for began, ended in acknowledged if began > killed) - killed


def kill_once(round_trip_ms: int) -> list[float]:
    with tidemark(round_trip_ms, 3) as replicas, tidemark(round_trip_ms, 2) as witness, etcd(round_trip_ms) as other:
        with ThreadPoolExecutor(3) as threads:
            return list(threads.map(measure_gap, (replicas, witness, other)))


def failover(kills: int) -> list[Verdict]:
    print(f"Seconds without a write after the leader's death, as the median and the worst of {kills} kills:")
    print(f"  {'round trip':<12}{'three replicas':>16}{'with a witness':>16}{'etcd':>16}")
    verdicts = []
    for round_trip_ms in ROUND_TRIPS_MS:
        columns = zip(*(kill_once(round_trip_ms) for _ in range(kills)))
        figures = [(statistics.median(gaps), max(gaps)) for gaps in columns]
        print(f"  {round_trip_ms:>7} ms  " + "".join(f"{median:10.2f}{worst:6.2f}" for median, worst in figures),
              flush=True)
        verdicts += [Verdict(f"{name} gap at {round_trip_ms} ms, ours / etcd's", max(ours) / other, -1)
                     for name, (*ours, other) in zip(("median", "worst"), zip(*figures))]
    return show(verdicts)
