#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The figures and thresholds of each table, against the program's own record."""

import json
import os
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path
from unittest.mock import ANY

from lib import notes
from lib.cluster import DEADLINE, EUROPE, ROOT, TIDEMARK, USA, ApiError, Cluster, Unknown, main, wait_until

PASS, WRONG, UNKNOWN, SLOW = 0, 1, 3, 4


def rows_of(report):
    return {row["table"]: row for row in report["by_table"]}


def results_of(report):
    return [(row["table"], row["result"]) for row in report["by_table"]]


class Rehearsal(unittest.TestCase):
    """orders loses two writes. payments is strong. carts has a conflict, and is left alone then."""

    @classmethod
    def put(cls, region, table, key):
        """Returns the times before and after the call."""
        began = time.monotonic()
        cls.cluster.client(region, through_door=True).put(table, pk=key)
        return began, time.monotonic()

    @classmethod
    def fail_over(cls, table):
        cls().assertRaises((Unknown, ApiError), cls.put, USA, table, "retried")
        wait_until("the write succeeds", lambda: cls.put(EUROPE, table, "retried"))

    @classmethod
    def setUpClass(cls):
        cluster = cls.cluster = cls.enterClassContext(Cluster())
        cluster.make_strong("payments")
        for table in "orders", "carts":
            cluster.make_global(table, (USA, EUROPE))
        for table in "payments", "orders":
            cls.put(USA, table, "a")
        cluster.command("wait", "converged")
        cluster.cut_both(USA, EUROPE)
        for region in USA, EUROPE:
            cls.put(region, "carts", "a")
        cluster.heal_both(USA, EUROPE)
        cluster.command("wait", "converged")
        cluster.cut(USA, EUROPE)
        sent, answered = cls.put(USA, "orders", "b")
        cls.put(USA, "orders", "c")
        before = time.monotonic()
        cluster.command("region", "wipe", USA)
        cls.age = before - answered, time.monotonic() - sent
        for table in "orders", "payments":
            cls.fail_over(table)

    def report(self, status, *options):
        report = self.cluster.command("report", "--json", *options, status=status)
        notes.check_explained(report)
        return report

    def test_the_rows_match_the_record(self):
        report = self.report(PASS)
        self.assertEqual([(row["table"], row["consistency"], row["writes"], row["figures"]["rpo_count"],
                           row["figures"]["lost_updates"], row["result"]) for row in report["by_table"]],
                         [("orders", "eventual", 4, 2, 0, None), ("carts", "eventual", 2, 0, 1, None),
                          ("payments", "strong", 2, 0, 0, None)])
        rows = rows_of(report)
        self.assertTrue(self.age[0] - 0.05 <= rows["orders"]["figures"]["rpo_seconds"] <= self.age[1])
        self.assertEqual([row["figures"]["failed_over"] for row in rows.values()], [True, None, True])
        for row in rows.values():
            notes.one(report, "table_row", table=row["table"], lost=row["cells"][2])

    def test_a_threshold_for_all_blames_the_right_table(self):
        self.assertEqual(results_of(self.report(WRONG, "--rpo", "1 write")),
                         [("orders", "wrong"), ("carts", "pass"), ("payments", "pass")])
        self.assertEqual(results_of(self.report(WRONG, "--missing", "2")),
                         [("orders", "wrong"), ("carts", "wrong"), ("payments", "pass")])

    def test_one_table_has_the_figures_of_its_row(self):
        for table, row in rows_of(self.report(PASS)).items():
            alone = self.report(PASS, "--table", table)
            self.assertEqual({key: alone["figures"][key] for key in row["figures"]}, row["figures"])
            self.assertEqual(alone["by_table"], [{**row, "readings": ANY}])  # their advice is the report's
        self.report(PASS, "--table", "payments", "--missing", "0")
        self.report(WRONG, "--table", "orders", "--missing", "1")
        self.cluster.command("report", "--table", "typo", status=2)

    def test_rpo_takes_a_time(self):
        self.assertEqual(notes.limit(self.report(PASS, "--rpo", "1h"), "rpo_seconds")["label"], "--rpo 1h")
        notes.limit(self.report(WRONG, "--rpo", "0s"), "rpo_seconds")
        notes.limit(self.report(WRONG, "--rpo", "0"), "rpo_count")

    def test_the_helpers(self):
        answer = json.dumps(self.report(PASS))
        python = ("import json, sys, tidemark; r = tidemark.Report(json.load(sys.stdin)); t = r.table(sys.argv[1]);"
                  "print(json.dumps([t.rpo_count, t.missing, t.rpo_seconds,"
                  "t.at_risk_count, t.at_risk_seconds]))")
        node = (f"const r = new (require('{ROOT}/chaos/clients/node/lib/report.js').Report)("
                "JSON.parse(fs.readFileSync(0))), t = r.table(process.argv[1]);"
                "console.log(JSON.stringify([t.rpoCount, t.missing, t.rpoSeconds,"
                "t.atRiskCount, t.atRiskSeconds]))")
        for command in [sys.executable, "-Bc", python], ["node", "-e", node]:
            done = {table: subprocess.run([*command, table], input=answer, text=True, capture_output=True, check=False,
                                          cwd=f"{ROOT}/chaos/clients/python")
                    for table in ("orders", "payments", "typo")}
            for table in "orders", "payments":
                figures = rows_of(json.loads(answer))[table]["figures"]
                self.assertEqual(json.loads(done[table].stdout or "0"), [
                    figures[key] for key in ("rpo_count", "missing", "rpo_seconds", "at_risk_count",
                                             "at_risk_seconds")], done[table].stderr)
            self.assertIn(" typo", done["typo"].stderr)


