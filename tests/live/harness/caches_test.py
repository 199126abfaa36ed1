#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The caches of ./check serve a new clone, and hide no failure. Each build is in a new copy of a small project."""

import os
import re
import shutil
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

from lib.cluster import DEADLINE, ROOT, main

FILES = {
    "CMakeLists.txt": """cmake_minimum_required(VERSION 4.4)
        set(CMAKE_C_COMPILER_WORKS ON)
        project(small C)
        set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
        include_directories(${CMAKE_SOURCE_DIR})
        add_library(small OBJECT small.c)
        target_compile_options(small PRIVATE -g1 -Werror)
        target_precompile_headers(small PRIVATE <shared.h>)
        set_property(SOURCE small.c PROPERTY COMPILE_OPTIONS -Wp,-include,last.h)""",
    ".clang-tidy": "{Checks: '-*,misc-redundant-expression', WarningsAsErrors: '*'}",
    "shared.h": '#pragma once\n#include "inner.h"\n',
    "inner.h": "enum { INNER = 1 };\n",
    "own.h": "enum { OWN = 1 };\n",
    "last.h": "enum { LAST = 1 };\n",
    "small.c": """#include "own.h"
#include "shared.h"
_Static_assert(INNER + OWN + LAST == 3, "");
int small(int unused, int n) { if (n) return n; return 0; }
"""}
# A file, and the change in it that must fail a build.
MISTAKES = [("own.h", "1", "2"), ("inner.h", "1", "2"), ("last.h", "1", "2"),
            ("CMakeLists.txt", "-Werror", "-Werror -Dn=1")]


class Case(unittest.TestCase):
    compiler, suffix = "gcc", "gch"

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="tidemark-caches-")))
        self.variables = {**os.environ, "CCACHE_DIR": f"{self.folder}/ccache", "XDG_CACHE_HOME": f"{self.folder}/cache"}

    def call(self, *words):
        return subprocess.run(words, cwd=self.clone, env=self.variables, text=True, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, timeout=DEADLINE, check=False)

    def make_clone(self, name=None, old="", new=""):
        """A changed file keeps its time, and a changed header its size, so that only the content differs."""
        self.clone = Path(tempfile.mkdtemp(dir=self.folder))
        for each, text in FILES.items():
            (self.clone / each).write_text(text.replace(old, new) if each == name else text)
            os.utime(self.clone / each, (10**9, 10**9))
        (self.clone / ".ci").mkdir()
        launcher = shutil.copy(Path(ROOT, ".ci/compile.sh"), self.clone / ".ci")
        done = self.call("cmake", "-GNinja", "-Bbuild", f"-DCMAKE_C_COMPILER={self.compiler}",
                         f"-DCMAKE_C_COMPILER_LAUNCHER={launcher}")
        self.assertEqual(done.returncode, 0, done.stdout)


@unittest.skipUnless(shutil.which("ccache"), "ccache is not installed")
class Gcc(Case):
    def build(self, *change):
        """Returns whether the build passed, and whether its object came from the cache."""
        self.make_clone(*change)
        self.call("ninja", "-Cbuild", f"CMakeFiles/small.dir/cmake_pch.h.{self.suffix}")
        made = int(time.time())
        while int(time.time()) == made:  # ccache keeps nothing that depends on a file of this second
            time.sleep(0.05)
        self.call("ccache", "--zero-stats")
        passed = self.call("ninja", "-Cbuild").returncode == 0
        return passed, "direct_cache_hit\t1" in self.call("ccache", "--print-stats").stdout

    def test_a_new_clone_hits_and_each_mistake_fails(self):
        self.assertEqual([self.build(), self.build()], [(True, False), (True, True)])
        (self.clone / "own.h").write_text("")  # ninja must know the headers of an object from the cache
        self.assertNotEqual(self.call("ninja", "-Cbuild").returncode, 0)
        for change in *MISTAKES, ("CMakeLists.txt", "-Werror", "-Werror -Wunused-parameter"):
            self.assertEqual(self.build(*change), (False, False), change)


@unittest.skipUnless(shutil.which("clang-22"), "clang-22 is not installed")
class Clang(Gcc):
    compiler, suffix = "clang-22", "pch"


@unittest.skipUnless(shutil.which("clang-tidy-22"), "clang-tidy-22 is not installed")
class ClangTidy(Case):
    def lint(self, *change, files=("small.c",)):
        """Returns whether it passed, and how many files clang-tidy has read."""
        self.make_clone(*change)
        done = self.call(f"{ROOT}/tests/tidy/clang_tidy.py", "build", *files)
        return done.returncode == 0, int(re.search(r"\d+", done.stdout.splitlines()[-1])[0])

    def test_a_new_clone_hits_and_each_mistake_fails_each_time(self):
        self.assertEqual([self.lint(), self.lint()], [(True, 1), (True, 0)])
        rule = ".clang-tidy", "misc-redundant-expression", "readability-braces-around-statements"
        for change in *MISTAKES, rule, rule:
            self.assertEqual(self.lint(*change), (False, 1), change)

    def test_a_header_is_read_once_through_a_file_that_includes_it(self):
        for files in ["inner.h"], ["inner.h", "own.h", "small.c"]:
            self.assertEqual(self.lint("inner.h", "1", "2", files=files), (False, 1), files)


class Tools(Case):
    def fill(self, pins, status=0):
        """Returns the folder of the tool, if it has one."""
        self.clone = self.folder
        done = self.call("bash", "-c", f""". {ROOT}/.ci/cache.sh
                         fill() {{ mkdir "$1"; echo {pins} >>fills; return $2; }}
                         echo {pins} | cached tool fill {status}""")
        self.assertEqual(done.returncode, status, done.stdout)
        return done.stdout

    def test_only_a_finished_install_of_the_same_pins_is_used_again(self):
        failed, first, again, other = self.fill("a", status=3), self.fill("a"), self.fill("a"), self.fill("b")
        self.assertEqual((failed, again, (self.folder / "fills").read_text().split()), ("", first, ["a", "a", "b"]))
        self.assertNotEqual(first, other)


if __name__ == "__main__":
    main()
