#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Random writes and faults on real clusters: the true number of missing writes must lie in each report's range.

The truth comes from the test's own record, lib/write_record.py. Each report must also account for every write, and
neither healing the links nor moving all clocks may change an exact count. Even seeds are *plain*: they use only the
front door, one start of `up`, and no client that resets its connection. At most 2 % of their reports may be unknown.
A seed repeats its choices, but not the kernel's timing.
With --lag, the links have replication lag, and faults and reports come while the last write is still waiting.
"""

import argparse
import collections
import concurrent.futures
import contextlib
import copy
import http.client
import itertools
import json
import math
import os
import random
import select
import signal
import socket
import struct
import sys
import tempfile
import traceback
import uuid

from lib import notes, share
from lib.cluster import BUILD, DEADLINE, REGIONS, ApiError, Client, Cluster, authorization, item, wait_until
from lib.inheritance import TEST_NAME
from lib.write_record import COUNTS, KEYS, NEVER_COUNTS, UNREADABLE, TableRecord, Write

STEPS = 90
UNKNOWN_SHARE_MAX = 0.02
SEEDS_FOR_STRICT_SHARE = 150
MINUTE_MS = 60_000
# The clocks stay within an hour of each other. Beyond that, Regions drop the tombstones that the record reads.
OFFSETS_MS = (-5 * MINUTE_MS, -2000, 0, 2000, 5 * MINUTE_MS)
SHIFTS_MS = (0, MINUTE_MS, 36 * MINUTE_MS, 45 * MINUTE_MS)
OPTIONS = ("--limits", "backoff-ms-min=5,backoff-ms-max=20,leave-timeout-ms=3000")
ACKNOWLEDGED_CLASSES = ("kept", "not_yet_replicated", "lost", "overwritten")
CLASSES = (*ACKNOWLEDGED_CLASSES, "not_acknowledged", "unknown")
READS, READS_AND_RESETS, RESETS_UNREAD = "reads", "reads and resets", "resets unread"


def draw_request(draw, table, keys, value):
    """Gives the operation and body of a write that sets `v` to `value`, or deletes, for some of the keys."""
    def action(key):
        named = {"TableName": table.name, "Key": item(pk=key)}
        put = ("Put", {"TableName": table.name, "Item": item(pk=key, v=value)})
        update = ("Update", {**named, "UpdateExpression": "SET v = :v ADD n :n",
                             "ExpressionAttributeValues": item(**{":v": value, ":n": 1})})
        return draw.choice((put, put, update, update, ("Delete", named)))

    def statement(key):
        return {"Statement": draw.choice((f"INSERT INTO \"{table.name}\" VALUE {{'pk': '{key}', 'v': '{value}'}}",
                                          f"UPDATE \"{table.name}\" SET v = '{value}' WHERE pk = '{key}'",
                                          f"DELETE FROM \"{table.name}\" WHERE pk = '{key}'"))}

    def batched(key):
        put = {"PutRequest": {"Item": item(pk=key, v=value)}}
        return draw.choice((put, put, {"DeleteRequest": {"Key": item(pk=key)}}))

    verb, body = action(keys[0])
    condition = draw.choice(("attribute_exists(pk)", "attribute_not_exists(pk)"))
    requests = 4 * [(verb + "Item", body)] + [
        (verb + "Item", {**body, "ConditionExpression": condition}),
        ("BatchWriteItem", {"RequestItems": {table.name: [batched(key) for key in keys]}}),
        ("ExecuteStatement", statement(keys[0])),
        ("BatchExecuteStatement", {"Statements": [statement(key) for key in keys]})]
    transactions = [("TransactWriteItems", {"TransactItems": [dict([action(key)]) for key in keys]}),
                    ("ExecuteTransaction", {"TransactStatements": [statement(key) for key in keys]})]
    return draw.choice(requests if table.strong else requests + transactions)


def send(port, region, operation, body, manner):
    """Sends a request on a connection of its own. Gives the status, or None if the client read no response."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=DEADLINE)) as connection:
        connection.request("POST", "/", json.dumps(body), {
            "Content-Type": "application/x-amz-json-1.0", "X-Amz-Target": "DynamoDB_20120810." + operation,
            "Authorization": authorization(region), "amz-sdk-invocation-id": str(uuid.uuid4())})
        if manner != READS:
            connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        if manner == RESETS_UNREAD:  # it waits for the response, or the write could happen at any later step
            assert select.select([connection.sock], [], [], DEADLINE)[0], "no response came"
            return None
        response = connection.getresponse()
        response.read()
        return response.status


