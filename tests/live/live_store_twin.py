#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The PostgreSQL engine gives the answers of the store in memory: see store_twin_main.c."""

import os
import subprocess
import tempfile
import unittest

import postgresql
from cluster import BUILD, DEADLINE, main

ROUNDS = int(os.environ.get("TIDEMARK_TWIN_ROUNDS", "20"))
SEED = os.environ.get("TIDEMARK_SEED", "1")


class Twin(unittest.TestCase):
    def test_random_batches_and_reads_agree(self):
        with postgresql.Servers() as servers, tempfile.TemporaryDirectory() as data:
            done = subprocess.run(
                [os.path.join(BUILD, "tests", "store_twin_main"), servers.url(), data, SEED, str(ROUNDS)],
                capture_output=True, text=True, timeout=DEADLINE + ROUNDS, env=postgresql.environment(), check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        answers, rows = map(int, done.stdout.split())
        self.assertEqual(answers, 200 * ROUNDS)
        self.assertGreater(rows, answers / 2)


if __name__ == "__main__":
    main()
