# SPDX-License-Identifier: Apache-2.0
"""What one client's trouble costs another: a small PutItem goes through the front door every 10 ms, answered or not.

Its 99th percentile is compared with a bound. That is twice the time that one request of the neighbour takes alone, plus
10 ms. Beside a fault it is the PutItem's own 99th percentile, plus 10 ms. All processes share all cores. Then the error
of a link's delay is measured beside the same neighbour, as in links.py. Under HTTP/2, h2load is both clients."""

import contextlib
import dataclasses
import json
import multiprocessing
import os
import re
import resource
import selectors
import socket
import statistics
import subprocess
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

import links
from load import LOAD_CORE, SERVER_CORE, WORK, Verdict, peak_mib, show
from lib import dax_wire, followers
from lib.cluster import DEADLINE, EUROPE, JAPAN, USA, Cluster, authorization, children_of, item

EVERY, SECONDS, ITEMS, PAD = 0.01, 3, 40, "x" * 390_000
ANSWER = b'{"batchItemFailures":[],"pad":[' + b"0," * 3_000_000 + b"0]}"  # of a function: 6 MB


class Request(NamedTuple):
    headers: list[str]
    body: bytes

    def text(self) -> bytes:
        lines = ["POST / HTTP/1.1", "Host: 127.0.0.1", *self.headers, f"Content-Length: {len(self.body)}", "", ""]
        return "\r\n".join(lines).encode() + self.body


def request(operation: str, region: str = USA, **members: Any) -> Request:
    return Request([f"x-amz-target: DynamoDB_20120810.{operation}", f"authorization: {authorization(region)}",
                    "content-type: application/x-amz-json-1.0"], json.dumps(members).encode())


SMALL = request("PutItem", TableName="small", Item=item(pk="a"))
PAGE = request("Scan", TableName="large")
BATCH = request("BatchGetItem", RequestItems={"large": {"Keys": [item(pk=str(key)) for key in range(ITEMS)]}})
BULK = request("BatchWriteItem", EUROPE, RequestItems={"strong": [
    {"PutRequest": {"Item": item(pk=str(key), pad=PAD)}} for key in range(25)]})


class Neighbour(NamedTuple):
    name: str
    request: Request | bytes | None  # of HTTP, or of DAX; None: a trigger calls a function
    connections: int
    depth: int = 1  # of each pipeline, or the streams of each connection
    patience: float = DEADLINE  # then it gives a connection up, and takes a new one
    reads: bool = True
    paused: tuple[str, ...] = ()


NEIGHBOURS = (
    Neighbour("200 Scan pages", PAGE, 200),
    Neighbour("60 batch reads", BATCH, 60),
    Neighbour("a pipeline of 64", BATCH, 1, depth=64),
    Neighbour("400 slow readers", PAGE, 400, reads=False),
    Neighbour("a paused Region", BULK, 1, patience=0.05, paused=(EUROPE,)),
    Neighbour("no quorum", request("PutItem", TableName="strong", Item=item(pk="a")), 300, paused=(EUROPE, JAPAN)),
    Neighbour("DAX, 2,000 paths", dax_wire.get_paths("large", "0", 2000), 4),
    Neighbour("DAX, batch reads", dax_wire.batch_get_item("large", [str(key) for key in range(ITEMS)]), 4),
    Neighbour("a function's 6 MB", None, 1),
)


