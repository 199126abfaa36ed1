#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""What a cluster costs that does nothing: ready within two seconds, under 40 MB and 60 wake-ups a
second for each Region, with time slices of the usual length. Only for a build without sanitizers, which
keep memory of their own."""

import contextlib
import os
import re
import time

from lib.cluster import SANITIZED, USA, Cluster, ClusterTest, item, main, wait_until


class Idle(ClusterTest):
    durability = "fsync"

    def setUp(self):
        super().setUp()
        if SANITIZED:
            self.skipTest("a sanitized build is slower and larger by design")

    def test_ready_within_two_seconds(self):
        self.assertLess(self.cluster.seconds_to_ready, 2)

    def test_memory(self):
        self.cluster.make_global(self.table)
        for region in self.regions:
            self.assertLess(self.cluster.resident_kib(region), 40 * 1024, region)

    def test_wake_ups(self):
        def switches(pid):
            total = 0
            with open(f"/proc/{pid}/status") as status:
                total += int(re.search(r"^voluntary_ctxt_switches:\s+(\d+)", status.read(), re.M).group(1))
            return total
        pids = {region: self.cluster.pid(region) for region in self.regions}
        before = {region: switches(pid) for region, pid in pids.items()}
        time.sleep(2)  # the span that is measured
        for region, pid in pids.items():
            # Heartbeats of two peers, five a second each way, and their answers are the most of it. They make 20 to
            # 45, as some of them coincide. A timer that polls every 20 ms would exceed the limit.
            self.assertLess((switches(pid) - before[region]) / 2, 60, region)

    def test_time_slices_are_short_only_while_reads_meet_many_writes(self):
        def slice_ns():
            with contextlib.suppress(FileNotFoundError), open(f"/proc/{pid}/sched") as file:
                return next((int(line.split(":")[1]) for line in file if line.startswith("se.slice")), None)

        def shortened(with_read=True):
            if with_read:
                client.get(self.table, pk="0")
            client.call("BatchWriteItem", RequestItems={self.table: puts})
            return slice_ns() == usual // 2
        if tuple(map(int, re.findall(r"\d+", os.uname().release)[:2])) < (6, 12):
            self.skipTest("a thread can ask for its time slice since Linux 6.12")
        puts = [{"PutRequest": {"Item": item(pk=str(n))}} for n in range(25)]
        with Cluster([USA], "os") as cluster:
            pid, client = cluster.pid(USA), cluster.client(USA)
            usual = slice_ns()
            if usual is None:
                self.skipTest("this kernel does not show time slices")
            client.create(self.table)
            client.put(self.table, pk="alone")
            self.assertEqual(slice_ns(), usual)
            self.assertFalse(any(shortened(with_read=False) for _ in range(10)))
            wait_until("the slice is short", shortened)
            wait_until("the slice is as before", lambda: client.get(self.table, pk="0") and slice_ns() == usual)


if __name__ == "__main__":
    main()
