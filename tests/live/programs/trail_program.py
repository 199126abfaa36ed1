# SPDX-License-Identifier: Apache-2.0
"""The writers of verdicts/lost_list_test.py: trail_program.py PLAN. At the first line of standard input they write
their first items. From the second line to the end of the input they work. Then they print their ledgers.

Each write has a name. Each item holds its trail: the names of the writes that led to its value. A promised write is
therefore missing exactly if the item's last trail lacks it. Three rules keep trails true, also where no answer comes:

- An update appends its name within the Region. Other writes bring the trail that was read, on the condition that the
  item still has it.
- A write without a condition, as in a batch, is made only of a settled item: all writes that were ever sent for it
  are in the trail that was read, so none can come between. Its writer never gives up waiting for the answer.
- An absent item has no trail, so the ledger keeps the trail of each deletion. An item is deleted only once after all
  its Regions were seen to hold it. At any time, absence can therefore mean only one deletion."""

import contextlib
import itertools
import json
import random
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from lib.cluster import DEADLINE, ApiError, Client, Unknown, wait_until

NEVER_WRITTEN = "never written"
PATIENCE_S = 0.25
ITEMS_IN_USE = 8  # of each writer and table


def trail_of(stored, absence):
    """A trail begins with the name of the absence that its first write found."""
    return [name["S"] for name in stored["trail"]["L"]] if stored else [absence]


def unfold(trail, deletions):
    """The names of all writes that led to the trail, oldest first."""
    return ([] if trail[0] == NEVER_WRITTEN else unfold(deletions[trail[0]], deletions)) + trail[1:]


def attribute(trail):
    return {"L": [{"S": name} for name in trail]}


class Item:
    def __init__(self, table, key, shared=False):
        self.table, self.life, self.key, self.shared = table, table.life, key, shared
        self.absence, self.deletable = NEVER_WRITTEN, False
        self.sent = set()  # writes that were not refused
        self.trail, self.read_ns = None, None  # of the last read
        self.address = {"TableName": table.name, "Key": {"pk": {"S": key}}}


class Table:
    def __init__(self, name, mode, regions):
        self.name, self.mode, self.regions = name, mode, regions
        self.life = 0  # how often it was found missing
        self.items = []


