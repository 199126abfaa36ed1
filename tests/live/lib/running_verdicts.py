# SPDX-License-Identifier: Apache-2.0
"""Requests, faults and questions for the tests of verdicts on a running cluster."""

import json
import time
import unittest

from lib import notes
from lib.cluster import EUROPE, USA, Client, Cluster, Unknown, item, wait_until

TABLE = "orders"


def put(key, **attributes):
    return {"TableName": TABLE, "Item": item(pk=key, **attributes)}


def address(key):
    return {"TableName": TABLE, "Key": item(pk=key)}


def update(key, expression, value=1):
    return {**address(key), "UpdateExpression": expression, "ExpressionAttributeValues": item(**{":v": value})}


def members(key, verb):
    return {**address(key), "UpdateExpression": verb + " tags :v", "ExpressionAttributeValues": {":v": {"SS": ["a"]}}}


def transaction(*actions, **members):
    return {"TransactItems": [{"Put" if "Item" in action else "Update": action} for action in actions], **members}


def names(lines):
    return [line["key"]["pk"]["S"] for line in lines]


def is_all_clear(answer):
    """Whether the headline has two zeros for the missing writes, and no remark on them."""
    return [(note["code"], note.get("count")) for note in answer["notes"]
            if note["part"] == "headline" and "missing" in note["topics"]] == [("lost", 0), ("overwritten", 0)]


class EdgeTest(unittest.TestCase):
    maxDiff = None

    def start(self, regions=(USA, EUROPE), strong=False, options=(), witness=None):
        self.cluster = Cluster(regions, options=options).start()
        self.addCleanup(self.cluster.stop)
        self.control = Client(None, self.cluster.control_port)
        if strong:
            self.cluster.make_strong(TABLE, [region for region in regions if region != witness], witness)
        else:
            self.cluster.make_global(TABLE)

    def ask(self, path, **body):
        method = "POST" if path.startswith(("regions/", "links/")) else "GET"
        status, _, content = self.control.http(method, "/v1/" + path, json.dumps(body) if body else b"")
        self.assertEqual(status, 200, content)
        return json.loads(content)

    def do(self, *verbs, region=USA):
        for verb in verbs:
            self.ask(f"regions/{region}/{verb}")

    def call(self, region, operation, body, call=None):
        return self.cluster.client(region, through_door=True).call(operation, {"amz-sdk-invocation-id": call}, **body)

    def give_up(self, operation, body, call=None):
        """The Region is paused, or holds the transaction."""
        with self.assertRaises(Unknown):
            self.cluster.client(USA, through_door=True, timeout=0.1).call(
                operation, {"amz-sdk-invocation-id": call}, **body)

    def held(self, body):
        """A transaction that us-east-1 carries out in `release`, after its client has given it up."""
        self.ask(f"regions/{USA}/transaction-hold", ms=60000)
        self.give_up("TransactWriteItems", body)

    def release(self):
        self.settle()
        before = self.items(USA)
        self.ask(f"regions/{USA}/transaction-hold", ms=0)
        wait_until("the transaction is carried out", lambda: self.items(USA) != before)
        # The store may show the items before the Region has released them.
        gets = [{"Get": address(key)} for key in {*before, *self.items(USA)}]
        wait_until("its items are free", lambda: self.cluster.client(USA).call("TransactGetItems", TransactItems=gets))
        self.settle()

    def items(self, region=EUROPE):
        return {row.pop("pk")["S"]: {name: next(iter(value.values())) for name, value in row.items()}
                for row in self.cluster.client(region).scan(TABLE)}

    def settle(self, regions=None):
        among = "&regions=" + ",".join(regions) if regions else ""
        self.assertTrue(self.ask("converged?timeout_ms=60000" + among)["converged"])

    def judged(self, lost, **figures):
        """`lost` has the key and the reason of each missing write. Gives /v1/lost with the report's headline."""
        answer, report = self.ask("lost"), self.ask("live-report?format=json")
        self.assertTrue(answer["complete"], answer)
        self.assertEqual([(line["key"]["pk"]["S"], line["why"]) for line in answer["lost"]], lost)
        wanted = {"missing": len(lost), "resurrected": 0, "torn_transactions": 0, "granted_twice": 0,
                  "repeated_writes": 0, **figures}
        self.assertEqual({name: report["figures"][name] for name in wanted}, wanted)
        self.assertEqual(answer["summary"], report["summary"][2])
        notes.check_explained(report)
        found = [name for name, entries in report["findings"].items() if entries]
        self.assertEqual(is_all_clear(answer), not lost and not found, answer["summary"])
        return {**answer, "headline": report["headline"]}

    def doubted(self):
        answer = self.ask("lost")
        self.assertFalse(is_all_clear(answer), answer["summary"])
        notes.check_explained(answer)
        self.assertTrue(all(line["doubtful"] for line in answer["lost"]), answer)
        return names(answer["lost"])

    def loss_events(self, count):
        def texts():
            told = [event["text"] for event in self.ask("events")["events"] if " acknowledged write" in event["text"]]
            return len(told) >= count and told
        return wait_until("the losses are counted", texts)


def moment_ms():
    """A time after all earlier requests, and before all later ones."""
    moment = int(time.time() * 1000) + 2
    wait_until("the clock has moved on", lambda: time.time() * 1000 > moment + 1, poll=0.001)
    return moment