def reported_range(report, measurement="missing"):
    if (exact := report["figures"][measurement]) is not None:
        return exact, exact
    bounds = (report.get("bounds") or {}).get(measurement) or {}
    return bounds.get("at_least") or 0, math.inf if bounds.get("at_most") is None else bounds["at_most"]


def check_accounting(report, writes, converged):
    totals = report["accounting"]
    for counts in totals, *totals["tables"]:
        assert sum(counts[name] for name in CLASSES) == counts["writes"], f"the classes do not add up: {counts}"
    for name in "writes", *CLASSES:
        assert sum(table[name] for table in totals["tables"]) == totals[name], f"the tables' `{name}` do not add up"
    notes.none(report, "writes_unexplained")
    least, most = reported_range(report)
    assert totals["lost"] + totals["overwritten"] == least, f"lost and overwritten do not add up to {least}"
    assert not (converged and totals["not_yet_replicated"]), "writes are not yet replicated after convergence"
    if least == most:
        assert not totals["unknown"], "`missing` is exact, but some writes are unknown"
        acknowledged = sum(write.in_span and write.acknowledged for write in writes)
        unread = sum(write.in_span and not write.acknowledged for write in writes)
        earlier = min(least, sum(not write.in_span for write in writes))  # these enter the sum only by going missing
        counted = sum(totals[name] for name in ACKNOWLEDGED_CLASSES)
        assert acknowledged <= counted <= acknowledged + unread + earlier, \
            f"the report accounts for {counted} acknowledged writes, and the record has {acknowledged}"


