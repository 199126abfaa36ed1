#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The PostgreSQL engine gives the answers of the store in memory (store_twin_main.c), and LevelDB does not need it."""

import os
import subprocess
import tempfile
import unittest

from lib import postgresql
from lib.cluster import BUILD, DEADLINE, main

ROUNDS = int(os.environ.get("TIDEMARK_TWIN_ROUNDS", "20"))
SEED = os.environ.get("TIDEMARK_SEED", "1")


class Engine(unittest.TestCase):
    def test_random_batches_and_reads_agree(self):
        with postgresql.Servers() as servers, tempfile.TemporaryDirectory() as data:
            done = subprocess.run(
                [os.path.join(BUILD, "tests", "store_twin_main"), servers.url(), data, SEED, str(ROUNDS)],
                capture_output=True, text=True, timeout=DEADLINE + ROUNDS, env=postgresql.environment(), check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        answers, rows = map(int, done.stdout.split())
        self.assertEqual(answers, 200 * ROUNDS)
        self.assertGreater(rows, answers / 2)

    def test_a_build_without_the_engine_says_how_to_get_it(self):
        with tempfile.TemporaryDirectory() as data:
            done = subprocess.run(
                [os.path.join(BUILD, "tests", "store_absent_main"), "--region", "us-east-1", "--listen", "127.0.0.1:0",
                 "--data", data, "--store", "postgresql://127.0.0.1:1/none"],
                capture_output=True, text=True, timeout=DEADLINE, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn("./up --postgresql", done.stderr)

    def test_no_program_needs_libpq_to_start(self):
        for program in "tidemark", "tidemark-region", "tidemark-witness":
            needed = subprocess.check_output(["readelf", "--dynamic", os.path.join(BUILD, program)], text=True)
            self.assertIn("libc.so", needed)
            self.assertNotIn("libpq", needed)


if __name__ == "__main__":
    main()
