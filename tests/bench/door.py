# SPDX-License-Identifier: Apache-2.0
"""What the journal costs: instructions of the front door for a request, by callgrind, and bytes for a row.

The count takes in all threads of `tidemark up`, and leaves out the kernel. One client sends one request at a time, so
the machine's load changes the count only a little. Requests carry the headers that boto3 sends.

The search for operations' ids is counted in one `chaos run`, before and after its program has reported the first id."""

import glob
import itertools
import json
import os
import re
import subprocess
import tempfile
import time
import uuid
from pathlib import Path

from load import WORK, Verdict, run, show
from lib.cluster import TIDEMARK, USA, Client, Cluster, item, wait_until

REQUESTS = 3000
CALLGRIND = ("valgrind", "--quiet", "--tool=callgrind")
SDK_HEADERS = {"User-Agent": "Boto3/1.26.27 Python/3.11.2 Linux/6.1.0 Botocore/1.29.27", "amz-sdk-request": "attempt=1"}


def new_id() -> str:
    return "71de0a2c" + str(uuid.uuid4())[8:]


def send(client: Client, operation: str) -> None:
    for number in range(REQUESTS):
        key = item(pk=f"order-{number % 1000}")
        requests: dict[str, dict[str, object]] = {
            "GetItem": {"Key": key}, "PutItem": {"Item": {**key, **item(pad="x" * 180)}},
            "Query": {"KeyConditionExpression": "pk = :k", "ExpressionAttributeValues": {":k": key["pk"]}}}
        requests["PutItem with an id"] = {"Item": {**key, **item(
            order=new_id(), customer=str(uuid.uuid4()), at="2027-01-03T12:00:00Z", pad="x" * 60)}}
        client.call(operation.split()[0], {**SDK_HEADERS, "amz-sdk-invocation-id": str(uuid.uuid4())},
                    TableName="bench", **requests[operation])


def count_instructions(client: Client, operation: str, pid: int, dump: str) -> float:
    """Of that process for one request. `dump` is the file that callgrind writes next."""
    run(["vgdb", f"--pid={pid}", "zero"])
    send(client, operation)
    run(["vgdb", f"--pid={pid}", "dump"])
    with open(dump, encoding="utf-8") as counts:
        return int(re.findall(r"^totals: (\d+)", counts.read(), re.M)[0]) / REQUESTS


def measure(journal: str) -> tuple[dict[str, float], float]:
    """Instructions for a request by operation, and bytes for a row."""
    instructions = {}
    with tempfile.TemporaryDirectory(dir=WORK) as data:
        cluster = Cluster([USA], data=data, options=("--journal", journal))
        cluster.wrapper = (*CALLGRIND, f"--callgrind-out-file={data}/counts")
        with cluster:
            cluster.client(USA).create("bench")
            wait_until("the door has a connection", lambda: cluster.client(USA, through_door=True).describe("bench"))
            for dump, operation in enumerate(("PutItem", "GetItem"), 1):
                instructions[operation] = count_instructions(cluster.client(USA, through_door=True), operation,
                                                             cluster.process.pid, f"{data}/counts.{dump}")
        size = sum(os.path.getsize(name) for name in glob.glob(f"{data}/regions/journal/*"))
    return instructions, size / REQUESTS / len(instructions)


def measure_search() -> tuple[float, float]:
    """Instructions for a PutItem that holds an id, without and with the search. Each is the least of five counts,
    because the loop's timers add to some."""
    with tempfile.TemporaryDirectory(dir=WORK) as data:
        endpoint = Path(data, "endpoint")
        endpoint.touch()
        Path(data, "run.json").write_text(json.dumps({
            "name": "search", "cluster": {"regions": [USA], "durability": "os"}, "phases": [{"for": "10m"}],
            "workload": {"exec": "echo $TIDEMARK_ENDPOINT >endpoint; exec sleep 600"}}))
        with subprocess.Popen([*CALLGRIND, "--callgrind-out-file=counts", TIDEMARK, "chaos", "run", "run.json", "--out",
                               "out"], cwd=data, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
            try:
                client = Client(USA, int(wait_until("the program runs", endpoint.read_text).rpartition(":")[2]))
                client.create("bench")
                send(client, "PutItem with an id")  # so that each counted write replaces an item
                counts = (count_instructions(client, "PutItem with an id", process.pid, f"{data}/counts.{dump}")
                          for dump in itertools.count(1))
                without = min(itertools.islice(counts, 5))
                Path(data, "out/operations.log").write_text(json.dumps({"id": new_id(), "start": time.time()}) + "\n")
                time.sleep(1)
                return without, min(itertools.islice(counts, 5))
            finally:
                process.terminate()


def door() -> list[Verdict]:
    (without, _), (recording, row_bytes) = measure("off"), measure("256MiB")
    print(f"{'instructions at the front door':<36}{'journal off':>12}{'journal on':>12}")
    for operation, count in without.items():
        print(f"  {operation:<34}{count:>12,.0f}{recording[operation]:>12,.0f}")
    print(f"  {'bytes for a row':<46}{row_bytes:>12.0f}")
    plain, searching = measure_search()
    print(f"  {'PutItem in a run: no search, search':<34}{plain:>12,.0f}{searching:>12,.0f}")
    return show([Verdict("search for ids, % more instructions", 100 * (searching / plain - 1), -3),
                 *(Verdict(f"{operation}, % more instructions", 100 * (recording[operation] / count - 1), -5)
                   for operation, count in without.items()),
                 Verdict("GiB for ten minutes at 5,000/s", row_bytes * 5000 * 600 / 2**30, -0.35)])