class Trial:
    """One seed on one cluster. A step that does not apply in the present state does nothing."""

    def __init__(self, seed, data, config):
        self.seed, self.draw, self.plain = seed, random.Random(seed), seed % 2 == 0
        self.regions = REGIONS[:self.draw.choice((2, 3))]
        self.links = list(itertools.permutations(self.regions, 2))
        self.lags, self.options = bool(config), OPTIONS + (("--config", config) if config else ())
        self.cluster = Cluster(self.regions, data=data, options=self.options)
        # Most seeds have one complication only. Its doubt could otherwise cover up a wrong count from another.
        complications = ("own ports", "resetting clients", "restarts")
        self.complications = [] if self.plain else self.draw.sample(complications, self.draw.choice((1, 1, 1, 2, 3)))
        self.tables, self.baseline, self.steps, self.report = [], [], [], {}
        self.values, self.tally, self.doubts = itertools.count(1), collections.Counter(), collections.Counter()
        self.forget_faults()

    def forget_faults(self):
        self.cuts, self.down, self.wiped = set(), {}, set()
        self.offsets, self.shift = dict.fromkeys(self.regions, 0), 0
        self.predictable = True  # False while writes may arrive by a snapshot, or out of a resumed Region's sockets

    def control(self, method, path, body=None):
        with contextlib.closing(Client(None, self.cluster.control_port)) as client:
            status, _, content = client.http(method, "/v1/" + path, json.dumps(body) if body else b"")
        assert status == 200, f"{path}: {status} {content}"
        return json.loads(content)

    def command(self, path, **body):
        self.steps.append(f"{path} {body or ''}")
        self.control("POST", path, body)

    def running(self, regions):
        return [region for region in regions if region not in self.down]

    def replicas(self, table):
        return {region: table.read(self.cluster.client(region)) for region in self.running(table.members)}

    def settle(self):
        """Waits until each write has crossed the open links, so that no item changes between a read and a write."""
        def arrived(table):
            replicas = self.replicas(table)
            return table.strong or all(replicas.values()) and not any(
                write.region in replicas and (write.region, region) not in self.cuts
                for region, held in replicas.items() for key in KEYS for write in table.later_than(held[key], key))
        if self.predictable:
            wait_until("the writes have crossed the open links", lambda: all(map(arrived, self.tables)), poll=0.005)

    def converge(self):
        def equal(table):
            replicas = list(self.replicas(table).values())
            return all(replica and replica == replicas[0] for replica in replicas)
        for table in self.tables:
            self.cluster.wait_members(table.name, table.members)
        if any(table.members for table in self.tables):
            wait_until("the tables converge", lambda: self.control("GET", "converged?timeout_ms=2000")["converged"])
        for table in self.tables:
            wait_until(f"the replicas of {table.name} are equal", lambda: equal(table))
            table.travelling = []
        self.wiped, self.predictable = set(), True

    def truth(self):
        least, most, names = 0, 0, []
        for table in self.tables:
            replicas = self.replicas(table).values()
            part = table.truth([replica for replica in replicas if replica], hidden=not all(replicas))
            least, most, names = least + part[0], most + part[1], names + part[2]
        return least, most, names

    def check(self, converged=False):
        """Asks for a report, and compares it with the record. Gives the report."""
        before, truth = None, self.truth()
        while before != truth:
            report = self.report = self.control("GET", "live-report?format=json&max_missing=0")
            before, truth = truth, self.truth()
        (true_least, true_most, names), (least, most) = truth, reported_range(report)
        self.steps.append(f"report: {least} to {most} missing; truth: {true_least} to {true_most} {' '.join(names)}")
        writes = [write for table in self.tables for write in table.writes]
        if any(write.in_span and write.acknowledged for write in writes):
            self.tally.update(reports=1, unknown=int(least != most), exact=int(true_least == true_most),
                              losses=int(true_least > 0))
            if least != most:
                self.doubts.update({note["code"] for note in report["notes"] if note["part"] != "limits"
                                    and "missing" in note.get("about", ())} or ["no note"])
            if converged and true_most == 0:
                self.tally.update(harmless=1, needless=int(least != most))
        assert least <= true_most and true_least <= most, "the truth is outside the reported range"
        assert not (true_least and report["result"] == "pass"), "the report passes, but writes are missing"
        check_accounting(report, writes, converged)
        return report

    def write(self, table=None, region=None):
        table = table or self.draw.choice(self.tables[:1] + self.tables)
        if not self.running(table.members) or table.strong and (self.cuts or self.down or not self.predictable):
            return
        region = region or self.draw.choice(self.running(table.members))
        client, value = self.cluster.client(region), str(next(self.values))
        if table.strong:
            self.converge()
            wait_until("each partition has a leader", lambda: [client.get(table.name, pk=key) for key in KEYS])
        before = table.read(client)
        keys = [key for key in self.draw.sample(KEYS, 2)
                if before and (self.predictable or not table.later_than(before[key], key))]
        if not keys:
            return
        direct = "own ports" in self.complications and self.draw.random() < 0.25
        resets = "resetting clients" in self.complications and self.draw.random() < 0.4
        manner = self.draw.choice((READS_AND_RESETS, READS_AND_RESETS, RESETS_UNREAD)) if resets else READS
        operation, body = draw_request(self.draw, table, keys, value)
        status = send(self.cluster.port(region) if direct else self.cluster.front, region, operation, body, manner)
        self.steps.append(f"write {value}: {operation} on {table.name} in {region}"
                          f"{' at its own port' if direct else ''}, client {manner}: {status}")
        for key in keys:
            if table.strong:
                wait_until("the Region has applied the write", lambda: [client.get(table.name, pk=key)])
            version, found = wait_until(
                "the item can be read", lambda: (after := table.fetch(client, key)) != UNREADABLE and after)
            old = before[key]
            if found == value or not found and old and not old.deletes:
                table.add(Write(value, key, region, version, deletes=not found, replaced=old,
                                acknowledged=status == 200, weight=COUNTS if status == 200 else NEVER_COUNTS))
                self.steps[-1] += f"; {'set' if found else 'deleted'} {key} over {old and old.value} ({version})"
        if table.strong:
            self.converge()

    def cut(self, links=None):
        a, b = self.draw.choice(self.links)
        isolation = [link for link in self.links if a in link]
        for link in links or self.draw.choice(([(a, b)], [(a, b), (b, a)], isolation)):
            if link not in self.cuts:
                self.command("links/%s/%s/cut" % link)
                self.cuts.add(link)

    def heal(self, links):
        for link in sorted(links):
            self.command("links/%s/%s/heal" % link)
            self.cuts.remove(link)

    def heal_one(self):
        self.heal(self.draw.sample(sorted(self.cuts), min(1, len(self.cuts))))

    def stop_region(self):
        region, verb = self.draw.choice(self.regions), self.draw.choice(("kill", "pause"))
        if self.down.get(region) not in ("kill", "wipe", verb):
            self.command(f"regions/{region}/{verb}")
            self.down[region] = verb

    def crash(self):
        """Kills a Region without a command, so that `up` has no warning."""
        region = self.draw.choice(self.regions)
        if region not in self.down:
            self.steps.append(f"SIGKILL to {region}")
            pid = self.cluster.pid(region)
            assert pid > 1
            os.kill(pid, signal.SIGKILL)
            wait_until("`up` has noticed the crash", lambda: self.cluster.pid(region) != pid)
            self.down[region] = "kill"

    def bring_back(self, region):
        paused = self.down.pop(region) == "pause"
        self.command(f"regions/{region}/{'resume' if paused else 'restart'}")
        if region in self.wiped or paused and (self.cuts or self.down):
            self.predictable = False

    def bring_one_back(self):
        if self.down:
            self.bring_back(self.draw.choice(sorted(self.down)))

    def may_lose_disk(self, region):
        """Spares a strong table's majority, and the last source of a replica that may be half filled."""
        wiped = self.wiped | {region}
        return not any(len(wiped) > 1 if table.strong else not self.predictable and wiped >= set(table.members)
                       for table in self.tables if table.members)

    def note_lost_disk(self, region):
        self.wiped.add(region)
        for table in self.tables:
            table.last_seen.pop(region, None)
            if self.wiped >= set(table.members):
                table.members = []

    def wipe(self):
        region = self.draw.choice(self.regions)
        if self.down.get(region) != "wipe" and self.may_lose_disk(region):
            self.command(f"regions/{region}/wipe")
            self.down[region] = "wipe"
            self.note_lost_disk(region)

    def recover(self):
        """Brings all Regions back, and checks that healing the links then changes no exact count."""
        for region in sorted(self.down):
            self.bring_back(region)
        self.settle()
        cut, predictable, truth = bool(self.cuts), self.predictable, self.truth()
        before = self.check()["figures"]["missing"] if cut or not predictable else None
        self.heal(self.cuts)
        self.converge()
        after = self.check(converged=True)["figures"]["missing"]
        # A replica that was being filled or resumed may bring back a write that no serving Region had.
        returned = not predictable and set(truth[2]) - set(self.truth()[2])
        if cut and before is not None and not returned:
            self.tally.update(healings=1)
            assert before == after, f"healing the links changed `missing` from {before} to {after}"

    def set_clock(self, region):
        self.command(f"regions/{region}/clock", offset_ms=self.offsets[region] + self.shift)

    def move_one_clock(self):
        region = self.draw.choice(self.regions)
        if region not in self.down:
            self.offsets[region] = self.draw.choice(OFFSETS_MS)
            self.set_clock(region)

    def move_all_clocks(self):
        """Checks that moving all clocks by the same offset changes no count."""
        def counts():
            report = self.check()
            return [reported_range(report, name) for name in ("missing", "rpo_count", "lost_updates")]

        def move(shift):
            self.shift = shift
            for region in self.regions:
                self.set_clock(region)
            return counts()
        if self.down or not self.predictable:
            return
        old, new = self.shift, self.draw.choice([shift for shift in SHIFTS_MS if shift != self.shift])
        before, after = counts(), move(new)
        if before != after and any(least != most for least, most in before):
            before, after = move(old), move(new)  # late evidence, such as a ledger's row, may have narrowed a range
        self.tally.update(shifts=1)
        assert before == after, f"moving all clocks changed missing, lost and overwritten from {before} to {after}"

    def change_replicas(self):
        """Adds or removes a replica. A replica that leaves behind a cut may take its writes with it."""
        table, region = self.draw.choice(self.tables), self.draw.choice(self.regions)
        others = [member for member in table.members if member != region]
        if table.strong or not others or self.down or not self.predictable:
            return
        home, leaves = self.draw.choice(others), region in table.members
        behind_cut = leaves and self.draw.random() < 0.25  # this costs the 3 s of leave-timeout-ms
        self.heal(self.cuts & {(home, region)} if behind_cut else self.cuts)
        self.settle()
        if behind_cut:
            self.cut([(region, other) for other in others])
            self.write(table, region)
        self.steps.append(f"{home} {'removes' if leaves else 'adds'} the replica of {table.name} in {region}")
        try:
            self.cluster.client(home).call("UpdateTable", TableName=table.name, ReplicaUpdates=[
                {"Delete" if leaves else "Create": {"RegionName": region}}])
        except ApiError as refusal:
            self.steps[-1] += f": {refusal}"
            return
        if leaves:
            wait_until("the replica is gone",
                       lambda: table.name not in self.cluster.client(region).call("ListTables")["TableNames"])
            del table.last_seen[region]
        table.members = others if leaves else others + [region]
        for write in table.last_seen[home].values():
            table.forget_tombstone(write)
        self.predictable = False
        self.recover()

    def save_baseline(self):
        self.converge()
        self.command("baseline")
        self.baseline = copy.deepcopy(self.tables)

    def reset(self):
        self.command("reset")
        self.forget_faults()
        self.tables = copy.deepcopy(self.baseline)
        for table in self.tables:
            table.begin_span(of_baseline=True)
        self.converge()

    def restart_up(self):
        if not self.predictable or "pause" in self.down.values():
            self.recover()  # the record must know what each disk holds
        self.steps.append("stop `up`")
        self.cluster.stop()
        for table in self.tables:
            table.begin_span()
        region = self.draw.choice(self.regions)
        if self.draw.random() < 0.5 and region not in self.wiped and self.may_lose_disk(region):
            self.steps.append(f"remove the folder of {region}")
            self.cluster.lose_disk(region)
            self.note_lost_disk(region)
        self.steps.append("start `up`")
        self.cluster = Cluster(self.regions, data=self.cluster.data, options=self.options).start()
        self.forget_faults()
        self.save_baseline()
        self.check(converged=True)

    def play(self):
        self.cluster.start()
        members = self.draw.sample(self.regions, self.draw.choice((2, len(self.regions), len(self.regions))))
        self.tables.append(TableRecord(self.cluster.make_global("orders", members), members))
        if self.draw.random() < 0.25:
            self.tables.append(TableRecord(self.cluster.make_global("local", members[:1]), members[:1]))
        if self.draw.random() < 0.25 and len(self.regions) == 3:
            self.tables.append(TableRecord(self.cluster.make_strong("strong"), self.regions, strong=True))
        self.steps += [f"table {table.name} in {', '.join(table.members)}" for table in self.tables]
        self.save_baseline()
        weights = {self.write: 90, self.check: 10, self.cut: 14, self.heal_one: 2, self.stop_region: 3, self.crash: 1,
                   self.wipe: 3, self.bring_one_back: 9, self.recover: 3, self.move_one_clock: 2,
                   self.move_all_clocks: 3, self.change_replicas: 3, self.reset: 1,
                   self.restart_up: 5 * ("restarts" in self.complications)}
        steps = self.draw.choices(list(weights), list(weights.values()), k=STEPS)
        hasty = (self.check, self.cut, self.stop_region, self.crash, self.wipe) if self.lags else ()
        for number, (step, following) in enumerate(itertools.zip_longest(steps, steps[1:])):
            self.draw.seed(f"{self.seed} {number}")  # a step that timing has changed does not shift the later draws
            step()
            if step != self.write or following not in hasty:
                self.settle()
            if not any(table.members for table in self.tables):  # nothing is left to write to
                self.check()
                self.recover()
                if not any(table.members for table in self.baseline):
                    break
                self.reset()
        self.check()
        self.recover()
        self.cluster.stop()


