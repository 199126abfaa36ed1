# SPDX-License-Identifier: Apache-2.0
"""Sends 5,000 requests a second through the load balancer: those of `workload.requests`, and Vegeta's as a program.

The service is this process, and takes the kernel's time of each request's arrival. A request's lateness is its
distance from the even schedule that no request is ahead of. The first second is left out, for the connects.
Processor time is that of the whole run, without the service."""

import json
import os
import selectors
import socket
import statistics
import struct
import subprocess
import tempfile
from pathlib import Path

from load import Verdict, show
from lib.cluster import TIDEMARK, USA

VEGETA = "github.com/tsenart/vegeta/v12@v12.13.0"
RATE, SECONDS = 5000, 10
SO_TIMESTAMPNS = 35  # Python has no name for it


def serve(listener: socket.socket, pid: int) -> list[float]:
    """Answers until that process ends, and returns the arrivals in ms. Each request comes in one piece."""
    arrivals: list[float] = []
    with selectors.DefaultSelector() as selector, os.fdopen(os.pidfd_open(pid)) as ended:
        selector.register(listener, selectors.EVENT_READ)
        selector.register(ended, selectors.EVENT_READ)
        while True:
            for key, _ in selector.select():
                if not isinstance(key.fileobj, socket.socket):
                    return arrivals
                if key.fileobj is listener:
                    selector.register(listener.accept()[0], selectors.EVENT_READ)
                    continue
                try:
                    request, notes, _, _ = key.fileobj.recvmsg(4096, 64)
                    key.fileobj.send(b"HTTP/1.1 204 No Content\r\n\r\n" if request else b"")
                except ConnectionError:
                    request = b""
                if not request:
                    selector.unregister(key.fileobj)
                    key.fileobj.close()
                elif notes:
                    seconds, ns = struct.unpack("qq", notes[0][2])
                    arrivals.append(seconds * 1e3 + ns / 1e6)


def run(workload: dict[str, object]) -> tuple[float, float]:
    """Returns the lateness at the 99th percentile in ms, and the processor time of a request in microseconds."""
    with tempfile.TemporaryDirectory() as folder, socket.create_server(("127.0.0.1", 0), backlog=1024) as listener:
        listener.setsockopt(socket.SOL_SOCKET, SO_TIMESTAMPNS, 1)
        Path(folder, "scenario.json").write_text(json.dumps({
            "name": "sender", "cluster": {"regions": [USA]}, "workload": workload, "phases": [{"for": f"{SECONDS}s"}],
            "service": {"urls": {USA: f"http://127.0.0.1:{listener.getsockname()[1]}"}}}))
        with subprocess.Popen([TIDEMARK, "chaos", "run", "scenario.json", "--out", "out"], cwd=folder,
                              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
            arrivals = sorted(serve(listener, process.pid))
            usage = os.wait4(process.pid, 0)[2]
    assert len(arrivals) > 0.98 * RATE * SECONDS, len(arrivals)
    offsets = sorted(ms - 1000 * i / RATE for i, ms in enumerate(arrivals[RATE:]))
    return offsets[len(offsets) * 99 // 100] - offsets[0], 1e6 * (usage.ru_utime + usage.ru_stime) / len(arrivals)


def measure(runs: int) -> list[Verdict]:
    with tempfile.TemporaryDirectory() as tools:
        subprocess.run(["go", "install", VEGETA], env={**os.environ, "GOBIN": tools}, check=True)
        attack = f"echo GET $TIDEMARK_SERVICE_URL/ | {tools}/vegeta attack -rate {RATE} -output /dev/null"
        pairs = [(run({"requests": ["GET /"], "rate": RATE}), run({"exec": attack})) for _ in range(runs)]
    (late, cost), (its_late, its_cost) = ([statistics.median(pair[side][figure] for pair in pairs) for figure in (0, 1)]
                                          for side in (0, 1))
    return show([Verdict("lateness p99, of Vegeta's", late / its_late, -1, f"{late:.2f} ms, {its_late:.2f} ms"),
                 Verdict("processor time, of Vegeta's", cost / its_cost, -1, f"{cost:.0f} us, {its_cost:.0f} us")])
