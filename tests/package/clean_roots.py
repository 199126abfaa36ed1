#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The files of a release, on clean Debian systems, as an ordinary user without a compiler.

run.sh makes the release and starts this test. The clean systems are kept in build/roots."""

import json
import os
import re
import shlex
import shutil
import tempfile
import unittest
from pathlib import Path

from lib.cluster import ROOT, TIDEMARK, USA, item, main
from lib.installed import Installed
from lib.manual import blocks
from roots import CACHE, Root, copy_node, run

DIST = Path(ROOT, "build/dist")
USER = "tester"
PROJECT = f"/home/{USER}/project"
ARCHIVE_PREFIX = f"/home/{USER}/my tools: tidemark"
PYTHON_PREFIX = "/opt/python"


def scratch(test_class, parent=None):
    return Path(test_class.enterClassContext(tempfile.TemporaryDirectory(prefix="tidemark-package-", dir=parent)))


def example(page, containing):
    """The one block of a page of the manual that contains this text."""
    text, = (block.text for block in blocks(Path(ROOT, page)) if containing in block.text)
    return text


def add_project(root, folders):
    """Gives the user a project with the manual's examples. Jest and the AWS SDK lie in the folder above it."""
    root.run("useradd", "--create-home", USER)
    project = root.path(PROJECT)
    shutil.copytree(Path(ROOT, "chaos/clients/examples"), project)
    run("cp", "--archive", Path(ROOT, "tests/live/programs/runners/node_modules"), project.parent)
    for name, source in folders.items():
        shutil.copytree(source, project / name, dirs_exist_ok=True)
    (project / "package.json").write_text(json.dumps({"private": True, "scripts": {"test": "jest points.test.js"}}))
    root.run("chown", "--recursive", f"{USER}:", PROJECT)


def add_python(root):
    """Copies in the Python of .ci/sdks.sh with its pytest and boto3, because Debian's is too old for the package."""
    pinned, prefix = Path(ROOT, "build/sdks/pytest"), root.path(PYTHON_PREFIX)
    base = run(pinned / "bin/python", "-c", "import sys; print(sys.base_prefix)").strip()
    shutil.copytree(base, prefix, symlinks=True, ignore=shutil.ignore_patterns("site-packages"))
    packages, = pinned.glob("lib/python*/site-packages")
    shutil.copytree(packages, prefix / packages.relative_to(pinned))


class Checksums(unittest.TestCase):
    def test_they_cover_each_file_that_the_manual_lists(self):
        checked = run("env", f"--chdir={DIST}", "LC_ALL=C", "sha256sum", "--check", "SHA256SUMS")
        names = [line.removesuffix(": OK") for line in checked.splitlines()]
        self.assertCountEqual([*names, "SHA256SUMS"], os.listdir(DIST))
        version = run(TIDEMARK, "--version").split()[-1]
        listed = re.findall(r"`(tidemark[-_]VERSION.*?)`", Path(ROOT, "docs/start/install.md").read_text())
        self.assertCountEqual(names, {name.replace("VERSION", version).replace("CPU", cpu)
                                      for name in listed for cpu in ("x86_64", "aarch64")})


class InCleanRoot(Installed):
    """A subclass has `release`, and `install()`, which returns the prefix."""

    @classmethod
    def setUpClass(cls):
        cls.root = Root.copy_of(cls.release, scratch(cls, CACHE) / "root")
        cls.root.run("useradd", "--create-home", USER)
        prefix = cls.install()
        assert not cls.root.compilers()
        cls.prefix, cls.work = cls.root.path(prefix), scratch(cls) / "shared"
        cls.work.mkdir()
        cls.program = cls.work / "tidemark"
        command = cls.root.command([f"{prefix}/bin/tidemark"], USER, f"/home/{USER}", shared=str(cls.work))
        cls.program.write_text(f'#!/bin/sh\nexec {shlex.join(command)} "$@"\n')
        cls.program.chmod(0o755)


class DebOn12(InCleanRoot, unittest.TestCase):
    release = 12

    @classmethod
    def install(cls):
        shutil.copy(*DIST.glob("*.deb"), cls.root.path("/tmp/tidemark.deb"))
        cls.root.install("/tmp/tidemark.deb")
        return "/usr"

    @classmethod
    def tearDownClass(cls):
        cls.root.run("dpkg", "--remove", "tidemark")
        left = list(cls.prefix.rglob("tidemark*"))
        assert not left, f"The removed package has left {left}"


