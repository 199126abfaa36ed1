#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""./up on machines that are not like ours. It runs in a folder of links to the tree, with a PATH that has no apt.

CMake really configures, but builds nothing. The target from_source runs the whole script on clean systems."""

import os
import re
import shlex
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from lib.cluster import DEADLINE, ROOT, main

TOOLS = "dirname mkdir tail tee grep uname cc as ld ar ranlib ninja make pkg-config protoc-c".split()
BUILD_BEGAN = "the build began"


class UpScript(unittest.TestCase):
    def setUp(self):
        self.clone = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="tidemark-up-")))
        for name in set(os.listdir(ROOT)) - {"build", "tests"}:
            (self.clone / name).symlink_to(Path(ROOT, name))
        self.tools = Path(tempfile.mkdtemp(dir=self.clone))
        for name in TOOLS:
            (self.tools / name).symlink_to(shutil.which(name))
        self.wrap("cmake", f'[ "$1" != --build ] || {{ echo {BUILD_BEGAN}; exit 1; }}')

    def wrap(self, tool, line):
        """Runs a line of shell before the real tool."""
        path = self.tools / tool
        path.unlink(missing_ok=True)
        path.write_text(f'#!/bin/sh\n{line}\nexec {shlex.quote(shutil.which(tool))} "$@"\n')
        path.chmod(0o755)

    def up(self):
        done = subprocess.run([self.clone / "up"], env={"PATH": str(self.tools)}, text=True, timeout=DEADLINE,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, 1, done.stdout)
        return done.stdout

    def compiles_with(self, flag):
        return f" {flag} " in (self.clone / "build/release/compile_commands.json").read_text()

    def test_warnings_are_no_errors_even_in_a_build_that_ci_has_left(self):
        self.assertIn(BUILD_BEGAN, self.up())
        self.assertFalse(self.compiles_with("-Werror"))
        self.assertTrue(self.compiles_with("-flto=auto"))
        subprocess.check_output(["cmake", "-DTIDEMARK_WERROR=ON", self.clone / "build/release"])
        self.assertTrue(self.compiles_with("-Werror"))
        self.assertIn(BUILD_BEGAN, self.up())
        self.assertFalse(self.compiles_with("-Werror"))

    def test_a_compiler_needs_no_link_time_optimization(self):
        self.wrap("cc", 'case "$*" in *-flto*) exit 1 ;; esac')
        self.assertIn(BUILD_BEGAN, self.up())
        self.assertFalse(self.compiles_with("-flto=auto"))

    def test_missing_libraries_are_named_at_once_and_found_later(self):
        self.wrap("pkg-config", 'case "$*" in *libuv* | *expat*) exit 1 ;; esac')
        output = self.up()
        self.assertEqual(re.findall(r"on Debian: (\S+)\)", output), ["libuv1-dev", "libexpat1-dev"])
        self.assertNotIn(BUILD_BEGAN, output)
        self.wrap("pkg-config", "")
        self.assertIn(BUILD_BEGAN, self.up())

    def test_missing_tools_are_named_at_once(self):
        for tool in "cmake", "ninja", "cc":
            (self.tools / tool).unlink()
        self.assertRegex(self.up(), "CMake.*Ninja.*gcc")

    def test_the_build_goes_on_without_the_packages_of_the_examples(self):
        for tool, line in {"dpkg-query": 'case "$*" in *boto3) ;; *) printf installed ;; esac', "sudo": 'exec "$@"',
                           "apt-get": 'echo "asked for $*"; [ "$1" = update ]'}.items():
            (self.tools / tool).write_text(f"#!/bin/sh\n{line}\n")
            (self.tools / tool).chmod(0o755)
        self.wrap("env", "")
        self.assertRegex(self.up(), f"(?s)asked for install .* python3-boto3\n.*{BUILD_BEGAN}")
        self.assertNotIn("boto3", self.up())

    def test_an_old_compiler_makes_it_install_clang(self):
        self.wrap("cc", '[ "$1" != -dumpversion ] || { echo 12; exit; }')
        for tool, line in {"dpkg-query": 'case "$*" in *clang-22) ;; *) printf installed ;; esac', "sudo": 'exec "$@"',
                           "apt-get": 'echo "asked for $*"; [ "$1" = update ]'}.items():
            (self.tools / tool).write_text(f"#!/bin/sh\n{line}\n")
            (self.tools / tool).chmod(0o755)
        self.wrap("env", "")
        output = self.up()
        self.assertRegex(output, "asked for install .* clang-22\n")
        self.assertNotIn(BUILD_BEGAN, output)

    def test_it_goes_on_without_the_emulator_and_tries_it_once(self):
        self.wrap("cmake", '[ "$1" != --build ] || { cd "$2"; echo "echo started; exit 1" >tidemark; exit; }')
        for name in "cp", "rm":
            (self.tools / name).symlink_to(shutil.which(name))
        self.wrap("python3", f'[ "$2" != venv ] || {{ mkdir "$4"; echo >>{self.clone}/tries; exit 1; }}')
        (self.clone / "build/release").mkdir(parents=True)
        (self.clone / "build/release/tidemark").touch(0o755)
        for _ in range(2):
            self.assertIn("started", self.up())
            self.assertEqual((self.clone / "tries").read_text(), "\n")
            self.assertFalse((self.clone / "build/release/emulator").exists())

    def test_macos_is_sent_to_the_container(self):
        self.wrap("uname", "echo Darwin; exit")
        self.assertIn("docs/start/macos-and-windows.md", self.up())
        self.assertFalse((self.clone / "build").exists())


class Packages(unittest.TestCase):
    def test_the_scripts_install_each_package_that_cmake_asks_for(self):
        asked = re.findall(r"(?m)^ *require.* ([a-z][\w-]+)\)$",
                           Path(ROOT, "chaos/package/dependencies.cmake").read_text())
        installed = subprocess.check_output(
            ["bash", "-c", '. .ci/packages.sh; echo "${build_packages[@]}" "${check_build_packages[@]}"'],
            cwd=ROOT, text=True).split()
        self.assertIn("libuv1-dev", asked)
        self.assertEqual(set(asked) - set(installed), set())


if __name__ == "__main__":
    main()
