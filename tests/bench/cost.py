# SPDX-License-Identifier: Apache-2.0
"""What a request costs beside an answer of nginx, a strong write beside a plain one, and both beside another build.

A cost is the processor time of the Regions' processes for one request: user and kernel, all threads. The links' proxies
stand in for the network, so they are not counted. All servers share one core, and the load has the other. The cases of
a part take turns. Each turn gives a ratio, and the median of the ratios is judged."""

import contextlib
import functools
import statistics
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from load import (CONNECTIONS, LOAD_CORE, Load, PinnedCluster, Verdict, filled_region, leader, nginx, pinned,
                  processor_seconds, show, wrk_command, wrk_load)
from cluster import BUILD, REGIONS, USA, Cluster

SECONDS = 3
LOW_RATE = 1000  # requests a second
STRONG_GOALS = (("os", 64, 3.5), ("fsync", 256, 4))  # durability, connections, and plain writes for a strong one
OTHER = ", other build"
Cases = dict[str, Callable[[], float]]
Figures = dict[str, list[float]]  # of each case, turn by turn


class Stream(NamedTuple):
    """The requests of one wrk. Without a rate they are sent as fast as the answers come."""

    port: int
    operation: str
    connections: int = CONNECTIONS
    rate: float | None = None
    region: str = USA
    prefix: str = "k"


def take_turns(heading: str, cases: Cases, turns: int) -> Figures:
    """Every other turn goes through the cases backwards, as the first to run may have it easier."""
    figures: Figures = {name: [] for name in cases}
    for turn in range(turns):
        for name in list(cases)[::-1 if turn % 2 else 1]:
            figures[name].append(cases[name]())
    print(f"{heading:<54}" + "".join(f"{f'run {turn + 1}':>10}" for turn in range(turns)) + f"{'median':>10}")
    for name, row in figures.items():
        print(f"  {name:<52}" + "".join(f"{figure:>10.2f}" for figure in (*row, statistics.median(row))), flush=True)
    return figures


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