class DebOn13(DebOn12):
    release = 13


class ArchiveOn12(InCleanRoot, unittest.TestCase):
    release = 12

    @classmethod
    def install(cls):
        shutil.copy(*DIST.glob("*-x86_64.tar.gz"), cls.root.path("/tmp/tidemark.tar.gz"))
        cls.root.run("mkdir", ARCHIVE_PREFIX, user=USER)
        cls.root.run("tar", "-xf", "/tmp/tidemark.tar.gz", "--strip-components=1", "-C", ARCHIVE_PREFIX, user=USER)
        return ARCHIVE_PREFIX

    def test_the_linked_libraries_have_their_notices(self):
        notices = self.prefix / "share/doc/tidemark/third-party"
        for name in ("libuv1 libnghttp2 libprotobuf-c libjansson libyaml libcyaml zlib1g libssl libhttp-parser "
                     "libleveldb libsnappy libstdc++-12 uthash libxxhash libzstd libdeflate libexpat1 "
                     "libminizip").split():
            self.assertIn("Copyright", (notices / f"{name}.txt").read_text())
        self.assertTrue((notices / "common-licenses/Apache-2.0").is_file())

    def test_each_build_reads_the_compressed_tables_of_the_other(self):
        """LevelDB turns its log into a compressed table when it opens a store, so each writer starts twice."""
        data, items, text = self.folder(), [], "compressible " * 10_000
        for number, program in enumerate((self.program, self.program, TIDEMARK, TIDEMARK, self.program)):
            run("chown", "--recursive", "--reference", self.prefix, data)
            cluster = self.cluster(data)
            cluster.program = program
            with cluster:
                if not items:
                    cluster.client(USA).create("orders")
                self.assertEqual(cluster.client(USA).scan("orders"), items)
                items.append(item(pk=str(number), text=text))
                cluster.client(USA).put("orders", **items[-1])
        size = sum(table.stat().st_size for table in (data / "regions" / USA).rglob("*.ldb"))
        self.assertTrue(0 < size < len(text), size)


class ArchiveOn13(ArchiveOn12):
    release = 13


class ArchiveOnArm(Installed, unittest.TestCase):
    """Runs on this machine. Each program is replaced by a script that runs it under qemu."""

    @classmethod
    def setUpClass(cls):
        cls.work, cls.prefix = scratch(cls), scratch(cls)
        run("tar", "-xf", *DIST.glob("*-aarch64.tar.gz"), "--strip-components=1", "-C", cls.prefix)
        for program in [link.resolve() for link in cls.prefix.glob("bin/*")]:
            command = "qemu-aarch64", "-L", f"{ROOT}/build/sysroot-arm64", str(program.rename(f"{program}.arm"))
            program.write_text(f'#!/bin/sh\nexec {shlex.join(command)} "$@"\n')
            program.chmod(0o755)
        cls.program = cls.prefix / "bin/tidemark"


class HelpersOn13(unittest.TestCase):
    """The manual's first test loses a Region, with nothing of Tidemark but the npm or the pip package."""

    @classmethod
    def setUpClass(cls):
        cls.root = Root.copy_of(13, scratch(cls, CACHE) / "root")
        cls.root.install("libatomic1")
        copy_node(cls.root.path("/usr/local"))
        add_python(cls.root)
        assert not cls.root.compilers()
        add_project(cls.root, {"dist": DIST})
        cls.npm_install, cls.pip_install = example("docs/start/install.md", "--find-links").splitlines()

    def shell(self, *lines):
        return self.root.run("sh", "-ec", "\n".join(lines), user=USER, directory=PROJECT)

    def test_npm(self):
        self.assertRegex(self.shell("export npm_config_offline=true", self.npm_install, "npx tidemark --version",
                                    "npx jest jest.test.js"), r"Tests: +1 passed, 1 total")

    def test_pip(self):
        self.assertIn("= 1 passed", self.shell(f"{PYTHON_PREFIX}/bin/python3 -m venv --system-site-packages venv",
                                               ". venv/bin/activate", self.pip_install, "tidemark --version",
                                               "python -m pytest test_orders.py"))


if __name__ == "__main__":
    os.umask(0o022)
    CACHE.mkdir(exist_ok=True)
    main()
