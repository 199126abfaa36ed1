#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""`./check wording` on a small repository, and the rule that no live test gains a quoted sentence."""

import re
import subprocess
import tempfile
import unittest
from pathlib import Path

from lib.cluster import DEADLINE, ROOT, main

QUOTES = Path(ROOT, "tests/wording/quotes.py")
SOURCE = """/* "a comment about apples" */
const char *a = "basket %s holds no ripe "
                "apples, only %d pears", *b = "the orchard is shut", *c = "{count} plum[ is|s are] still green";
"""
FILES = {
    "chaos/fruit.c": SOURCE,
    "tests/live/x/fruit_test.py": """'''No ripe apples here.'''
def test_part(): assert "no ripe apples" in out
def test_across_a_hole(): assert f"{name} holds no ripe" in out
def test_pattern(): assertRegex(out, r"apples, only \\d+ pears$")
def test_word(): assertIn("pears", out)
def test_other_message(): assert out == "the orchard is shut"
""",
    "tests/live/lib/helper.py": "WANTED = 'plums are still green'\n",
    "tests/live/x/user_test.py": "from lib.helper import WANTED\n",
    "tests/unit/fruit_test.c": 'static void is_shut(void **state)\n{\n    expect("orchard " "is shut");\n}\n',
    "chaos/fruit.schema.json": '{"description": "the orchard is shut"}',
    "tests/unit/schema_test.c": 'const char *path = "chaos/fruit.schema.json";\n',
    "tests/golden/report.txt": "2 plums are still\n    green\n",
    "tests/unit/golden_test.c": 'const char *path = "tests/golden/%s.txt";\n',
    "README.md": "A basket holds no ripe apples.\n\n<!-- expect: only 3 pears -->\n```sh\nfruit\n```\n"}


class SmallRepository(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="tidemark-wording-")))
        for name, text in FILES.items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).write_text(text)
        subprocess.run("git init -q && git add . && git -c user.name=a -c user.email=a@b.example commit -qm first",
                       shell=True, cwd=self.root, check=True)

    def named_after(self, old, new):
        (self.root / "chaos/fruit.c").write_text(SOURCE.replace(old, new))
        done = subprocess.run([QUOTES, "reworded"], cwd=self.root, text=True, stdout=subprocess.PIPE, timeout=DEADLINE,
                              check=False)
        names = {re.split("[ /]", line)[-1] for line in done.stdout.splitlines() if line.startswith("tests/")}
        self.assertEqual(done.returncode, int(bool(names)))
        return names

    def test_it_names_the_tests_of_the_changed_words_alone(self):
        for old, new, names in (("ripe", "sweet", {"test_part", "test_across_a_hole"}),
                                ("holds", "has", {"test_across_a_hole"}),
                                ("only", "just", {"test_pattern", "manual_test.py"}),
                                ("pears", "figs", {"test_pattern", "test_word", "manual_test.py"}),
                                ("shut", "shut today", {"test_other_message", "is_shut", "schema_test.c"}),
                                ("still green", "unripe", {"user_test.py", "golden_test.c"}),
                                ("about apples", "on fruit", set()), ('ripe "\n                "', "ripe ", set())):
            with self.subTest(old):
                self.assertEqual(self.named_after(old, new), names)


@unittest.skipUnless(Path(ROOT, ".git").exists(), "this is no clone")
class ThisTree(unittest.TestCase):
    def test_no_live_test_gains_a_quoted_sentence(self):
        def counts(text):
            return {path: int(count) for count, path in map(str.split, text.splitlines())}
        allowed = counts(QUOTES.with_name("allowed.txt").read_text())
        found = counts(subprocess.check_output([QUOTES, "count"], cwd=ROOT, text=True, timeout=DEADLINE))
        self.assertEqual([path for path, count in found.items() if count > allowed.get(path, 0)], [],
                         "Assert codes and figures. `tests/wording/quotes.py list FILE` shows the quotes.")


if __name__ == "__main__":
    main()
