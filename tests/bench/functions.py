# SPDX-License-Identifier: Apache-2.0
"""The processor time of a warm call through `tidemark-lambda`, with all its processes. The handler only returns a
status, and gets one call at a time. With --beside, that build's checkout takes turns with this one."""

import contextlib
import http.client
import json
import os
import socket
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

from load import Verdict, processor_seconds, show
from lib.cluster import BUILD, ROOT, USA, children_of, free_ports, wait_until

CALLS = 5000
HANDLERS = {"handler.py": "def handle(event, context): return {'statusCode': 201}",
            "handler.js": "exports.handle = async () => ({ statusCode: 201 });"}


def command_of(language: str, checkout: Path) -> list[str]:
    if language == "Python":
        return ["env", f"PYTHONPATH={checkout}/chaos/clients/python", sys.executable, "-m", "tidemark._serve"]
    package = checkout / "chaos/clients/node"
    return [str(package / json.loads((package / "package.json").read_text())["bin"]["tidemark-lambda"])]


def listens(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def cost_us(command: list[str], build: str, folder: str) -> float:
    port, totals = free_ports(1), []
    variables = {**os.environ, "PORT": str(port), "AWS_REGION": USA, "TIDEMARK_PROGRAMS": build}
    with subprocess.Popen([*command, "POST /orders/{id}=handler.handle"], cwd=folder, env=variables) as server, \
            contextlib.ExitStack() as stack:
        stack.callback(server.terminate)
        wait_until("the command listens", lambda: listens(port))
        connection = stack.enter_context(contextlib.closing(http.client.HTTPConnection("127.0.0.1", port)))
        for _ in "warming up", "measuring":
            for number in range(CALLS):
                connection.request("POST", f"/orders/{number}", b'{"sku": "teapot"}',
                                   {"Content-Type": "application/json"})
                with connection.getresponse() as response:
                    assert (response.status, response.read()) == (201, b"")
            totals.append(sum(map(processor_seconds, [server.pid, *children_of(server.pid)])))
    return float(1e6 * (totals[1] - totals[0]) / CALLS)


def measure(runs: int, beside: str | None) -> list[Verdict]:
    sides = [(Path(ROOT), BUILD), *([(Path(beside).resolve().parents[1], beside)] if beside else [])]
    verdicts = []
    with tempfile.TemporaryDirectory() as folder:
        for name, text in HANDLERS.items():
            Path(folder, name).write_text(text)
        for language in "Python", "Node":
            turns = [[cost_us(command_of(language, checkout), build, folder) for checkout, build in sides]
                     for _ in range(runs)]
            ours, *others = (statistics.median(turn[side] for turn in turns) for side in range(len(sides)))
            print(f"a warm call in {language}: {ours:.0f} us")
            verdicts += [Verdict(f"a warm call in {language}, of --beside's", ours / other, -0.5,
                                 f"{ours:.0f} us, {other:.0f} us") for other in others]
    return show(verdicts)
