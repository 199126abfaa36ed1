# SPDX-License-Identifier: Apache-2.0
"""Drills of the applications in programs/serverless, and of the manual's example. None of them knows of Tidemark."""

import json
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from lib.cluster import DEADLINE, EUROPE, PROGRAMS, ROOT, TIDEMARK
from lib.processes import debian_first
from lib.runs import PASS, json_lines
from lib.sandbox import require_namespaces

APPLICATIONS, EXAMPLE = Path(PROGRAMS, "serverless"), Path(ROOT, "docs/examples/serverless")
SHORT = "--routing", "interval=500ms,checkers=1,threshold=2,ttl=200ms", "--before", "1s", "--for", "5s", "--after", "2s"
ENVIRONMENT = {**os.environ, "PATH": f"{debian_first()}:{os.environ['PATH']}"}  # that python3 has boto3


class Application(unittest.TestCase):
    def copy(self, *sources):
        """Returns a new folder with the files of all these."""
        folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="tidemark-serverless-")))
        for source in sources:
            shutil.copytree(source, folder, dirs_exist_ok=True, copy_function=shutil.copy)
        return folder

    def drill(self, folder, code=PASS, *options, outage="crash"):
        """Returns the problems by check. The handlers name no endpoint, so they must run in the sandbox."""
        require_namespaces()
        done = subprocess.run([TIDEMARK, "drill", "--sandbox", "--outages", outage, "--json", "--out", "out", *SHORT,
                               *options], cwd=folder, env=ENVIRONMENT, text=True, capture_output=True,
                              timeout=10 * DEADLINE, check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return {name: check["problems"] for name, check in json.loads(done.stdout)["rows"][0]["checks"].items()
                if check["result"] == "failed"}

    def check_failover(self, folder):
        self.assertLessEqual(len((folder / "tidemark.yaml").read_text().splitlines()), 6)
        self.drill(folder)
        self.assertIn(EUROPE, {row.get("region") for row in json_lines(folder / "out/crash/operations.ndjson")})
