#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Time to Live on real processes: items go soon after their time, in every Region, with AWS's mark in the
stream of the Region that deletes them; what was saved in time stays; strong tables refuse it."""

import threading
import time

from lib.cluster import EUROPE, REGIONS, USA, ClusterTest, item, main, wait_until

STREAM = {"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"}


class Expiry(ClusterTest):
    options = ("--limits", "ttl-takeover-ms=2000")

    def switch(self, enabled=True, region=USA, attribute="expires"):
        return self.client(region).call("UpdateTimeToLive", TableName=self.table, TimeToLiveSpecification={
            "AttributeName": attribute, "Enabled": enabled})

    def setting(self, region=USA):
        return self.client(region).call("DescribeTimeToLive", TableName=self.table)["TimeToLiveDescription"]

    def switch_everywhere(self):
        self.switch()
        for region in REGIONS:
            wait_until(f"{region} knows of it", lambda: self.setting(region) == {
                "TimeToLiveStatus": "ENABLED", "AttributeName": "expires"})

    def conflicts(self, *options):
        return self.cluster.command("conflicts", "--table", self.table, *options)

    def records(self, region):
        client = self.client(region)

        def ask(operation, **members):
            return client.call("DynamoDBStreams_20120810." + operation, **members)

        arn = client.describe(self.table)["LatestStreamArn"]
        found = []
        for shard in ask("DescribeStream", StreamArn=arn)["StreamDescription"]["Shards"]:
            iterator = ask("GetShardIterator", StreamArn=arn, ShardId=shard["ShardId"],
                           ShardIteratorType="TRIM_HORIZON")["ShardIterator"]
            found += ask("GetRecords", ShardIterator=iterator)["Records"]
        return found

    def test_an_item_goes_everywhere(self):
        self.cluster.make_global(self.table)
        europe = self.client(EUROPE)
        europe.put(self.table, pk="soon", expires=int(time.time()) + 1)
        europe.put(self.table, pk="later", expires=int(time.time()) + 3600)
        europe.put(self.table, pk="saved", expires=int(time.time()) + 1)
        europe.update(self.table, {"pk": "saved"}, "SET expires = :later", {"later": int(time.time()) + 3600})
        self.cluster.wait_converged(self.table)
        self.switch_everywhere()
        for region in REGIONS:
            wait_until(f"it is gone in {region}", lambda: self.client(region).get(self.table, pk="soon") is None)
        removed = {region: [record for record in self.records(region) if record["eventName"] == "REMOVE"]
                   for region in REGIONS}
        for region in REGIONS:
            self.assertIsNotNone(self.client(region).get(self.table, pk="later"))
            self.assertIsNotNone(self.client(region).get(self.table, pk="saved"))
            self.assertEqual([record["dynamodb"]["Keys"]["pk"]["S"] for record in removed[region]], ["soon"])
        self.assertEqual(removed[EUROPE][0]["userIdentity"],
                         {"Type": "Service", "PrincipalId": "dynamodb.amazonaws.com"})
        self.assertNotIn("userIdentity", removed[USA][0])
        self.assertEqual(self.deleted(EUROPE), 1)
        self.assertEqual(self.deleted(USA), 0)

    def test_another_region_takes_over(self):
        self.cluster.make_global(self.table)
        self.client(EUROPE).put(self.table, pk="orphan", expires=int(time.time()) + 1)
        wait_until("it is everywhere", lambda: self.client().get(self.table, pk="orphan"))
        self.cluster.command("region", "kill", EUROPE)
        self.switch()
        wait_until("it is gone", lambda: self.client().get(self.table, pk="orphan") is None)
        self.cluster.command("region", "restart", EUROPE)
        wait_until("it is gone there, too", lambda: self.client(EUROPE).get(self.table, pk="orphan") is None)
        self.assertEqual(self.conflicts("--json"), [])

    def deleted(self, region):
        status, _, text = self.client(region).http("GET", "/metrics")
        self.assertEqual(status, 200)
        line = f'TimeToLiveDeletedItemCount{{TableName="{self.table}"}} '
        return int(next(found[len(line):] for found in text.decode().splitlines() if found.startswith(line)))

    def test_a_live_table(self):
        """Switched on while writers go on; of 2,000 items those go whose time is past, and no other."""
        usa, now = self.client(), int(time.time())
        usa.create(self.table, StreamSpecification=STREAM)
        over = threading.Event()
        renewed = []

        def renew():
            client = self.client()
            while not over.is_set():
                key = len(renewed) % 500
                client.put(self.table, pk=f"r{key}", expires=now + 3600, n=len(renewed))
                renewed.append(key)

        for first in range(0, 2000, 25):
            usa.call("BatchWriteItem", RequestItems={self.table: [{"PutRequest": {"Item": item(
                pk=f"i{n}", expires=now - 10 if n % 2 else now + 3600)}} for n in range(first, first + 25)]})
        writer = threading.Thread(target=renew)
        writer.start()
        try:
            self.switch()
            wait_until("what has expired is gone", lambda: usa.call(
                "Scan", TableName=self.table, FilterExpression="#u < :now", Select="COUNT",
                ExpressionAttributeNames={"#u": "expires"},
                ExpressionAttributeValues={":now": {"N": str(now)}})["Count"] == 0)
        finally:
            over.set()
            writer.join(60)
        left = {found["pk"]["S"] for found in usa.scan(self.table)}
        self.assertEqual(left, {f"i{n}" for n in range(0, 2000, 2)} | {f"r{n}" for n in renewed})

    def test_a_renewal_that_loses_is_in_the_ledger(self):
        self.cluster.make_global(self.table, (USA, EUROPE))
        self.client().put(self.table, pk="session", expires=int(time.time()) - 1)
        self.cluster.wait_converged(self.table, (USA, EUROPE))
        self.cluster.cut_both(USA, EUROPE)
        self.client(EUROPE).put(self.table, pk="session")
        self.cluster.set_clock(USA, 100)  # its deletion is the later write
        self.addCleanup(self.cluster.set_clock, USA, 0)
        self.switch()
        wait_until("it has expired", lambda: not self.client().get(self.table, pk="session"))
        self.cluster.heal_both(USA, EUROPE)
        row, = wait_until("the loss is noticed", lambda: self.conflicts("--json"))
        self.assertEqual((row["winner"].get("expired"), row["loser"].get("expired")), (True, None))
        self.assertIn("(deleted by TTL)", self.conflicts())

    def test_rules(self):
        usa = self.client()
        usa.create(self.table)
        self.refused("ValidationException", "TimeToLive is already disabled", self.switch, False)
        self.switch()
        self.refused("ValidationException", "TimeToLive is already enabled", self.switch)
        self.refused("ValidationException", "current AttributeName is expires", self.switch, attribute="other")
        self.switch(False)
        self.assertEqual(self.setting(), {"TimeToLiveStatus": "DISABLED"})

    def test_strong_tables_have_none(self):
        self.cluster.make_strong(self.table)
        self.refused("ValidationException", "Time To Live is not supported for global tables with "
                     "MultiRegionConsistency set to STRONG.", self.switch)
        self.assertEqual(self.setting(), {"TimeToLiveStatus": "DISABLED"})


if __name__ == "__main__":
    main()