class Doubts(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster((USA, EUROPE)))
        for table in "orders", "health":
            self.cluster.make_global(table)
        self.usa, self.europe = (self.cluster.client(region, through_door=True) for region in (USA, EUROPE))
        self.usa.put("orders", pk="a")

    def test_a_gap_stays_with_its_table(self):
        self.cluster.cut(USA, EUROPE)
        self.cluster.client(USA).put("health", pk="a")
        self.assertEqual(results_of(self.cluster.command("report", "--json", "--missing", "0", status=UNKNOWN)),
                         [("health", "unknown"), ("orders", "pass")])


PROGRAM = f"""
import os, subprocess
from lib.cluster import TIDEMARK, Client
usa, europe = (Client(name, int(os.environ["TIDEMARK_ENDPOINT"].rpartition(":")[2])) for name in {(USA, EUROPE)})
usa.put("orders", pk="a")
subprocess.run([TIDEMARK, "link", "cut", "{USA}", "{EUROPE}", "--both"], check=True)
for client in usa, europe:
    client.put("carts", pk="a")
subprocess.run([TIDEMARK, "link", "heal", "{USA}", "{EUROPE}", "--both"], check=True)
"""


class Scenarios(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="tidemark-by-table-")))
        (self.folder / "tables.json").write_text(json.dumps({"Resources": {name: {
            "Type": "AWS::DynamoDB::GlobalTable", "Properties": {
                "TableName": name, "BillingMode": "PAY_PER_REQUEST", "Replicas": [{"Region": USA}, {"Region": EUROPE}],
                "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
                "AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}],
                "StreamSpecification": {"StreamViewType": "NEW_AND_OLD_IMAGES"}}} for name in ("orders", "carts")}}))

    def write(self, name, workload=None, **expect):
        (self.folder / name).write_text(json.dumps({
            "name": "s", "cluster": {"regions": [USA, EUROPE], "durability": "os",
                                     **({} if workload else {"tables": ["tables.json"]})},
            "workload": workload or {"exec": [sys.executable, "program.py"]},
            "phases": [{"name": "load", "for": "60s"}], "expect": expect}))

    def tidemark(self, status, *words):
        done = subprocess.run([TIDEMARK, *words], cwd=self.folder, text=True, capture_output=True, timeout=3 * DEADLINE,
                              env={**os.environ, "PYTHONPATH": f"{ROOT}/tests/live",
                                   "TIDEMARK_BUILD": os.path.dirname(TIDEMARK)}, check=False)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def test_an_expectation_names_a_table(self):
        (self.folder / "program.py").write_text(PROGRAM)
        self.write("s.json", missing={"orders": 0}, region_recovery="<=1h", rto="<=2h")
        self.assertIn("region_recovery <=2h", self.tidemark(PASS, "chaos", "run", "s.json", "--out", "out"))
        report = notes.of_run(self.folder / "out")
        self.assertEqual(results_of(report), [("carts", None), ("orders", "pass")])
        notes.one(report, "unlimited", count=1)
        notes.one(report, "limit_kept", label="rto <=2h")
        self.assertIn("rto &lt;=2h", (self.folder / "out/junit.xml").read_text())
        self.assertEqual(report["figures"]["rto"], report["figures"]["region_recovery"])
        for status, limits in (WRONG, {"carts": 0}), (PASS, {"orders": 0, "carts": 1}), (UNKNOWN, {"typo": 0}):
            self.write("out/scenario.yaml", lost_updates=limits)
            self.tidemark(status, "chaos", "recheck", "out")

    def test_a_built_in_workload_has_no_tables_to_name(self):
        self.write("s.json", {"kind": "counter"}, rpo_count={"orders": 0})
        self.assertIn("expect.rpo_count.orders: ", self.tidemark(WRONG, "chaos", "check", "s.json"))

    def test_a_drill_judges_one_table(self):
        (self.folder / "up.json").write_text(json.dumps({"homes": {"orders": {"rules": [USA]}}}))
        expect = json.loads(self.tidemark(PASS, "drill", "--cluster", "up.json", "--lose", USA, "--for", "1s", "--rpo",
                                          "2s", "--judge", "orders", "--print", "--", "true"))["expect"]
        self.assertEqual(expect["stranded_seconds"], {"orders": "<=2s"})


if __name__ == "__main__":
    main()
