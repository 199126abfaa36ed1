# SPDX-License-Identifier: Apache-2.0
"""What a request costs beside an answer of nginx, a strong write beside a plain one, and both beside another build.

A cost is the processor time of the Regions' processes for one request: user and kernel, all threads. The links' proxies
stand in for the network, so they are not counted. Only `cost-door` counts all processes. All servers share one core,
and the load has the other.

A shared machine changes its speed from second to second. So the cases of a run take turns in short slices, in random
order: the load of one case goes on while the others are stopped. Each run gives a ratio, and their median is judged."""

import contextlib
import ctypes
import random
import signal
import statistics
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from load import (CONNECTIONS, LOAD_CORE, Load, PinnedCluster, Verdict, filled_region, leader, nginx, pinned,
                  processor_seconds, replicated, show, wait_replicated, wrk_command, wrk_load)
from lib.cluster import BUILD, REGIONS, USA, Cluster

SECONDS = 3
SLICE_SECONDS = 0.05
WARM_UP_SECONDS = 1  # until the item cache is filled and LevelDB compacts
SETTLE_SECONDS = 2  # until new tables cause no more work
LATENCY_TURNS = 3  # for each second of a cost: the p99 of one second varies by a quarter
IDLE_CLUSTERS = 10  # of each build: two clusters of one program differ by up to 70 %
LOW_RATE = 1000  # requests a second
# Durability, connections, and the plain writes for a strong one: if one Region writes, and if all do.
STRONG_GOALS = (("os", 64, 3.25, 4.1), ("fsync", 256, 2.7, 2.8))
OTHER = ", other build"
Run = dict[str, float]  # a figure for each case
Figures = dict[str, list[float]]  # of each case, run by run
Wrk = subprocess.Popen[str]


class Stream(NamedTuple):
    """The requests of one wrk. Without a rate they are sent as fast as the answers come."""

    port: int
    operation: str
    connections: int = CONNECTIONS
    rate: float | None = None
    region: str = USA
    prefix: str = "k"


class Case(NamedTuple):
    """Servers that no other case uses, and their load."""

    pids: list[int]
    streams: list[Stream]
    replicating: Cluster | None = None  # its writes are done when the last replica has them


def ratio(name: str, above: list[float], below: list[float], target: float) -> Verdict:
    ratios = [a / b for a, b in zip(above, below)]
    return Verdict(name, statistics.median(ratios), target, ", ".join(f"{each:.3f}" for each in ratios))


def beside_other(figures: Figures, name: str, limit: float) -> list[Verdict]:
    """Nothing, if no other build was measured."""
    if name + OTHER not in figures:
        return []
    return [ratio(f"{name} / other", figures[name], figures[name + OTHER], -limit)]


def is_profile_guided() -> bool:
    with open(f"{BUILD}/CMakeCache.txt", encoding="utf-8") as cache:
        return "TIDEMARK_PROFILE:STRING=use\n" in cache


@contextlib.contextmanager
def strong_cluster(durability: str, build: str | None) -> Iterator[Cluster]:
    with PinnedCluster(REGIONS, durability, build) as cluster:
        cluster.make_strong("bench", sort=True)
        yield cluster


def region_pids(cluster: Cluster) -> list[int]:
    return [cluster.pid(region) for region in cluster.regions]


