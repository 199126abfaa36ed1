#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Drills of Lambda handlers behind `tidemark-lambda`. The handlers know nothing of Tidemark: they need the current
SDKs, which take their endpoint from the environment."""

import shlex
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from clients.lambda_test import HANDLERS, NODE_COMMAND, PYTHON_PATH
from lib import notes
from lib.cluster import DEADLINE, EUROPE, PROGRAMS, TIDEMARK, USA, main
from lib.drill import PASS, UNKNOWN
from lib.sdk_examples import ENVIRONMENT, INSTALLED, needs_sdks
from lib.stacks import TABLES

USERS = """
import http.client, itertools, os, time, urllib.request
for order in itertools.count():
    while True:
        time.sleep(0.05)
        try:
            urllib.request.urlopen(f"{os.environ['TIDEMARK_SERVICE_URL']}/orders/{order}", b"").read()
            break
        except (OSError, http.client.HTTPException):
            pass
"""
PYTHON = f"{INSTALLED}/boto3/bin/python"


@needs_sdks
class Python(unittest.TestCase):
    command = "env", f"PYTHONPATH={PYTHON_PATH}", PYTHON, "-m", "tidemark._serve"

    def drill(self, code, tries):
        """Returns the report, and the log of the instance that survives."""
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(HANDLERS, folder / "src")
        (folder / "node_modules").symlink_to(f"{PROGRAMS}/js/node_modules")
        service = shlex.join([*self.command, "--timeout", "2", "POST /orders/{id}=src/orders.create"])
        done = subprocess.run(
            [TIDEMARK, "drill", "--lose", USA, "--before", "1s", "--for", "7s", "--after", "1s", "--out", "out",
             "--regions", f"{USA},{EUROPE}", "--tables", TABLES, "--routing", "interval=200ms,threshold=2,ttl=200ms",
             "--service", service, "--", PYTHON, "-c", USERS],
            cwd=folder, env={**ENVIRONMENT, "TRIES": str(tries)}, text=True, capture_output=True, timeout=5 * DEADLINE)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return notes.of_run(folder / "out"), (folder / f"out/service-{EUROPE}.log").read_text()

    def test_a_handler_that_fails_over_in_time_passes(self):
        report, _ = self.drill(PASS, tries=1)
        self.assertEqual(notes.limit(report, "failed_over")["code"], "limit_kept")

    def test_a_handler_whose_retries_outlast_its_timeout_does_not(self):
        report, log = self.drill(UNKNOWN, tries=25)
        notes.one(report, "table_stayed", region=USA)
        self.assertIn("Task timed out after 2.00 seconds", log)


class Node(Python):
    command = NODE_COMMAND,


if __name__ == "__main__":
    main()
