#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Runs tests/live/programs/go, AWS's SDK for Go as Debian ships it, against a cluster, without TLS and with it. Each of
its tests is one here."""

import os
import shutil
import subprocess
import tempfile
import time
import unittest

from lib.cluster import DEADLINE, EUROPE, PROGRAMS, USA, ClusterTest, main

HERE = os.path.join(PROGRAMS, "go")
PACKAGES = "/usr/share/gocode"
SETTINGS = {**os.environ, "GOPATH": PACKAGES, "GO111MODULE": "off", "CGO_ENABLED": "0"}
UNOPTIMIZED = "-gcflags=github.com/...=-N -l -dwarf=false"  # the SDK compiles sooner


@unittest.skipUnless(shutil.which("go") and os.path.isdir(PACKAGES + "/src/github.com/aws/aws-sdk-go-v2"),
                     "Go or Debian's golang-github-aws-aws-sdk-go-v2-dev is not installed")
class Go(ClusterTest):
    regions = (USA, EUROPE)
    options = ("--tls", "auto")

    @classmethod
    def setUpClass(cls):
        with tempfile.TemporaryDirectory() as built:
            program = os.path.join(built, "global_table")
            started = time.monotonic()
            subprocess.run(["go", "test", "-c", "-vet=off", UNOPTIMIZED, "-o", program, "global_table_test.go"],
                           cwd=HERE, env=SETTINGS, check=True, timeout=20 * DEADLINE)
            print(f"building took {time.monotonic() - started:.1f} s")
            super().setUpClass()
            cls.outputs = [cls.run_program(program, scheme) for scheme in ("http", "https")]

    @classmethod
    def run_program(cls, program, scheme):
        cls.cluster.command("reset")
        done = subprocess.run(
            [program, "-test.v"], text=True, capture_output=True, timeout=20 * DEADLINE, check=False, env={
                **os.environ, "AWS_ENDPOINT_URL": cls.cluster.endpoint(scheme=scheme),
                "AWS_CA_BUNDLE": cls.cluster.ca_file(),
                "TIDEMARK_REGIONS": ",".join(cls.regions), "TIDEMARK_DEADLINE": str(DEADLINE),
                "AWS_ACCESS_KEY_ID": "AKIDEXAMPLE", "AWS_SECRET_ACCESS_KEY": "secret"})
        return done.stdout + done.stderr

    def passed(self, name):
        for output in self.outputs:
            self.assertRegex(output, rf"(?m)^--- PASS: {name} ")

    def test_put_and_query_by_index(self):
        self.passed("TestPutAndQueryByIndex")

    def test_transactions(self):
        self.passed("TestTransactWriteItems")

    def test_streams(self):
        self.passed("TestStreams")


if __name__ == "__main__":
    main()
