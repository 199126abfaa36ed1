#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The first screen of a page, `--title` and `--markdown`: of a running cluster, a run and a campaign."""

import json
import os
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from lib import notes
from lib.browser import MISSING, Browser
from lib.cluster import DEADLINE, EUROPE, REGIONS, ROOT, TIDEMARK, USA, ApiError, Cluster, Unknown, main

TITLE = "Q3 <img src=x> | [a](http://b.example) *c* @d 5% + é\n# e"
HEADING = r"## Q3 \<img src=x\> \| \[a\](http\://b\.example) \*c\* @<!-- -->d 5% + é"
PROGRAM = [sys.executable, "-B", f"{ROOT}/tests/live/programs/two_tables.py", "0.02", "5"]
SCENARIO = {"name": "loss", "workload": {"exec": PROGRAM},
            # The lag makes sure of a loss, and so of a chart, even if the failover time is unknown.
            "cluster": {"regions": REGIONS, "durability": "os", "links": {"default": {"lag": "300ms"}}},
            "phases": [{"name": "before", "until": {"writes": 20}},
                       {"name": "loss", "for": "2s", "faults": [{"at": "0s", "do": "disk.wipe", "region": USA}]},
                       {"name": "after", "do": "heal-all", "for": "10m"}],
            "expect": {"takeover": "<1ms"}}
SHOTS = os.environ.get("TIDEMARK_SHOTS")
STRAY = """
import os
from lib.cluster import EUROPE, Client
Client(EUROPE, int(os.environ["TIDEMARK_ENDPOINT"].rpartition(":")[2])).put("orders", id="a", card="secret")
"""
# The count and height of each bar, and the count and place of each value of the y axis.
SCALE = """
const all = (selector) => [...document.querySelectorAll(`#writes ${selector}`)];
return [all("rect:has(title)").map((bar) => [Number(bar.textContent.split(" ")[1]), bar.getBBox().height]),
  all(".level").map((level) => [Number(level.textContent), level.firstChild.getBBox().y])];
"""


