#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""A note with too few or too many arguments stops the cluster, and the compiler cannot count them. Some notes are
rare, so this test reads the sources: each use of a code has the arguments of its row, and each row is used."""

import re
import unittest
from pathlib import Path

from lib.cluster import ROOT, main

TEXT = r'"(?:[^"\\]|\\.)*"'
# Functions that take a code and supply its arguments, and how many. Any other code that is passed on takes none.
SUPPLIED = {"summary_events": 1, "summary_throttling": 4, "add_items": 6, "lost_items": 6, "summary_take": None,
            "note_find": None}


def rows():
    source = (Path(ROOT) / "chaos/report/note_map.h").read_text()
    for name, words in re.findall(r'^#define (\w+) (".*")$', source, re.M):
        source = re.sub(rf"(?<!define )\b{name}\b", lambda _, words=words: words, source)
    found = re.findall(rf'^(?:NOTE|CAUSE|DOUBT|PHRASE)\((\w+),((?:{TEXT}|[^")])*)\)', source, re.M)
    return {code: len(set(re.findall(r"\{-?(\w+),?\}", re.sub(r'"\s+"|`.*?`', "", words)))) for code, words in found}


def uses(source):
    """Each code, with the name and the number of arguments of the call that it stands in."""
    calls = []
    for token in re.finditer(rf"/\*.*?\*/|{TEXT}|'.'|(?:== |rows\[)NOTE_\w+|\bNOTE_(\w+)|(\w*)[({{]|[,)}}]",
                             source, re.S):
        if token[2] is not None:
            calls.append({"name": token[2], "commas": 0, "codes": []})
        elif token[0] == "," and calls:
            calls[-1]["commas"] += 1
        elif token[1] and calls:
            calls[-1]["codes"].append(token[1])
        elif token[0] in ")}":
            call = calls.pop()
            given = {"note_new": call["commas"], "note_add": call["commas"] - 1, **SUPPLIED}.get(call["name"], 0)
            yield from ((code, given) for code in call["codes"] if given is not None)


class Calls(unittest.TestCase):
    def test_each_use_has_the_arguments_of_its_row(self):
        wanted = rows()
        found = {use for path in Path(ROOT).glob("chaos/**/*.c") for use in uses(path.read_text())
                 if use[0] in wanted}
        self.assertGreater(len(wanted), 100)
        self.assertEqual(found, set(wanted.items()))


if __name__ == "__main__":
    main()
