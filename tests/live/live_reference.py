#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The reference pages list the same commands and options as the program's tables, which its help shows."""

import itertools
import re
import subprocess
import unittest
from pathlib import Path

from cluster import BUILD, DEADLINE, ROOT, main


def run(*words):
    return subprocess.run([Path(BUILD, "tidemark"), *words], capture_output=True, text=True, timeout=DEADLINE,
                          check=False)


def commands_of(forms):
    """`link cut|heal A B` stands for ("link", "cut") and ("link", "heal")."""
    names = (itertools.takewhile(lambda word: word[0].islower(), form.split()[:2]) for form in forms)
    return {command for words in names for command in itertools.product(*(word.split("|") for word in words))}


def listed_forms(*parent):
    listed = run(*parent, "--help").stdout.partition("Commands:\n")[2].partition("\n\n")[0]
    return [" ".join([*parent, form]) for form in re.findall(r"(?m)^  (\S.{0,25})", listed)]


def first_column(page, heading):
    section = Path(ROOT, "docs", page).read_text().partition(heading + "\n")[2].partition("\n#")[0]
    return " ".join(re.findall(r"(?m)^\| (.*?) \|", section)).replace("\\|", "|")


class Reference(unittest.TestCase):
    def test_the_page_of_commands_lists_those_of_the_help(self):
        documented = commands_of(re.findall(r"`tidemark (.*?)`", first_column("commands.md", "# Commands")))
        self.assertIn(("link", "delay"), documented)
        self.assertCountEqual(documented | {("chaos",)}, commands_of(listed_forms() + listed_forms("chaos")))

    def test_the_page_of_settings_lists_the_options_of_up(self):
        documented = re.findall(r"`--([\w-]+)", first_column("configuration.md", "## Options of `up`"))
        listed = re.findall(r"(?m)^  (?:-., |    )--([\w-]+)", run("up", "--help").stdout)
        self.assertCountEqual(documented + ["json"], listed)

    def test_an_unknown_command_is_refused_with_all_names(self):
        done = run("nonsense")
        self.assertEqual(done.returncode, 2)
        names = re.search(r"one of (.*); came 'nonsense'", done.stderr)[1].split(", ")
        self.assertCountEqual(names, {command[0] for command in commands_of(listed_forms())} | {"help"})

    def test_each_command_has_a_help_of_its_own(self):
        for command in commands_of(listed_forms()):
            with self.subTest(command):
                self.assertRegex(run("help", *command).stdout, rf"^Usage: tidemark {command[0]} ")


if __name__ == "__main__":
    main()