class Line:
    """A connection that counts its answers, and keeps none."""

    scratch = bytearray(1 << 20)

    def __init__(self, port: int, selector: selectors.BaseSelector) -> None:
        self.socket, self.head, self.left = socket.create_connection(("127.0.0.1", port), DEADLINE), b"", 0
        self.sent = 0.0
        selector.register(self.socket, selectors.EVENT_READ, self)

    def send(self, text: bytes) -> None:
        self.sent = time.monotonic()
        self.socket.sendall(text)

    def receive(self) -> int | None:
        """The status, once an answer is whole."""
        if self.left > 0:
            self.left -= self.socket.recv_into(self.scratch, min(self.left, len(self.scratch)))
        else:
            self.head = self.socket.recv(4096, socket.MSG_PEEK)
            if b"\r\n\r\n" not in self.head:
                assert self.head, "the front door has closed the connection"
                return None
            self.head = self.socket.recv(self.head.index(b"\r\n\r\n") + 4)
            self.left = int(re.findall(rb"(?i)content-length: (\d+)", self.head)[0])
        return int(self.head[9:12]) if self.left == 0 else None


# ---- The neighbours. Each runs in a process of its own, and counts its answers in `served`.

def by_http1(port: int, neighbour: Neighbour, text: bytes, served: Any) -> None:
    selector = selectors.DefaultSelector()
    while neighbour.patience < DEADLINE:
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port), DEADLINE) as connection:
            connection.sendall(text)
            time.sleep(neighbour.patience)
    for line in [Line(port, selector) for _ in range(neighbour.connections)]:
        line.send(text * neighbour.depth)
    time.sleep(0 if neighbour.reads else DEADLINE)
    while True:
        for key, _ in selector.select():
            if (status := key.data.receive()) is not None:
                served.value += status == 200
                key.data.send(text)


def h2load_command(cluster: Cluster, sent: Request, *options: object) -> list[str]:
    body = Path(cluster.data, f"body-{len(sent.body)}")
    body.write_bytes(sent.body)
    return ["h2load", "-d", str(body), *(f"-H{header}" for header in sent.headers), *map(str, options),
            f"http://127.0.0.1:{cluster.front}/"]


def by_http2(cluster: Cluster, neighbour: Neighbour, sent: Request) -> None:
    """A window of no bytes makes a slow reader."""
    wait = f"{round(1000 * neighbour.patience)}ms"
    options = (("-c1000", "-n1000", "-r1", "--rate-period", wait, "-T", wait) if neighbour.patience < DEADLINE else
               ("-c", neighbour.connections, "-m", neighbour.depth, "-D60", "-w", 30 if neighbour.reads else 0))
    os.dup2(os.open(os.devnull, os.O_WRONLY), 1)
    os.execvp("h2load", h2load_command(cluster, sent, *options))


def by_dax(url: str, neighbour: Neighbour, text: bytes, served: Any) -> None:
    """The known answer to a second request marks the end of each answer."""
    selector, mark = selectors.DefaultSelector(), dax_wire.ask(dax_wire.connect(url), dax_wire.ENDPOINTS)[-16:]
    for connection in [dax_wire.connect(url) for _ in range(neighbour.connections)]:
        selector.register(connection, selectors.EVENT_READ, connection)
        connection.sendall(text + dax_wire.ENDPOINTS)
    while True:
        for key, _ in selector.select():
            count = key.data.recv_into(Line.scratch)
            assert count > 0, "DAX has closed the connection"
            if Line.scratch.endswith(mark, 0, count):
                served.value += 1
                key.data.sendall(text + dax_wire.ENDPOINTS)


def as_function(listener: socket.socket, served: Any) -> None:
    answer = b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\nConnection: close\r\n\r\n%s" % (len(ANSWER), ANSWER)
    while True:
        with listener.accept()[0] as connection:
            connection.recv(65536)
            connection.sendall(answer)
        served.value += 1


class Stage(NamedTuple):
    cluster: Cluster
    function: socket.socket
    http2: bool


def disturb(stage: Stage, neighbour: Neighbour, served: Any) -> None:
    if neighbour.request is None:
        as_function(stage.function, served)
    elif isinstance(neighbour.request, bytes):
        by_dax(stage.cluster.command("dax", "--json")["clusters"][0]["url"], neighbour, neighbour.request, served)
    elif stage.http2:
        by_http2(stage.cluster, neighbour, neighbour.request)
    else:
        by_http1(stage.cluster.front, neighbour, neighbour.request.text(), served)


