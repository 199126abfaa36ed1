#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Home rules on real clusters. The client notes where it sends each write, and `tidemark strays` must say the same.

TIDEMARK_HOME_WRITES and TIDEMARK_SEED set the size and the draws of the run with misrouted writes."""

import json
import os
import random
import re
import subprocess
import tempfile
import time
import unittest

from lib.cluster import (DEADLINE, EUROPE, JAPAN, REGIONS, ROOT, TIDEMARK, USA, ApiError, Cluster, ClusterTest, item,
                         main, wait_until)
from lib.control import control
from lib.homes import SEED, counts, now_ms

try:
    import boto3
    from botocore.config import Config
    from botocore.exceptions import ClientError
except ImportError:
    boto3 = None

WRITES = int(os.environ.get("TIDEMARK_HOME_WRITES", "400"))
HEADER, STRAY = "x-tidemark-stray", f"home={EUROPE}, written={USA}"
needs_boto3 = unittest.skipUnless(boto3, "boto3 is not installed (python3-boto3)")


class Homes(ClusterTest):
    def rules(self, *rules, **more):
        return control(self.cluster, "PUT", f"homes/{self.table}", {"rules": rules, **more})["tables"][0]

    def prepare(self, *rules, regions=(USA, EUROPE), **more):
        self.rules(*rules, **more)
        self.cluster.make_global(self.table, regions)

    def told(self):
        return control(self.cluster, "GET", f"strays?table={self.table}")

    def strays(self, status, *options):
        return self.cluster.command("strays", self.table, *options, status=status)

    def region(self, name, verb, **body):
        control(self.cluster, "POST", f"regions/{name}/{verb}", body or None)

    def put(self, region=USA, pk="a", **attributes):
        """Gives the header."""
        answer = self.client(region).raw("PutItem", {"TableName": self.table, "Item": item(pk=pk, **attributes)})
        self.assertEqual(answer[0], 200, answer)
        return answer[1].get(HEADER)

    def sdk(self, region):
        return boto3.client("dynamodb", region, endpoint_url=self.cluster.endpoint(), aws_access_key_id="test",
                            aws_secret_access_key="test", config=Config(retries={"total_max_attempts": 1}))

    def send(self, sdk, operation, keys, fails):
        table = {"TableName": self.table}
        one = {**table, "ConditionExpression": f"attribute_{'' if fails else 'not_'}exists(nothing)"}
        first, *rest = (item(pk=key) for key in keys)
        try:
            return {
                "PutItem": lambda: sdk.put_item(Item=first, **one),
                "DeleteItem": lambda: sdk.delete_item(Key=first, **one),
                "UpdateItem": lambda: sdk.update_item(Key=first, UpdateExpression="REMOVE n", **one),
                "BatchWriteItem": lambda: sdk.batch_write_item(RequestItems={self.table: [
                    {"DeleteRequest": {"Key": first}}, *({"PutRequest": {"Item": key}} for key in rest)]}),
                "TransactWriteItems": lambda: sdk.transact_write_items(TransactItems=[
                    {"ConditionCheck": {"Key": first, **one}}, *({"Put": {"Item": key, **table}} for key in rest)]),
            }[operation]()
        except ClientError as error:
            self.assertTrue(fails and "ConditionalCheckFailed" in str(error), error)
            return error.response

    @needs_boto3
    def test_strays_are_the_misrouted_writes(self):
        self.prepare("pk=CUST#{region}#*", regions=REGIONS)
        draw, sdks = random.Random(SEED), {region: self.sdk(region) for region in REGIONS}
        wrong, misrouted, sent = set(draw.sample(range(WRITES), max(WRITES // 100, 20))), [], 0
        while sent < WRITES:
            region = draw.choice(REGIONS)
            operation, size = draw.choice([("PutItem", 1), ("UpdateItem", 1), ("DeleteItem", 1),
                                           ("BatchWriteItem", 4), ("TransactWriteItems", 3)])
            homes = [draw.choice([other for other in REGIONS if other != region]) if number in wrong else region
                     for number in range(sent, min(sent + size, WRITES))]
            keys = [f"CUST#{home}#{number}" for home, number in zip(homes, draw.sample(range(30), size))]
            answer = self.send(sdks[region], operation, keys, fails=draw.random() < 0.2)
            self.assertIn(answer["ResponseMetadata"]["HTTPHeaders"].get(HEADER),
                          [f"home={home}, written={region}" for home in homes if home != region] or [None])
            misrouted += [(key, operation, home, region) for key, home in zip(keys, homes) if home != region]
            sent += len(keys)
        for region in REGIONS:
            self.region(region, "restart")  # by SIGKILL
        told = self.strays(1, "--json")
        self.assertCountEqual([(row["key"]["pk"]["S"], row["operation"], row["home"], row["region"])
                               for row in told["strays"]], misrouted)
        self.assertEqual((counts(told), told["exact"]), ({"home": WRITES - len(wrong), "stray": len(wrong)}, True))
        print(f"seed {SEED}: {told['writes']} writes, {told['stray']} strays")

    @needs_boto3
    def test_a_failover_is_no_stray(self):
        self.prepare(EUROPE, regions=REGIONS, settle_ms=3600000)
        sdk = self.sdk(USA)
        for down, back, body in (("kill", "restart", {}), ("pause", "resume", {}), ("api-fail", "api-heal", {}),
                                 ("api-throttle", "api-heal", {"table": self.table})):
            control(self.cluster, "POST", "strays/reset")
            self.region(EUROPE, down, **body)
            times = [now_ms()]
            for _ in range(3):
                answer = sdk.put_item(TableName=self.table, Item=item(pk="a"))
                self.assertNotIn(HEADER, answer["ResponseMetadata"]["HTTPHeaders"], down)
                times.append(now_ms())
            told = self.told()
            self.assertEqual((told["exact"], told["failover"][0]["ongoing"]), (back == "api-heal", True))
            self.region(EUROPE, back)
            self.assertIsNone(self.put(USA))
            told = self.strays(0, "--json")
            self.assertEqual(counts(told), {"failover_writes": 3, "settling": 1})
            (line,) = told["failover"]
            self.assertEqual((line["home"], line["region"], line["count"], line["ongoing"]), (EUROPE, USA, 3, False))
            # A Region reads the time once a millisecond.
            self.assertTrue(times[0] - 2 <= line["first_ms"] <= times[1], (times, line))
            self.assertTrue(times[2] - 2 <= line["last_ms"] <= times[3] <= line["back_ms"], (times, line))
            self.assertIsNotNone(self.put(JAPAN), "it took no write while the home was down")
        self.assertIn("of the time was spent settling", self.cluster.command("home", self.table))

    def test_a_home_with_small_faults_serves(self):
        self.prepare(EUROPE)
        for fault, back, body in (("isolate", "rejoin", {}), ("api-throttle", "api-heal", {"percent": 1}),
                                  ("api-fail", "api-heal", {"operations": ["Query"]}),
                                  ("api-fail", "api-heal", {"table": "other"})):
            self.region(EUROPE, fault, **body)
            self.assertEqual(self.put(), STRAY, body)
            self.region(EUROPE, back)

    def test_the_stored_item_decides(self):
        self.prepare("owner={region}", f"shard=1.5:{EUROPE}")
        usa = self.client()
        self.assertEqual([self.put(owner=USA), self.put(owner=EUROPE), self.put(owner=USA)], [None, None, STRAY])
        self.assertEqual(self.put(pk="b", shard={"N": "1.50"}), STRAY)
        usa.delete(self.table, pk="b")
        usa.delete(self.table, pk="b")
        self.assertEqual([self.put(pk="b", owner=USA), self.put(pk="c", owner=JAPAN)], [None, None])
        self.assertRaises(ApiError, usa.update, self.table, {"pk": "a"}, "SET n = absent")
        told = self.told()
        self.assertEqual(counts(told), {"home": 3, "stray": 3, "no_rule": 1})
        self.assertEqual([(row["outcome"], row["changed"]) for row in told["strays"]], [
            ("written", [{"name": "owner", "old": {"S": EUROPE}, "new": {"S": USA}}]),
            ("written", [{"name": "shard", "old": None, "new": {"N": "1.5"}}]),
            ("deleted", [{"name": "shard", "old": {"N": "1.5"}, "new": None}])])
        self.assertIn(f'tidemark_home_writes_total{{TableName="{self.table}",Home="{EUROPE}",class="stray"}} 3\n',
                      usa.http("GET", "/metrics")[2].decode())

    def test_rows_of_transactions_and_of_odd_items(self):
        self.prepare(f"pk=e*:{EUROPE}", USA)
        puts = [{"Put": {"TableName": self.table, "Item": item(pk=key)}} for key in ("u", "e1", "e2")]
        for _ in range(2):
            self.client().call("TransactWriteItems", TransactItems=puts[:2], ClientRequestToken="once")
        puts[1]["Put"]["ConditionExpression"] = "attribute_not_exists(pk)"
        self.assertRaises(ApiError, self.client().call, "TransactWriteItems", TransactItems=puts[1:])
        self.put(pk="e3", big="x" * 5000)
        self.put(pk="e\0\x1b[2J\n", **{"n\0": {"M": {"\0": {"S": "\0"}}}})
        rows = self.told()["strays"]
        self.assertEqual([(row["outcome"], row["split"]) for row in rows[:3]],
                         [("written", True), ("condition failed", False), ("cancelled", False)])
        self.assertEqual([row["changed"] for row in rows[3:]], [[{"name": "big"}], [{"name": "n\0"}]])
        self.assertIn(r'{"pk":"e\u0000\u001B[2J\n"}', self.strays(1))

    def test_expiry_and_strong_tables_are_not_judged(self):
        self.assertIn("has no home rules", self.strays(3))
        self.prepare(EUROPE)
        self.assertIn("no write has been judged", self.strays(3))
        self.client().call("UpdateTimeToLive", TableName=self.table,
                           TimeToLiveSpecification={"Enabled": True, "AttributeName": "ends"})
        self.put(ends=int(time.time()) - 5)
        wait_until("the item has expired", lambda: not self.client().get(self.table, pk="a"))
        self.assertEqual(counts(self.told()), {"stray": 1})
        self.table = self.cluster.make_strong(self.table + "-strong")
        self.rules(EUROPE)
        wait_until("it takes a write", lambda: self.client().put(self.table, pk="a") == {})
        self.assertIn("strongly consistent", self.strays(3))

    def test_new_rules_reach_a_region_that_is_cut_off_paused_or_dead(self):
        self.prepare(USA)
        self.region(USA, "isolate")
        self.addCleanup(self.region, USA, "rejoin")
        for down, back in (("pause", "resume"), ("kill", "restart")):
            self.region(USA, down)
            self.rules(EUROPE)
            self.region(USA, back)
            self.assertEqual(self.put(), STRAY)
            self.rules(USA)
            self.assertIsNone(self.put())
        self.assertEqual([row["rules"] for row in self.told()["strays"]], [2, 4])

    def test_pages_follow_and_reset(self):
        self.prepare(f"pk={USA}*:{EUROPE}", USA)
        keys = []
        for number in range(90):
            region = USA if number % 3 else EUROPE
            keys += [f"{region}-{number}-{part}" for part in range(25)]
            self.client(region).call("BatchWriteItem", RequestItems={
                self.table: [{"PutRequest": {"Item": item(pk=key)}} for key in keys[-25:]]})
        self.assertEqual(len(self.told()["strays"]), 1000)
        self.assertCountEqual([row["key"]["pk"]["S"] for row in self.strays(1, "--json")["strays"]], keys)
        wait_until("the strays are in the past", lambda: "not listed: 2250" in self.strays(0, "--since", "0s"))
        self.strays(0, "--reset")
        with subprocess.Popen(["timeout", str(DEADLINE), TIDEMARK, "--control", self.cluster.control, "strays",
                               self.table, "--follow", "--json"], stdout=subprocess.PIPE) as follower:
            for key in ("a", "b"):
                self.put(EUROPE, key)
                self.assertEqual(json.loads(follower.stdout.readline())["key"], item(pk=key))
            follower.terminate()
        self.assertEqual(counts(self.told()), {"stray": 2})

    def test_a_map_of_ten_thousand_rules(self):
        self.cluster.make_global(self.table, (USA, EUROPE))
        with tempfile.NamedTemporaryFile("w") as tenants:
            print(*(f"T#{number},{EUROPE}" for number in range(9999)), sep="\n", file=tenants, flush=True)
            self.assertIn("10000 rules", self.cluster.command("home", self.table, "--map", f"pk={tenants.name}", USA))
        self.assertEqual([self.put(pk="T#9998"), self.put(pk="T#9999")], [STRAY, None])
        shown = self.cluster.command("home", self.table, "--json")["tables"][0]
        self.assertTrue(shown["never_fitted"] == shown["rules"][:-2])

    def test_mistakes_are_refused(self):
        for words in (["pk=x"], ["us-west-2"], [USA, "--mode", "strict"], [USA, "--settle", "2h"], [USA, "--off"],
                      ["--map", "pk"]):
            self.cluster.command("home", self.table, *words, status=2)
        for body in (None, [], {"rules": []}, {"rules": [1]}, {"rules": [USA], "settle": 1},
                     {"rules": [USA], "settle_ms": -1}, {"rules": [USA], "mode": "strict"}):
            control(self.cluster, "PUT", f"homes/{self.table}", body, 400)
        for path in ("strays?after=x", "strays?since_ms=-1", "strays?table=%20", "homes/a"):
            control(self.cluster, "GET", path, status=400)
        control(self.cluster, "GET", "strays/reset", status=405)
        self.cluster.command("home", self.table, status=3)

    @needs_boto3
    def test_the_example_of_the_manual(self):
        with open(f"{ROOT}/docs/guides/home-regions.md", encoding="utf-8") as page:
            first_section = page.read().split("\n## ")[1]
        lines = "".join(re.findall(r"```console\n(.*?)```", first_section, re.S)).splitlines(keepends=True)
        self.cluster.make_global(self.table, (USA, EUROPE))  # the Regions have reached each other
        printed = subprocess.check_output(
            ["bash", "-e"], input="".join(line[2:] for line in lines if line[0] == "$"), text=True, cwd=ROOT,
            timeout=5 * DEADLINE, env={
                **os.environ, "PATH": f"{os.path.dirname(TIDEMARK)}:{os.environ['PATH']}",
                "TIDEMARK_CONTROL": self.cluster.control, "TIDEMARK_ENDPOINT": self.cluster.endpoint()})
        shown = "".join(line for line in lines if line[0] != "$")
        self.assertIn("20 strays", shown)
        self.assertEqual(*(re.sub(r"\S+\dZ", "TIME", text) for text in (printed, shown)))


class Lives(unittest.TestCase):
    def setUp(self):
        data = self.enterContext(tempfile.TemporaryDirectory())
        with open(f"{data}/up.yaml", "w", encoding="utf-8") as config:
            config.write(f"homes:\n  orders: {{rules: [{EUROPE}], mode: observe, settle: 0s}}\n")
        self.cluster = self.enterContext(Cluster((USA, EUROPE), data=data, options=("--config", config.name)))
        self.cluster.make_global("orders")

    def start_again(self):
        self.cluster.kill()
        self.cluster.clients.__dict__.clear()
        self.cluster.options = ()
        self.cluster.start()

    def expect(self, *wanted):
        self.assertEqual([(table["source"], table["version"], *table.get("rules", ()))
                          for table in control(self.cluster, "GET", "homes")["tables"]], list(wanted))

    def test_sources_versions_and_restarts(self):
        cluster, arn = self.cluster, self.cluster.client(USA).describe("orders")["TableArn"]

        def tag(value):
            cluster.client(USA, True).call("TagResource", ResourceArn=arn,
                                           Tags=[{"Key": "tidemark:home", "Value": value}])
        tag("owner")
        self.expect(("file", 1, EUROPE))
        control(cluster, "POST", f"regions/{EUROPE}/pause")
        cluster.client(USA).put("orders", pk="a")
        control(cluster, "POST", f"regions/{EUROPE}/resume")
        cluster.set_clock(USA, 3600000)
        cluster.client(USA).put("orders", pk="a")
        before = control(cluster, "GET", "strays")
        self.assertLess(before["strays"][0]["at_ms"], now_ms() + 1000)
        self.start_again()
        self.expect(("tag", 2, "owner={region}"))
        cluster.command("home", "orders", USA)
        self.start_again()
        self.expect(("command", 3, USA))
        self.assertEqual({**control(cluster, "GET", "strays"), "tables": 0}, {**before, "tables": 0})
        cluster.command("home", "orders", "--off")
        control(cluster, "POST", f"regions/{USA}/restart")
        self.expect()
        tag(EUROPE)
        cluster.client(USA).put("orders", pk="a")
        self.expect(("tag", 4, EUROPE))
        wait_until("the replica can go", lambda: cluster.client(EUROPE).call("DeleteTable", TableName="orders"))
        wait_until("the table can be deleted", lambda: cluster.client(USA).call("DeleteTable", TableName="orders"))
        wait_until("the tag has gone with it", lambda: not self.expect((None, 4)))
        self.assertEqual(counts(cluster.command("strays", "--json", status=1)), {"stray": 1})

    def test_counts_of_a_lost_region_are_unknown(self):
        cluster = self.cluster
        control(cluster, "PUT", "homes/orders", {"rules": [EUROPE]})
        cluster.client(EUROPE).put("orders", pk="a")
        cluster.command("strays")
        control(cluster, "POST", f"regions/{USA}/kill")
        cluster.lose_disk(USA)
        self.assertRegex(cluster.command("strays", status=3), rf"at least 1 write.*\n.*{USA} are missing \(dead\)")
        control(cluster, "POST", f"regions/{USA}/restart")
        self.start_again()
        self.assertEqual(cluster.command("strays", "--json", status=3)["unknown"],
                         [{"region": USA, "reason": "data lost"}])
        self.assertTrue(control(cluster, "POST", "strays/reset")["exact"])
        cluster.wait_members("orders", cluster.regions)
        cluster.client(USA).put("orders", pk="b")
        wait_until("the row is copied", lambda: b"PutItem" in cluster.client(EUROPE).http("GET", "/tidemark/strays")[2])
        control(cluster, "POST", f"regions/{USA}/kill")
        cluster.lose_disk(USA)
        self.assertRegex(cluster.command("strays", status=1), r'at least 1 write, 0 at home, 1 stray\n.*"pk":"b"')


if __name__ == "__main__":
    main()
