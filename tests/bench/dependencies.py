# SPDX-License-Identifier: Apache-2.0
"""What calls to AWS's other services cost. The emulator of ./up must be in the build, or on PATH.

It takes the processor time of `tidemark up` for a SendMessage over TLS, and times the eight outages of two services.
With --beside, both builds drill the shop, which makes none."""

import json
import os
import resource
import shlex
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.request

from load import Verdict, processor_seconds, show
from lib.cluster import BUILD, PROGRAMS, ROOT, TIDEMARK, USA

PROJECT, CALLS = f"{PROGRAMS}/dependencies", 2000
SENDER = f"""
import http.server, os, boto3
sqs, dynamodb = boto3.client("sqs"), boto3.client("dynamodb")
url = sqs.create_queue(QueueName="bench")["QueueUrl"]
class Sender(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        for _ in range({CALLS}):
            if self.path == "/sqs":
                sqs.send_message(QueueUrl=url, MessageBody="x" * 200)
            else:
                dynamodb.list_tables()
        self.send_response(204)
        self.end_headers()
http.server.HTTPServer(("127.0.0.1", int(os.environ["PORT"])), Sender).serve_forever()
"""


def time_calls(runs: int) -> Verdict:
    times: dict[str, list[float]] = {"sqs": [], "dynamodb": []}
    with subprocess.Popen([TIDEMARK, "up", "--sandbox", "--json", "--with-parent", "--port=0", "--control=127.0.0.1:0",
                           "--switch=0", "--regions", USA, "--routing=checkers=1",
                           "--service", shlex.join([sys.executable, "-c", SENDER])],
                          stdout=subprocess.PIPE, text=True) as up:
        url = json.loads(next(iter(up.stdout or ())))["service_url"]
        for service in [*times] * runs:
            before = processor_seconds(up.pid)
            urllib.request.urlopen(f"{url}/{service}", b"").close()
            times[service].append(1e6 * (processor_seconds(up.pid) - before) / CALLS)
        up.terminate()
    ours, of_dynamodb = statistics.median(times["sqs"]), statistics.median(times["dynamodb"])
    return Verdict("a call to the emulator, us", ours, -100, f"{ours / of_dynamodb:.2f} times a call to DynamoDB")


def time_drill(build: str, folder: str, *options: str) -> tuple[float, float]:
    """Returns its seconds, and those of the processor."""
    def busy() -> float:
        return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])

    with tempfile.TemporaryDirectory() as out:
        began, busy_before = time.perf_counter(), busy()
        subprocess.run([os.path.abspath(f"{build}/tidemark"), "drill", "--quiet", "--out", out, *options], cwd=folder,
                       stdout=subprocess.DEVNULL, check=True)
        return time.perf_counter() - began, busy() - busy_before


def measure(runs: int, beside: str | None) -> list[Verdict]:
    drills = {
        "the billing example": time_drill(BUILD, f"{ROOT}/docs/examples/billing", "--accept", "crashes", "--service",
                                          f"{sys.executable} billing.py"),
        "nine calls a request": time_drill(BUILD, PROJECT, "--tables", "template.yaml", "--health", "/health",
                                           "--service", "node ../js/dependencies.mjs", "--routing", "quick",
                                           "--request", "POST /orders/{id}")}
    verdicts = [time_calls(runs),
                *(Verdict(f"8 outages of {name}, s", seconds, -90, f"{busy:.0f} s of processor time")
                  for name, (seconds, busy) in drills.items())]
    if beside:
        ours, theirs = (time_drill(build, f"{ROOT}/docs/examples/shop", "--health", "/health", "--accept", "recovery")
                        for build in (BUILD, beside))
        verdicts += [Verdict(f"{what} without it, of --beside's", a / b, -1.05, f"{a:.1f} s, {b:.1f} s")
                     for what, a, b in zip(("time", "processor time"), ours, theirs)]
    return show(verdicts)
