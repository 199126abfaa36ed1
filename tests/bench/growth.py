# SPDX-License-Identifier: Apache-2.0
"""What a table costs as it grows tenfold, with an index on it: memory, the time of a page, a restart; and the memory
of a replica that takes all of it in. The two sizes run side by side, so that pages are measured in turns.

Memory is what a process has for itself (RssAnon); pages of files that the kernel keeps are not in it."""

import multiprocessing
import os
import statistics
import time

from load import LOAD_CORE, PinnedCluster, Verdict, pinned, processor_seconds, run, show, wrk_command, wrk_load
from lib.cluster import EUROPE, USA, Client, wait_until

FIRST, LAST = 1_000_000, 10_000_000  # items
PARTITION, BATCH, LOADERS = 20, 25, 4
REST_S, TURNS = 60, 9
PAGES = {"table": ("query-own", "g"), "index": ("query-owner", "o")}  # the load, and how its keys begin
INDEX = {"IndexName": "by-owner", "Projection": {"ProjectionType": "KEYS_ONLY"},
         "KeySchema": [{"AttributeName": "owner", "KeyType": "HASH"}]}


def put(number: int, items: int) -> str:
    """Each owner has 20 items, which lie far apart in the table."""
    return (f'{{"PutRequest":{{"Item":{{"pk":{{"S":"g{number // PARTITION}"}},"sk":{{"S":"{number % PARTITION:02}"}},'
            f'"owner":{{"S":"o{number % (items // PARTITION)}"}},"pad":{{"S":"{"x" * 100}"}}}}}}}}')


def load(port: int, first: int, last: int, items: int) -> None:
    """Puts the items from first on, below last."""
    os.sched_setaffinity(0, {int(LOAD_CORE)})
    client = Client(USA, port)
    for number in range(first, last, BATCH):
        puts = ",".join(put(n, items) for n in range(number, min(number + BATCH, last)))
        status, _, body = client.raw("BatchWriteItem", f'{{"RequestItems":{{"bench":[{puts}]}}}}')
        assert status == 200 and b'"UnprocessedItems":{}' in body, body


def grow(port: int, items: int) -> float:
    """Items a second."""
    began, share = time.monotonic(), items // LOADERS
    loaders = [multiprocessing.Process(target=load, args=(port, share * n, share * (n + 1), items))
               for n in range(LOADERS)]
    for loader in loaders:
        loader.start()
    for loader in loaders:
        loader.join()
        assert loader.exitcode == 0, "a loader failed"
    return items / (time.monotonic() - began)


def memory_mb(pid: int) -> float:
    with open(f"/proc/{pid}/status", encoding="ascii", errors="replace") as status:
        return next(int(line.split()[1]) / 1024 for line in status if line.startswith("RssAnon"))


def page_ms(cluster: PinnedCluster, items: int, page: str) -> float:
    """The median time of a page of 20 items, for one client, with partition keys from all over the table."""
    operation, prefix = PAGES[page]
    command = wrk_command(cluster.port(USA), operation, 1, connections=1, prefix=prefix, keys=items // PARTITION)
    found = wrk_load("Query", run(pinned(LOAD_CORE, *command))).p50_ms
    assert found
    return found


def wait_for_rest(pid: int) -> None:
    """Until the store has ended its compactions."""
    busy = True
    while busy:
        before = processor_seconds(pid)
        time.sleep(3)
        busy = processor_seconds(pid) - before > 0.06


def fill(cluster: PinnedCluster, items: int) -> None:
    cluster.client(USA).call(
        "CreateTable", TableName="bench", BillingMode="PAY_PER_REQUEST", GlobalSecondaryIndexes=[INDEX],
        AttributeDefinitions=[{"AttributeName": name, "AttributeType": "S"} for name in ("pk", "sk", "owner")],
        KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}, {"AttributeName": "sk", "KeyType": "RANGE"}])
    print(f"  {items:>12,} items: written at {grow(cluster.port(USA), items):,.0f} a second", flush=True)
    for page in PAGES:
        page_ms(cluster, items, page)  # the first pages open files
    wait_for_rest(cluster.pid(USA))


def page_ratio(small: PinnedCluster, large: PinnedCluster, page: str) -> Verdict:
    turns = [(page_ms(small, FIRST, page), page_ms(large, LAST, page)) for _ in range(TURNS)]
    first, last = (statistics.median(column) for column in zip(*turns))
    return Verdict(f"a page of the {page}, large / small", statistics.median(b / a for a, b in turns), -1.2,
                   f"{first:.3f} ms, {last:.3f} ms")


def restart_s(cluster: PinnedCluster) -> float:
    cluster.command("region", "kill", USA)
    began = time.monotonic()
    cluster.command("region", "restart", USA)
    wait_until("it serves", lambda: cluster.client(USA).get("bench", pk="g0", sk="00"), poll=0.005)
    return time.monotonic() - began


def replica_memory(cluster: PinnedCluster) -> Verdict:
    client, began = cluster.client(USA), time.monotonic()
    run(["taskset", "-a", "-c", "-p", LOAD_CORE, str(cluster.pid(EUROPE))])
    wait_until("a replica can be added", lambda: client.call(
        "UpdateTable", TableName="bench", ReplicaUpdates=[{"Create": {"RegionName": EUROPE}}]))
    wait_until("it is ACTIVE", lambda: client.describe("bench")["Replicas"][0]["ReplicaStatus"] == "ACTIVE",
               deadline=3600, poll=1)
    took = time.monotonic() - began
    assert cluster.client(EUROPE).describe("bench")["ItemCount"] == LAST
    time.sleep(REST_S)
    return Verdict("memory of a new replica, MB", memory_mb(cluster.pid(EUROPE)), -100, f"copied in {took:.0f} s")


def growth() -> list[Verdict]:
    print(f"Tables with an index, of {FIRST:,} and {LAST:,} items, `os`, pages in {TURNS} turns:", flush=True)
    with PinnedCluster([USA, EUROPE], "os") as small, PinnedCluster([USA, EUROPE], "os") as large:
        fill(small, FIRST)
        fill(large, LAST)
        pages = [page_ratio(small, large, page) for page in PAGES]
        first, last = memory_mb(small.pid(USA)), memory_mb(large.pid(USA))
        memory = Verdict("memory, large - small, MB", last - first, -20, f"{first:.1f} MB, {last:.1f} MB")
        verdicts = show([*pages, memory, Verdict("restart after kill -9, seconds", restart_s(large), -2)])
        return verdicts + show([replica_memory(large)])
