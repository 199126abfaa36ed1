#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Counts the results in ctest's JUnit file, for ./check: count_results.py FILE

It prints the numbers of passed, failed and skipped tests. A program that ends with `NAME: N passed, N failed,
N skipped` counts as that many tests, and any other as one. A live test must end so.
Each case that cmocka skips counts too. Failures and the reasons of skips go to standard error."""

import re
import sys
import xml.etree.ElementTree as tree

OUTPUT_SHOWN = 6000  # the last characters of a failed test


def count_case(case: tree.Element) -> tuple[int, int, int]:
    name, status, output = case.get("name", ""), case.get("status"), case.findtext("system-out") or ""
    closing = re.findall(rf"^{re.escape(name)}: (\d+) passed, (\d+) failed, (\d+) skipped$", output, re.M)
    passed, failed, skipped = map(int, closing[-1]) if closing else (0, 0, 0)
    for reason in re.findall(rf"^{re.escape(name)}: skipped .*$", output, re.M):
        print(reason, file=sys.stderr)
    # ctest also calls a test skipped if its program is missing.
    excuse = next((each.get("message", "") for each in case.iter("skipped")), "")
    if status == "disabled" or excuse.startswith("SKIP_"):
        if not closing:
            print(f"{name}: skipped: {(output.strip().splitlines() or ['no reason given'])[-1]}", file=sys.stderr)
        return passed, failed, max(skipped, 1)
    cases = dict.fromkeys(re.findall(r"^\[  SKIPPED \] (\w+)$", output, re.M))  # cmocka names each twice
    for each in cases:
        print(f"{name}: skipped {each}: its source says why", file=sys.stderr)
    skipped += len(cases)
    if name.endswith("_test"):  # cmocka's output counts as well as the exit code
        if output.rfind("[ RUN      ]") > output.rfind("test(s) run."):
            status, output = "fail", output + "\nThe program ended before its last case.\n"
        elif re.search(r"^\[  (FAILED|ERROR ) +\]", output, re.M):
            status = "fail"
    if name.startswith("live/") and not closing:
        status, output = "fail", output + "\nThe program printed no closing line. Does it call lib.cluster.main?\n"
    if status != "run" or failed:
        print(f"FAILED: {name}\n{output[-OUTPUT_SHOWN:] or excuse}", file=sys.stderr)
        return passed, max(failed, 1), skipped
    return passed if closing else int(not cases or "[       OK ]" in output), 0, skipped


def count_file(path: str) -> list[int]:
    try:
        cases = list(tree.parse(path).getroot().iter("testcase"))
    except (OSError, tree.ParseError):
        cases = []
    if not cases:
        print(f"FAILED: ctest has left no results in {path}", file=sys.stderr)
        return [0, 1, 0]
    return [sum(column) for column in zip(*map(count_case, cases))]


if __name__ == "__main__":
    print(*count_file(sys.argv[1]))
