#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""What a Region tells of its tables beside DynamoDB's API: ids, log numbers and rows."""

import collections
import json

from lib.cluster import REGIONS, Cluster, ClusterTest, main, wait_until

HOME, OTHER = REGIONS[:2]


def writes(table):
    counts = collections.Counter()
    for log in table["logs"]:
        for known in log["known"]:
            counts[known["region"]] += known["count"]
    return counts


class Status(ClusterTest):
    def get(self, path, region=HOME, status=200):
        answer = self.client(region).http("GET", "/tidemark/" + path)
        self.assertEqual(answer[0], status, answer)
        return json.loads(answer[2])

    def shown(self, name, region=HOME):
        return next((table for table in self.get("status", region)["tables"] if table["name"] == name), None)

    def rows(self, table, limit, region=HOME):
        rows, token = [], ""
        while token is not None:
            page = self.get(f"items?table={table}&limit={limit}&after={token}", region)
            self.assertLessEqual(len(page["items"]), limit)
            rows, token = rows + page["items"], page["next"]
        return rows

    def test_a_name_that_a_web_page_could_own_is_refused(self):
        def status(cluster, path, host):
            return cluster.client(HOME).http("GET", path, headers={"Host": host})[0]

        hosts = {"page.example:8001": 403, "127.0.0.1.example": 403, "named": 403, "LocalHost:1": 200, "[::1]:1": 200}
        self.assertEqual({host: status(self.cluster, "/tidemark/conflicts", host) for host in hosts}, hosts)
        self.assertEqual(status(self.cluster, "/metrics", "page.example"), 200)
        with Cluster([HOME], options=("--allow-host", "other,named")) as cluster:
            self.assertEqual([status(cluster, "/tidemark/status", host) for host in ("Named:1", "name")], [200, 403])

    def test_life_of_a_table(self):
        home = self.client(HOME)
        home.create("life")
        for i in range(7):
            home.put("life", pk=str(i % 3), v=i)
        first = self.shown("life")
        self.assertRegex(first["id"], "^[0-9a-f]{32}$")
        self.assertEqual((first["key"], first["mode"], writes(first)), (["pk"], "regional", {HOME: 7}))
        self.assertEqual(len(first["logs"]), first["partitions"])

        self.cluster.make_global("life", [HOME, OTHER], create=False)
        self.client(OTHER).put("life", pk="other")
        self.cluster.wait_converged("life", [HOME, OTHER])
        self.assertEqual(self.shown("life", OTHER)["id"], first["id"])

        home.call("UpdateTable", TableName="life", ReplicaUpdates=[{"Delete": {"RegionName": OTHER}}])
        wait_until("the replica is gone", lambda: self.shown("life")["mode"] == "regional")
        alone = self.shown("life")
        self.assertEqual((alone["id"], writes(alone)), (first["id"], {HOME: 7, OTHER: 1}))

        before = self.get("status")["removed_count"]
        home.call("DeleteTable", TableName="life")
        wait_until("the table is gone", lambda: not self.shown("life"))
        removed, = self.get(f"status?removed_from={before}")["removed"]
        self.assertEqual((removed["id"], writes(removed)), (first["id"], writes(alone)))
        home.create("life")
        self.assertNotEqual(self.shown("life")["id"], first["id"])

    def test_the_status_of_one_table(self):
        def parts(status, name):
            groups = [(group["id"], group["partition"]) for group in status["groups"] if name in (None, group["table"])]
            return [table["id"] for table in status["tables"] if name in (None, table["name"])], sorted(groups)

        self.client(HOME).create("one-plain")
        self.cluster.make_strong("one-strong")
        self.cluster.make_strong("one-more")
        whole = self.get("status")
        self.assertTrue(all(parts(whole, "one-strong")))
        for name in "one-plain", "one-strong", "one":
            status = self.get(f"status?table={name}")
            self.assertEqual((parts(status, None), list(status)), (parts(whole, name), list(whole)))

    def test_only_the_last_removed_tables_are_kept(self):
        home = self.client(HOME)
        names = [f"brief{i}" for i in range(258)]
        for name in names:
            home.create(name)
            home.call("DeleteTable", TableName=name)
        self.assertEqual([table["name"] for table in self.get("status?removed_from=0")["removed"]], names[2:])
        self.assertEqual(self.get("status")["removed"], [])

    def test_items(self):
        home = self.client(HOME)
        self.cluster.make_global("rows", [HOME, OTHER])
        home.create("neighbour")
        home.put("neighbour", pk="elsewhere")
        keys = ["a", "b", 'quo"te', "\0" * 2048, "\0" * 2047, "deleted"]
        for key in keys:
            home.put("rows", pk=key)
        home.delete("rows", pk="deleted")
        self.cluster.wait_converged("rows", [HOME, OTHER])
        rows = self.rows(self.shown("rows")["id"], 1)
        self.assertCountEqual([row["key"]["pk"]["S"] for row in rows], keys)
        self.assertEqual([row["key"]["pk"]["S"] for row in rows if row["digest"] is None], ["deleted"])
        self.assertEqual(self.rows("rows", 100, OTHER), rows)
        home.put("rows", pk="a", v=1)
        (old, new), = [pair for pair in zip(rows, self.rows("rows", 4)) if pair[0] != pair[1]]
        self.assertNotEqual(old["digest"], new["digest"])
        self.assertLess(old["order"], new["order"])

    def test_pages_are_bounded(self):
        home = self.client(HOME)
        home.create("large")
        for i in range(12):
            home.put("large", pk=str(i), v="x" * 400000)
        self.assertEqual(len(self.get("items?table=large")["items"]), 11)
        self.assertEqual(len(self.rows("large", 100)), 12)
        for query in "limit=0", "limit=10001", "after=f", "after=zz":
            self.get("items?table=large&" + query, status=400)
        self.get("items", status=400)
        self.get("items?table=" + "0" * 32, status=404)
        self.get("status?removed_from=-1", status=400)


if __name__ == "__main__":
    main()