@unittest.skipIf(MISSING, f"no browser to test with: {MISSING} is not installed")
class Overview(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.browser = cls.enterClassContext(Browser())

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="tidemark-overview-")))
        self.markdown = self.folder / "summary.md"
        self.options = ["--title", TITLE, "--markdown", str(self.markdown)]

    def tidemark(self, code, *words, **variables):
        done = subprocess.run([TIDEMARK, *words], cwd=self.folder, text=True, capture_output=True, timeout=3 * DEADLINE,
                              env={**os.environ, "PYTHONPATH": f"{ROOT}/tests/live", **variables})
        self.assertEqual(done.returncode, code, done)
        return done.stdout + done.stderr

    def texts(self, selector):
        return self.browser.run("return [...document.querySelectorAll(arguments[0])].map(e => e.textContent)", selector)

    def first_screen(self, page, verdict, charts=1):
        """Checks what all pages share with each other and with their Markdown. Returns the rows of the tables."""
        self.browser.show(1280, 800)
        self.browser.open(str(self.folder / page))
        self.assertEqual(self.texts("h1"), [TITLE])
        self.assertRegex(self.browser.text(".title p"), r"\d{4}-\d\d-\d\d")
        self.assertIn(verdict, self.browser.text(".verdict strong"))
        self.assertIn(USA, self.browser.text("#notes-timeline"))
        self.assertEqual(len(self.texts("header figure")), charts)
        bottom = self.browser.run("return document.querySelector('header figure').getBoundingClientRect().bottom")
        self.assertLessEqual(bottom, 800)
        cells = self.texts("#tables tbody tr > *")
        rows = [cells[i:i + 5] for i in range(0, len(cells), 5)]
        lines = self.markdown.read_text().splitlines()
        self.assertTrue(lines[0].startswith(HEADING), lines[0])
        self.assertIn(verdict, lines[4])
        self.assertEqual([line[2:-2].split(" | ") for line in lines if line.startswith("| ")][1:], rows)
        self.browser.show(688, media="print")  # A4 within its margins
        self.assertEqual(self.browser.run("return document.documentElement.scrollWidth"), 688)
        return rows

    def test_a_running_cluster_with_thirty_tables(self):
        with Cluster([USA, EUROPE]) as cluster:
            home, other = (cluster.client(region, through_door=True) for region in (USA, EUROPE))
            cluster.make_global("orders")
            for i in range(29):
                other.put(other.create(f"table-{i}"), pk="a")
            cluster.cut(USA, EUROPE)
            home.put("orders", pk="k" * 1000)
            cluster.command("region", "wipe", USA)
            self.assertRaises((ApiError, Unknown), home.put, "orders", pk="b")
            other.put("orders", pk="b")
            report = ["report", "--control", cluster.control, "--json", *self.options]
            for limit, code, verdict in (([], 0, "Measured only"), (["--rpo", "1 write"], 0, "Passed"),
                                         (["--rpo", "0"], 1, "Failed")):
                self.tidemark(code, *report, "--out", "page.html", *limit)
                rows = self.first_screen("page.html", verdict)
            answer = json.loads(self.tidemark(0, *report, GITHUB_STEP_SUMMARY="./summary.md"))
            self.assertEqual(self.markdown.read_text().count(HEADING), 2)
            self.assertCountEqual(os.listdir(self.folder), ["page.html", "summary.md"])
            self.assertIn("--markdown", self.tidemark(2, *report, "--markdown", "no/folder"))
            self.assertIn("200 bytes", self.tidemark(2, *report, "--title", "x" * 201))
        self.assertEqual((len(rows), rows[0][:3]), (30, answer["by_table"][0]["cells"][:3]))
        bars = "\n".join(self.texts("#writes rect title"))
        self.assertEqual([sum(map(int, re.findall(rf"{region}: (\d+) {side}", bars)))
                          for region in (USA, EUROPE) for side in ("good", "failed")], [1, 1, 30, 0])
        self.assertEqual((len(self.texts("#writes .plot .lost")), len(self.texts("#writes .began"))), (1, 2))
        self.assertEqual(self.texts("#writes .damage title"), ["1 lost"])

    def test_a_hasty_failback_is_dated_marked_and_can_be_shared(self):
        with Cluster([USA, EUROPE]) as cluster:
            def put(region, keys):
                for key in keys:
                    cluster.client(region, through_door=True).put("orders", pk=key, card=f"secret of {region}")

            cluster.make_global("orders")
            cluster.command("home", "orders", USA)
            cluster.command("link", "delay", "--both", USA, EUROPE, "10m")
            put(USA, "abc")
            put(EUROPE, "a")
            cluster.command("region", "kill", USA)
            put(EUROPE, "bcdef")
            cluster.command("region", "restart", USA)
            put(USA, "def")
            cluster.command("heal")
            cluster.command("wait", "converged")
            put(USA, "abc")  # these have seen the winners, and overwrite nothing
            report = cluster.command("report", "--json", "--out", str(self.folder / "page.html"))
            cluster.command("report", "--no-values", "--out", str(self.folder / "shared.html"))
        notes.one(report, "overwritten_when", before=1, during=2, after=3, unknown=0, failback=3)
        self.browser.show(1280, 800)
        self.browser.open(str(self.folder / "page.html"))
        if SHOTS:
            self.browser.picture(os.path.join(SHOTS, "failback.png"), height=1500)
        self.assertIn(notes.one(report, "overwritten_when")["text"], self.browser.text("#notes-headline"))
        self.assertEqual(sum(int(mark.removesuffix(" overwritten")) for mark in self.texts("#writes .damage title")), 6)
        self.assertEqual(len(self.texts(".missing td .nowrap")), 6)
        bars, levels = self.browser.run(SCALE)
        for count, y in levels:
            self.assertAlmostEqual(dict(levels)[0] - y, count * bars[0][1] / bars[0][0], delta=2)
        self.assertGreaterEqual(max(dict(levels)), max(dict(bars)))
        for part in (".missing", "#homes ~ .wide"):
            self.assertIn("secret", "".join(self.texts(part)))
        self.assertNotIn("secret", (self.folder / "shared.html").read_text())
        self.browser.open(str(self.folder / "shared.html"))
        self.assertEqual([row[0] for row in self.texts(".missing tbody th")], list("abcdef"))

    def test_runs_leave_values_out_of_their_pages(self):
        (self.folder / "stray.py").write_text(STRAY)
        (self.folder / "stray.yaml").write_text(json.dumps({
            "name": "stray", "workload": {"exec": [sys.executable, "-B", "stray.py"]}, "expect": {"strays": 0},
            "cluster": {"regions": [USA, EUROPE], "tables": [f"{ROOT}/chaos/clients/examples/orders.yaml"]},
            "homes": {"orders": {"rules": [USA]}}, "phases": [{"name": "all", "for": "10m"}]}))
        self.tidemark(1, "chaos", "run", "stray.yaml", "--no-values", "--out", "run")
        self.tidemark(0, "chaos", "run", "stray.yaml", "--no-values", "--out", "shard", "--shard", "1/1")
        self.tidemark(1, "chaos", "recheck", "run", "--no-values", "--out", "again")
        self.tidemark(1, "chaos", "recheck", "run", "--out", "whole")
        self.assertEqual({page.relative_to(self.folder).parts[0]: "secret" in page.read_text()
                          for page in self.folder.rglob("report.html")},
                         {"run": False, "shard": False, "again": False, "whole": True})

    def test_a_run_keeps_its_title_in_a_recheck(self):
        (self.folder / "loss.yaml").write_text(json.dumps(SCENARIO))
        self.tidemark(4, "chaos", "run", "loss.yaml", "--out", "out", *self.options)
        self.tidemark(4, "chaos", "recheck", "out", "--out", "again")
        self.assertCountEqual([row[:2] for row in self.first_screen("again/report.html", "Failed", charts=2)],
                              [["orders", "eventual"], ["payments", "strong"]])

    def test_repeated_runs_and_merged_shards(self):
        (self.folder / "loss.yaml").write_text(json.dumps(SCENARIO))
        run = ["chaos", "run", "loss.yaml", "--quiet", "--out"]
        self.tidemark(4, *run, "out", "--repeat", "2", *self.options)
        rows = {row[0]: row for row in self.first_screen("out/campaign.html", "Failed")}
        self.assertEqual(len(rows), 2)
        for number in "12":
            for row in json.loads((self.folder / "out" / number / "figures.json").read_text())["by_table"]:
                self.assertIn(row["cells"][2].partition(" ")[0], rows[row["table"]][2])
        self.assertEqual(self.texts("#headline > :last-child > *")[1:], ["0"])
        self.assertIn(notes.one(notes.of_run(self.folder / "out/1"), "assumed")["text"], self.browser.text("#assumed"))
        self.assertNotIn("99 %", self.browser.text("body"))
        self.assertEqual(self.browser.run("return [...document.links].map(a => a.getAttribute('href'))"),
                         ["./1/report.html", "./2/report.html"])

        self.assertIn("merge", self.tidemark(2, *run, "shards", "--shard", "1/1", *self.options))
        self.tidemark(0, *run, "shards", "--shard", "1/1")
        self.assertIn("Assumed: ", self.tidemark(4, "merge", "shards", *self.options))
        self.assertEqual(len(self.first_screen("shards/report.html", "Failed")), 2)

        shard = self.folder / "shards/share-1-of-1.ndjson"
        shard.write_text(re.sub(r',"overview":.*', "}", shard.read_text()))  # as earlier releases wrote it
        self.tidemark(4, "merge", "shards", *self.options)
        self.assertIn(f"disk\\.wipe in {USA}", self.markdown.read_text())


if __name__ == "__main__":
    main()
