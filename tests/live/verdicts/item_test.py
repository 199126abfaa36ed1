#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""`tidemark item` and its view in the console. Each test makes its own history, so it knows every write's fate.
With TIDEMARK_SHOTS=FOLDER the browser leaves pictures there."""

import json
import os
import tempfile
import unittest
from urllib.parse import urlencode

from lib.browser import ENTER, MISSING, TAB, Browser
from lib.cluster import EUROPE, USA, ApiError, Client, Cluster, item, main, wait_until
from lib.pages import SHOTS

TRACE = "4bf92f3577b34da6a3ce929d0e0e4736"
MARKUP = "<img src=x> a+b&c%20\x1b[2J\x9b\u202e\n"


def column(history, name, part="writes"):
    return [row.get(name) for row in history[part]]


class ItemTest(unittest.TestCase):
    def setUp(self):
        self.data = self.enterContext(tempfile.TemporaryDirectory(prefix="tidemark-item-"))
        self.start()
        self.cluster.make_global("orders")

    def start(self):
        self.cluster = self.enterContext(Cluster((USA, EUROPE), data=self.data))
        self.command = self.cluster.command
        self.usa, self.europe = (self.cluster.client(region, through_door=True) for region in (USA, EUROPE))

    def history(self, *words, table="orders"):
        return self.command("item", table, *words, "--json")

    def heal(self):
        self.command("heal")
        self.command("wait", "converged")

    def count_on_both_sides(self, key):
        self.usa.put("orders", pk=key, n=1, note=key)
        self.heal()
        self.cluster.cut_both(USA, EUROPE)
        self.cluster.set_clock(EUROPE, 100)  # so its write wins
        for client, amount in ((self.usa, 10), (self.europe, 20)):
            client.update("orders", {"pk": key}, "ADD n :n", ExpressionAttributeValues={":n": {"N": str(amount)}})

    def resurrect(self, key):
        self.cluster.cut(USA, EUROPE)
        self.usa.put("orders", pk=key)
        self.europe.delete("orders", pk=key)
        self.heal()

    def stray(self, key):
        self.command("home", "orders", EUROPE, "--settle", "0s")
        self.europe.put("orders", pk=key, status="new")
        self.heal()
        self.usa.put("orders", pk=key, status="paid")
        self.heal()

    def lose(self, key):
        self.cluster.cut(USA, EUROPE)
        self.usa.call("PutItem", {"traceparent": f"00-{TRACE}-00f067aa0ba902b7-01"}, TableName="orders",
                      Item=item(pk=key))
        self.command("region", "wipe", USA)


class Command(ItemTest):
    def get(self, status, **query):
        came, _, content = Client(None, self.cluster.control_port).http("GET", "/v1/item?" + urlencode(query))
        self.assertEqual(came, status, content)
        return json.loads(content)

    def test_an_overwritten_counter(self):
        self.count_on_both_sides("a")
        history = self.history("a")
        self.assertEqual(column(history, "fate"), ["kept", "overwritten", "not_yet_replicated"])
        self.assertEqual(history["differing"], ["n"])
        self.assertRegex(self.command("item", "orders", "a"), r'(?s)from #2\s+\* n: {"N":"11"}.*from #3\s+\* n')
        self.heal()
        history = self.history("a")
        self.assertEqual(column(history, "fate"), ["kept", "overwritten", "kept"])
        self.assertEqual(column(history, "item"), [None, item(pk="a", n=11, note="a"), None])
        self.assertEqual((history["differing"], history["gaps"]), ([], []))
        self.assertIn(f"{USA}  UpdateItem, replaced #1, overwritten by #3", self.command("item", "orders", "a"))
        newest = self.history("a", "--limit", "1")
        self.assertEqual(column(newest, "number"), [3])
        self.assertIn("2 earlier writes, with 1 missing", newest["gaps"][0])

    def test_a_resurrected_item_and_a_failed_write(self):
        self.resurrect("a")
        with self.assertRaises(ApiError):
            self.usa.call("PutItem", TableName="orders", Item=item(pk="a"), ConditionExpression="attribute_exists(b)")
        history = self.history("a")
        self.assertEqual(column(history, "fate"), ["kept", "unchanged", "failed"])
        self.assertEqual(column(history, "findings"), [[], [{"kind": "resurrected", "doubtful": False}], []])
        self.assertIn("resurrected", self.command("item", "orders", "a"))

    def test_a_stray_and_a_lost_write(self):
        self.stray("a")
        self.assertEqual(column(self.history("a"), "stray"), [False, True])
        self.assertRegex(self.command("item", "orders", "a"), f"(?s)its home is {EUROPE}.*Strays:.*new.*paid")
        self.lose("b")
        history = self.history("b")
        write, = history["writes"]
        self.assertEqual([write[name] for name in ("fate", "why", "region", "trace", "stray")],
                         ["lost", "lost_with_disk", USA, TRACE, True])
        self.assertEqual(column(history, "version", "strays"), [write["version"]])
        self.assertEqual(column(history, "state", "regions"), ["unavailable", "absent"])
        self.command("region", "kill", EUROPE)
        self.assertEqual(column(self.history("a"), "stray"), [None, True])

    def test_keys_and_refusals(self):
        self.usa.call("CreateTable", TableName="typed", BillingMode="PAY_PER_REQUEST", AttributeDefinitions=[
            {"AttributeName": "z", "AttributeType": "N"}, {"AttributeName": "a", "AttributeType": "B"}], KeySchema=[
            {"AttributeName": "z", "KeyType": "HASH"}, {"AttributeName": "a", "KeyType": "RANGE"}])
        key = {"a": {"B": "+/8A"}, "z": {"N": "1.5"}}
        wait_until("it is written", lambda: self.usa.put("typed", **key) is not None)
        for history in (self.history("15.0e-1", "+/8A", table="typed"),
                        self.get(200, table="typed", key=json.dumps(key))):
            self.assertEqual(column(history, "state", "regions"), ["present", "no_table"])
            self.assertEqual(column(history, "fate"), ["kept"])
        for query in ({}, {"partition_key": "1"}, {"partition_key": "x", "sort_key": "AA=="}, {"key": "["},
                      {"partition_key": "1", "sort_key": "?"}, {"key": json.dumps({**key, "z": {"S": "1"}})},
                      {"key": json.dumps({**key, "more": {"S": "1"}})}, {"key": json.dumps({**key, "z": {"N": 1}})}):
            self.assertIn("z (a number) and the sort key a", self.get(400, table="typed", **query)["error"])
        for query in ({"partition_key": ""}, {"partition_key": "x" * 2049}, {"partition_key": b"\xff"},
                      {"partition_key": "a", "sort_key": "b"}, {"partition_key": "a", "limit": 1001}):
            self.get(400, table="orders", **query)
        self.assertIn("no table", self.get(404, table="absent", partition_key="a")["error"])
        self.assertIn("no write of this key", self.command("item", "orders", "nobody"))
        for text in (MARKUP, "é" * 1024):
            self.usa.put("orders", pk=text, **{MARKUP: MARKUP})
            printed = self.command("item", "orders", text)
            self.assertIn("present, from #1", printed)
            self.assertNotRegex(printed, "[\x1b\x9b\u202e]")

    def test_a_region_without_its_kms_key(self):
        self.usa.create("secret", SSESpecification={"SSEType": "KMS", "KMSMasterKeyId": "alias/a"})
        self.usa.put("secret", pk="a")
        self.command("kms", "disable", USA, "secret")
        self.assertEqual(self.history("a", table="secret")["regions"][0],
                         {"region": USA, "state": "unavailable", "why": "without its KMS key"})

    def test_reading_leaves_no_trace(self):
        def recorded():
            metrics = self.cluster.client(USA).http("GET", "/metrics")[2].decode().splitlines()
            return self.command("journal"), [line for line in metrics if "Operation=" in line or "onsumed" in line]
        self.stray("a")
        before = recorded()
        self.history("a")
        self.assertEqual(recorded(), before)
        self.usa.get("orders", pk="a")
        self.assertNotEqual(recorded()[1], before[1])

    def test_writes_outside_the_journal(self):
        self.cluster.client(USA).put("orders", pk="a")
        self.assertRegex(self.command("item", "orders", "a"), "(?s)present, from version.*incomplete.*own port")
        self.cluster.stop()
        self.start()
        self.usa.delete("orders", pk="a")
        self.assertRegex(self.command("item", "orders", "a"), "(?s)deleted, from #1.*replaced version.*this start")


@unittest.skipIf(MISSING, f"no browser to test with: {MISSING} is not installed")
class Console(ItemTest):
    def follow(self, key):
        self.browser.run("location.hash = arguments[0]",
                         "item?" + urlencode({"table": "orders", "key": json.dumps(item(pk=key))}))

    def see(self, region, text):
        script = "return [...document.querySelectorAll(arguments[0])].map((cell) => cell.innerText).join()"
        lane = f"#item td:nth-child({2 + self.cluster.regions.index(region)})"
        wait_until(text, lambda: self.assertIn(text, self.browser.run(script, lane)) or True)

    def picture(self, name):
        if SHOTS:
            self.browser.picture(os.path.join(SHOTS, f"item-{name}.png"), height=800)

    def test_lanes_explain_each_fate(self):
        browser = self.browser = self.enterContext(Browser())
        self.resurrect("back")
        browser.show(1280)
        browser.open(self.cluster.control + "/#item")
        for text, key in (("orders", TAB), ("back", ENTER)):
            browser.call("Input.insertText", text=text)
            browser.press(key)
        self.see(EUROPE, "resurrected")

        self.count_on_both_sides(MARKUP + "x" * 2000)
        self.follow(MARKUP + "x" * 2000)
        self.see(USA, "overwritten")
        self.see(EUROPE, '{"N":"21"} differs')
        self.see(EUROPE, json.dumps(MARKUP)[:-3])
        self.assertTrue(browser.run("const lanes = document.getElementById('item-lanes');"
                                    "return lanes.scrollWidth <= lanes.clientWidth"))
        self.picture("counter")

        self.stray("a")
        self.lose("a")
        self.follow("a")
        for text in ("unavailable (down)", f"its home is {EUROPE}", f"lost with the data of {USA}", TRACE):
            self.see(USA, text)
        self.picture("lost")
        browser.show(360, dark=True)
        self.picture("narrow")
        self.assertEqual(browser.said, [])

        self.follow("")
        wait_until("it is refused", lambda: "expected the partition key" in browser.text("#item-message"))
        browser.press(("Escape", 27, ""))
        wait_until("it is closed", lambda: browser.run("return !location.hash && !document.querySelector(':modal')"))


if __name__ == "__main__":
    main()
