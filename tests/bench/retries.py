# SPDX-License-Identifier: Apache-2.0
"""Counts the tries of each SDK at a killed and at a frozen Region, and times the call until the SDK gives up.

The programs are those of docs/examples/sdks, and docs/guides/sdks.md has the method and the results.
It needs the SDKs that `./check sdks` installs, and takes about 15 minutes, nearly all of it waiting."""

import statistics
import sys
import tempfile

from load import Verdict
from lib import sdk_examples

CALLS = 5
PATIENCE_S = 660


def describe(calls: list[tuple[int, float | None]]) -> str:
    seconds = [took for _, took in calls if took is not None]
    time = f"{statistics.median(seconds):.2f}" if len(seconds) == len(calls) else f"over {PATIENCE_S}"
    return f"{max(tries for tries, _ in calls):>3} tries {time:>9} s"


def retries() -> list[Verdict]:
    if sdk_examples.MISSING:
        sys.exit(sdk_examples.MISSING)
    with tempfile.TemporaryDirectory() as folder:
        commands = sdk_examples.build(folder)
        commands["Debian's boto3"] = [sys.executable, commands["boto3"][-1]]
        for verb, flags, count in (("kill", ["--fail-fast"], CALLS), ("pause", ["--fail-fast"], CALLS),
                                   ("kill", [], CALLS), ("pause", [], 1)):
            print(f"region {verb}, with {'the settings of the manual' if flags else 'default settings'}:")
            for name, calls in sdk_examples.call_failed_region(verb, commands, flags, count, PATIENCE_S).items():
                print(f"  {name:<16}{describe(calls)}", flush=True)
    return []
