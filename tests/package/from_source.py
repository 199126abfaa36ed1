#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The README's two commands on clean Debian systems, as an ordinary user with sudo: `./up` with the manual's first
failover, and then `./check`. The test clones this tree's last commit, and needs the cluster's default ports."""

import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from lib.cluster import ROOT, main
from lib.inheritance import ENVIRONMENT
from lib.manual import blocks
from roots import CACHE, Root, copy_node, run

USER = "tester"
HOME = f"/home/{USER}"
CLONE = f"{HOME}/tidemark"
USER_PATH = "/usr/local/bin:/usr/bin:/bin"  # Debian gives an ordinary user no sbin
STEP_SECONDS_MAX = 2400


class Debian12(unittest.TestCase):
    release = 12

    def setUp(self):
        work = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="source-", dir=CACHE)))
        self.root = root = Root.copy_of(self.release, work / "root")
        root.install("sudo", "libatomic1")  # Node.js needs that library
        root.run("useradd", "--create-home", USER)
        root.path(f"/etc/sudoers.d/{USER}").write_text(f"{USER} ALL=(ALL) NOPASSWD: ALL\n")
        run("git", "clone", "--no-hardlinks", ROOT, root.path(CLONE))
        root.run("chown", "--recursive", f"{USER}:", CLONE)
        copy_node(root.path("/usr/local"))
        self.environment = {"HOME": HOME, "USER": USER, "PATH": USER_PATH}
        if authorities := ENVIRONMENT.get("NODE_EXTRA_CA_CERTS"):  # npm and pip need them to reach a mirror
            shutil.copyfile(authorities, root.path("/etc/npm-ca.crt"))
            self.environment |= dict.fromkeys(("NODE_EXTRA_CA_CERTS", "PIP_CERT"), "/etc/npm-ca.crt")

    def shell(self, name, script):
        """Runs a script as the user. Returns its output, which also stays in build/roots."""
        log = CACHE / f"debian-{self.release}-{name}.log"
        command = ["timeout", str(STEP_SECONDS_MAX), "bash", "-eo", "pipefail", "-c", script]
        with open(log, "w") as output:
            status = subprocess.call(self.root.command(command, USER, CLONE, self.environment),
                                     stdin=subprocess.DEVNULL, stdout=output, stderr=output)
        text = log.read_text(errors="replace")
        self.assertEqual(status, 0, f"{log}:\n{text[-4000:]}")
        return text

    def break_things_by_hand(self):
        page = [block for block in blocks(Path(ROOT, "docs/guides/breaking-things.md")) if block.is_checked_as("sh")]
        up, *rest = (f"{{\n{block.text}}} >/tmp/output-{number}" for number, block in enumerate(page))
        self.shell("up", "\n".join(["export TIDEMARK_UP_DETACH=1", f"time {up}",
                                    "trap 'build/release/tidemark stop' EXIT",
                                    "sudo apt-get install -y --no-install-recommends python3-boto3", *rest]))
        for number, block in enumerate(page):
            if "expect" in block.marks:
                output = self.root.path(f"/tmp/output-{number}").read_text()
                self.assertRegex(output, re.compile(block.marks["expect"], re.S), block.text)

    def test_up_and_check(self):
        self.assertEqual(self.root.compilers(), [])
        self.break_things_by_hand()
        checked = self.shell("check", "./check")
        self.assertRegex(checked, r"\n[1-9]\d* passed, 0 failed, \d+ skipped\n$")
        self.assertNotRegex(checked, r"skipped.*(installed|npm ci)")
        print(f"Debian {self.release}: {checked.splitlines()[-1]}")
        installed = self.shell("deep", "./check release")  # each stage of `deep` installs the packages of all
        self.assertNotIn("npm ci failed", checked + installed)
        self.assertTrue(self.root.path("/usr/bin/clang-tidy-22").is_symlink())


class Debian13(Debian12):
    release = 13


if __name__ == "__main__":
    os.umask(0o022)
    CACHE.mkdir(parents=True, exist_ok=True)
    main()