def play_seed(seed, verbose, lag):
    """Runs one seed, and gives its trial and whether it failed."""
    with tempfile.TemporaryDirectory(prefix="tidemark-truth-") as data, tempfile.NamedTemporaryFile("w") as config:
        print(json.dumps({"links": {"default": {"lag": lag}}}), file=config, flush=True)
        trial, failure = Trial(seed, data, lag and config.name), ""
        try:
            trial.play()
        except Exception:
            failure = (f"The last report:\n{trial.report.get('text')}\naccounting: {trial.report.get('accounting')}\n"
                       f"{traceback.format_exc()}Replay: TIDEMARK_BUILD={BUILD} {__file__} --seed {seed} --verbose"
                       f"{' --lag ' + lag if lag else ''}\n")
        finally:
            trial.cluster.stop(check=False)
            del trial.cluster  # closes its clients, as the trial is kept for the summary
    steps = "".join(f"  {step}\n" for step in trial.steps) if failure or verbose else ""
    print(f"seed {seed} ({', '.join(trial.complications) or 'plain'}): {'FAILED' if failure else 'ok'}\n"
          f"{steps}{failure}", end="", flush=True)
    return trial, bool(failure)


def summarize(name, trials):
    tally = sum((trial.tally for trial in trials), collections.Counter())
    doubts = sum((trial.doubts for trial in trials), collections.Counter())
    print(f"{len(trials)} {name} seeds: {tally['unknown']} of {tally['reports']} reports were unknown "
          f"({tally['unknown'] / max(1, tally['reports']):.1%}), with the notes {dict(doubts.most_common())}.\n"
          f"  The truth was exact for {tally['exact']} reports, and above 0 for {tally['losses']}. "
          f"The laws held for {tally['healings']} healings and {tally['shifts']} moves of all clocks.\n"
          f"  After healing, {tally['needless']} of the {tally['harmless']} reports without a loss were unknown.")


