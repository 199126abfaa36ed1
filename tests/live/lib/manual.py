# SPDX-License-Identifier: Apache-2.0
"""Reads the manual's blocks, and runs them. harness/manual_test.py explains their marks."""

import os
import re
import subprocess
import tempfile
import textwrap
from pathlib import Path
from typing import NamedTuple

from lib.cluster import BUILD, DEADLINE, ROOT, TIDEMARK
from lib.processes import debian_first, free_ports

TREE = Path(ROOT)
PAGES = [TREE / "README.md", *sorted(page for page in TREE.glob("docs/**/*.md")
                                     if "runs" not in page.relative_to(TREE).parts)]  # the README's drill leaves some
FENCED = re.compile(r"((?:^ *<!--[^\n]*-->\n)*)^ *```(\w*)\n(.*?)^ *```$", re.M | re.S)
EXEMPTING = {"file", "from", "tested by", "not run"}
PORTS = 12  # the front door, the Regions, and last the control API


class Block(NamedTuple):
    marks: dict[str, str]
    language: str
    text: str

    def is_checked_as(self, language):
        return self.language == language and not EXEMPTING & set(self.marks)


def blocks(page):
    return [Block(dict(re.findall(r"<!-- ([^:\n]*): (.*) -->", marks)), language, textwrap.dedent(text))
            for marks, language, text in FENCED.findall(page.read_text())]


def prose(page):
    return FENCED.sub("", page.read_text())


class Clone:
    """A scratch folder in which examples find the tree's files, the programs under test and free ports."""

    def __init__(self, folder):
        self.folder, self.port = Path(folder), free_ports(PORTS)
        for name in "chaos", "docs", "tests":
            (self.folder / name).symlink_to(TREE / name)
        (self.folder / "build").mkdir()
        (self.folder / "build/release").symlink_to(os.path.abspath(BUILD))
        (self.folder / "up").write_text('#!/bin/sh\nexec tidemark up "$@"\n')
        (self.folder / "up").chmod(0o755)

    def with_ports(self, text):
        ports = {8000 + n: self.port + n for n in (*range(PORTS - 1), 80)} | {8474: self.port + PORTS - 1}
        return re.sub(r"(localhost:|127\.0\.0\.1:|\[::1\]:)(\d+)",
                      lambda found: f"{found[1]}{ports.get(int(found[2]), found[2])}", text)

    def run(self, script):
        """Runs a script in bash. A cluster that the script leaves behind is stopped."""
        control = self.with_ports("127.0.0.1:8474")
        environment = {name: value for name, value in os.environ.items() if not name.startswith(("AWS_", "TIDEMARK_"))}
        environment.update(
            PATH=f"{os.path.dirname(TIDEMARK)}:{debian_first()}:{os.environ['PATH']}", PYTHONDONTWRITEBYTECODE="1",
            AWS_ACCESS_KEY_ID="any", AWS_SECRET_ACCESS_KEY="any", AWS_EC2_METADATA_DISABLED="true",
            AWS_CONFIG_FILE=os.devnull, AWS_SHARED_CREDENTIALS_FILE=os.devnull,
            TIDEMARK_ENDPOINT=self.with_ports("http://127.0.0.1:8000"), TIDEMARK_UP_PORT=str(self.port),
            TIDEMARK_UP_CONTROL=control, TIDEMARK_UP_DETACH="1", TIDEMARK_UP_WITH_PARENT="1")
        # Without the trap, a cluster would still write into the folder while that is removed.
        script = f"set -euo pipefail\ntrap 'tidemark stop &>/dev/null || true' EXIT\n{script}"
        return subprocess.run(["timeout", f"{5 * DEADLINE:g}", "bash", "-c", script], cwd=self.folder, env=environment,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)


def run_blocks(page_blocks, tries=3):
    """Returns the finished shell, and each sh block that began with its output."""
    running = [block for block in page_blocks if block.is_checked_as("sh")]
    for block in running:  # Debian's AWS CLI ignores AWS_ENDPOINT_URL_DYNAMODB, and would call the real AWS
        for call in re.findall(r"\baws .*", block.text.replace("\\\n", "")):
            assert "--endpoint-url" in call, f"no --endpoint-url: {call}"
    starts_cluster = any(re.search(r"(\./|tidemark )up\b", block.text) for block in running)
    with tempfile.TemporaryDirectory(prefix="tidemark-manual-") as folder:
        clone, script = Clone(folder), "" if starts_cluster else "tidemark up >/dev/null\n"
        for number, block in enumerate(page_blocks):
            if "file" in block.marks:
                path = clone.folder / block.marks["file"]
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_text(clone.with_ports(block.text))
            elif block.is_checked_as("sh"):
                script += f"{{\n{clone.with_ports(block.text)}}} >'{folder}/.output-{number}'\n"
        done = clone.run(script)
        if done.returncode and tries > 1 and "in use" in done.stdout:  # another test took a port
            return run_blocks(page_blocks, tries - 1)
        return done, [(block, output.read_text()) for number, block in enumerate(page_blocks)
                      if (output := clone.folder / f".output-{number}").exists()]