class Writer:
    def __init__(self, plan, name, home, tables):
        self.plan, self.name, self.home, self.region = plan, name, home, home
        self.draw = random.Random(f"{plan['seed']} {name}")
        self.names = (f"{name}{n}" for n in itertools.count())
        self.tables = [Table(table, *plan["tables"][table]) for table in tables]
        self.clients = {(region, patient): Client(region, plan["door"], timeout=DEADLINE if patient else PATIENCE_S)
                        for region in plan["regions"] for patient in (False, True)}
        self.writes, self.deletions, self.items = [], {}, []
        self.shown = {region: set() for region in plan["regions"]}

    def new_item(self, table):
        item = Item(table, next(self.names) + self.draw.choice(("", "", "\"é\0<")))
        self.items.append(item)
        table.items = table.items[1 - ITEMS_IN_USE:] + [item]
        return item

    def read(self, item, region):
        item.read_ns = time.monotonic_ns()
        answer = self.clients[region, item.table.mode == "strong"].call("GetItem", **item.address, ConsistentRead=True)
        item.trail = trail_of(answer.get("Item"), item.absence)
        self.shown[region].update(unfold(item.trail, self.deletions)[-1:])

    def is_settled(self, item):
        return not item.shared and item.sent <= set(unfold(item.trail, self.deletions))

    def allow_deletion(self, item):
        for region in item.table.regions:
            self.read(item, region)
            if len(item.trail) == 1 or not self.is_settled(item):
                return False
        item.absence, item.deletable = next(self.names), True
        return True

    def change(self, item, kinds, blind=False):
        """Draws a write of an item that was just read: the item, the ledger's entry, the request's members."""
        kind = "Delete" if item.deletable and self.draw.random() < 0.3 else self.draw.choice(kinds)
        write = {"name": next(self.names), "table": item.table.name, "life": item.life, "key": item.key, "kind": kind,
                 "read": item.trail, "blind_since_ns": item.read_ns if blind and kind != "Update" else None}
        members = dict(item.address)
        if kind == "Update":
            members["UpdateExpression"] = "SET trail = list_append(if_not_exists(trail, :absence), :name)"
            members["ExpressionAttributeValues"] = {":absence": attribute([item.absence]),
                                                    ":name": attribute([write["name"]])}
        elif not blind and len(item.trail) == 1:
            members["ConditionExpression"] = "attribute_not_exists(pk)"
        elif not blind:
            members["ConditionExpression"] = "trail = :read"
            members["ExpressionAttributeValues"] = {":read": attribute(item.trail)}
        if kind == "Put":
            members["Item"] = {**members.pop("Key"), "trail": attribute(item.trail + [write["name"]])}
        elif kind == "Delete":
            item.deletable, self.deletions[item.absence] = False, item.trail + [write["name"]]
        return item, write, members

    def send(self, operation, body, changes):
        patient = any(write["blind_since_ns"] or item.table.mode == "strong" for item, write, _ in changes)
        status, headers, content, from_ns = 500, {}, b"{}", time.monotonic_ns()
        with contextlib.suppress(Unknown):
            status, headers, content = self.clients[self.region, patient].raw(operation, body)
        to_ns, answer = time.monotonic_ns(), json.loads(content)
        assert "Validation" not in answer.get("__type", ""), answer
        for item, write, members in changes:
            unprocessed = {write["kind"] + "Request": members} in answer.get("UnprocessedItems", {}).get(
                item.table.name, [])
            outcome = "unknown" if status >= 500 else "refused" if status >= 400 or unprocessed else "promised"
            self.writes.append({**write, "request": operation, "outcome": outcome, "region": self.region,
                                "from_ns": from_ns, "to_ns": to_ns, "version": headers.get("x-tidemark-version")})
            if outcome != "refused":
                item.sent.add(write["name"])
            if outcome == "unknown" and write["blind_since_ns"] and item.table.mode == "strong":
                item.table.items = []  # the other members may carry the write out at any later time
        if status >= 500:
            raise Unknown(operation)

    def single(self, items):
        change = _, write, members = self.change(items[0], ("Put", "Update"),
                                                 blind=self.is_settled(items[0]) and self.draw.random() < 0.5)
        if self.draw.random() < 0.05:
            members["ConditionExpression"] = members.get("ConditionExpression", "attribute_exists(pk)") + \
                " AND attribute_exists(never_set)"
        self.send(write["kind"] + "Item", members, [change])

    def batch(self, items):
        changes = [self.change(item, ("Put",), blind=True) for item in items if self.is_settled(item)]
        requests = {}
        for _, write, members in changes:
            requests.setdefault(members.pop("TableName"), []).append({write["kind"] + "Request": members})
        if changes:
            self.send("BatchWriteItem", {"RequestItems": requests}, changes)

    def transaction(self, items):
        changes = [self.change(item, ("Put", "Update")) for item in items]
        actions = [{write["kind"]: members} for _, write, members in changes]
        self.send("TransactWriteItems", {"TransactItems": actions}, changes)

    def pick(self, may_share):
        """An item, read in the writer's Region. A table of one Region is created again if it is missing."""
        table = self.draw.choice([table for table in self.tables if self.region in table.regions])
        if may_share and table.mode == "eventual" and self.draw.random() < self.plan["sharing"]:
            item = Item(table, f"shared{self.draw.randrange(6)}", shared=True)
        else:
            item = self.draw.choice(table.items) if table.items and self.draw.random() < 0.9 else self.new_item(table)
        try:
            # After a power cut, a Region may lack an item that it has shown.
            if not (item.shared or item.deletable or self.plan["power_cuts"]) and self.draw.random() < 0.2:
                self.allow_deletion(item)
            self.read(item, self.region)
        except ApiError as error:
            if table.mode == "regional" and error.type == "ResourceNotFoundException":
                table.life, table.items = table.life + 1, []
                self.create_again(table)
            raise
        return item

    def create_again(self, table):
        if not self.plan["create_again"]:
            self.tables.remove(table)
            return
        self.clients[self.region, True].call(
            "CreateTable", TableName=table.name, BillingMode="PAY_PER_REQUEST",
            AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"}],
            KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}])

    def step(self):
        strong = self.tables[0].mode == "strong"
        action, = self.draw.choices((self.single, self.batch, self.transaction), (6, 1, 0 if strong else 1))
        count = 1 if action == self.single else 3
        action(list(dict.fromkeys(self.pick(may_share=count == 1) for _ in range(count))))

    def prepare(self):
        items = [self.new_item(table) for table in self.tables if table.mode != "strong" for _ in range(ITEMS_IN_USE)]
        for item in items:
            item.trail, item.read_ns = [NEVER_WRITTEN], time.monotonic_ns()
        self.batch(items)
        for item in items if self.plan["deletions"] else ():
            wait_until("all Regions have the item", lambda: self.allow_deletion(item))

    def work(self, over):
        while not over.wait(self.plan["pause_s"]):
            try:
                self.step()
                moves = self.draw.random() < self.plan["roaming"]
            except (ApiError, Unknown):
                moves = True
            if moves:
                self.region = self.draw.choice([region for region in self.plan["regions"] if region != self.region])
            elif self.draw.random() < 0.15:
                self.region = self.home
        return {"writes": self.writes, "deletions": self.deletions, "shown": self.shown,
                "absences": {item.key: item.absence for item in self.items},
                "lives": {table.name: table.life for table in self.tables}}


def main():
    plan, over = json.loads(sys.argv[1]), threading.Event()
    writers = [Writer(plan, *writer) for writer in plan["writers"]]
    with ThreadPoolExecutor(len(writers)) as pool:
        sys.stdin.readline()
        list(pool.map(Writer.prepare, writers))
        print("ready", flush=True)
        sys.stdin.readline()
        ledgers = pool.map(lambda writer: writer.work(over), writers)
        sys.stdin.read()
        over.set()
        json.dump(list(ledgers), sys.stdout, default=list)


if __name__ == "__main__":
    main()
