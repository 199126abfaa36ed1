#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""An index is added to a large table while writers go on, one Region is cut off, a replica is being added, and
every Region is killed once. Afterwards it holds in each Region what the table there says it must.

TIDEMARK_INDEX_ITEMS (3000) are in the table before; TIDEMARK_INDEX_RATE (1000) writes a second go on. The test
prints the rate that it reached, and how far the index was at each kill: a small table is built before a kill comes."""

import contextlib
import os
import threading
import time

from lib.cluster import EUROPE, JAPAN, REGIONS, USA, ApiError, ClusterTest, Unknown, item, main, wait_until

ITEMS = int(os.environ.get("TIDEMARK_INDEX_ITEMS", "3000"))
RATE = int(os.environ.get("TIDEMARK_INDEX_RATE", "1000"))
BATCH = 25
INDEX = "by-colour"


class Writer(threading.Thread):
    """Batches of puts at half of the rate. Each batch goes to the first of the Regions that takes it."""

    def __init__(self, cluster, table, regions):
        super().__init__(daemon=True)
        self.cluster, self.table, self.regions = cluster, table, regions
        self.over, self.written, self.trouble = threading.Event(), 0, None

    def run(self):
        try:
            began, batches = time.monotonic(), 0
            while not self.over.wait(max(0, began + batches * BATCH * 2 / RATE - time.monotonic())):
                batches += 1
                self.write(batches)
        except Exception as error:
            self.trouble = error

    def write(self, batch):
        # Items that are there and new ones, of which some have no colour, or another one than before.
        requests = [{"PutRequest": {"Item": make((batch * 7919 + n * 104729) % (2 * ITEMS), batch)}}
                    for n in range(BATCH)]
        for region in self.regions:
            with contextlib.suppress(ApiError, Unknown):
                answer = self.cluster.client(region).call("BatchWriteItem", RequestItems={self.table: requests})
                self.written += BATCH - len(answer["UnprocessedItems"].get(self.table, ()))
                return


def make(number, turn):
    colour = {} if (number + turn) % 5 == 0 else {"colour": f"c{(number + turn) % 97}"}
    return item(pk=f"i{number}", turn=turn, **colour)


class Backfill(ClusterTest):
    # A Region waits this long before it builds an index. Meanwhile the test sets up the other faults.
    options = ("--limits", "index-allocation-ms=300")

    def fill(self):
        client = self.client()
        for first in range(0, ITEMS, BATCH):
            puts = [{"PutRequest": {"Item": make(n, 0)}} for n in range(first, min(first + BATCH, ITEMS))]
            client.call("BatchWriteItem", RequestItems={self.table: puts})

    def index(self, region):
        shown = self.client(region).describe(self.table).get("GlobalSecondaryIndexes")
        return shown[0] if shown else {"IndexStatus": None, "ItemCount": 0}

    def kill_amid_entries(self, region):
        """Kills the Region once its index has a tenth of the entries, and starts it again."""
        def begun():
            index = self.index(region)
            return index["ItemCount"] > ITEMS // 10 and index

        index = wait_until(f"{region} makes entries", begun, poll=0.002)
        replicas = self.client(USA).describe(self.table)["Replicas"]
        self.cluster.command("region", "restart", region)
        print(f"killed {region}: index {index['IndexStatus']} with {index['ItemCount']} entries; "
              + ", ".join(f"{r['RegionName']} {r['ReplicaStatus']}" for r in replicas))

    def build_amid_faults(self):
        self.cluster.command("region", "isolate", EUROPE)
        self.client().call("UpdateTable", TableName=self.table, AttributeDefinitions=[
            {"AttributeName": "colour", "AttributeType": "S"}], GlobalSecondaryIndexUpdates=[{"Create": {
                "IndexName": INDEX, "KeySchema": [{"AttributeName": "colour", "KeyType": "HASH"}],
                "Projection": {"ProjectionType": "ALL"}}}])
        self.kill_amid_entries(USA)
        self.assertIsNone(self.index(EUROPE)["IndexStatus"])
        # A replica can be added only while all members are reachable. The slow link makes its copy last.
        self.cluster.command("link", "delay", USA, JAPAN, "100")
        self.cluster.command("region", "rejoin", EUROPE)
        wait_until("a replica can be added", lambda: self.client().call(
            "UpdateTable", TableName=self.table, ReplicaUpdates=[{"Create": {"RegionName": JAPAN}}]))
        wait_until(f"{EUROPE} has heard of the index", lambda: self.index(EUROPE)["IndexStatus"])
        self.cluster.command("region", "isolate", EUROPE)
        self.kill_amid_entries(EUROPE)
        self.cluster.command("region", "rejoin", EUROPE)
        self.kill_amid_entries(JAPAN)
        self.cluster.command("link", "delay", USA, JAPAN, "0")
        self.cluster.wait_members(self.table, REGIONS)
        for region in REGIONS:
            wait_until(f"the index is built in {region}", lambda: self.index(region)["IndexStatus"] == "ACTIVE")

    def test_it_equals_the_table_everywhere(self):
        self.cluster.make_global(self.table, (USA, EUROPE))
        self.fill()
        wait_until(f"{EUROPE} has the items", lambda: self.client(EUROPE).describe(self.table)["ItemCount"] == ITEMS)
        writers = [Writer(self.cluster, self.table, regions) for regions in ((USA, EUROPE), (EUROPE, USA))]
        began = time.monotonic()
        for writer in writers:
            writer.start()
        try:
            self.build_amid_faults()
            rate = sum(writer.written for writer in writers) / (time.monotonic() - began)
        finally:
            for writer in writers:
                writer.over.set()
                writer.join(60)
        self.assertEqual([writer.trouble for writer in writers], [None, None])
        self.cluster.wait_converged(self.table)
        for region in REGIONS:
            client = self.client(region)
            expected = [found for found in client.scan(self.table) if "colour" in found]
            entries = sorted((entry for page in client.pages("Scan", TableName=self.table, IndexName=INDEX)
                              for entry in page["Items"]), key=lambda found: found["pk"]["S"])
            expected.sort(key=lambda found: found["pk"]["S"])
            self.assertEqual(len(entries), len(expected))
            self.assertTrue(entries == expected, f"{region}: entries differ from the items")
            self.assertEqual(self.index(region)["ItemCount"], len(expected))
        print(f"{ITEMS} items, {rate:.0f} writes a second meanwhile, {len(entries)} entries in each Region")


if __name__ == "__main__":
    main()
