#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""How fast the front door answers: beside a Region's port, nginx, dynalite and another build.

Servers are pinned to core 0 and the load generator to core 1; 32 HTTP/1.1 connections, items of 200
bytes, the median of several runs each. All servers stay up and are measured in turn, so that a busy
machine disturbs all alike. nginx answers 200 fixed bytes: what HTTP alone costs on this machine.
dynalite keeps its data on disk, without syncing. Every figure is printed whatever it is, beside it the
target, and the ratio of the processor time that a request takes: other programs on the machine move that
one less. An error answer fails the run: it must not pass for speed. `door` is a Region behind the front door, and
`default` is the cluster of `./up`: a global table in three Regions with fsync, behind the front door.
`nginx proxy` is a Region behind nginx.

Strong tables are measured on both cores, as all of it is one system: three Regions, the links' proxies and the
load; what each process takes of the processor for a write tells what the limit is.

`features` and `--beside` (compare.py) go by processor time alone. `growth` (growth.py) fills a table with ten
million items, which takes a quarter of an hour and 2 GB of disk.
`bulk` and `reclaim` (bulk.py) measure the cost of loading a million items, and how soon deleted ones free their disk.
`door` (door.py) counts what the journal costs, by valgrind, and `homes` (homes.py) what home rules cost.
`links` (links.py) measures the error of a link's delay while the front door is under full load.
`realistic` (realistic.py) measures the lag, the order and the cost of replication with `--realistic`.
`neighbours` (neighbours.py) times a small write beside large reads, a paused Region, a lost quorum and more.
`delayed` (neighbours.py) times a small write while another Region holds 1,000 responses under `api delay`.
`queue` (queues.py) measures what deleted items cost a poll, and how long a poll or a backup holds up other requests.
`unused` (unused.py) measures what idle triggers, Kinesis destinations and DAX cost.
`dax` (dax.py) compares the processor time of a hit in DAX with that of a GetItem through the door.
`metrics` (metrics.py) counts what CloudWatch's metrics cost, in the same way. `instructions` compares two builds so.
`demand` (on_demand.py) times the start of a Region on demand, and reads the memory of idle Regions.
`reset` (reset.py) times `tidemark reset` beside a fresh `up`.
`start` (start.py) compares the start and the idle memory of a default cluster with those of `--beside`.
`sandbox` (start.py) times the start of a service with and without `--sandbox`.
`explore` (search.py) times the runs of a search beside the program alone.
`narrowing` (search.py) times the search of a suite with three bugs, beside the suite alone.
`narrowing-go` (search.py) does that for one Go package of 100 tests.
`outages` (outages.py) times a drill of eight outages at once, beside the longest alone. `seeded` adds a million items.
`operations` (operations.py) times the judging of a million operations of users, and of ten million.
`sender` (sender.py) sends 5,000 requests a second through the load balancer: Tidemark's own, and Vegeta's. It needs Go.
`journeys` (sender.py) compares a step's processor time with a plain request's, and with Locust's (`.ci/sdks.sh sdks`).
`functions` (functions.py) measures the processor time of a warm Lambda function's call.
`tables` (tables.py) compares the processor time of loading 2,500 tables with that of 250.
`capacity` (capacity.py) measures the units a second that a throttled table serves.
`failover` (failover.py) measures the gap in writes after the death of a strong table's leader, beside etcd.
`elections` (elections.py) counts the elections on bad links and a busy machine, beside those of `--beside`.
`retries` (retries.py) measures how long each SDK takes to give up on a killed and on a frozen Region.
`game-day` (game_day.py) judges 7.2 million requests, a tenth of them writes.
`tls` (peer_tls.py) compares the processor time of replication with and without mutual TLS.
`cost` (cost.py) compares processor time: the front door with a Region's port, GetItem with nginx, and a strong write
with a plain one. With `--beside` it also compares costs, latencies, idle Regions and single writers with that build.
Its parts can be chosen alone.
`store` (store.py) compares PostgreSQL with LevelDB, and `store-hour` a server after an hour of writes with a fresh one.
With `--judge` the exit status is 1 when a target is missed.

    tests/bench/bench.py [--seconds N] [--runs N] [--only PART,...] [--profile] [--judge]
    tests/bench/bench.py --beside BUILD       # GetItem and PutItem, in turns with the programs in BUILD
    tests/bench/bench.py --beside BUILD --only catchup    # and the catch-up after a cut with conflicts

