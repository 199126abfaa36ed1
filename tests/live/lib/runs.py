# SPDX-License-Identifier: Apache-2.0
"""The exit codes of runs and drills, and the lines of their files."""

import gzip
import json

PASS, WRONG, HARNESS, UNKNOWN, SLOW = range(5)


def json_lines(path):
    with (gzip.open if path.suffix == ".gz" else open)(path, "rb") as file:
        return [json.loads(line) for line in file]
