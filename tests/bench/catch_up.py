# SPDX-License-Identifier: Apache-2.0
"""How long three Regions take to catch up after a cut with one conflict in ten writes, beside another build.

One Region is cut off, and both sides write at a fixed rate. The time runs from the first write that is confirmed across
the healed links to the last, so the pause before a new connection is not in it."""

import json
import statistics
import time

from load import DiskCluster, Verdict, processor_seconds, show
from lib.cluster import JAPAN, REGIONS, USA, wait_until

CUT_S, WRITES_A_SECOND, BATCH = 30, 10_000, 25
SIDES = (USA, JAPAN)


def put(region: str, number: int) -> str:
    """Both sides write every fifth key, so one write in ten loses."""
    key = f"{region if number % 5 else 'both'}{number}"
    return f'{{"PutRequest":{{"Item":{{"pk":{{"S":"{key}"}},"pad":{{"S":"{"x" * 170}"}}}}}}}}'


def write_both_sides(cluster: DiskCluster) -> None:
    began, each = time.monotonic(), CUT_S * WRITES_A_SECOND // len(SIDES)
    for first in range(0, each, BATCH):
        time.sleep(max(0, began + CUT_S * first / each - time.monotonic()))
        for region in SIDES:
            puts = ",".join(put(region, number) for number in range(first, first + BATCH))
            status, _, body = cluster.client(region).raw("BatchWriteItem", f'{{"RequestItems":{{"bench":[{puts}]}}}}')
            assert status == 200 and b'"UnprocessedItems":{}' in body, body


def pending(cluster: DiskCluster) -> int:
    tables = (json.loads(cluster.client(region).http("GET", "/tidemark/status")[2])["tables"][0] for region in SIDES)
    return sum(peer["pending"] for table in tables for peer in table["replication"])


def measure(build: str | None) -> tuple[float, float]:
    """Seconds of the clock, and of the Regions' processors."""
    with DiskCluster(REGIONS, "os", build) as cluster:
        cluster.make_global("bench", REGIONS)
        cluster.command("region", "isolate", JAPAN)
        write_both_sides(cluster)
        across = 3 * CUT_S * WRITES_A_SECOND // len(SIDES)  # one side owes one Region its writes, the other two
        wait_until("only the cut links lag", lambda: pending(cluster) == across)
        pids = [cluster.pid(region) for region in REGIONS]
        used = sum(map(processor_seconds, pids))
        cluster.command("region", "rejoin", JAPAN)
        wait_until("writes flow", lambda: pending(cluster) < across, poll=0.005)
        began = time.monotonic()
        wait_until("all have caught up", lambda: pending(cluster) == 0, deadline=600)
        took, used = time.monotonic() - began, sum(map(processor_seconds, pids)) - used
        noticed = [region["conflicts"] for region in cluster.status()["regions"]]
        assert noticed == [CUT_S * WRITES_A_SECOND // 10] * len(REGIONS), noticed
    print(f"  {'other' if build else 'today':<8}{took:8.2f} s, {used:.2f} s of the processor", flush=True)
    return took, used


def catch_up(build: str, turns: int) -> list[Verdict]:
    print(f"Catch-up after a cut of {CUT_S} s at {WRITES_A_SECOND:,} writes a second, in turns with {build}:")
    ratios = []
    for turn in range(turns):
        found = {programs: measure(programs) for programs in (None, build)[::-1 if turn % 2 else 1]}
        ratios.append([ours / other for ours, other in zip(found[None], found[build])])
    took, used = (statistics.median(column) for column in zip(*ratios))
    return show([Verdict("catch-up, today / other", took, -1.3, f"by processor time {used:.2f}")])
