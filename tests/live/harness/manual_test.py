#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Tests the manual, README.md and docs/: its examples, links and pictures, and that it agrees with
`tidemark help`. The examples of the READMEs beside the code are tested too.

The ```sh blocks of a page run in order, in one shell with `set -euo pipefail`, in a scratch folder that looks like a
clone. A page that runs no `up` itself gets a default cluster. `up` always detaches and takes free ports, which replace
localhost:8000, 8001, ... and 8474 in the text. A ```yaml block must be a valid scenario if it has `phases:`, else a
valid file of `up --config`. A ```json block must parse, and a ```text block is output. Other blocks need a mark.

Marks are comments on the lines just before a block:

    <!-- expect: REGEX -->      the block's standard output must match; `.` also matches a newline
    <!-- file: NAME -->         the block is saved as NAME, for a later block of the page that uses it
    <!-- from: PATH -->         the block is a part of this file of the tree, which has its own test
    <!-- tested by: PATH -->    this test runs the example instead
    <!-- not run: REASON -->    the example cannot run in a test

`harness/manual_test.py Examples.test_lost_writes` runs one page."""

import concurrent.futures
import functools
import json
import os
import re
import shlex
import subprocess
import tempfile
import textwrap
import unittest
from pathlib import Path
from xml.etree import ElementTree

import yaml

from harness import screenshots
from lib.browser import MISSING
from lib.cluster import TIDEMARK, main
from lib.manual import EXEMPTING, PAGES, TREE, Block, Clone, blocks, prose, run_blocks

READMES = sorted(page for top in ("chaos", "conflict", "net", "region") for page in TREE.glob(f"{top}/**/README.md")
                 if "node_modules" not in page.parts)  # they have the rarer examples


class Examples(unittest.TestCase):
    """One test for each page with sh blocks. Pages mostly wait, so two run at a time."""

    chosen = []

    def __init__(self, name="runTest"):
        super().__init__(name)
        if page := getattr(getattr(self, name, None), "page", None):
            self.chosen.append(page)

    @classmethod
    def setUpClass(cls):
        threads = cls.enterClassContext(concurrent.futures.ThreadPoolExecutor(2))
        cls.runs = {page: threads.submit(run_blocks, blocks(page)) for page in cls.chosen}

    @classmethod
    def add(cls, page):
        def test(self):
            done, outputs = self.runs[page].result()
            last = "".join(f"{block.text}\n{output}" for block, output in outputs[-1:])
            self.assertEqual(done.returncode, 0, f"{page.name}:\n{last}\n{done.stdout}")
            self.assertEqual(len(outputs), sum(block.is_checked_as("sh") for block in blocks(page)))
            for block, output in outputs:
                if "expect" in block.marks:
                    self.assertRegex(output, re.compile(block.marks["expect"], re.S), block.text)
        test.page = page
        name = page.parent.name if page in READMES else page.stem
        setattr(cls, "test_" + name.lower().replace("-", "_"), test)


for each in PAGES + READMES:
    if any(block.is_checked_as("sh") for block in blocks(each)):
        Examples.add(each)


class Blocks(unittest.TestCase):
    def each(self):
        return [(page, block) for page in PAGES + READMES for block in blocks(page)]

    def test_no_example_escapes(self):
        for page in PAGES:
            with self.subTest(page.name):
                self.assertEqual(re.findall(r"\n\n {4}.*|```.*", prose(page)), [], "put it into a fenced block")
                self.assertEqual(re.findall(r"<!--.*", prose(page)), [], "a mark belongs just before its block")
        for page, block in self.each():
            with self.subTest(page.name, block=block.text[:60]):
                self.assertLessEqual(set(block.marks), EXEMPTING | {"expect"})
                if "expect" in block.marks:
                    self.assertTrue(block.is_checked_as("sh"), "only a block that runs has an output")
                if not EXEMPTING & set(block.marks):
                    self.assertIn(block.language, ("sh", "yaml", "json", "text"), "it needs a mark")
                    self.assertNotRegex(block.text, r"(?m)^\$ ", "commands belong in an sh block")

    def test_marks_are_true(self):
        for page, block in self.each():
            with self.subTest(page.name, marks=block.marks):
                if "tested by" in block.marks:
                    self.assertTrue((TREE / block.marks["tested by"]).is_file())
                if "from" in block.marks:
                    source = (TREE / block.marks["from"]).read_text()
                    margins = set(re.findall(r"(?m)^[ \t]*", source))
                    self.assertTrue(any(textwrap.indent(block.text, each) in source for each in margins), block.text)
                if "file" in block.marks:
                    self.assertIn(block.marks["file"], "".join(b.text for b in blocks(page) if b.is_checked_as("sh")))

    def test_json_parses(self):
        for page, block in self.each():
            if block.is_checked_as("json"):
                with self.subTest(page.name, block=block.text[:60]):
                    json.loads(block.text)

    def test_yaml_is_accepted(self):
        for page, block in self.each():
            if block.is_checked_as("yaml"):
                is_scenario = re.search(r"^phases:", block.text, re.M)
                command = "tidemark chaos check it.yaml\n" if is_scenario else "tidemark up --config it.yaml\n"
                files = [other for other in blocks(page) if "file" in other.marks]
                with self.subTest(page.name, block=block.text[:60]):
                    done, _ = run_blocks([*files, block._replace(marks={"file": "it.yaml"}), Block({}, "sh", command)])
                    self.assertEqual(done.returncode, 0, done.stdout)


class Workflow(unittest.TestCase):
    """The shell steps of the workflow in docs/guides/ci.md, each in a shell of its own, as on GitHub."""

    PROJECT = """
        mkdir -p tools runner packed/tidemark-0/bin
        ln -s "$PWD"/build/release/tidemark packed/tidemark-0/bin
        tar -czf tools/tidemark-0.tar.gz -C packed tidemark-0
        echo 'docs/examples/points.py create && docs/examples/points.py home' >test.sh && chmod +x test.sh
        echo '{name: failover, cluster: {regions: [us-east-1, eu-west-1]}, workload: {exec: ./test.sh},
               phases: [{for: 10m}], expect: {exit_code: 0}}' >failover.yaml
        export RUNNER_TEMP=$PWD/runner GITHUB_PATH=$PWD/runner/path
        touch "$GITHUB_PATH"
        unset TIDEMARK_UP_DETACH TIDEMARK_UP_WITH_PARENT
    """

    def test_the_steps_run(self):
        text, = (block.text for block in blocks(TREE / "docs/guides/ci.md") if "\njobs:" in block.text)
        clone = Clone(self.enterContext(tempfile.TemporaryDirectory(prefix="tidemark-manual-")))
        job, = yaml.safe_load(clone.with_ports(text))["jobs"].values()
        variables = shlex.join(f"{name}={value}" for name, value in job["env"].items())
        done = clone.run(self.PROJECT + "".join(
            f'env {variables} PATH="/usr/bin:$(paste -sd: "$GITHUB_PATH")" bash -ec {shlex.quote(step["run"])}\n'
            for step in job["steps"] if "run" in step))
        self.assertEqual(done.returncode, 0, done.stdout)
        kept = clone.folder / job["steps"][-1]["with"]["path"]
        self.assertLessEqual({"tests.html", "report.html", "junit.xml"}, {path.name for path in kept.rglob("*")})


def anchors(page):
    """As GitHub makes them of the headings."""
    headings = re.findall(r"^#+ (.*)", prose(page), re.M)
    return {re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-") for heading in headings}


def links(page):
    return re.findall(r"\]\((?!https?:|mailto:)([^)#]*)#?([^)]*)\)", prose(page))


def files_of_the_tree():
    for folder, folders, files in os.walk(TREE):
        folders[:] = [name for name in folders
                      if name not in ("build", "node_modules", "runs", "__pycache__") and name[0] != "."]
        yield from (Path(folder, name) for name in files)


def resolves(target, anchor):
    return target.exists() and (not anchor or anchor in anchors(target))


class Links(unittest.TestCase):
    def test_every_link_of_the_tree_resolves(self):
        broken = [f"{page.relative_to(TREE)}: {path}#{anchor}" for page in files_of_the_tree() if page.suffix == ".md"
                  for path, anchor in links(page) if not resolves(page.parent / path if path else page, anchor)]
        self.assertEqual(broken, [], "\n".join(broken))

    def test_every_page_that_a_source_or_a_message_names_exists(self):
        broken = [f"{file.relative_to(TREE)}: {path}#{anchor}" for file in files_of_the_tree()
                  for path, anchor in re.findall(r"(?<![\w.-])(docs/[\w/-]+(?:\.\w+)+)#?([\w-]*)",
                                                 file.read_text(errors="replace"))
                  if not resolves(TREE / path, anchor)]
        self.assertEqual(broken, [], "\n".join(broken))

    def test_the_manual_needs_no_page_of_a_source_folder(self):
        """Those pages are for maintainers, and are not installed. The chart and the examples have pages for users."""
        targets = {(page, (page.parent / path).resolve().relative_to(TREE.resolve()))
                   for page in [*PAGES[1:], *TREE.glob("chaos/chart/*.md"), TREE / "CHANGELOG.md"]
                   for path, _ in links(page) if path.endswith(".md")}
        self.assertEqual([f"{page.name}: {target}" for page, target in targets if not re.match(
            r"docs/|chaos/chart/|chaos/run/example/|README|CHANGELOG", str(target))], [])

    def test_the_index_lists_every_page(self):
        index = TREE / "docs/README.md"
        listed = re.findall(r"\]\((.*?)\)", index.read_text().partition("\n## Start\n")[2])
        self.assertCountEqual([index, *(index.parent / path for path in listed)], PAGES[1:])

    def test_every_picture_is_shown_and_described(self):
        shown = {(page.parent / path).resolve(): description for page in PAGES
                 for description, path in re.findall(r"!\[([^]]*)\]\(([^)]*)\)", prose(page))}
        self.assertEqual(set(shown), set(TREE.resolve().glob("docs/pictures/*")))
        for picture, description in shown.items():
            with self.subTest(picture.name):
                self.assertTrue(description.strip())
                if picture.suffix == ".svg":
                    self.assertIsNotNone(ElementTree.parse(picture).find("{*}title"))
                else:
                    self.assertEqual(picture.read_bytes()[:4], b"\x89PNG")


class Text(unittest.TestCase):
    def test_no_page_names_a_commit_or_an_older_release(self):
        for page in PAGES:
            with self.subTest(page.name):
                self.assertNotRegex(prose(page), r"\b(?=\w*\d)(?=\w*[a-f])[0-9a-f]{7,8}\b(?!-\w{4}-)|\b0\.[12]\.0\b")


@unittest.skipIf(MISSING, f"no browser to test with: {MISSING} is not installed")
class Screenshots(unittest.TestCase):
    def test_the_script_makes_each_of_them(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="tidemark-manual-")))
        texts = screenshots.take(folder)
        self.assertEqual({file.name for file in folder.iterdir()} | {"drill.png"},  # verdicts/outages_test.py makes it
                         {file.name for file in TREE.glob("docs/pictures/*.png")})
        for text in texts.values():
            self.assertRegex(text, r"Lost\s+orders: order-")


@functools.cache
def help_of(*command):
    return subprocess.run([TIDEMARK, "help", *command], capture_output=True, text=True, check=True).stdout


def options_in(text):
    return set(re.findall(r"(?<![\w-])--[a-z][a-z-]*", text)) - {"--help", "--usage", "--version"}


def snippets(page):
    """The page's inline code, and the commands of its shell blocks."""
    lines = [line for block in blocks(page) if block.language in ("sh", "console")
             for line in block.text.replace("\\\n", "").splitlines()]
    return re.findall(r"`([^`]+)`", prose(page)) + [line.removeprefix("$ ").partition(" # ")[0] for line in lines]