@contextlib.contextmanager
def beside(stage: Stage, neighbour: Neighbour) -> Iterator[tuple[Any, Any]]:
    """The neighbour's process, and the count of its answers."""
    served = multiprocessing.Value("i", 0, lock=False)
    process = multiprocessing.Process(target=disturb, args=(stage, neighbour, served), daemon=True)
    process.start()
    try:
        yield process, served
        assert process.is_alive(), f"{neighbour.name}: the neighbour has failed"
    finally:
        process.kill()
        process.join()


def alone_ms(stage: Stage, neighbour: Neighbour) -> float:
    """The mean of one request after the other."""
    with beside(stage._replace(http2=False), neighbour._replace(connections=1, depth=1, reads=True)) as (_, served):
        moments = []
        for count in (2, 10):
            while served.value < count:
                time.sleep(0.0005)
            moments.append((time.monotonic(), served.value))
    return float(1000 * (moments[1][0] - moments[0][0]) / max(1, moments[1][1] - moments[0][1]))


# ---- The small write

def probe(port: int, text: bytes, count: int, every: float) -> list[float]:
    """Milliseconds until each answer. A request takes an idle connection, or a new one."""
    times: list[float] = []
    idle: list[Line] = []
    with selectors.DefaultSelector() as selector:
        sent, began = 0, time.monotonic()
        while len(times) < count:
            if sent < count and time.monotonic() >= began + sent * every:
                (idle.pop() if idle else Line(port, selector)).send(text)
                sent += 1
            for key, _ in selector.select(began + sent * every - time.monotonic() if sent < count else None):
                if (status := key.data.receive()) is not None:
                    assert status == 200, f"the front door has answered {status}"
                    times.append(1000 * (time.monotonic() - key.data.sent))
                    idle.append(key.data)
    for line in idle:
        line.socket.close()
    return times


def small_p99(stage: Stage) -> float:
    count, log = int(SECONDS / EVERY), Path(stage.cluster.data, "times")
    if not stage.http2:
        return statistics.quantiles(probe(stage.cluster.front, SMALL.text(), count, EVERY), n=100)[-1]
    log.write_text("")
    subprocess.run(h2load_command(stage.cluster, SMALL, "-n", count, "-m", count, "--rps", round(1 / EVERY),
                                  "--log-file", log), check=True, stdout=subprocess.DEVNULL)
    rows = [line.split() for line in log.read_text().splitlines()]
    assert [status for _, status, _ in rows] == ["200"] * count, "the front door has refused a small write"
    return statistics.quantiles([int(microseconds) / 1000 for _, _, microseconds in rows], n=100)[-1]


def link_p99(cluster: Cluster, neighbour_pid: int) -> float:
    for core, pid in [(SERVER_CORE, cluster.process.pid), (LOAD_CORE, neighbour_pid),
                      *((LOAD_CORE, pid) for pid in children_of(cluster.process.pid))]:
        for thread in os.listdir(f"/proc/{pid}/task"):
            with contextlib.suppress(ProcessLookupError):  # the thread that stands in for the loop is short-lived
                os.sched_setaffinity(int(thread), {int(core)})
    with contextlib.ExitStack() as stack:
        errors = links.errors_ms(links.connect(cluster, stack), SECONDS)
    return links.p99_ms(errors)


def prepare(cluster: Cluster, neighbour: Neighbour) -> None:
    client = cluster.client(USA)
    cluster.make_strong("strong")
    client.create("small")
    client.create("large")
    for key in range(ITEMS):
        client.put("large", pk=str(key), pad=PAD)
    if neighbour.request is None:  # one key, so one call at a time
        client.create("changes", StreamSpecification=followers.STREAM)
        for number in range(3000):
            client.put("changes", pk="a", n=number)
        followers.make_trigger(cluster, "changes", "large", BatchSize=1,
                               FunctionResponseTypes=["ReportBatchItemFailures"])


