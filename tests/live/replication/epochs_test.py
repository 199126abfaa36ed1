#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""A Region whose store has lost writes gives their numbers to no others, and its replicas converge."""

import contextlib
import glob
import os

from lib import engine
from lib.cluster import EUROPE, REGIONS, USA, ClusterTest, main, wait_until

THIRD = next(region for region in REGIONS if region not in (USA, EUROPE))


class Epochs(ClusterTest):
    def order(self, verb):
        self.cluster.command("region", verb, USA)

    def put(self, prefix, count):
        keys = {f"{prefix}-{number}" for number in range(count)}
        usa = self.client()
        for key in sorted(keys):
            usa.put(self.table, pk=key)
        return keys

    def await_keys(self, keys, *regions):
        for region in regions:
            wait_until(f"{region} has the {len(keys)} items",
                       lambda: {found["pk"]["S"] for found in self.client(region).scan(self.table)} == keys)

    def logs(self):
        return next(table["logs"] for table in self.cluster.region_status(USA)["tables"] if table["name"] == self.table)

    def counts(self):
        """How many writes us-east-1 knows of each epoch, the oldest first."""
        known = [entry for log in self.logs() for entry in log["known"]]
        return [sum(entry["count"] for entry in known if entry["epoch"] == epoch)
                for epoch in sorted({entry["epoch"] for entry in known})]

    def remember_store(self):
        """Gives a function that takes the store of us-east-1 back to its present state."""
        if engine.POSTGRESQL:
            rows = engine.schema(self.cluster.data, USA) + ".rows"
            engine.server().psql(f"CREATE TABLE {rows}_before AS TABLE {rows}")
            return lambda: engine.server().psql(
                f"TRUNCATE {rows}; INSERT INTO {rows} TABLE {rows}_before; DROP TABLE {rows}_before")
        stores = glob.glob(os.path.join(self.cluster.data, "regions", USA, "*/" if engine.COPIES else ""))
        sizes = {path: os.path.getsize(path) for path in (max(glob.glob(store + "*.log")) for store in stores)}
        return lambda: [os.truncate(path, size) for path, size in sizes.items()]

    @contextlib.contextmanager
    def forgotten(self):
        """us-east-1 loses what it stores within this block, and comes back isolated."""
        rewind = self.remember_store()
        yield
        self.order("isolate")
        self.order("kill")
        rewind()
        self.order("restart")

    def test_writes_before_and_after_a_lost_end(self):
        self.cluster.make_global(self.table)
        self.cluster.cut_both(USA, THIRD)
        kept = self.put("kept", 5)
        with self.forgotten():
            shipped = self.put("shipped", 10)
            self.await_keys(kept | shipped, EUROPE)
        later = self.put("later", 40)
        self.assertEqual(self.counts(), [5, 40])
        self.order("rejoin")
        self.cluster.heal_both(USA, THIRD)
        self.await_keys(kept | shipped | later, *REGIONS)
        wait_until("both epochs are known whole", lambda: self.counts() == [15, 40])

    def test_writes_that_came_back_are_passed_on(self):
        """They are not in the log, which still holds earlier writes for the third Region."""
        self.cluster.make_global(self.table)
        self.cluster.cut_both(EUROPE, THIRD)
        self.cluster.cut_both(USA, THIRD)
        keys = self.put("kept", 10)
        with self.forgotten():
            keys |= self.put("shipped", 10)
            self.await_keys(keys, EUROPE)
        self.order("rejoin")
        self.await_keys(keys, USA)
        self.cluster.heal_both(USA, THIRD)
        self.await_keys(keys, THIRD)

    def test_a_table_that_forgot_its_replicas(self):
        self.client().create(self.table)
        keys = self.put("kept", 5)
        with self.forgotten():
            self.cluster.make_global(self.table, create=False)
            keys |= self.put("shipped", 10)
            self.await_keys(keys, EUROPE)
        keys |= self.put("later", 20)
        self.assertEqual(self.counts(), [5, 20])
        self.client().delete(self.table, pk="kept-0")
        self.order("rejoin")
        self.await_keys(keys - {"kept-0"}, *REGIONS)

    def test_a_kill_keeps_the_epoch(self):
        self.client().create(self.table)
        self.put("kept", 5)
        before = self.logs()
        self.order("restart")
        self.assertEqual(self.logs(), before)

    def test_a_wiped_region_takes_a_later_epoch_whatever_its_clock(self):
        self.cluster.set_clock(USA, 3600000)
        self.cluster.make_global(self.table)
        epoch = self.logs()[0]["epoch"]
        self.cluster.cut_both(USA, EUROPE)
        keys = self.put("shipped", 10)
        self.await_keys(keys, THIRD)
        self.cluster.cut_both(USA, THIRD)
        self.order("wipe")
        self.cluster.heal_both(USA, EUROPE)
        self.order("restart")
        wait_until("the table is back", lambda: self.client().describe(self.table)["TableStatus"] == "ACTIVE")
        self.assertGreater(self.logs()[0]["epoch"], epoch)
        keys |= self.put("later", 20)
        self.cluster.heal_both(USA, THIRD)
        self.await_keys(keys, *REGIONS)


if __name__ == "__main__":
    main()
