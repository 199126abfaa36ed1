#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Vector indexes on real processes: through the SDK for JavaScript (js/vectors.test.mjs), and with the harness's
table files, index delay, reset and home rules. TIDEMARK_VECTORS is the number of vectors that the SDK writes."""

import json
import os
import shutil
import subprocess
import tempfile
import unittest

from lib.cluster import DEADLINE, EUROPE, PROGRAMS, USA, ClusterTest, main, wait_until

HERE = os.path.join(PROGRAMS, "js")
VECTOR = [{"N": "3"}, {"N": "4"}]
INDEX = {"IndexName": "similar", "VectorAttribute": {"AttributeName": "v"}, "Dimensions": 2,
         "DistanceFunction": "EUCLIDEAN", "Projection": {"ProjectionType": "ALL"},
         "SearchSchema": [{"AttributeName": "pk", "SearchSchemaElementType": "INLINE_FILTER"}]}


class Vectors(ClusterTest):
    regions = (USA, EUROPE)

    def found(self, region):
        answer = self.client(region, through_door=True).call(
            "SearchVectors", TableName=self.table, IndexName="similar", SearchVector=VECTOR, TopK=5)
        return [result["Item"]["pk"]["S"] for result in answer["SearchResults"]]

    def make(self):
        self.client().create(self.table, VectorIndexes=[INDEX])
        self.cluster.make_global(self.table, create=False)

    def test_a_saved_table_comes_back_with_its_index(self):
        self.make()
        self.client().put(self.table, pk="saved", v={"L": VECTOR})
        with tempfile.TemporaryDirectory() as folder:
            self.cluster.command("tables", "save", folder)
            self.cluster.command("reset")
            self.cluster.command("tables", "load", folder)
            self.cluster.command("tables", "load", folder)  # it knows the table as the same one
        shown = self.client(EUROPE).describe(self.table)["VectorIndexes"][0]
        self.assertEqual({name: shown[name] for name in INDEX}, INDEX)
        wait_until("the replica finds the item", lambda: self.found(EUROPE) == ["saved"])

    def test_index_delay_holds_back_one_region(self):
        self.make()
        self.cluster.command("index", "delay", EUROPE, "600000")
        self.client().put(self.table, pk="new", v={"L": VECTOR})
        wait_until("the item is in the replica", lambda: self.client(EUROPE).get(self.table, pk="new"))
        self.assertEqual((self.found(USA), self.found(EUROPE)), (["new"], []))
        self.cluster.command("index", "delay", EUROPE, "0")
        wait_until("the index has caught up", lambda: self.found(EUROPE) == ["new"])

    def test_a_forwarded_write_tells_its_vector_bytes(self):
        self.make()
        self.cluster.command("home", self.table, f"pk=*:{EUROPE}", "--mode", "forward")
        status, headers, body = self.client(through_door=True).raw("PutItem", {
            "TableName": self.table, "Item": {"pk": {"S": "a"}, "v": {"L": VECTOR}},
            "ReturnConsumedCapacity": "INDEXES"})
        self.assertIn(EUROPE, headers["x-tidemark-version"], body)
        self.assertEqual(json.loads(body)["ConsumedCapacity"]["VectorIndexes"],
                         {"similar": {"VectorWriteRequestBytes": 1024}})

    @unittest.skipUnless(shutil.which("node") and os.path.isdir(os.path.join(HERE, "node_modules")),
                         "the SDK is not installed (npm ci in tests/live/programs/js)")
    def test_the_sdk_for_javascript(self):
        done = subprocess.run(
            ["node", "--test-reporter=tap", "vectors.test.mjs"], cwd=HERE, text=True, capture_output=True,
            timeout=20 * DEADLINE, check=False, env={
                "TIDEMARK_VECTORS": "500", **os.environ, "AWS_ENDPOINT_URL_DYNAMODB": self.cluster.endpoint(),
                "TIDEMARK_CONTROL": self.cluster.control, "TIDEMARK_REGIONS": ",".join(self.regions),
                "TIDEMARK_DEADLINE": str(DEADLINE), "AWS_ACCESS_KEY_ID": "AKIDEXAMPLE",
                "AWS_SECRET_ACCESS_KEY": "secret"})
        self.assertIn("# pass 2\n", done.stdout, done.stdout + done.stderr)


if __name__ == "__main__":
    main()
