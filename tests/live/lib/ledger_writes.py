# SPDX-License-Identifier: Apache-2.0
"""Makes conflicts between Regions, and reads their ledgers."""

import json
import time

from lib.cluster import EUROPE, JAPAN, REGIONS, USA, wait_until

TABLE, WITNESS = "orders", "us-west-2"
KEYS = [f"k{n}" for n in range(40)]


def losers(rows):
    return sorted((row["key"]["pk"]["S"], row["loser"]["item"]["writer"]["S"]) for row in rows)


class LedgerWrites:
    """For a test case whose `cluster` has TABLE in all Regions."""

    def write(self, region, name, keys=KEYS):
        """Later than all writes before."""
        start = time.time()
        wait_until("the clock moves", lambda: time.time() > start + 0.003, poll=0.001)
        for key in keys:
            self.cluster.client(region).update(TABLE, {"pk": key}, "SET writer = :w ADD n :one, writers :s",
                                               {"w": name, "one": 1, "s": {"SS": [name]}})
            self.acknowledged.add((key, name))

    def gone(self, region):
        items = self.cluster.client(region).scan(TABLE)
        return sorted(self.acknowledged - {(i["pk"]["S"], name) for i in items for name in i["writers"]["SS"]})

    def wait_shipped(self, source, target):
        wait_until(f"{target} has the writes of {source}", lambda: [
            r for r in self.cluster.status()["replication"]
            if (r["from"], r["to"], r["pending"]) == (source, target, 0)])

    def ask(self, region, path):
        return json.loads(self.cluster.client(region).http("GET", "/tidemark/" + path)[2])

    def rows_in(self, region):
        rows, after = [], ""
        while after is not None:
            page = self.ask(region, f"conflicts?limit=7&after={after}")
            rows, after = rows + page["conflicts"], page["next"]
        return rows

    def wait_copied(self, regions=REGIONS):
        wait_until("all have the same rows",
                   lambda: len({self.ask(r, "status")["ledger"]["digest"] for r in regions}) == 1)

    def hide_losses_from_all_but_europe(self):
        self.acknowledged = set()
        self.cluster.cut_both(USA, JAPAN)
        self.cluster.cut(USA, EUROPE)
        self.write(USA, "us")
        self.write(JAPAN, "ap")
        self.wait_shipped(JAPAN, EUROPE)
        self.cluster.heal(USA, EUROPE)
        self.wait_shipped(USA, EUROPE)
        self.write(EUROPE, "eu")
        self.wait_shipped(EUROPE, USA)
        self.wait_shipped(EUROPE, JAPAN)
        self.cluster.heal_both(USA, JAPAN)
        gone = self.gone(USA)
        self.assertEqual((len(self.acknowledged), len(gone)), (120, 40))
        self.assertIn(f'tidemark_lost_writes_total{{TableName="{TABLE}",Winner="{JAPAN}",Loser="{USA}"}} 40\n',
                      self.cluster.client(EUROPE).http("GET", "/metrics")[2].decode())
        return gone
