# SPDX-License-Identifier: Apache-2.0
"""Sends 5,000 requests a second through the load balancer: those of `workload.requests`, and Vegeta's as a program.
It also compares a journey's steps with plain requests, and with Locust's.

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
from collections import defaultdict
from pathlib import Path

import yaml

from load import Verdict, show
from lib.cluster import ROOT, TIDEMARK, USA
from lib.sdk_examples import INSTALLED

VEGETA = "github.com/tsenart/vegeta/v12@v12.13.0"
RATE, SECONDS = 5000, 10
SO_TIMESTAMPNS = 35  # Python has no name for it
BODY = json.dumps({"token": "t" * 72, "cart": {"id": "c" * 36}, "id": "o" * 36, "status": "paid"})
RESPONSE = f"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: {len(BODY)}\r\n\r\n{BODY}".encode()
PLAIN = ['POST /orders {"id": "{id}"}']
LOCUSTFILE = """
import uuid
from locust import HttpUser, task

class User(HttpUser):
    @task
    def order(self):
        login = {"Authorization": "Bearer " + self.client.post("/login", json={"user": "user1"}).json()["token"]}
        cart = self.client.post("/carts", json={"sku": "teapot"}, headers=login).json()["cart"]["id"]
        order = self.client.post("/checkout", json={"cart": cart},
                                 headers={**login, "Idempotency-Key": str(uuid.uuid4())}).json()["id"]
        assert self.client.get(f"/orders/{order}", headers=login, name="order").json()["status"] == "paid"
"""


def serve(listener: socket.socket, pid: int) -> list[float]:
    """Answers until that process ends, and returns the arrivals in ms. A head comes in one piece."""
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
                    has_head = b" HTTP/1.1\r\n" in request
                    key.fileobj.send(RESPONSE if has_head else b"")
                except ConnectionError:
                    request, has_head = b"", False
                if not request:
                    selector.unregister(key.fileobj)
                    key.fileobj.close()
                elif notes and has_head:
                    seconds, ns = struct.unpack("qq", notes[0][2])
                    arrivals.append(seconds * 1e3 + ns / 1e6)


def run(workload: dict[str, object], tidemark: str = TIDEMARK, paced: bool = True) -> tuple[float, float]:
    """Returns the lateness at the 99th percentile in ms, and the processor time of a request in microseconds."""
    with tempfile.TemporaryDirectory() as folder, socket.create_server(("127.0.0.1", 0), backlog=1024) as listener:
        listener.setsockopt(socket.SOL_SOCKET, SO_TIMESTAMPNS, 1)
        Path(folder, "scenario.json").write_text(json.dumps({
            "name": "sender", "cluster": {"regions": [USA]}, "workload": workload, "phases": [{"for": f"{SECONDS}s"}],
            "service": {"urls": {USA: f"http://127.0.0.1:{listener.getsockname()[1]}"}}}))
        with subprocess.Popen([tidemark, "chaos", "run", "scenario.json", "--out", "out"], cwd=folder,
                              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
            arrivals = sorted(serve(listener, process.pid))
            usage = os.wait4(process.pid, 0)[2]
    assert len(arrivals) > (0.98 * RATE * SECONDS if paced else RATE), len(arrivals)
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


def measure_journeys(runs: int, beside: str | None) -> list[Verdict]:
    """The journey is that of the manual's store, without its wait. Locust sends as fast as it can."""
    steps = [step for step in yaml.safe_load(Path(ROOT, "docs/examples/store/tidemark.yaml").read_text())
             ["drill"]["journeys"]["order"] if "request" in step]
    costs = defaultdict(list)
    with tempfile.TemporaryDirectory() as folder:
        for _ in range(runs):
            costs["step"].append(run({"journeys": {"order": steps}, "rate": RATE / len(steps)})[1])
            costs["plain"].append(run({"requests": PLAIN, "rate": RATE})[1])
            if beside:
                costs["beside"].append(run({"requests": PLAIN, "rate": RATE}, f"{beside}/tidemark")[1])
            for kind in "HttpUser", "FastHttpUser":
                Path(folder, "locustfile.py").write_text(LOCUSTFILE.replace("HttpUser", kind))
                costs[kind].append(run({"exec": [f"{INSTALLED}/web/bin/locust", "-f", f"{folder}/locustfile.py", "-u17",
                                                 "-r17", "--headless", "--host={url}"]}, paced=False)[1])
    cost = {name: statistics.median(each) for name, each in costs.items()}
    rows = [("a step, of a plain request", "step", "plain", -1.5), ("a step, of Locust's", "step", "HttpUser", -0.1),
            ("a step, of Locust's fast client", "step", "FastHttpUser", -0.5),
            ("a plain request, of --beside's", "plain", "beside", -1.03)]
    return show([Verdict(name, cost[ours] / cost[other], target, f"{cost[ours]:.0f} us, {cost[other]:.0f} us")
                 for name, ours, other, target in rows if other in cost])