def too_many_unknown(trials):
    """One doubt can last for all reports of a seed, so a small sample is judged without its worst seeds."""
    tallies = sorted((trial.tally for trial in trials), key=lambda tally: -tally["unknown"])
    if len(tallies) < SEEDS_FOR_STRICT_SHARE:
        tallies = tallies[2 + len(tallies) // 8:]
    return sum(tally["unknown"] for tally in tallies) > UNKNOWN_SHARE_MAX * sum(tally["reports"] for tally in tallies)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seed", type=int, help="the first seed (1)")
    parser.add_argument("--seeds", type=int, help="how many seeds to run (6, or 1 with --seed)")
    parser.add_argument("--at-once", type=int, default=1, help="how many clusters run side by side")
    parser.add_argument("--plain", action="store_true", help="run only plain seeds")
    parser.add_argument("--lag", help="the replication lag of all links, such as 60ms")
    parser.add_argument("--verbose", action="store_true", help="print the steps of passing seeds too")
    options = parser.parse_args()
    first, count = (1, 6) if options.seed is None else (options.seed, 1)
    seeds = itertools.count(first + first % 2, 2) if options.plain else itertools.count(first)
    chosen = list(itertools.islice(seeds, options.seeds or count))
    chosen = share.seeds(chosen) if options.seeds else chosen
    with concurrent.futures.ThreadPoolExecutor(options.at_once) as pool:
        results = list(pool.map(lambda seed: play_seed(seed, options.verbose, options.lag), chosen))
    plain = [trial for trial, _ in results if trial.plain]
    summarize("plain", plain)
    summarize("other", [trial for trial, _ in results if not trial.plain])
    failures = [failed for _, failed in results] + [too_many_unknown(plain)]
    if failures[-1]:
        print(f"FAILED: over {UNKNOWN_SHARE_MAX:.0%} of the plain seeds' reports were unknown")
    print(f"{TEST_NAME}: {failures.count(False)} passed, {failures.count(True)} failed, 0 skipped")
    sys.exit(any(failures))


if __name__ == "__main__":
    main()
