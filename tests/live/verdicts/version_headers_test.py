#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""What clients of `tidemark up` see of the journal: the header x-tidemark-version, never a tail, and a ring of files
within its size."""

import glob
import gzip
import json
import os
import subprocess
import tempfile

from lib.cluster import EUROPE, TIDEMARK, USA, Cluster, ClusterTest, item, main, wait_until

MIB = 1024 * 1024


class Versions(ClusterTest):
    options = ("--journal", "8MiB")

    def version(self, client, operation, status=200, **members):
        answer = client.raw(operation, {"TableName": self.table, **members})
        self.assertEqual(answer[0], status, answer)
        self.assertNotIn("x-tail", answer[1])
        return answer[1].get("x-tidemark-version")

    def life_of_an_item(self, names_deletions, names_conditions):
        for through_door in False, True:
            client, key = self.cluster.client(USA, through_door), item(pk=str(through_door))
            self.assertIsNone(self.version(client, "GetItem", Key=key))
            put = self.version(client, "PutItem", Item=key)
            self.assertRegex(put, r"^\d+\.\d+-us-east-1-\d+$")
            self.assertEqual(self.version(client, "GetItem", Key=key, ConsistentRead=True), put)
            self.assertEqual(self.version(client, "PutItem", 400, Item=key, ConditionExpression="attribute_exists(n)"),
                             put if names_conditions else None)
            self.assertIsNone(self.version(client, "UpdateItem", 400, Key=key, UpdateExpression="SET a = b"))
            self.assertIsNone(self.version(client, "BatchGetItem", RequestItems={self.table: {"Keys": [key]}}))
            updated = self.version(client, "UpdateItem", Key=key, UpdateExpression="SET a = pk")
            deleted = self.version(client, "DeleteItem", Key=key)
            self.assertEqual(len({put, updated, deleted, None}), 4)
            self.assertEqual(self.version(client, "GetItem", Key=key, ConsistentRead=True),
                             deleted if names_deletions else None)

    def test_table_of_one_region(self):
        self.client().create(self.table)
        self.life_of_an_item(names_deletions=False, names_conditions=True)

    def test_strong_table(self):
        self.cluster.make_strong(self.table)
        self.life_of_an_item(names_deletions=False, names_conditions=False)
        put = self.version(self.client(EUROPE), "PutItem", Item=item(pk="a"))
        self.assertIn(EUROPE, put)
        self.assertEqual(self.version(self.client(), "GetItem", Key=item(pk="a"), ConsistentRead=True), put)

    def test_global_table_and_its_conflicts(self):
        self.cluster.make_global(self.table, (USA, EUROPE))
        self.life_of_an_item(names_deletions=True, names_conditions=True)
        self.cluster.cut_both(USA, EUROPE)
        written = {self.version(self.client(r), "PutItem", Item=item(pk="a", by=r)) for r in (USA, EUROPE)}
        self.cluster.heal_both(USA, EUROPE)
        self.cluster.wait_converged(self.table, (USA, EUROPE))
        row = wait_until("the conflict is told", self.cluster.conflicts)[0]
        self.assertEqual({row["winner"]["version"], row["loser"]["version"]}, written)
        for region in USA, EUROPE:
            self.assertEqual(self.version(self.client(region), "GetItem", Key=item(pk="a")), row["winner"]["version"])

    def test_no_client_gets_a_tail(self):
        """The client checks x-amz-crc32, which does not cover a tail."""
        self.client().create(self.table)
        self.client().put(self.table, pk="a", pad="x" * 5000)
        for through_door in False, True:
            for value in None, "1", "0" * 16 + "2":
                _, headers, body = self.cluster.client(USA, through_door).raw(
                    "Scan", {"TableName": self.table}, {"Accept-Encoding": "gzip", "x-tidemark-journal": value})
                self.assertNotIn("x-tail", headers)
                self.assertEqual(json.loads(gzip.decompress(body))["Count"], 1)

    def test_the_ring_keeps_to_its_size(self):
        with Cluster([USA], data=tempfile.mkdtemp(dir=self.cluster.data), options=self.options) as cluster:
            for n in range(200):
                cluster.client(USA, True).raw("PutItem", {"TableName": f"absent-{n}", "Item": item(pk="x" * 65000)})
        kept = b"".join(open(name, "rb").read() for name in glob.glob(f"{cluster.data}/regions/journal/*"))
        self.assertTrue(5 * MIB < len(kept) <= 8 * MIB, len(kept))
        self.assertEqual((b"absent-0" in kept, b"absent-199" in kept), (False, True))

    def test_the_option(self):
        with Cluster([USA], options=("--journal", "off")) as cluster:
            cluster.client(USA, True).create(self.table)
            self.assertIsNotNone(self.version(cluster.client(USA, True), "PutItem", Item=item(pk="a")))
            self.assertFalse(os.path.exists(f"{cluster.data}/regions/journal"))
        for size in "1MiB", "much", "":
            done = subprocess.run([TIDEMARK, "up", "--port", "0", "--control", "127.0.0.1:0", "--journal", size],
                                  capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, 2)
            self.assertIn("expected off, or at least 8MiB", done.stderr)


if __name__ == "__main__":
    main()
