#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""A drill loads its items once. Each run must find them, and get the verdict of a run that loads them itself."""

import json
import os
import sys
import tempfile
import unittest
from pathlib import Path

from lib.cluster import EUROPE, ROOT, TIDEMARK, USA, main
from lib.drill import Drill
from lib.runs import HARNESS, PASS, json_lines

COUNT = 2000
STRONG = "      MultiRegionConsistency: STRONG\n      GlobalTableWitnesses: [{Region: us-east-2}]\n"
# It changes or deletes one seeded item after the other, and in the end prints those that it still finds as they were.
PROGRAM = f"""
import itertools, json, os, sys, time
os.environ["TIDEMARK_BUILD"] = "{os.path.dirname(TIDEMARK)}"
sys.path.insert(0, "{ROOT}/tests/live")
from lib.cluster import ApiError, Client, Unknown
port = int(os.environ["TIDEMARK_ENDPOINT"].rpartition(":")[2])
def write(region, number):
    client = Client(region, port, timeout=1)
    try:
        client.delete("orders", id=str(number)) if number % 2 else client.put("orders", id=str(number), new=1)
    except (ApiError, Unknown, OSError):
        return False
    print(number, flush=True)
    return True
if "list" in sys.argv:
    sys.exit(print(*(each["id"]["S"] for page in Client("{USA}", port).pages("Scan", TableName="orders")
                     for each in page["Items"] if "new" not in each)))
for number in itertools.count():
    while not (write("{USA}", number) or write("{EUROPE}", number)):
        time.sleep(0.02)
    time.sleep(0.05)
"""


class Seeded(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="tidemark-seeded-")))
        (self.folder / "program.py").write_text(PROGRAM)
        (self.folder / "items.json").write_text(json.dumps([{"id": str(number)} for number in range(COUNT)]))

    def play(self, code, more=""):
        (self.folder / "tables.yaml").write_text(Path(ROOT, "docs/examples/shop/tables.yaml").read_text() + more)
        return Drill(self.folder, "--outages", "crash,destroyed", "--tables", "tables.yaml", "--items",
                     "orders=items.json", "--before", "1s", "--for", "4s", "--after", "1s", "--no-sandbox", "--check",
                     f"{sys.executable} program.py list", "--", sys.executable, "program.py", jobs=2).finish(code)

    def check_runs(self, drill):
        """Returns the number of lost writes."""
        self.assertFalse((self.folder / "out/data").exists())
        for outage in "crash", "destroyed":
            run = drill.run(outage)
            written, untouched = (set((run / log).read_text().split()) for log in ("exec.log", "check.log"))
            lost = {write["key"]["id"]["S"] for write in json_lines(run / "lost.ndjson")}
            self.assertEqual(written & untouched, lost)
            self.assertGreaterEqual(len(written | untouched), COUNT - 1)  # the last write may be under way
            self.assertLess(len(json_lines(run / "remains.ndjson.gz")), COUNT / 2)
            self.assertFalse([row for row in json_lines(run / "journal.ndjson.gz") if "BatchWriteItem" in str(row)])
            self.assertEqual(drill.command("chaos", "recheck", run).returncode, 0)
        self.assertEqual(drill.command("chaos", "run", "out/destroyed/scenario.yaml", "--out", "alone").returncode, 0)
        return len(lost)

    def test_lost_changes_of_seeded_items_are_found(self):
        self.assertGreater(self.check_runs(self.play(PASS)), 0)

    def test_a_strong_table_loses_none(self):
        self.assertEqual(self.check_runs(self.play(PASS, STRONG)), 0)

    def test_a_wrong_item_is_told_with_its_line(self):
        (self.folder / "items.json").write_text('{"id": "a"}\n{"other": "b"}\n')
        self.assertIn("items.json:2", self.play(HARNESS).stderr)


if __name__ == "__main__":
    main()
