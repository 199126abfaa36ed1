# SPDX-License-Identifier: Apache-2.0
"""What one client's trouble costs another: a small PutItem goes through the front door every 10 ms, answered or not.

Its 99th percentile is compared with a bound. That is twice the time that one request of the neighbour takes alone, plus
10 ms. Beside a fault it is the PutItem's own 99th percentile, plus 10 ms. All processes share all cores."""

import contextlib
import json
import multiprocessing
import re
import selectors
import socket
import statistics
import tempfile
import time
from pathlib import Path
from typing import Any, NamedTuple

from load import WORK, Verdict, show
from lib.cluster import DEADLINE, EUROPE, JAPAN, USA, Cluster, authorization, item

EVERY, SECONDS, ITEMS, PAD = 0.01, 3, 40, "x" * 390_000


def request(operation: str, region: str = USA, **members: Any) -> bytes:
    body = json.dumps(members)
    return (f"POST / HTTP/1.1\r\nHost: 127.0.0.1\r\nX-Amz-Target: DynamoDB_20120810.{operation}\r\n"
            f"Authorization: {authorization(region)}\r\nContent-Type: application/x-amz-json-1.0\r\n"
            f"Content-Length: {len(body)}\r\n\r\n{body}").encode()


SMALL = request("PutItem", TableName="small", Item=item(pk="a"))
PAGE = request("Scan", TableName="large")
BATCH = request("BatchGetItem", RequestItems={"large": {"Keys": [item(pk=str(key)) for key in range(ITEMS)]}})
BULK = request("BatchWriteItem", EUROPE, RequestItems={"strong": [
    {"PutRequest": {"Item": item(pk=str(key), pad=PAD)}} for key in range(25)]})


class Neighbour(NamedTuple):
    name: str
    request: bytes
    connections: int
    depth: int = 1  # of each pipeline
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


def disturb(port: int, neighbour: Neighbour, served: Any) -> None:
    selector = selectors.DefaultSelector()
    while neighbour.patience < DEADLINE:
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port), DEADLINE) as connection:
            connection.sendall(neighbour.request)
            time.sleep(neighbour.patience)
    for line in [Line(port, selector) for _ in range(neighbour.connections)]:
        line.send(neighbour.request * neighbour.depth)
    time.sleep(0 if neighbour.reads else DEADLINE)
    while True:
        for key, _ in selector.select():
            if (status := key.data.receive()) is not None:
                served.value += status == 200
                key.data.send(neighbour.request)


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


def small_p99(cluster: Cluster) -> float:
    return statistics.quantiles(probe(cluster.front, SMALL, int(SECONDS / EVERY), EVERY), n=100)[-1]


def measure(neighbour: Neighbour) -> list[Verdict]:
    with tempfile.TemporaryDirectory(dir=WORK) as data, Cluster(data=data) as cluster:
        cluster.make_strong("strong")
        cluster.client(USA).create("small")
        cluster.client(USA).create("large")
        for key in range(ITEMS):
            cluster.client(USA).put("large", pk=str(key), pad=PAD)
        alone = small_p99(cluster) if neighbour.paused else 2 * statistics.median(
            probe(cluster.front, neighbour.request, 5, 0.2))
        for region in neighbour.paused:
            cluster.command("region", "pause", region)
        served = multiprocessing.Value("i", 0, lock=False)
        process = multiprocessing.Process(target=disturb, args=(cluster.front, neighbour, served), daemon=True)
        began = time.monotonic()
        process.start()
        p99 = small_p99(cluster)
        rate = served.value / (time.monotonic() - began)
        assert process.is_alive(), f"{neighbour.name}: the neighbour has failed"
        process.kill()
        peak = int(re.findall(r"VmHWM:\s+(\d+)", Path(f"/proc/{cluster.process.pid}/status").read_text())[0]) / 1024
        cluster.kill()
    return [Verdict(f"{neighbour.name}: p99 / bound", p99 / (alone + 10), -1,
                    f"{p99:.1f} ms; the neighbour gets {rate:.0f} answers a second"),
            Verdict(f"{neighbour.name}: MiB in the door", peak, -640)]


def neighbours() -> list[Verdict]:
    return show([verdict for neighbour in NEIGHBOURS for verdict in measure(neighbour)])
