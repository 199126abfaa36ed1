#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Disassociate on real processes: what the table that left keeps, and what `tidemark report` says of it."""

import json
import os
import shutil
import subprocess
import unittest

from lib.cluster import DEADLINE, EUROPE, PROGRAMS, REGIONS, USA, Client, ClusterTest, item, main, wait_until
from programs.tables_program import disassociate, stands_alone, write_while_leaving


class Split(ClusterTest):
    @unittest.skipUnless(shutil.which("node") and os.path.isdir(f"{PROGRAMS}/js/node_modules"),
                         "the SDK is not installed")
    def test_cut_and_kill_then_index_and_stream_go_on(self):
        cluster, table, europe = self.cluster, self.table, self.client(EUROPE)
        self.client().create(table, sort=True, GlobalSecondaryIndexes=[{
            "IndexName": "by-sk", "KeySchema": [{"AttributeName": "sk", "KeyType": "HASH"}],
            "Projection": {"ProjectionType": "ALL"}}])
        cluster.make_global(table, create=False)
        before = europe.describe(table)
        cluster.cut_both(USA, EUROPE)
        for region in REGIONS:
            self.client(region).put(table, pk=region, sk="before")
        subprocess.run(["node", "--no-warnings", f"{PROGRAMS}/js/disassociate.mjs", cluster.endpoint(), EUROPE, table],
                       check=True, timeout=DEADLINE)
        cluster.command("region", "kill", EUROPE)
        cluster.command("region", "restart", EUROPE)
        self.assertEqual(wait_until("it is back", lambda: europe.describe(table))["TableStatus"], "UPDATING")
        cluster.heal_both(USA, EUROPE)
        wait_until("it has left", lambda: stands_alone(europe, table))
        others = [region for region in REGIONS if region != EUROPE]
        cluster.wait_members(table, others)
        europe.put(table, pk=EUROPE, sk="after")
        self.client().put(table, pk=USA, sk="after")
        shared = [item(pk=region, sk="before") for region in REGIONS]
        self.assertCountEqual(cluster.wait_converged(table, others), [*shared, item(pk=USA, sk="after")])
        own = [*shared, item(pk=EUROPE, sk="after")]
        self.assertCountEqual(europe.call("Scan", TableName=table, IndexName="by-sk")["Items"], own)
        after = europe.describe(table)
        for member in "TableArn", "TableId", "LatestStreamArn":
            self.assertEqual(after[member], before[member])
        self.assertNotIn("DisassociationProtectionEnabled", after)
        self.assertCountEqual(self.streamed(europe, after["LatestStreamArn"]), own)

    def streamed(self, client, arn):
        def call(operation, **members):
            return client.call(f"DynamoDBStreams_20120810.{operation}", **members)
        for shard in call("DescribeStream", StreamArn=arn)["StreamDescription"]["Shards"]:
            start = call("GetShardIterator", StreamArn=arn, ShardId=shard["ShardId"], ShardIteratorType="TRIM_HORIZON")
            yield from (record["dynamodb"]["NewImage"] for record in call("GetRecords", **start)["Records"])

    def test_strong_table_is_refused(self):
        self.cluster.make_strong(self.table)
        self.refused("ValidationException", "STRONG", disassociate, self.client(), self.table)

    def control(self, method, route):
        return json.loads(Client(None, self.cluster.control_port).http(method, f"/v1/{route}")[2])

    def lost(self):
        def whole():
            answer = self.control("GET", f"lost?table={self.table}")
            assert answer["complete"], answer
            return answer
        return [(row["key"]["pk"]["S"], row["why"]) for row in wait_until("the list is whole", whole)["lost"]]

    def test_write_is_lost_only_if_neither_table_has_it(self):
        cluster, table = self.cluster, self.table
        usa, europe = (self.client(region, through_door=True) for region in (USA, EUROPE))
        cluster.make_global(table, (USA, EUROPE))
        usa.put(table, pk="shared")
        cluster.command("link", "delay", EUROPE, USA, "100")
        write_while_leaving(europe, table)
        self.control("POST", f"links/{EUROPE}/{USA}/cut")  # drops the writes that are still on the link
        cluster.heal(EUROPE, USA)
        wait_until("both stand alone", lambda: stands_alone(usa, table))
        for client in usa, europe:
            client.put(table, pk="shared", by=client.region)
        self.assertEqual(self.lost(), [])
        cluster.command("region", "wipe", USA)
        self.assertEqual(self.lost(), [("shared", "lost_with_disk")])


if __name__ == "__main__":
    main()