class Help(unittest.TestCase):
    commands = set("|".join(re.findall(r"^  ([a-z|]+)", help_of(), re.M)).split("|"))
    # Commands that have a help of their own under their second word.
    subcommands = {"home": ["move"], "region": ["forget", "restart"], "access": ["check", "watch"],
                   "wait": ["writes"]}

    def options_of(self, command):
        more = "".join(help_of(command, word) for word in self.subcommands.get(command, ()))
        return options_in(help_of(command) + more)

    def test_the_table_of_commands_is_that_of_the_help(self):
        rows = re.findall(r"^\| (`tidemark .*?) \| ", (TREE / "docs/reference/commands.md").read_text(), re.M)
        self.assertEqual(set(re.findall(r"`tidemark (\w+)", "".join(rows))), self.commands)

    def test_the_table_of_options_is_that_of_up(self):
        listed = re.findall(r"^\| `(--[a-z-]+)", (TREE / "docs/reference/configuration.md").read_text(), re.M)
        self.assertCountEqual(listed, self.options_of("up") - {"--json"})

    def test_the_help_describes_each_option(self):
        """The pages leave the rarer options to the help. A description begins in column 29, or behind the option."""
        for command in self.commands:
            text = "".join(help_of(command, *more) for more in [(), *zip(self.subcommands.get(command, ()))])
            rows = re.findall(r"(?m)^ {2,6}(?:-., )?(--\S+)((?: .*)?(?:\n {29}.*)*)", text)
            with self.subTest(command):
                self.assertTrue(rows)
                self.assertEqual([option for option, description in rows if not description.strip()], [])

    def test_the_manual_names_only_commands_and_options_that_exist(self):
        known = set().union(*map(self.options_of, self.commands))
        for page in PAGES:
            with self.subTest(page.name):
                calls = "\n".join(snippets(page)).replace("./up --postgresql", "./up").replace("./up", "tidemark up")
                for command, rest in re.findall(r"(?m)(?:^|\$\(|npx )tidemark ([a-z]+)(.*?)(?: -- | \|+ |;|$)", calls):
                    self.assertIn(command, self.commands | {"help"})
                    self.assertEqual(options_in(rest) - self.options_of(command) if "--" in rest else set(), set())
                # An option on its own is ours, or the page shows it with another program.
                alone = options_in("\n".join(text for text in snippets(page) if text.startswith("--")))
                shown = options_in("\n".join(text for text in snippets(page) if not text.startswith("--")))
                self.assertEqual(alone - known - shown, set())


if __name__ == "__main__":
    main()