class Costs:
    def __init__(self, other_build: str | None, turns: int, seconds: int) -> None:
        self.builds: dict[str, str | None] = {"": None, OTHER: other_build} if other_build else {"": None}
        self.turns, self.seconds = turns, seconds

    def send(self, streams: list[Stream]) -> list[Load]:
        """All streams at the same time."""
        running = [subprocess.Popen(pinned(LOAD_CORE, *wrk_command(
            s.port, s.operation, self.seconds, s.rate, s.region, s.connections, s.prefix)),
            stdout=subprocess.PIPE, text=True) for s in streams]
        outputs = [process.communicate()[0] for process in running]
        return [wrk_load(stream.operation, output) for stream, output in zip(streams, outputs)]

    def cost(self, pids: list[int], streams: list[Stream]) -> float:
        """Microseconds of those processes for one request."""
        before = sum(map(processor_seconds, pids))
        requests = sum(load.requests for load in self.send(streams))
        return (sum(map(processor_seconds, pids)) - before) / requests * 1e6

    def plain_cost(self, server: tuple[int, int], operation: str, connections: int = CONNECTIONS) -> float:
        port, pid = server
        return self.cost([pid], [Stream(port, operation, connections)])

    def strong_cost(self, cluster: Cluster, connections: int, spread: bool = False) -> float:
        origins = REGIONS if spread else [leader(cluster)]
        return self.cost(region_pids(cluster), strong_writes(cluster, origins, connections))

    def idle_cost(self, cluster: Cluster) -> float:
        """Microseconds of all Regions in a second."""
        pids = region_pids(cluster)
        before = sum(map(processor_seconds, pids))
        time.sleep(self.seconds)
        return (sum(map(processor_seconds, pids)) - before) / self.seconds * 1e6

    def p99(self, *streams: Stream) -> float:
        """Of the first stream, in milliseconds."""
        milliseconds = self.send(list(streams))[0].p99_ms
        assert milliseconds is not None
        return milliseconds

    def strong_p99(self, cluster: Cluster) -> float:
        return self.p99(*strong_writes(cluster, [leader(cluster)], CONNECTIONS, LOW_RATE))

    def plain(self) -> list[Verdict]:
        with contextlib.ExitStack() as stack:
            regions = {(durability, whose): stack.enter_context(filled_region(durability, build))
                       for durability in ("os", "fsync") for whose, build in self.builds.items()}
            cases: Cases = {"nginx": functools.partial(self.plain_cost, stack.enter_context(nginx()), "get")}
            for name, durability, operation in (("GetItem", "os", "get"), ("PutItem, os", "os", "put"),
                                                ("PutItem, fsync", "fsync", "put")):
                for whose in self.builds:
                    cases[name + whose] = functools.partial(self.plain_cost, regions[durability, whose], operation)
            figures = take_turns(f"us a request, {CONNECTIONS} connections", cases, self.turns)
        return show([ratio("nginx / GetItem", figures["nginx"], figures["GetItem"],
                           0.88 if is_profile_guided() else 0.85),
                     *beside_other(figures, "GetItem", 1), *beside_other(figures, "PutItem, os", 0.92),
                     *beside_other(figures, "PutItem, fsync", 0.85)])

    def strong(self) -> list[Verdict]:
        verdicts = []
        for durability, connections, goal in STRONG_GOALS:
            names = {f"strong, {durability}, one writes": False, f"strong, {durability}, all write": True}
            with contextlib.ExitStack() as stack:
                region = stack.enter_context(filled_region(durability))
                clusters = {whose: stack.enter_context(strong_cluster(durability, build))
                            for whose, build in self.builds.items()}
                cases: Cases = {"plain": functools.partial(self.plain_cost, region, "put", connections)}
                for name, spread in names.items():
                    for whose, cluster in clusters.items():
                        cases[name + whose] = functools.partial(self.strong_cost, cluster, connections, spread)
                figures = take_turns(f"us a PutItem, {durability}, {connections} connections", cases, self.turns)
            verdicts += show([*(ratio(f"{name} / plain", figures[name], figures["plain"], -goal) for name in names),
                              *(verdict for name in names for verdict in beside_other(figures, name, 1))])
        return verdicts

    def latency(self) -> list[Verdict]:
        names = "p99, reads beside writes", "p99, writes with fsync", f"p99, {LOW_RATE:,} strong writes/s"
        cases: Cases = {}
        with contextlib.ExitStack() as stack:
            for whose, build in self.builds.items():
                port, _ = stack.enter_context(filled_region("os", build))
                synced_port, _ = stack.enter_context(filled_region("fsync", build))
                cluster = stack.enter_context(strong_cluster("os", build))
                cases[names[0] + whose] = functools.partial(self.p99, Stream(port, "get", 4, LOW_RATE),
                                                            Stream(port, "put"))
                cases[names[1] + whose] = functools.partial(self.p99, Stream(synced_port, "put"))
                cases[names[2] + whose] = functools.partial(self.strong_p99, cluster)
            figures = take_turns("ms", dict(sorted(cases.items())), self.turns)
        return show([verdict for name in names for verdict in beside_other(figures, name, 1.1)])

    def idle(self) -> list[Verdict]:
        """The idle cluster has a strong table and an eventual one. A single writer waits for each answer."""
        names = "idle cluster", "single writer, plain", "single writer, strong"
        cases: Cases = {}
        resting: dict[str, Cluster] = {}
        with contextlib.ExitStack() as stack:
            for whose, build in self.builds.items():
                resting[whose] = stack.enter_context(strong_cluster("os", build))
                resting[whose].make_global("eventual")
                region = stack.enter_context(filled_region("os", build))
                cluster = stack.enter_context(strong_cluster("os", build))
                cases[names[0] + whose] = functools.partial(self.idle_cost, resting[whose])
                cases[names[1] + whose] = functools.partial(self.plain_cost, region, "put", 1)
                cases[names[2] + whose] = functools.partial(self.strong_cost, cluster, 1)
            figures = take_turns("us an idle second, or a write", dict(sorted(cases.items())), self.turns)
            for whose, cluster in resting.items():
                print(f"  {'MiB of the largest idle Region' + whose:<52}"
                      f"{max(map(cluster.resident_kib, REGIONS)) / 1024:>10.2f}")
        return show([verdict for name in names for verdict in beside_other(figures, name, 1)])


PARTS = {"cost-plain": Costs.plain, "cost-strong": Costs.strong, "cost-latency": Costs.latency,
         "cost-idle": Costs.idle}


def cost(part: str, other_build: str | None, turns: int, seconds: int) -> list[Verdict]:
    """One of PARTS, or `cost`: all of them that have a target. Latency and idling have one only beside a build."""
    parts = [part] if part in PARTS else list(PARTS) if other_build else ["cost-plain", "cost-strong"]
    return [verdict for name in parts for verdict in PARTS[name](Costs(other_build, turns, seconds))]
