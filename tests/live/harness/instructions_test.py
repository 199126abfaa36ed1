#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Fails if a request takes a tenth more instructions than instructions.json records. --rewrite records them anew.

Callgrind counts all threads of the front door and the Regions, without the kernel. One client sends one request at a
time. What the idle cluster takes in the same time is subtracted, so that a slower machine gives the same counts."""

import json
import platform
import re
import shutil
import subprocess
import sys
import time
import unittest
from pathlib import Path

from lib.cluster import BUILD, DEADLINE, REGIONS, USA, Cluster, item, main

RECORD = Path(__file__).with_name("instructions.json")
ITEMS, ROUNDS = 200, 3
CALM_SECONDS = 6  # after a change of tables, the harness polls the Regions more often for a while
RATIO_MAX = 1.1
RATIO_MIN = 0.7  # below it, the record is too old to catch a slowdown
TABLE = "orders"


def toolchain():
    """All that changes the counts of the same source. The libraries choose their code by the processor."""
    compiler = next(Path(BUILD).glob("CMakeFiles/*/CMakeCCompiler.cmake")).read_text()
    return {"compiler": " ".join(re.findall(r'CMAKE_C_COMPILER_(?:ID|VERSION) "(.*)"', compiler)),
            "flags": re.search("^CMAKE_C_FLAGS:STRING=(.*)", Path(BUILD, "CMakeCache.txt").read_text(), re.M)[1],
            "libc": " ".join(platform.libc_ver()),
            "architecture": platform.machine() + " with AVX2" * (" avx2" in Path("/proc/cpuinfo").read_text())}


def key(number):
    return {"pk": f"customer-{number // 10}", "sk": f"order-{number}"}


def put(client, number):
    client.put(TABLE, **key(number), total=number, note="x" * 180)


def put_alone(client, number):
    """Leaves time to replicate the write, so that the machine's speed does not decide the size of batches."""
    put(client, number)
    time.sleep(0.015)


def get(client, number):
    assert client.get(TABLE, **key(number))


def query(client, number):
    assert client.call("Query", TableName=TABLE, KeyConditionExpression="pk = :k",
                       ExpressionAttributeValues=item(**{":k": key(number)["pk"]}))["Count"] == 10


class CountedCluster(Cluster):
    def __init__(self, regions):
        super().__init__(regions)
        self.wrapper = ("valgrind", "--quiet", "--tool=callgrind", "--trace-children=yes",
                        f"--callgrind-out-file={self.data}/counts.%p")

    def take_count(self):
        """The instructions of all processes since the last call."""
        dumps = [subprocess.Popen(["vgdb", f"--pid={pid}", "dump"], stdout=subprocess.DEVNULL,
                                  stderr=subprocess.DEVNULL) for pid in self.pids]
        assert [dump.wait(DEADLINE) for dump in dumps] == [0] * len(dumps)
        total = 0
        for pid in self.pids:
            dump, = Path(self.data).glob(f"counts.{pid}.*")
            total += int(re.search(r"^totals: (\d+)", dump.read_text(), re.M)[1])
            dump.unlink()
        return total

    def count(self, work):
        """The instructions and the seconds that pass while `work` runs."""
        self.take_count()
        began = time.monotonic()
        work()
        return self.take_count(), time.monotonic() - began

    def costs(self, requests, senders):
        """The instructions for one request of each sender, in the cheapest of its rounds."""
        client = self.client(USA, through_door=True)
        self.pids = [self.process.pid, *map(self.pid, self.regions)]
        for number in range(ITEMS):
            put(client, number)
        time.sleep(CALM_SECONDS)
        rounds = {name: [self.count(lambda: [send(client, number % ITEMS) for number in range(requests)])
                         for _ in range(ROUNDS)] for name, send in senders.items()}
        idle, idle_seconds = self.count(lambda: time.sleep(CALM_SECONDS))
        return {name: round(min(count - idle * seconds / idle_seconds for count, seconds in counts) / requests)
                for name, counts in rounds.items()}


def measure():
    with CountedCluster([USA]) as cluster:
        cluster.client(USA).create(TABLE, sort=True)
        counts = cluster.costs(3 * ITEMS, {"Query": query, "GetItem": get, "PutItem": put})
    with CountedCluster(REGIONS) as cluster:
        cluster.make_global(TABLE, sort=True)
        counts |= cluster.costs(ITEMS, {"replicated write": put_alone})
        assert len(cluster.wait_converged(TABLE)) == ITEMS
    print(counts)
    return counts


@unittest.skipUnless(shutil.which("valgrind"), "valgrind is not installed")
class Instructions(unittest.TestCase):
    def test_no_request_has_become_more_expensive(self):
        record = json.loads(RECORD.read_text())
        for name, here in toolchain().items():
            if here != record["toolchain"][name]:
                self.skipTest(f"the counts hold for the {name} '{record['toolchain'][name]}', not for '{here}'")
        for name, count in measure().items():
            with self.subTest(name):
                ratio = count / record["instructions"][name]
                self.assertTrue(RATIO_MIN <= ratio <= RATIO_MAX,
                                f"{name} takes {count:,} instructions, {ratio:.2f} times the recorded count. "
                                "If that is intended, run this test with --rewrite on an idle machine.")


if __name__ == "__main__":
    if sys.argv[1:] == ["--rewrite"]:
        RECORD.write_text(json.dumps({"toolchain": toolchain(), "instructions": measure()}, indent=2) + "\n")
    else:
        main()
