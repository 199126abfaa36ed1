# SPDX-License-Identifier: Apache-2.0
"""A `tidemark chaos run` of a Python program, and its files."""

import gzip
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile

from lib import notes
from lib.cluster import BUILD, DEADLINE, LIVE, REGIONS, TIDEMARK


class Run:
    """One run of a Python program, in a directory of its own."""

    def __init__(self, cleanup, words, regions=REGIONS[:2], **more):
        self.folder = tempfile.mkdtemp(prefix="tidemark-journal-")
        cleanup(shutil.rmtree, self.folder)
        self.scenario = {"name": "own", "cluster": {"durability": "os", "regions": regions},
                         "workload": {"kind": "exec", "exec": [sys.executable, *words]},
                         "phases": [{"for": "5m"}], **more}
        self.write_scenario("own.yaml")
        self.verdict = self.chaos("run", "own.yaml", "--out", "out", "--quiet")

    def write_scenario(self, name, **more):
        with open(f"{self.folder}/{name}", "w") as file:
            json.dump({**self.scenario, **more}, file)

    def chaos(self, *words):
        """The exit code, and the verdict on one line with all that went to standard error."""
        done = subprocess.run([TIDEMARK, "chaos", *words], cwd=self.folder, text=True, capture_output=True,
                              env={**os.environ, "PYTHONPATH": LIVE, "TIDEMARK_BUILD": os.path.abspath(BUILD)},
                              timeout=6 * DEADLINE, check=False)
        verdict = re.match(r".*(\n  .*)*", done.stdout)[0]
        if words[0] == "run" and "\nown: " in done.stdout:  # it prints the whole report, and saves the brief form
            verdict = "own: " + notes.of_run(f"{self.folder}/{words[words.index('--out') + 1]}")["verdict"]
        return done.returncode, " ".join(verdict.split()) + done.stderr

    def report(self, out="out"):
        report = notes.of_run(f"{self.folder}/{out}")
        notes.check_explained(report)
        return report

    def expecting(self, writes):
        self.write_scenario("out/scenario.yaml", expect={"writes": writes})
        return self.chaos("recheck", "out")

    def lines(self, out="out"):
        with gzip.open(f"{self.folder}/{out}/journal.ndjson.gz") as file:
            return file.readlines()