def measure(neighbour: Neighbour, http2: bool) -> list[Verdict]:
    name = f"{neighbour.name}, HTTP/{2 if http2 else 1.1}"
    with tempfile.TemporaryDirectory(dir=WORK) as data, socket.create_server(("127.0.0.1", 0)) as function, Cluster(
            data=data, options=("--function", f"large=http://127.0.0.1:{function.getsockname()[1]}",
                                *(("--dax", f"{USA}=0") if isinstance(neighbour.request, bytes) else ()))) as cluster:
        stage = Stage(cluster, function, http2)
        prepare(cluster, neighbour)
        bound = 10 + (small_p99(stage) if neighbour.paused else 2 * alone_ms(stage, neighbour))
        for region in neighbour.paused:
            cluster.command("region", "pause", region)
        with beside(stage, neighbour) as (process, served):
            p99, rate = small_p99(stage), served.value / SECONDS
            link = link_p99(cluster, process.pid)
        peak = peak_mib(cluster)
        cluster.kill()
    return [Verdict(f"{name}: p99 / bound", p99 / bound, -1,
                    f"{p99:.1f} ms" + (f"; the neighbour gets {rate:.0f} answers a second" if rate else "")),
            Verdict(f"{name}: link's error, ms", link, -5),
            Verdict(f"{name}: MiB in the door", peak, -640)]


def neighbours(runs: int) -> list[Verdict]:
    """One stall of the host decides the 99th percentile of a run. So the median run counts, and the worst is shown."""
    rounds = [[verdict for neighbour in NEIGHBOURS for http2 in (False, True) for verdict in measure(neighbour, http2)]
              for _ in range(runs)]
    ranked = [sorted(alike, key=lambda verdict: verdict.value) for alike in zip(*rounds)]
    return show([dataclasses.replace(median := alike[runs // 2],
                                     remark=f"worst {alike[-1].value:.2f}; {median.remark}".removesuffix("; "))
                 for alike in ranked])


# ---- The part `delayed`

def times_in_a_row(port: int) -> list[float]:
    """Milliseconds of each small write that one client makes in half a second."""
    times, text, end = [], SMALL.text(), time.monotonic() + 0.5
    with selectors.DefaultSelector() as selector, (line := Line(port, selector)).socket:
        while time.monotonic() < end:
            line.send(text)
            while (status := line.receive()) is None:
                pass
            assert status == 200, f"the front door has answered {status}"
            times.append(1000 * (time.monotonic() - line.sent))
    return times


def delayed(runs: int) -> list[Verdict]:
    """Times one writer in turns: alone, and while 1,000 clients of another Region each wait 1 to 3 s for a response."""
    crowd = Neighbour("1,000 delayed requests", request("PutItem", EUROPE, TableName="small", Item=item(pk="a")), 1000)
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    turns = []
    with tempfile.TemporaryDirectory(dir=WORK) as data, socket.socket() as unused, Cluster(data=data) as cluster:
        for region in USA, EUROPE:
            cluster.client(region).create("small")
        for _ in range(3 * runs):
            alone = times_in_a_row(cluster.front)
            cluster.command("api", "delay", EUROPE, "2s", "--jitter", "1s")
            with beside(Stage(cluster, unused, False), crowd) as (process, served):
                while served.value < crowd.connections and process.is_alive():
                    time.sleep(0.05)
                turns.append([statistics.quantiles(times, n=100) for times in (alone, times_in_a_row(cluster.front))])
            cluster.command("api", "heal", EUROPE)
    return show([Verdict(f"beside {crowd.name}: p{rank} / alone",
                         statistics.median(crowded[rank - 1] / quiet[rank - 1] for quiet, crowded in turns), -most,
                         f"{statistics.median(crowded[rank - 1] for _, crowded in turns):.2f} ms")
                 for rank, most in ((50, 1.2), (99, 2))])