def strong_writes(cluster: Cluster, origins: Sequence[str], connections: int,
                  rate: float | None = None) -> list[Stream]:
    """Each origin has keys of its own. Otherwise some writes would be refused as conflicts."""
    return [Stream(cluster.port(region), "put", connections // len(origins), rate, region, f"k{n}-")
            for n, region in enumerate(origins)]


def plain_case(server: tuple[int, int], operation: str, connections: int = CONNECTIONS) -> Case:
    port, pid = server
    return Case([pid], [Stream(port, operation, connections)])


def whole_case(cluster: Cluster, port: int, operation: str, *more_pids: int) -> Case:
    return Case([cluster.process.pid, *region_pids(cluster), *more_pids], [Stream(port, operation)], cluster)


def strong_case(cluster: Cluster, connections: int, spread: bool = False) -> Case:
    return Case(region_pids(cluster), strong_writes(cluster, REGIONS if spread else [leader(cluster)], connections))


def spent(pids: list[int]) -> float:
    """Microseconds of the processor that those processes have used."""
    return sum(map(processor_seconds, pids)) * 1e6


@contextlib.contextmanager
def started(streams: list[Stream], seconds: int) -> Iterator[list[Wrk]]:
    processes = [subprocess.Popen(pinned(LOAD_CORE, *wrk_command(
        s.port, s.operation, seconds, s.rate, s.region, s.connections, s.prefix)),
        stdout=subprocess.PIPE, text=True) for s in streams]
    try:
        yield processes
    finally:
        for process in processes:
            process.kill()
            process.wait()


def loads(streams: list[Stream], processes: list[Wrk]) -> list[Load]:
    """Waits for their end."""
    return [wrk_load(stream.operation, process.communicate()[0]) for stream, process in zip(streams, processes)]


def send_signal(processes: list[Wrk], number: signal.Signals) -> None:
    for process in processes:
        process.send_signal(number)


def run_slice(processes: list[Wrk]) -> None:
    send_signal(processes, signal.SIGCONT)
    time.sleep(SLICE_SECONDS)
    send_signal(processes, signal.SIGSTOP)


def interrupt(processes: list[Wrk]) -> None:
    """wrk ends early only if its main thread takes the signal."""
    for process in processes:
        if ctypes.CDLL(None).tgkill(process.pid, process.pid, signal.SIGINT) != 0:
            raise ProcessLookupError("wrk has ended before its time")
    send_signal(processes, signal.SIGCONT)


def request_costs(cases: dict[str, Case], seconds: int) -> Run:
    """Microseconds for one request. Each case is loaded for that many seconds, in slices."""
    before = {name: spent(case.pids) for name, case in cases.items()}
    wrk_seconds = 2 * len(cases) * (seconds + 1)  # it is interrupted sooner
    running: dict[str, list[Wrk]] = {}
    requests: dict[str, int] = {}
    with contextlib.ExitStack() as stack:
        for name, case in cases.items():
            running[name] = stack.enter_context(started(case.streams, wrk_seconds))
            run_slice(running[name])
        for _ in range(round(seconds / SLICE_SECONDS)):
            for processes in random.sample(list(running.values()), len(running)):
                run_slice(processes)
        for name, case in cases.items():
            interrupt(running[name])
            requests[name] = sum(load.requests for load in loads(case.streams, running[name]))
            if case.replicating:
                wait_replicated(case.replicating)
    return {name: (spent(case.pids) - before[name]) / requests[name] for name, case in cases.items()}


def idle_costs(clusters: dict[str, list[Cluster]], seconds: int) -> Run:
    """Microseconds of all Regions of a cluster in a second: the mean of each list."""
    pids = {name: [pid for cluster in alike for pid in region_pids(cluster)] for name, alike in clusters.items()}
    before = {name: spent(pids[name]) for name in clusters}
    time.sleep(seconds)
    return {name: (spent(pids[name]) - before[name]) / seconds / len(alike) for name, alike in clusters.items()}


def latencies(cases: dict[str, list[Stream]], seconds: int) -> Run:
    """Milliseconds of each case's first stream: the medians of that many single seconds. Slices would not do, because
    a stopped wrk counts its stop as latency."""
    seen: Figures = {f"{share}, {name}": [] for share in ("p50", "p99") for name in sorted(cases)}
    for _ in range(seconds):
        for name in random.sample(list(cases), len(cases)):
            with started(cases[name], 1) as processes:
                load = loads(cases[name], processes)[0]
            assert load.p50_ms is not None and load.p99_ms is not None
            seen[f"p50, {name}"].append(load.p50_ms)
            seen[f"p99, {name}"].append(load.p99_ms)
    return {name: statistics.median(row) for name, row in seen.items()}


class Costs:
    """Each run starts its own servers, as two processes of one program differ by a few percent."""

    def __init__(self, other_build: str | None, runs: int, seconds: int) -> None:
        self.builds: dict[str, str | None] = {"": None, OTHER: other_build} if other_build else {"": None}
        self.runs, self.seconds = runs, seconds

    def measure(self, heading: str, run: Callable[[contextlib.ExitStack], Run]) -> Figures:
        runs = []
        for _ in range(self.runs):
            with contextlib.ExitStack() as servers:
                runs.append(run(servers))
        figures = {name: [each[name] for each in runs] for name in runs[0]}
        print(f"{heading:<54}" + "".join(f"{f'run {n + 1}':>10}" for n in range(self.runs)) + f"{'median':>10}")
        for name, row in figures.items():
            print(f"  {name:<52}" + "".join(f"{each:>10.3f}" for each in (*row, statistics.median(row))), flush=True)
        return figures

    def warm_costs(self, cases: dict[str, Case]) -> Run:
        request_costs(cases, WARM_UP_SECONDS)
        return request_costs(cases, self.seconds)

    def plain(self) -> list[Verdict]:
        def run(servers: contextlib.ExitStack) -> Run:
            cases = {"nginx": plain_case(servers.enter_context(nginx()), "get")}
            for name, durability, operation in (("GetItem", "os", "get"), ("PutItem, os", "os", "put"),
                                                ("PutItem, fsync", "fsync", "put")):
                for whose, build in self.builds.items():
                    cases[name + whose] = plain_case(servers.enter_context(filled_region(durability, build)), operation)
            return self.warm_costs(cases)

        figures = self.measure(f"us a request, {CONNECTIONS} connections", run)
        return show([ratio("nginx / GetItem", figures["nginx"], figures["GetItem"],
                           0.7 if is_profile_guided() else 0.67),
                     *beside_other(figures, "GetItem", 1), *beside_other(figures, "PutItem, os", 0.92),
                     *beside_other(figures, "PutItem, fsync", 0.85)])

    def door(self) -> list[Verdict]:
        goals = {"get": 1.75, "put": 1.75}

        def run(servers: contextlib.ExitStack) -> Run:
            cases = {}
            for operation in goals:
                door, port, proxied = (servers.enter_context(replicated([USA])) for _ in range(3))
                proxy_port, proxy = servers.enter_context(nginx(upstream=proxied.port(USA)))
                cases[f"{operation}, front door"] = whole_case(door, door.front, operation)
                cases[f"{operation}, port"] = whole_case(port, port.port(USA), operation)
                cases[f"{operation}, nginx as a proxy"] = whole_case(proxied, proxy_port, operation, proxy)
            cases["put, fsync"] = plain_case(servers.enter_context(filled_region("fsync")), "put")
            for whose, build in self.builds.items():
                default = servers.enter_context(replicated(REGIONS, "fsync", build))
                cases["replicated write" + whose] = whole_case(default, default.front, "put")
            return self.warm_costs(cases)

        figures = self.measure(f"us a request in all processes, {CONNECTIONS} connections", run)
        return show([*(ratio(f"{name}, front door / port", figures[f"{name}, front door"], figures[f"{name}, port"],
                             -goal) for name, goal in goals.items()),
                     ratio("replicated write / put, fsync", figures["replicated write"], figures["put, fsync"], -3.2),
                     *beside_other(figures, "replicated write", 1)])

    def door_latency(self) -> list[Verdict]:
        def run(servers: contextlib.ExitStack) -> Run:
            cases = {}
            for whose, build in self.builds.items():
                one = servers.enter_context(replicated([USA], "os", build)).front
                default = servers.enter_context(replicated(REGIONS, "fsync", build)).front
                for name, port, operation in ("get", one, "get"), ("put", one, "put"), ("replicated", default, "put"):
                    cases[f"{name}, alone{whose}"] = [Stream(port, operation, 1)]
                    cases[name + whose] = [Stream(port, operation)]
                cases["reads beside writes" + whose] = [Stream(one, "get", 4, LOW_RATE), Stream(one, "put")]
                cases["reads beside scans" + whose] = [Stream(one, "get", 4, LOW_RATE), Stream(one, "scan", 4)]
            return latencies(cases, LATENCY_TURNS * self.seconds)

        figures = self.measure("ms through the front door", run)
        limits = {"p50, get, alone": 0.8, "p50, put, alone": 0.8} | {name: 1.1 for name in figures if "p99" in name}
        return show([verdict for name, limit in limits.items() for verdict in beside_other(figures, name, limit)])

    def switch(self) -> list[Verdict]:
        """Both proxies stand before one nginx, which shares the core of the load."""
        def run(servers: contextlib.ExitStack) -> Run:
            service, _ = servers.enter_context(nginx(LOAD_CORE))
            cases = {"nginx": plain_case(servers.enter_context(nginx(upstream=service)), "get")}
            for whose, build in self.builds.items():
                cluster = PinnedCluster([USA], "os", build)
                cluster.options += ("--service", f"{USA}=http://127.0.0.1:{service}", "--switch", "0")
                port = int(servers.enter_context(cluster).status()["service"]["url"].rpartition(":")[2])
                cases["switch" + whose] = plain_case((port, cluster.process.pid), "get")
            return self.warm_costs(cases)

        figures = self.measure(f"us a request in a proxy, {CONNECTIONS} connections", run)
        return show([ratio("switch / nginx", figures["switch"], figures["nginx"], -1),
                     *beside_other(figures, "switch", 1.1)])

    def strong(self) -> list[Verdict]:
        return [verdict for goal in STRONG_GOALS for verdict in self.strong_with(*goal)]

    def strong_with(self, durability: str, connections: int, *goals: float) -> list[Verdict]:
        names = {f"strong, {durability}, one writes": False, f"strong, {durability}, all write": True}

        def run(servers: contextlib.ExitStack) -> Run:
            cases = {"plain": plain_case(servers.enter_context(filled_region(durability)), "put", connections)}
            for name, spread in names.items():
                for whose, build in self.builds.items():
                    cluster = servers.enter_context(strong_cluster(durability, build))
                    cases[name + whose] = strong_case(cluster, connections, spread)
            return self.warm_costs(cases)

        figures = self.measure(f"us a PutItem, {durability}, {connections} connections", run)
        return show([*(ratio(f"{name} / plain", figures[name], figures["plain"], -goal)
                       for name, goal in zip(names, goals)),
                     *(verdict for name in names for verdict in beside_other(figures, name, 1))])

    def latency(self) -> list[Verdict]:
        names = "reads beside writes", "writes with fsync", f"{LOW_RATE:,} strong writes/s"

        def run(servers: contextlib.ExitStack) -> Run:
            cases = {}
            for whose, build in self.builds.items():
                port, _ = servers.enter_context(filled_region("os", build))
                synced_port, _ = servers.enter_context(filled_region("fsync", build))
                cluster = servers.enter_context(strong_cluster("os", build))
                cases[names[0] + whose] = [Stream(port, "get", 4, LOW_RATE), Stream(port, "put")]
                cases[names[1] + whose] = [Stream(synced_port, "put")]
                cases[names[2] + whose] = strong_writes(cluster, [leader(cluster)], CONNECTIONS, LOW_RATE)
            return latencies(cases, LATENCY_TURNS * self.seconds)

        figures = self.measure("ms", run)
        return show([verdict for name in names for verdict in beside_other(figures, f"p99, {name}", 1.1)])

    def idle(self) -> list[Verdict]:
        """An idle cluster has a strong table and an eventual one."""
        cost_name, memory_name = "idle cluster, us a second", "largest idle Region, MiB"

        def run(servers: contextlib.ExitStack) -> Run:
            clusters: dict[str, list[Cluster]] = {whose: [] for whose in self.builds}
            for whose, build in list(self.builds.items()) * IDLE_CLUSTERS:
                clusters[whose].append(servers.enter_context(strong_cluster("os", build)))
                clusters[whose][-1].make_global("eventual")
            time.sleep(SETTLE_SECONDS)
            costs = idle_costs({cost_name + whose: alike for whose, alike in clusters.items()}, self.seconds)
            return costs | {memory_name + whose: max(map(alike[0].resident_kib, REGIONS)) / 1024
                            for whose, alike in clusters.items()}

        return show(beside_other(self.measure("idle", run), cost_name, 1)) + self.single_writers()

    def single_writers(self) -> list[Verdict]:
        """A single writer waits for each answer."""
        names = "single writer, plain", "single writer, strong"

        def run(servers: contextlib.ExitStack) -> Run:
            cases = {}
            for whose, build in self.builds.items():
                cases[names[0] + whose] = plain_case(servers.enter_context(filled_region("os", build)), "put", 1)
                cases[names[1] + whose] = strong_case(servers.enter_context(strong_cluster("os", build)), 1)
            return self.warm_costs(dict(sorted(cases.items())))

        figures = self.measure("us a write", run)
        return show([verdict for name in names for verdict in beside_other(figures, name, 1)])


PARTS = {"cost-plain": Costs.plain, "cost-strong": Costs.strong, "cost-latency": Costs.latency,
         "cost-idle": Costs.idle, "cost-switch": Costs.switch, "cost-door": Costs.door,
         "cost-door-latency": Costs.door_latency}


def cost(part: str, other_build: str | None, runs: int, seconds: int) -> list[Verdict]:
    """One of PARTS, or `cost`: all of them that have a target. Latency and idling have one only beside a build."""
    parts = [part] if part in PARTS else list(PARTS) if other_build else ["cost-door", "cost-plain", "cost-strong"]
    return [verdict for name in parts for verdict in PARTS[name](Costs(other_build, runs, seconds))]
