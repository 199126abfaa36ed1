#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Runs the Java and the Go program of docs/examples, which use only the control API and the front door."""

import os
import shutil
import subprocess
import unittest

from lib.cluster import BUILD, DEADLINE, EUROPE, ROOT, USA, Cluster, main


class Languages(unittest.TestCase):
    def loses_one_write(self, *command):
        settings = {**os.environ, "GO111MODULE": "off", "GOFLAGS": "", "CGO_ENABLED": "0",
                    "GOCACHE": os.path.abspath(os.path.join(BUILD, "go-cache"))}
        with Cluster((USA, EUROPE)) as cluster:
            done = subprocess.run([*command, cluster.control, cluster.endpoint()], cwd=f"{ROOT}/docs/examples",
                                  env=settings, capture_output=True, text=True, timeout=10 * DEADLINE, check=False)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            self.assertRegex(done.stdout, r"Lost 1 write \(.*Overwritten 0")
            self.assertEqual(cluster.client(USA).scan("orders"), [])  # it has reset to the table that it loaded

    @unittest.skipUnless(shutil.which("javac"), "the JDK is not installed (openjdk-17-jdk-headless)")
    def test_java(self):
        self.loses_one_write("java", "LoseARegion.java")

    @unittest.skipUnless(shutil.which("go"), "Go is not installed (golang-go)")
    def test_go(self):
        self.loses_one_write("go", "run", "lose_a_region.go")


if __name__ == "__main__":
    main()
