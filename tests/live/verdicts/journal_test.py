#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The journal of `tidemark chaos run`: it equals what a program noted by itself, and a program that wrote nothing
does not pass. `tidemark journal` lists that of a running cluster."""

import contextlib
import ctypes
import datetime
import gzip
import json
import os
import re
import subprocess
import time
import unittest

from lib import notes
from lib.cluster import PROGRAMS, REGIONS, ROOT, TIDEMARK, USA, Client, Cluster, Unknown, item, main, wait_until
from lib.program_run import Run
from lib.runs import HARNESS, PASS, UNKNOWN, WRONG

XXH3 = ctypes.CDLL("libxxhash.so.0").XXH3_64bits
XXH3.restype, XXH3.argtypes = ctypes.c_uint64, (ctypes.c_char_p, ctypes.c_size_t)


def items(row):
    """Those that a Region has told of."""
    return [each for each in all_items(row) if "effect" in each]


def all_items(row):
    return [each for table in row.get("tables", []) for each in table.get("items", [])]


class Ledger(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.ran = Run(cls.addClassCleanup, [f"{PROGRAMS}/ledger_program.py"], REGIONS)
        assert cls.ran.verdict[0] == PASS, cls.ran.verdict[1]
        with open(f"{cls.ran.folder}/ledger.json") as file:
            cls.ledger = json.load(file)
        cls.rows = [json.loads(line) for line in cls.ran.lines()[:-1]]
        by_try = {(int(row["call"], 16), row["attempt"]): row for row in cls.rows}
        cls.pairs = [(entry, by_try.pop((XXH3(entry["call"].encode(), len(entry["call"])), entry["attempt"])))
                     for entry in cls.ledger["tries"]]
        cls.named = {entry.get("name"): row for entry, row in cls.pairs}

    def effects(self, name):
        return self.named[name]["outcome"], [each["effect"] for each in items(self.named[name])]

    def test_each_try_is_one_row(self):
        self.assertEqual(len(self.rows), len(self.pairs))
        for entry, row in self.pairs:
            where = json.dumps([entry, row])[:2000]
            self.assertEqual((row["operation"], row.get("region", "sa-east-1")), (entry["operation"], entry["region"]))
            self.assertEqual("left_ns" in row, "status" not in entry, where)
            told = entry.get("status") == 200 or "ConditionalCheckFailed" in json.dumps(entry.get("answer"))
            if entry.get("name") == "throttled statements":  # the answer has status 200, and an error for each
                self.assertEqual((row["outcome"], row["error"]), ("not_done", "ThrottlingException"))
                continue
            self.assertEqual(row["outcome"] == "done", told, where)
            if "status" in entry:
                self.assertEqual((row["status"], row.get("error")), (entry["status"], entry["error"]), where)
            if told and re.fullmatch("(Get|Put|Update|Delete)Item", row["operation"]):
                (only,), body = items(row), json.loads(entry["body"])
                self.assertEqual(only.get("version", only.get("found")), entry["version"], where)
                self.assertEqual(only["key"], {"pk": body.get("Key", body.get("Item"))["pk"]})
                self.assertEqual(row["tables"][0]["id"], self.ledger["ids"][body["TableName"]])
            if row["outcome"] in ("unknown", "not_done") and not items(row):
                self.assertEqual((row["request"], row["request_bytes"]), (entry["body"][:65536], len(entry["body"])))
                if len(entry["body"]) > 65536:
                    self.assertEqual(json.loads(row["outline"]).keys(), json.loads(entry["body"]).keys())

    def test_outcomes_under_faults(self):
        for name in "unread", "given up", "crossed":
            self.assertEqual(self.effects(name), ("untold", ["put"]), name)
        self.assertEqual(self.effects("killed"), ("unknown", []))
        for name in "dead", "no table", "no key", "no region", "retried":
            self.assertEqual(self.effects(name), ("not_done", []), name)
        self.assertEqual((self.named["retried"]["attempt"], self.named["retried"]["status"]), (2, 500))

    def test_each_step_found_the_version_before_it(self):
        for table, mode in ("local", "regional"), ("global", "eventual"), ("strong", "strong"):
            put, update, condition, get, delete, gone = (
                items(self.named[f"{table} {step}"])[0] for step in "put update condition get delete gone".split())
            self.assertEqual((put.get("found"), put["bytes"], update["found"]), (None, 11, put["version"]))
            self.assertEqual((get["found"], delete["found"], delete["effect"]), (*[update["version"]] * 2, "delete"))
            self.assertEqual((condition["effect"], condition.get("found")),
                             ("check", None) if mode == "strong" else ("read", update["version"]))
            self.assertEqual(gone.get("found_deleted", False), mode == "eventual")
            shown = self.named[table + " get"]["tables"][0]
            self.assertEqual((shown["name"], shown["mode"], shown["consistent"]), (table, mode, True))

    def test_no_number_of_a_log_is_missing(self):
        places = {}
        for table in (table for row in self.rows for table in row.get("tables", []) if table.get("mode") != "strong"):
            for each in table.get("items", []):
                if USA in each.get("version", ""):
                    log = table["id"], each.get("partition"), each.get("epoch")
                    places.setdefault(log, []).append(int(each["version"].rpartition("-")[2]))
        self.assertGreaterEqual(len(places), 3)
        for numbers in places.values():
            self.assertEqual(sorted(numbers), list(range(1, len(numbers) + 1)))

    def test_batches_and_transactions(self):
        self.assertEqual(self.effects("batch"), ("done", ["put"] * 25))
        entry, row = next(pair for pair in self.pairs if pair[0].get("name") == "half")
        self.assertCountEqual([each["key"] for each in items(row) if each["effect"] == "none"],
                              [put["PutRequest"]["Item"] for put in entry["answer"]["UnprocessedItems"]["local"]])
        self.assertEqual(self.effects("transaction"), ("done", ["put", "put", "read"]))
        self.assertEqual(self.effects("repeated"), ("done", ["none"] * 3))
        self.assertEqual([each["found"] for each in items(self.named["cancelled"])],
                         [each.get("version") or each["found"] for each in items(self.named["transaction"])])
        odd = next(table for table in self.named["batch"]["tables"] if table["name"] == "odd")["items"][0]
        self.assertEqual(odd["key"], {"pk": {"S": "\"\0\n<é>"}, "sk": {"B": "AP8="}})
        for name in "transact get", "batch get":
            self.assertEqual(items(self.named[name])[0]["found"], odd["version"])
        for name in "create odd", "drop":
            self.assertEqual(self.named[name]["tables"][0]["id"], self.ledger["ids"]["odd"])

    def test_requests_that_no_region_served(self):
        for name, grade, key in (("dead", "bad", "dead"), ("killed", "bad", "killed"), ("retried", "bad", "retried"),
                                 ("no region", "neither", "x")):
            row = self.named[name]
            self.assertEqual((row["grade"], all_items(row)),
                             (grade, [{"key": {"pk": {"S": key}}, "action": "put", "digest": row["digest"]}]), name)
        self.assertEqual([(table["name"], table["from_request"]) for table in self.named["dead"]["tables"]],
                         [("global", True)])
        for name, table in ("no table", "nowhere"), ("no key", "local"):
            row = self.named[name]
            self.assertEqual((row["grade"], row["tables"][0]["name"], all_items(row)), ("neither", table, []))
        self.assertEqual([each["key"]["pk"]["S"] for each in all_items(self.named["dead get"])], ["a", "b"])
        half = self.named["half"]
        self.assertEqual({(each["effect"], each.get("grade", half["grade"])) for each in items(half)},
                         {("put", "good"), ("none", "bad")})

    def test_a_write_has_one_digest_in_every_batch(self):
        for kind in "writes", "statements":
            seen = [{each["key"]["pk"]["S"]: each["digest"] for each in all_items(self.named[f"{fate} {kind}"])}
                    for fate in ("dead", "throttled", "served", "changed")]
            dead, throttled, served, changed = seen
            self.assertEqual([len(each) for each in seen], [3, 3, 2, 2], kind)
            self.assertEqual(len(set(dead.values())), 3)
            self.assertEqual((throttled, served), (dead, {key: dead[key] for key in served}))
            self.assertEqual([changed[key] == served[key] for key in ("p1", "p2")], [False, True])
        unprocessed = {each["digest"] for each in items(self.named["half"]) if each["effect"] == "none"}
        self.assertEqual({each["digest"] for each in items(self.named["other half"])}, unprocessed)

    def test_samples(self):
        written = {json.dumps(each["key"]): each["version"] for row in self.rows for each in items(row)
                   if "version" in each}
        sample = items(self.named["scan"])
        self.assertEqual((self.named["scan"]["count"], len(sample)), (125, 100))
        for each in sample:
            self.assertEqual(each["found"], written[json.dumps(each["key"])])
        starts = [row["start_ns"] for row in self.rows if row["operation"] in ("Scan", "BatchGetItem") and items(row)]
        self.assertGreaterEqual(min(b - a for a, b in zip(starts, starts[1:])), 50_000_000)

    def test_the_command_lists_the_lines_of_the_run(self):
        self.assertEqual(self.ledger["listed"].encode().splitlines(keepends=True)[:-1], self.ran.lines()[:-1])
        listed, saved = json.loads(self.ledger["listed"].splitlines()[-1]), json.loads(self.ran.lines()[-1])
        del listed["began_ms"], saved["began_ns"]
        self.assertEqual(listed, saved)

    def test_recheck(self):
        self.assertEqual(self.ran.chaos("recheck", "out", "--out", "again"), self.ran.verdict)
        self.assertEqual(self.ran.lines("again"), self.ran.lines())
        promised = sum("version" in each for row in self.rows if row["outcome"] == "done" for each in items(row))
        perhaps = sum("version" in each for row in self.rows if row.get("maybe_read") for each in items(row))
        self.assertEqual(self.ran.expecting([f">={promised}", f"<={promised + perhaps}"])[0], PASS)
        self.assertEqual(self.ran.expecting(f">{promised + perhaps}")[0], WRONG)
        lines, path = self.ran.lines(), f"{self.ran.folder}/again/journal.ndjson.gz"
        for changed, said in ((lines[:-1], "not whole"), (lines[1:], "not whole"),
                              ([lines[0].replace(b'"done"', b'"fine"')], "journal.ndjson.gz:1: outcome: ")):
            with gzip.open(path, "wb") as file:
                file.writelines(changed)
            code, verdict = self.ran.chaos("recheck", "again")
            self.assertEqual((code, said in verdict), (HARNESS, True), verdict)
        os.remove(path)
        self.assertEqual(self.ran.chaos("recheck", "again", "--out", "bare")[0], UNKNOWN)
        notes.one(self.ran.report("bare"), "no_journal")

    def test_the_manual_names_each_member(self):
        with open(f"{ROOT}/docs/reference/journal.md", encoding="utf-8") as file:
            known = set(re.findall(r"`(\w+)`", file.read()))
        used = {name for row in self.rows for part in (row, *row.get("tables", []), *all_items(row))
                for name in part}
        self.assertEqual(used - known, set())


class NothingWritten(unittest.TestCase):
    def unknown(self, lines, doubt, **more):
        """The run, and its note of that code."""
        start = ["from lib.cluster import *", "port = lambda text: int(text.rpartition(':')[2])",
                 "door = Client(USA, port(os.environ['AWS_ENDPOINT_URL_DYNAMODB']))"]
        run = Run(self.addCleanup, ["-c", "; ".join(start + lines)], **more)
        self.assertEqual(run.verdict[0], UNKNOWN, run.verdict)
        self.assertRegex(run.verdict[1], "^own: unknown: [ -~\n]+$")
        self.assertEqual(run.chaos("recheck", "out"), run.verdict)
        return run, notes.one(run.report(), doubt)

    def test_every_call_is_refused(self):
        run, note = self.unknown(
            ["door.raw('DescribeTable', {'TableName': 'orders'})",
             "door.raw('CreateTable', {'TableName': 'or' + chr(27) + 'ders'})",
             "[door.raw('PutItem', {'TableName': 'orders', 'Item': item(pk=n)}) for n in 'abc']"], "all_refused")
        self.assertEqual((note["requests"], note["good"]), (5, 0))
        self.assertRegex(note["first"], "^CreateTable, ValidationException: ")
        for writes in 0, ">=3":
            code, verdict = run.expecting(writes)
            self.assertEqual(code, UNKNOWN, verdict)
            self.assertIn(note["text"], " ".join(verdict.split()))

    def test_no_request(self):
        self.unknown([], "no_request")

    def test_writes_at_a_regions_own_port(self):
        _, note = self.unknown(["status = json.loads(subprocess.check_output([TIDEMARK, 'status', '--json']))",
                                "direct = Client(USA, port(status['regions'][0]['address']))",
                                "direct.create('orders')", "[direct.put('orders', pk=str(n)) for n in range(200)]"],
                               "all_direct")
        self.assertEqual(note["count"], 200)

    def test_a_program_that_only_reads(self):
        run, note = self.unknown(["door.call('ListTables')"], "only_reads")
        self.assertEqual((note["requests"], note["run"]), (1, True))
        self.assertEqual(run.expecting(0)[0], PASS)

    def test_a_full_journal(self):
        run, note = self.unknown(["door.create('orders')", "[door.put('orders', pk='x' * 2000) for n in range(50)]"],
                                 "journal_gap", budgets={"journal": "64KiB"}, expect={"writes": "<=40"})
        *rows, gap, _ = map(json.loads, run.lines())
        self.assertEqual(note["count"], gap["requests"])
        self.assertEqual((gap["why"], gap["requests"] + sum(bool(items(row)) for row in rows)), ("full", 50))


class Command(unittest.TestCase):
    maxDiff = None

    def start(self, *options):
        self.cluster = Cluster((USA,), options=options).start()
        self.addCleanup(self.cluster.stop)
        self.door, self.control = Client(USA, self.cluster.front), Client(None, self.cluster.control_port)
        self.door.create("orders")

    def lines(self, *options):
        *lines, self.end = map(json.loads, subprocess.check_output(
            [TIDEMARK, "journal", "--json", "--control", self.cluster.control, *options]).splitlines())
        self.assertEqual((self.end["type"], self.end["lines"]), ("end", len(lines)))
        return lines

    def rows(self, *options):
        return [re.split("  +", row) for row in self.cluster.command("journal", *options).splitlines()]

    def ask(self, query, status=200):
        came, _, content = self.control.http("GET", "/v1/journal?" + query)
        self.assertEqual(came, status, content)
        return json.loads(content)

    def put(self, key, headers=None, door=None, **more):
        with contextlib.suppress(Unknown):
            (door or self.door).raw("PutItem", {"TableName": "orders", "Item": item(pk=key, **more)}, headers)

    def test_the_table_and_its_filters(self):
        self.start()
        before = time.time()
        self.put("a\x1b[2J\n\u202e", {"x-tidemark-unit": "order-1"})
        after = time.time()
        self.put("b", {"traceparent": f"00-{'ab' * 16}-{'cd' * 8}-01"})
        self.door.raw("GetItem", {"TableName": "absent", "Key": item(pk="c")})
        self.cluster.command("api", "throttle", USA, "--table", "orders", "--key", "hot",
                             "--reason", "TableWriteKeyRangeThroughputExceeded")
        self.door.raw("BatchWriteItem", {"RequestItems": {"orders": [
            {"PutRequest": {"Item": item(pk=key)}} for key in ("cold", "hot")]}})
        self.cluster.command("region", "pause", USA)
        self.put("hung", door=Client(USA, self.cluster.front, timeout=0.1))
        wait_until("it is listed", lambda: self.rows("--bad")[-1][6] == "bad: no answer yet")
        self.cluster.command("region", "kill", USA)
        self.put("dead")
        heading, *rows = self.rows()
        self.assertEqual(heading, ["START", "TOOK", "REGION", "OPERATION", "TABLE", "KEY", "RESULT", "UNIT OR TRACE"])
        self.assertEqual([row[2:] for row in rows[-6:]], [
            [USA, "PutItem", "orders", '{"pk":{"S":"a\\u001B[2J\\n\ufffd"}}', "ok", "order-1"],
            [USA, "PutItem", "orders", '{"pk":{"S":"b"}}', "ok", "ab" * 16],
            [USA, "GetItem", "absent", "-", "ResourceNotFoundException", "-"],
            [USA, "BatchWriteItem", "orders", '{"pk":{"S":"hot"}} and 1 more', "partly bad: unprocessed", "-"],
            [USA, "PutItem", "orders", '{"pk":{"S":"hung"}}', "bad: no answer", "-"],
            [USA, "PutItem", "orders", '{"pk":{"S":"dead"}}', "bad: no answer", "-"]])
        self.assertEqual(self.rows("--bad")[1:], rows[-3:])
        lines = self.lines()
        start_ms = self.end["began_ms"] + lines[-6]["start_ns"] // 10**6
        self.assertEqual(round(datetime.datetime.fromisoformat(rows[-6][0]).timestamp() * 1000), start_ms)
        self.assertTrue(before * 1000 - 5 <= start_ms <= after * 1000 + 5, (before, start_ms, after))
        self.assertEqual((self.lines("--since", "1h"), self.lines("--since", "0s")), (lines, []))
        since_ms = self.end["began_ms"] + lines[-3]["end_ns"] // 10**6 + 50  # within the wait of "hung"
        self.assertEqual(list(map(json.loads, self.ask(f"since_ms={since_ms}")["lines"])), lines[-2:])
        self.ask("bad=yes", 400)
        self.cluster.command("journal", "--since", "yesterday", status=2)
        self.cluster.command("reset")
        self.assertEqual(self.lines(), [])

    def test_pages_and_gaps(self):
        self.start("--journal", "8MiB")
        self.cluster.command("region", "kill", USA)
        for n in range(200):
            self.put(str(n), filler="x" * 60000)
        gap, *lines = self.lines("--bad")
        self.assertEqual((gap["type"], gap["why"]), ("gap", "missing"))
        self.assertGreater(gap["requests"], 200 - len(lines))
        self.assertEqual([all_items(line)[0]["key"] for line in lines],
                         [item(pk=str(n)) for n in range(200 - len(lines), 200)])
        self.assertEqual(self.rows()[1], [f"(gap: the journal lacks {gap['requests']} requests here)"])
        self.assertEqual(self.lines("--since", "0s"), [])
        oldest, first, *_, last = (self.ask("") for _ in range(9))
        self.put("later")
        self.ask("cursor=" + oldest["next"], 410)
        second = self.ask("cursor=" + first["next"])
        self.assertEqual(list(map(json.loads, first["lines"] + second["lines"])), [gap, *lines])
        self.assertIsNone(second["next"])
        self.ask("cursor=" + first["next"], 410)
        self.cluster.command("reset")
        self.ask("cursor=" + last["next"], 410)

    def test_the_journal_is_off(self):
        self.start("--journal", "off")
        self.assertEqual(self.cluster.command("journal", status=3), "")
        self.assertIn("--journal off", self.ask("", 409)["error"])


if __name__ == "__main__":
    main()
