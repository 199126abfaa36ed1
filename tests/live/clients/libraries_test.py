#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Libraries that applications for DynamoDB are written with, unchanged, over two Regions and TLS: dynamodb-onetable,
ElectroDB, Dynamoose and DynamoDB-Toolbox. Each `test("...")` of tests/live/programs/libraries is one test here."""

import glob
import os
import re
import shutil
import subprocess
import time
import unittest

from lib.cluster import DEADLINE, EUROPE, PROGRAMS, USA, ClusterTest, main

HERE = os.path.join(PROGRAMS, "libraries")


@unittest.skipUnless(shutil.which("node"), "node is not installed")
@unittest.skipUnless(os.path.isdir(os.path.join(HERE, "node_modules")),
                     "the libraries are not installed (npm ci in tests/live/programs/libraries)")
class Libraries(ClusterTest):
    regions = (USA, EUROPE)
    options = ("--tls", "auto")
    outputs = {}

    def output(self, program):
        """What Node's test runner says of one library's tests; it runs them when first asked."""
        if program not in self.outputs:
            started = time.monotonic()
            done = subprocess.run(
                ["node", "--test", "--test-reporter=tap", program], cwd=HERE, text=True, capture_output=True,
                timeout=20 * DEADLINE, check=False, env={
                    **os.environ, "AWS_ENDPOINT_URL_DYNAMODB": self.cluster.endpoint(scheme="https"),
                    "NODE_EXTRA_CA_CERTS": self.cluster.ca_file(),
                    "TIDEMARK_REGIONS": ",".join(self.regions), "TIDEMARK_DEADLINE": str(DEADLINE),
                    "AWS_ACCESS_KEY_ID": "AKIDEXAMPLE", "AWS_SECRET_ACCESS_KEY": "secret"})
            self.outputs[program] = done.stdout + done.stderr
            print(f"{program}: {time.monotonic() - started:.1f} s")
        return self.outputs[program]


def test_named(program, name):
    def test(self):
        output = self.output(program)
        found = re.search(rf"^\s*(not ok|ok) \d+ - {re.escape(name)}(?: #.*)?$((?:\n .*)*)", output, re.M)
        self.assertTrue(found, f"{program} did not come to it:\n{output}")
        self.assertEqual(found[1], "ok", found[2])
    test.__doc__ = name
    return test


for path in sorted(glob.glob(os.path.join(HERE, "*.test.mjs"))):
    with open(path, encoding="utf-8") as file:
        for number, title in enumerate(re.findall(r'^test\("(.*?)", ', file.read(), re.M)):
            setattr(Libraries, f"test_{os.path.basename(path).partition('.')[0]}_{number}",
                    test_named(os.path.basename(path), title))

if __name__ == "__main__":
    main()
