#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""`cmake --install` gives a Tidemark that works after a move, through a link, and in a path with characters that
LD_PRELOAD cannot hold. The target clean_roots runs the same tests on the packages."""

import re
import subprocess
import tempfile
import unittest
from pathlib import Path

from lib.cluster import BUILD, DEADLINE, ROOT, main
from lib.installed import Installed


class Chart(unittest.TestCase):
    def test_config_knows_the_keys_of_up(self):
        refusal = subprocess.run([Path(BUILD, "tidemark"), "up", "--config", "/dev/stdin"], input="no key is near: 1",
                                 capture_output=True, text=True, timeout=DEADLINE, check=False).stderr
        keys = refusal.partition("there is no such key: expected ")[2].strip().split(", ")
        template = Path(ROOT, "chaos/chart/templates/_helpers.tpl").read_text()
        refused = re.findall(r'^ +"(\w+)" ', re.search(r"\$refusals := dict(.*?)-}}", template, re.S)[1], re.M)
        allowed = re.findall(r'"(\w+)"', re.search(r"\$allowed := list(.*?)-}}", template, re.S)[1])
        self.assertCountEqual(refused + allowed, keys)


class Moved(Installed, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.work = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="tidemark-install-")))
        subprocess.run(["cmake", "--install", BUILD, "--prefix", cls.work / "first"], check=True,
                       stdout=subprocess.DEVNULL)
        cls.prefix = (cls.work / "first").rename(cls.work / "my tools: $LIB")
        cls.program = cls.work / "link"
        cls.program.symlink_to(cls.prefix / "bin/tidemark")


if __name__ == "__main__":
    main()
