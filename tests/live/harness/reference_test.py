#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The reference pages list the same commands and options as the program's tables, which its help shows."""

import itertools
import re
import subprocess
import unittest
from pathlib import Path

from lib.cluster import BUILD, DEADLINE, ROOT, main


def run(*words):
    return subprocess.run([Path(BUILD, "tidemark"), *words], capture_output=True, text=True, timeout=DEADLINE,
                          check=False)


def commands_of(forms):
    """`link cut|heal A B` stands for ("link", "cut") and ("link", "heal")."""
    names = (itertools.takewhile(lambda word: word[0].islower(), form.split()[:2]) for form in forms)
    return {command for words in names for command in itertools.product(*(word.split("|") for word in words))}


def forms_in(text):
    return re.findall(r"(?m)^  (\S.{0,25})", text)


def own_forms(name):
    return forms_in(run(name, "--help").stdout.partition("Commands:\n")[2].partition("\n\n")[0])


def listed_forms():
    """A line of the overview may stand for several names or forms. The help of each name then lists its forms."""
    forms = []
    for form in forms_in(run("help").stdout):
        for name in form.split()[0].split("|"):
            forms += [f"chaos {own}" for own in own_forms(name)] if name == "chaos" else own_forms(name) or [form]
    return forms


def first_column(page, heading):
    section = Path(ROOT, "docs/reference", page).read_text().partition(heading + "\n")[2].partition("\n#")[0]
    return " ".join(re.findall(r"(?m)^\| (.*?) \|", section)).replace("\\|", "|")


class Reference(unittest.TestCase):
    def test_the_page_of_commands_lists_those_of_the_help(self):
        documented = commands_of(re.findall(r"`tidemark (.*?)`", first_column("commands.md", "# Commands")))
        self.assertIn(("link", "delay"), documented)
        self.assertCountEqual(documented, commands_of(listed_forms()))

    def test_the_page_of_settings_lists_the_options_of_up(self):
        documented = re.findall(r"`--([\w-]+)", first_column("configuration.md", "## Options of `up`"))
        listed = re.findall(r"(?m)^  (?:-., |    )--([\w-]+)", run("up", "--help").stdout)
        self.assertCountEqual(documented + ["json", "help", "usage", "version"], listed)

    def test_an_unknown_command_is_refused_with_all_names(self):
        done = run("nonsense")
        self.assertEqual(done.returncode, 2)
        names = re.search(r"one of (.*), but got 'nonsense'", done.stderr)[1].split(", ")
        self.assertCountEqual(names, {command[0] for command in commands_of(listed_forms())} | {"help"})

    def test_the_overview_has_the_commands_in_groups_on_one_screen(self):
        text = run("help").stdout
        self.assertLessEqual(text.count("\n"), 50)
        self.assertLessEqual(max(map(len, text.splitlines())), 80)
        _, *groups, _ = text.split("\n\n")
        self.assertGreater(len(groups), 2)
        for group in groups:
            self.assertRegex(group + "\n", r"\A[A-Z].*:\n(  [a-z].{24} [a-z].*\n)+\Z")
        for words in ["--help"], ["-h"], ["--json", "help"], ["help", "nonsense"]:
            self.assertEqual((run(*words).returncode, run(*words).stdout), (0, text), words)
        self.assertEqual((run().returncode, run().stderr), (2, text))

    def test_each_command_has_a_help_of_its_own(self):
        for command in commands_of(listed_forms()):
            with self.subTest(command):
                self.assertRegex(run("help", *command).stdout, rf"^Usage: tidemark {command[0]} ")


class Readmes(unittest.TestCase):
    """The reference pages link to these READMEs for their long lists."""

    def test_the_lists_have_each_row_of_their_table(self):
        for page, source, row in (("docs/reference/faults.md", "region/op/error.h", r'ERROR\(\w+, \d+, "(\w+)"'),
                                  ("docs/reference/regions.md", "conflict/region_id.h", r'REGION\(\d+, "(.*?)"'),
                                  ("docs/reference/limits.md", "region/core/limit_map.h", r'LIMIT\("(.*?)"'),
                                  ("docs/reference/limits.md", "region/process/base/config_options.c",
                                   r'LIMIT\("(.*?)"')):
            with self.subTest(page):
                names = set(re.findall(row, Path(ROOT, source).read_text()))
                self.assertGreater(len(names), 20)
                self.assertEqual(names - set(re.findall(r"[\w-]+", Path(ROOT, page).read_text())), set())


if __name__ == "__main__":
    main()
