#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The lost-write ledger outlives any one Region, and tells which lost writes are missing.

Each write adds 1 to a counter and its own name to a set, so the items tell which writes they lack."""

import json
import subprocess
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from lib.cluster import EUROPE, JAPAN, REGIONS, USA, Cluster, Unknown, item, main, wait_until
from lib.ledger_writes import KEYS, TABLE, WITNESS, LedgerWrites, losers


class Ledger(LedgerWrites, unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster(witnesses=[WITNESS]))
        self.cluster.make_global(TABLE, REGIONS)
        self.acknowledged = set()

    def missing(self):
        return self.cluster.command("conflicts", "--missing", "--json")

    def test_items_with_nul_are_listed(self):
        self.cluster.cut_both(USA, EUROPE)
        for region in USA, EUROPE:
            self.cluster.client(region).call("PutItem", TableName=TABLE,
                                             Item={"pk": {"S": "a\0"}, 'b\0\\u0000"': {"S": "c\0"}})
        self.cluster.heal_both(USA, EUROPE)
        rows = wait_until("the conflict is listed", self.missing)
        self.assertEqual(rows[0]["loser"]["item"], {"pk": {"S": "a\0"}, 'b\ufffd\\u0000"': {"S": "c\0"}})

    def test_losses_that_one_region_noticed_outlive_each_region(self):
        gone = self.hide_losses_from_all_but_europe()
        for region in (EUROPE, USA, JAPAN):
            self.cluster.command("region", "kill", region)
            self.assertEqual(losers(self.cluster.conflicts()), gone)
            self.assertEqual(losers(self.missing()), gone)
            self.cluster.command("region", "wipe", region)
            self.cluster.command("region", "restart", region)
            self.wait_copied()
            self.cluster.wait_converged(TABLE)
            rows = self.rows_in(region)
            self.assertEqual(losers(rows), gone)
            self.assertEqual({(row["detected_in"], row["id"]) for row in rows},
                             {(EUROPE, self.ask(region, "status")["tables"][0]["id"])})
        self.assertEqual({r["name"]: r["conflicts"] for r in self.cluster.status()["regions"]},
                         {USA: 0, EUROPE: 40, JAPAN: 0, WITNESS: 0})
        self.assertEqual(self.ask(WITNESS, "status")["ledger"]["rows"], 0)

    def test_missing_are_the_writes_that_the_items_lack(self):
        self.cluster.command("region", "isolate", JAPAN)
        for turn in range(4):
            self.write(USA, f"us{turn}")
            self.write(JAPAN, f"ap{turn}")
        self.cluster.command("region", "rejoin", JAPAN)
        for source in (USA, JAPAN):
            for target in set(REGIONS) - {source}:
                self.wait_shipped(source, target)
        self.write(EUROPE, "afterwards", KEYS[:10])
        gone, rows = self.gone(EUROPE), self.cluster.conflicts()
        self.assertEqual((len(gone), len(rows)), (160, 280))
        self.assertEqual(losers(row for row in rows if row["missing"]), gone)
        self.assertEqual(self.cluster.command("conflicts", "--missing").count("noticed in"), 160)
        self.wait_copied()
        self.cluster.command("region", "kill", JAPAN)  # it alone noticed 120 of them
        self.assertEqual(losers(self.cluster.conflicts()), losers(rows))
        self.assertEqual(losers(self.missing()), gone)

    def test_an_overtaken_write_is_listed_only_if_it_is_missing(self):
        self.cluster.client(USA).put(TABLE, pk=KEYS[0], padding="x" * 400000)
        self.cluster.wait_converged(TABLE)
        self.cluster.cut(USA, JAPAN)
        self.cluster.cut(EUROPE, JAPAN)
        self.write(USA, "a", KEYS[:2])
        self.wait_shipped(USA, EUROPE)
        self.write(EUROPE, "b", KEYS[:2])
        self.wait_shipped(EUROPE, USA)
        self.write(JAPAN, "c", KEYS[:1])
        self.wait_shipped(JAPAN, EUROPE)
        self.wait_shipped(JAPAN, USA)
        self.write(USA, "d", KEYS[:1])
        self.wait_shipped(USA, EUROPE)
        self.write(EUROPE, "e", KEYS[:1])
        for source in EUROPE, USA:
            self.cluster.heal(source, JAPAN)
            self.wait_shipped(source, JAPAN)
        self.assertEqual(len(self.ask(JAPAN, "conflicts?kind=overtaken")["conflicts"]), 3)
        self.assertEqual(self.gone(JAPAN), [(KEYS[0], "a"), (KEYS[0], "b")])
        self.assertEqual(losers(self.cluster.conflicts()), self.gone(JAPAN))

    def test_a_loser_whose_winner_went_down_is_not_missing(self):
        self.cluster.command("wait", "converged")
        self.assertEqual(self.cluster.command("conflicts", "--missing"), "no write is missing because of a conflict\n")
        self.cluster.command("status", "--missing", status=2)
        self.cluster.command("region", "kill", WITNESS)
        self.assertRegex(self.cluster.command("conflicts"), "^no write has been overwritten")
        self.cluster.client(USA).call("UpdateTable", TableName=TABLE,
                                      ReplicaUpdates=[{"Delete": {"RegionName": JAPAN}}])
        wait_until("the replica is gone", lambda: not self.ask(JAPAN, "status")["tables"])
        self.cluster.cut_both(USA, EUROPE)
        self.write(USA, "us", ["k"])
        self.write(EUROPE, "eu", ["k"])
        self.cluster.heal(USA, EUROPE)
        wait_until("the row has gone round the cut", lambda: self.rows_in(USA))
        self.assertEqual(losers(self.missing()), [("k", "us")])
        self.cluster.command("region", "kill", EUROPE)
        self.assertEqual([row["missing"] for row in self.cluster.conflicts()], [False])
        self.assertRegex(self.cluster.command("conflicts", "--table", "other"),
                         rf"^no overwritten write to other is in the ledger; {EUROPE} has not answered since "
                         r"\d\d:\d\d:\d\d and may know of more\n$")
        for form in [], ["--json"]:
            done = subprocess.run([self.cluster.program, "conflicts", *form, "--control", self.cluster.control],
                                  text=True, capture_output=True, check=True)
            self.assertIn(EUROPE, done.stderr)


class WhatTheLedgerLacks(unittest.TestCase):
    def start(self, *options, regions=(USA, EUROPE)):
        self.cluster = self.enterContext(Cluster(regions, options=options))
        self.cluster.make_global(TABLE, (USA, EUROPE))

    def write_on_both_sides_of_a_cut(self, key, regions=(USA, EUROPE)):
        self.cluster.cut_both(USA, EUROPE)
        for region in regions:
            self.cluster.client(region, through_door=True).put(TABLE, pk=key, writer=region)
            time.sleep(0.002)  # the later write wins

    def test_a_conflict_is_told_before_the_regions_know_of_it(self):
        self.start()
        self.write_on_both_sides_of_a_cut("a")
        self.assertRegex(self.cluster.command("conflicts"), (
            r"^no overwritten write is in the ledger\n"
            r'overwritten according to the journal only: 1 acknowledged write\n.*"a".*\n'
            r"1 marked overwritten: .* reaches us-east-1\nsome writes have not reached all Regions"))
        self.cluster.heal_both(USA, EUROPE)
        self.cluster.command("wait", "converged")
        self.assertRegex(self.cluster.command("conflicts"), r"^.* noticed in .*\n  kept .*\n  overwritten .*\n$")
        self.write_on_both_sides_of_a_cut("b")
        self.assertRegex(self.cluster.command("conflicts"), r'\n  overwritten .*\n.* only: 1 acknowledged write\n.*"b"')

    def test_rows_that_outlive_their_writes_have_the_reason_of_the_report(self):
        self.start(regions=REGIONS)  # the third has no replica, so it gets the rows without the writes
        self.write_on_both_sides_of_a_cut("a")
        self.write_on_both_sides_of_a_cut("b", (EUROPE, USA))
        self.cluster.heal(EUROPE, USA)
        wait_until("the rows have left", lambda: 2 == len(json.loads(
            self.cluster.client(JAPAN).http("GET", "/tidemark/conflicts")[2])["conflicts"]))
        self.assertEqual([row["loser"]["why"] for row in self.cluster.conflicts()], 2 * ["overwritten"])
        for verb, why in ("kill", "region_down"), ("wipe", "lost_with_disk"):
            self.cluster.command("region", verb, USA)
            figures, text = self.cluster.command("report", "--json")["figures"], self.cluster.command("conflicts")
            self.assertEqual((figures["rpo_count"], figures["lost_updates"]), (2, 0))
            self.assertEqual([line.split()[-1] for line in text.splitlines()[::3]], [why, why], text)
            self.assertEqual({row["key"]["pk"]["S"]: (row["winner"].get("why"), row["loser"].get("why"))
                              for row in self.cluster.conflicts()}, {"a": (None, why), "b": (why, None)})
            self.assertIn(why, self.cluster.command("conflicts", "--missing"))

    def test_without_a_journal_a_cut_is_told(self):
        self.start("--journal", "off")
        self.write_on_both_sides_of_a_cut("a")
        self.assertRegex(self.cluster.command("conflicts"),
                         "^no overwritten write is in the ledger\nsome writes have not reached all Regions.*\n$")
        done = subprocess.run([self.cluster.program, "conflicts", "--json", "--control", self.cluster.control],
                              text=True, capture_output=True, check=True)
        self.assertEqual(done.stdout, "[]\n")
        self.assertIn("some writes have not reached all Regions", done.stderr)

    def test_a_batch_that_meets_a_transaction_is_not_throttled(self):
        self.start()
        self.cluster.command("transaction", "hold", USA, "2000")
        door, put = self.cluster.client(USA, through_door=True), {"PutRequest": {"Item": item(pk="a")}}
        with ThreadPoolExecutor() as pool:
            pool.submit(self.cluster.client(USA, through_door=True, timeout=30).call, "TransactWriteItems",
                        TransactItems=[{"Put": {"TableName": TABLE, "Item": item(pk="a")}}])
            wait_until("it meets it",
                       lambda: door.call("BatchWriteItem", RequestItems={TABLE: [put]})["UnprocessedItems"])
        self.assertEqual(self.cluster.command("report", "--json")["figures"]["error_rate"], 0)

    def test_a_late_request_is_told(self):
        self.start()
        self.cluster.command("transaction", "hold", USA, "3000")
        impatient = self.cluster.client(USA, through_door=True, timeout=0.2)
        self.assertRaises(Unknown, impatient.call, "TransactWriteItems",
                          TransactItems=[{"Put": {"TableName": TABLE, "Item": item(pk="a", state="paid")}}])
        self.cluster.client(EUROPE, through_door=True).put(TABLE, pk="a", state="shipped")
        wait_until("it is carried out", lambda: self.cluster.client(EUROPE).get(TABLE, pk="a")["state"]["S"] == "paid")
        self.assertRegex(self.cluster.command("conflicts"),
                         r'(?s)^no overwritten write is in the ledger\n.*"a".*marked overwritten: .* late request')


if __name__ == "__main__":
    main()