It needs a release build (./up makes one), wrk, h2load, nginx, and npm for dynalite."""

import argparse
import contextlib
import os
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator

import bulk
import capacity
import catch_up
import compare
import cost
import dax
import dependencies
import door
import elections
import failover
import functions
import game_day
import growth
import homes
import links
import metrics
import moves
import neighbours
import on_demand
import operations
import outages
import peer_tls
import queues
import realistic
import reset
import retries
import search
import sender
import start
import store
import tables
import unused
from load import (SERVER_CORE, WORK, DiskCluster, Load, Verdict, fill, filled_region, h2load, lags, leader, nginx,
                  pinned, processor_seconds, replicated, run, show, wait_replicated, wrk, wrk_command, wrk_load)
from lib import inheritance, postgresql
from lib.cluster import BUILD, EUROPE, REGIONS, USA, Client, Cluster, children_of, free_ports, wait_until

DYNALITE_VERSION = "4.0.0"
RUNS, STORE_TURNS, TURNS, SECONDS = 3, 5, 9, 5
Server = tuple[int, ...]  # the port, and the processes whose time counts with that of their children


def processes_of(server: Server) -> list[int]:
    return [each for pid in server[1:] for each in (pid, *children_of(pid))]


class Bench:
    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.runs: dict[str, list[tuple[Load, float]]] = {}
        self.figures: dict[str, tuple[float, float]] = {}
        self.replicating: dict[str, Cluster] = {}

    def measure(self, name: str, server: Server, operation: str) -> None:
        """One run: the load's figures, and the microseconds of the processor for each request."""
        port, pids = server[0], processes_of(server)
        seconds, before = self.options.seconds, sum(map(processor_seconds, pids))
        if operation.startswith("HTTP/"):
            load = h2load(port, seconds, *(("--h1", "-m1") if operation == "HTTP/1.1" else ("-m32",)))
        else:
            load = wrk(port, operation, seconds)
        if cluster := self.replicating.get(name):  # a write is done when the last replica has it
            ended = time.monotonic()
            wait_replicated(cluster)
            load = load._replace(rate=load.requests / (seconds + time.monotonic() - ended))
        cost = (sum(map(processor_seconds, pids)) - before) / load.requests * 1e6
        self.runs.setdefault(f"{name} {operation}", []).append((load, cost))

    def print_figures(self) -> None:
        print(f"{'':36}{'requests/s':>12}{'p50 ms':>9}{'p99 ms':>9}{'processor us':>14}")
        for name, runs in self.runs.items():
            rate = statistics.median(load.rate for load, _ in runs)
            cost = statistics.median(cost for _, cost in runs)
            self.figures[name] = rate, cost
            latency = ""
            for column in ([load.p50_ms for load, _ in runs], [load.p99_ms for load, _ in runs]):
                told = [ms for ms in column if ms is not None]
                latency += f"{statistics.median(told):>9.2f}" if told else f"{'':>9}"
            print(f"  {name:<34}{rate:>12,.0f}{latency}{cost:>14.1f}")

    def ratio(self, name: str, ours: str, other: str, target: float) -> Verdict:
        """How many times as fast, and how many times as cheap."""
        (rate, cost), (other_rate, other_cost) = self.figures[ours], self.figures[other]
        return Verdict(name, rate / other_rate, target, f"by processor time {other_cost / cost:.2f}")

    def profile(self, name: str, server: Server, operation: str) -> None:
        """Where the time goes: the functions that are on the processor, by perf."""
        if not self.options.profile or not shutil.which("perf"):
            return
        self.perf(f"{name} {operation}", processes_of(server), lambda: wrk(server[0], operation, self.options.seconds))

    @staticmethod
    def perf(what: str, pids: list[int], load: Callable[[], object]) -> None:
        data = os.path.join(WORK, "perf.data")
        with subprocess.Popen(["perf", "record", "-q", "-o", data, "-p", ",".join(map(str, pids))],
                              stderr=subprocess.DEVNULL) as recorder:
            load()
            recorder.send_signal(signal.SIGINT)
        print(f"\n  where {what} spends its time")
        report = run(["perf", "report", "-i", data, "--stdio", "--percent-limit", "1.5"])
        for line in [line for line in report.splitlines() if line.strip() and not line.startswith("#")][:18]:
            print("   ", line.strip())
        print()

    # ---- one Region beside the others

    @contextlib.contextmanager
    def dynalite(self) -> Iterator[Server]:
        if not os.path.isdir(f"{WORK}/dynalite/node_modules/dynalite"):
            os.makedirs(f"{WORK}/dynalite", exist_ok=True)
            subprocess.run(["npm", "install", "--silent", "--no-package-lock", "--prefix", f"{WORK}/dynalite",
                            f"dynalite@{DYNALITE_VERSION}"], env=inheritance.ENVIRONMENT, check=True)
        port = free_ports(1)
        with tempfile.TemporaryDirectory(dir=WORK) as data, subprocess.Popen(
                pinned(SERVER_CORE, "node", f"{WORK}/dynalite/node_modules/dynalite/cli.js",
                       "--port", str(port), "--path", data, "--createTableMs", "0"),
                stdout=subprocess.DEVNULL) as server:
            try:
                client = Client(USA, port)
                wait_until("dynalite serves", lambda: "TableNames" in client.call("ListTables"))
                client.create("bench", sort=True)
                fill(client)
                yield port, server.pid
            finally:
                server.terminate()
                server.wait()

    def single(self) -> list[Verdict]:
        all_of_it = ["get", "put", "update", "query"]
        with contextlib.ExitStack() as stack:
            alone = stack.enter_context(replicated([USA]))
            default = self.replicating["default"] = stack.enter_context(replicated(durability="fsync"))
            region = stack.enter_context(filled_region("os"))
            servers: dict[str, tuple[Server, list[str]]] = {
                "default": ((default.front, default.process.pid), all_of_it),
                "door os": ((alone.front, alone.process.pid), all_of_it),
                "nginx": (stack.enter_context(nginx()), ["get"]),
                "dynalite": (stack.enter_context(self.dynalite()), all_of_it),
                "nginx proxy": ((*stack.enter_context(nginx(upstream=region[0])), region[1]), all_of_it),
                "os": (region, [*all_of_it, "HTTP/1.1", "HTTP/2"]),
                "fsync": (stack.enter_context(filled_region("fsync")), ["put", "update"])}
            for _ in range(self.options.runs or RUNS):
                for operation in [*all_of_it, "HTTP/1.1", "HTTP/2"]:
                    for name, (server, operations) in servers.items():
                        if operation in operations:
                            self.measure(name, server, operation)
            print("One Region, `os` or `fsync`, and the default cluster; HTTP/1.1 and HTTP/2 are GetItem by h2load:")
            self.print_figures()
            for name, operation in (("door os", "get"), ("door os", "put"), ("default", "put")):
                self.profile(name, servers[name][0], operation)
        return show([
            *(self.ratio(f"door {operation} / {name}", f"door os {operation}", f"{other} {operation}", target)
              for name, other, targets in (("the Region's port", "os", (0.53, 0.5)),
                                           ("nginx as a proxy", "nginx proxy", (1.85, 1.2)),
                                           ("dynalite", "dynalite", (9, 5.3)))
              for operation, target in zip(("get", "put"), targets)),
            self.ratio("GetItem / nginx", "os get", "nginx get", 0.68),
            self.ratio("GetItem / dynalite", "os get", "dynalite get", 13),
            self.ratio("PutItem os / nginx", "os put", "nginx get", 0.41),
            self.ratio("PutItem os / dynalite", "os put", "dynalite put", 8.4),
            self.ratio("PutItem fsync / dynalite", "fsync put", "dynalite put", 4.9),
            self.ratio("UpdateItem, condition / dynalite", "os update", "dynalite update", 20),
            self.ratio("Query of 20 / dynalite", "os query", "dynalite query", 15),
            self.ratio("GetItem HTTP/2 / HTTP/1.1, wrk", "os HTTP/2", "os get", 0.82),
            self.ratio("GetItem HTTP/2 / HTTP/1.1, h2load", "os HTTP/2", "os HTTP/1.1", 1)])

    # ---- three Regions

    def replication(self) -> list[Verdict]:
        print("three Regions, writes in one, all on one core:")
        seconds = max(5, self.options.seconds)
        with replicated() as cluster:
            start = time.monotonic()
            rate = wrk(cluster.front, "put", seconds).rate
            wait_replicated(cluster)
            sustained = rate * seconds / (time.monotonic() - start)
        print(f"  {'acknowledged while saturated':<34}{rate:>10,.0f}/s")
        print(f"  {'sustained, to the last replica':<34}{sustained:>10,.0f}/s")
        with replicated() as cluster:
            achieved = wrk(cluster.front, "put", seconds, rate=sustained / 2).rate
            told = lags(cluster)
            for to, lag in told.items():
                print(f"  lag to {to:<27}{lag['lag_p50_ms']:>10} ms p50, {lag['lag_p99_ms']} ms p99"
                      f" at {achieved:,.0f}/s")
            drained = self.catch_up(cluster, sustained / 2)
        return show([
            Verdict("lag p99 at half the rate, ms", max(lag["lag_p99_ms"] for lag in told.values()), -9.7),
            Verdict("drain rate / write rate", drained, 12.5)])

    @staticmethod
    def catch_up(cluster: Cluster, rate: float) -> float:
        cut = 30
        cluster.cut(USA, EUROPE)
        achieved = wrk(cluster.front, "put", cut, rate=rate).rate
        backlog = lags(cluster)[EUROPE]["pending"]
        start = time.monotonic()  # so the time to connect again counts
        cluster.heal(USA, EUROPE)
        wait_until("the backlog is gone", lambda: not lags(cluster)[EUROPE]["pending"], deadline=300)
        took = time.monotonic() - start
        print(f"  {f'backlog after a {cut} s cut':<34}{backlog:>10,.0f} writes, gone in {took:.1f} s:"
              f" {backlog / took:,.0f}/s, written at {achieved:,.0f}/s")
        return backlog / took / achieved

    # ---- strong tables: three Regions, each write on two of them before its answer

    def strong(self) -> list[Verdict]:
        seconds = max(5, self.options.seconds)
        verdicts = []
        for durability, connections, target in (("os", 64, 8600), ("os", 256, 12800), ("fsync", 256, 11200)):
            print(f"strong writes, three Regions, no link delay, both cores, {durability}, {connections} "
                  f"connections:", flush=True)
            with DiskCluster(REGIONS, durability) as cluster:
                cluster.make_strong("bench", sort=True)
                rows = []
                for name, origins in (("from the leader's Region", [leader(cluster)]),
                                      ("spread over the three", list(REGIONS))):
                    runs = [self.strong_run(cluster, origins, connections, seconds)
                            for _ in range(self.options.runs or RUNS)]
                    rate, p50, p99, cost = sorted(runs)[len(runs) // 2]
                    print(f"  {name:<34}{rate:>10,.0f}/s{p50:>9.2f} ms p50{p99:>9.2f} ms p99\n    {cost}",
                          flush=True)
                    rows.append(Verdict(name, rate, target))
                    self.strong_profile(cluster, name, origins, connections)
            verdicts += show(rows)
        return verdicts

    @staticmethod
    def strong_start(cluster: Cluster, origins: list[str], connections: int,
                     seconds: int) -> list[subprocess.Popen[str]]:
        # Each origin has keys of its own, as writers of one application mostly do: otherwise some writes
        # would be refused as conflicts.
        return [subprocess.Popen(wrk_command(
            cluster.port(region), "put", seconds, None, region, connections // len(origins), f"k{n}-"),
            stdout=subprocess.PIPE, text=True) for n, region in enumerate(origins)]

    def strong_run(self, cluster: Cluster, origins: list[str], connections: int,
                   seconds: int) -> tuple[float, float, float, str]:
        """Writes a second, the latency's p50 and p99, and what of the processor each process takes for one."""
        pids = {"links": cluster.process.pid, **{region: cluster.pid(region) for region in REGIONS}}
        before = {name: processor_seconds(pid) for name, pid in pids.items()}
        output = [process.communicate()[0] for process in self.strong_start(cluster, origins, connections, seconds)]
        took = {name: processor_seconds(pid) - before[name] for name, pid in pids.items()}
        loads = [wrk_load("put", each) for each in output]
        writes, cores = sum(load.requests for load in loads), os.cpu_count() or 1
        cost = [f"{name} {seconds_taken / writes * 1e6:.0f}" for name, seconds_taken in took.items()]
        total = sum(took.values())
        return (sum(load.rate for load in loads), max(load.p50_ms or 0 for load in loads),
                max(load.p99_ms or 0 for load in loads),
                f"{total / writes * 1e6:.0f} us of the processor a write ({', '.join(cost)}): "
                f"{total / seconds / cores:.0%} of {cores} cores; the rest is the load, others, and waiting")

    def strong_profile(self, cluster: Cluster, name: str, origins: list[str], connections: int) -> None:
        if not self.options.profile or not shutil.which("perf"):
            return
        load = self.strong_start(cluster, origins, connections, self.options.seconds)
        leading = leader(cluster)
        self.perf(f"the leader, {leading}, writes {name}", [cluster.pid(leading)],
                  lambda: [process.communicate() for process in load])

    # ---- costs beside each other

    def features(self) -> list[Verdict]:
        return compare.features(self.options.runs or TURNS, self.options.seconds)

    def growth(self) -> list[Verdict]:
        return growth.growth()

    def dax(self) -> list[Verdict]:
        return dax.dax()

    def door(self) -> list[Verdict]:
        return door.door()

    def realistic(self) -> list[Verdict]:
        return realistic.realistic(self.options.seconds)

    def links(self) -> list[Verdict]:
        return links.links(self.options.seconds)

    def game_day(self) -> list[Verdict]:
        return game_day.measure(self.options.beside)

    def instructions(self) -> list[Verdict]:
        return metrics.instructions(self.options.beside)

    def metrics(self) -> list[Verdict]:
        return metrics.metrics()

    def homes(self) -> list[Verdict]:
        return homes.homes(self.options.beside)

    def demand(self) -> list[Verdict]:
        return on_demand.on_demand(self.options.runs or TURNS)

    def reset(self) -> list[Verdict]:
        return reset.reset(self.options.runs or reset.ROUNDS)

    def explore(self) -> list[Verdict]:
        return search.search(self.options.beside, self.options.runs or RUNS)

    def narrowing(self) -> list[Verdict]:
        return search.narrowing(self.options.beside)

    def narrowing_go(self) -> list[Verdict]:
        return search.narrowing_go(self.options.beside)

    def outages(self) -> list[Verdict]:
        return outages.measure()

    def operations(self) -> list[Verdict]:
        return operations.measure()

    def sender(self) -> list[Verdict]:
        return sender.measure(self.options.runs or RUNS)

    def journeys(self) -> list[Verdict]:
        return sender.measure_journeys(self.options.runs or RUNS, self.options.beside)

    def seeded(self) -> list[Verdict]:
        return outages.measure_seeded()

    def functions(self) -> list[Verdict]:
        return functions.measure(self.options.runs or RUNS, self.options.beside)

    def bulk(self) -> list[Verdict]:
        return bulk.bulk()

    def reclaim(self) -> list[Verdict]:
        return bulk.reclaim()

    def tables(self) -> list[Verdict]:
        return tables.tables(self.options.runs or RUNS)

    def capacity(self) -> list[Verdict]:
        return capacity.capacity(self.options.seconds)

    def tls(self) -> list[Verdict]:
        return peer_tls.peer_tls(self.options.runs or TURNS, self.options.seconds)

    def store(self) -> list[Verdict]:
        return store.beside_leveldb(self.options.runs or STORE_TURNS, self.options.seconds)

    def copies(self) -> list[Verdict]:
        return store.three_copies(self.options.runs or RUNS, self.options.seconds)

    def store_hour(self) -> list[Verdict]:
        return store.after_an_hour(self.options.minutes, self.options.wait_for, self.options.runs or STORE_TURNS,
                                   self.options.seconds)

    def sandbox(self) -> list[Verdict]:
        return start.sandbox(self.options.runs or TURNS)

    def start(self) -> list[Verdict]:
        return start.start(self.options.beside, self.options.runs or TURNS)

    def catchup(self) -> list[Verdict]:
        return catch_up.catch_up(self.options.beside, self.options.runs or RUNS)

    def neighbours(self) -> list[Verdict]:
        return neighbours.neighbours(self.options.runs or RUNS)

    def delayed(self) -> list[Verdict]:
        return neighbours.delayed(self.options.runs or RUNS)

    def queue(self) -> list[Verdict]:
        return queues.queue(self.options.beside)

    def unused(self) -> list[Verdict]:
        return unused.unused(self.options.beside, self.options.cost_seconds)

    def moves(self) -> list[Verdict]:
        return moves.moves()

    def failover(self) -> list[Verdict]:
        return failover.failover(self.options.runs or failover.KILLS)

    def elections(self) -> list[Verdict]:
        return elections.elections(self.options.beside, self.options.runs or elections.SEEDS)

    def dependencies(self) -> list[Verdict]:
        return dependencies.measure(self.options.runs or RUNS, self.options.beside)

    def retries(self) -> list[Verdict]:
        return retries.retries()

    def beside(self) -> list[Verdict]:
        return compare.beside(self.options.beside, self.options.runs or TURNS, self.options.seconds)

    def run_part(self, part: str) -> list[Verdict]:
        if part in COST_PARTS:
            return cost.cost(part, self.options.beside, self.options.runs or RUNS, self.options.cost_seconds)
        verdicts: list[Verdict] = getattr(self, part.replace("-", "_"))()
        return verdicts


COST_PARTS = ("cost", *cost.PARTS)
PARTS = ("single", "replication", "strong", "features", "growth", "catchup", "door", "homes", "demand", "reset", "dax",
         "explore", "narrowing", "narrowing-go", "tables", "metrics", "capacity", "tls", "copies", "store",
         "store-hour", "moves", "start", "links", "realistic", "neighbours", "unused", "failover", "elections",
         "retries", "queue", "delayed", *COST_PARTS, "bulk", "reclaim", "sandbox", "instructions", "game-day",
         "outages", "operations", "sender", "journeys", "functions", "seeded", "dependencies")


def read_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("--seconds", type=int,
                        help=f"how long each run takes; by default {SECONDS}, and {cost.SECONDS} for cost")
    parser.add_argument("--runs", type=int, help=f"how many of each; by default {RUNS}, {STORE_TURNS} for the store, "
                        f"and {TURNS} for features, demand, tls and --beside")
    parser.add_argument("--minutes", type=int, default=60, help="how long store-hour writes")
    parser.add_argument("--wait-for", metavar="FILE", help="store-hour writes on until this file exists, and only then "
                        "compares: create it when the machine is quiet")
    parser.add_argument("--only", help=f"parts, with commas between them: {', '.join(PARTS)}")
    parser.add_argument("--beside", metavar="BUILD", help="compare with the programs in this build directory; the "
                        "other parts run only when --only names them")
    parser.add_argument("--limits", default="", metavar="NAME=N,...", help="limits for the Regions of today's build")
    parser.add_argument("--profile", action="store_true", help="show where the time goes, by perf")
    parser.add_argument("--judge", action="store_true", help="exit with status 1 when a target is not met")
    options = parser.parse_args()
    options.seconds, options.cost_seconds = options.seconds or SECONDS, options.seconds or cost.SECONDS
    options.parts = options.only.split(",") if options.only else [] if options.beside else ["single", "replication"]
    unknown = [part for part in options.parts if part not in PARTS]
    if unknown:
        parser.error(f"--only: there is no part {', '.join(unknown)}; there are {', '.join(PARTS)}")
    if {"catchup", "start", "elections", "instructions"} & set(options.parts) and not options.beside:
        parser.error("--only catchup, start, elections or instructions needs --beside BUILD")
    if options.beside:
        compare_builds = {"start", "explore", "narrowing", "narrowing-go", "unused", "elections", "queue",
                          "instructions", *COST_PARTS, "game-day", "journeys", "functions", "dependencies"}
        if not compare_builds & set(options.parts):
            options.parts.append("beside")
        if not os.access(os.path.join(options.beside, "tidemark"), os.X_OK):
            parser.error(f"--beside: there is no program {options.beside}/tidemark")
    return options


def main() -> None:
    options = read_options()
    DiskCluster.limits = options.limits
    os.makedirs(WORK, exist_ok=True)
    parts = set(options.parts)
    tools = ["wrk", "taskset"] + (["h2load", "nginx", "npm"] if "single" in options.parts else [])
    tools += ["h2load"] if "neighbours" in options.parts else []
    tools += ["valgrind"] if {"door", "homes", "metrics", "instructions", "start", "explore"} & parts else []
    tools += ["nginx"] if {"cost", "cost-door", "cost-plain", "cost-switch"} & set(options.parts) else []
    tools += ["etcd"] if "failover" in options.parts else []
    missing = [tool for tool in tools if not shutil.which(tool)]
    if missing or not os.access(f"{BUILD}/tidemark", os.X_OK):
        sys.exit(f"Missing: {', '.join(missing) or 'a release build'}. apt-get install wrk nghttp2-client "
                 "nginx-light util-linux nodejs npm valgrind etcd-server; ./up builds.")
    if {"store", "store-hour"} & set(options.parts) and not postgresql.PROGRAMS:
        sys.exit(postgresql.MISSING)
    if "store" in options.parts and not os.access(store.DELETES_PROGRAM, os.X_OK):
        sys.exit(f"Missing: {store.DELETES_PROGRAM}. Configure with -DTIDEMARK_POSTGRESQL=ON -DTIDEMARK_TESTS=ON, and "
                 "build the target store_deletes_main.")
    verdicts = [verdict for part in options.parts for verdict in Bench(options).run_part(part)]
    below = [verdict.name for verdict in verdicts if not verdict.met]
    if below and options.judge:
        sys.exit(f"Targets not met: {'; '.join(below)}")


if __name__ == "__main__":
    main()
