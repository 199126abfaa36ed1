#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The .deb, the archive and the containers, on clean Debian systems, as an ordinary user without a compiler.

run.sh makes the packages and starts this test. The clean systems are kept in build/release/roots."""

import os
import shlex
import shutil
import signal
import subprocess
import tempfile
import unittest
from pathlib import Path

import yaml

import dockerfile
from harness.install_test import Installed
from lib.cluster import BUILD, DEADLINE, EUROPE, ROOT, TIDEMARK, USA, item, main, wait_until
from lib.processes import children_of
from roots import Root, bootstrap, run

CACHE = Path(BUILD, "roots").absolute()
USER = "tester"
ARCHIVE_PREFIX = f"/home/{USER}/my tools: tidemark"


def scratch(test_class, parent=None):
    return Path(test_class.enterClassContext(tempfile.TemporaryDirectory(prefix="tidemark-package-", dir=parent)))


def compilers(root):
    return [name for name in ("cc", "gcc", "clang") if os.path.lexists(root.path(f"/usr/bin/{name}"))]


class InCleanRoot(Installed):
    """A subclass has `release`, and `install()`, which returns the prefix."""

    @classmethod
    def setUpClass(cls):
        cls.root = Root.copy_of(bootstrap(CACHE, cls.release), scratch(cls, CACHE) / "root")
        cls.root.run("useradd", "--create-home", USER)
        prefix = cls.install()
        assert not compilers(cls.root)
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
        shutil.copy(*Path(ROOT).glob("build/release/tidemark_*.deb"), cls.root.path("/tmp/tidemark.deb"))
        cls.root.run("apt-get", "update")
        cls.root.run("apt-get", "install", "-y", "--no-install-recommends", "/tmp/tidemark.deb")
        return "/usr"

    @classmethod
    def tearDownClass(cls):
        cls.root.run("dpkg", "--remove", "tidemark")
        left = list(cls.prefix.rglob("tidemark*"))
        assert not left, f"The removed package has left {left}"


class ArchiveOn12(InCleanRoot, unittest.TestCase):
    release = 12

    @classmethod
    def install(cls):
        shutil.copy(*Path(ROOT).glob("build/portable/tidemark-*.tar.gz"), cls.root.path("/tmp/tidemark.tar.gz"))
        cls.root.run("mkdir", ARCHIVE_PREFIX, user=USER)
        cls.root.run("tar", "-xf", "/tmp/tidemark.tar.gz", "--strip-components=1", "-C", ARCHIVE_PREFIX, user=USER)
        return ARCHIVE_PREFIX

    def test_the_linked_libraries_have_their_notices(self):
        notices = self.prefix / "share/doc/tidemark/third-party"
        for name in ("libuv1 libnghttp2 libprotobuf-c libjansson libyaml libcyaml zlib1g libssl libhttp-parser "
                     "libleveldb libsnappy libstdc++-12 uthash libxxhash libzstd libdeflate libexpat1").split():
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


class Compose(unittest.TestCase):
    """The services of compose.yaml share a network that has only loopback. `tidemark up` is process 1."""

    @classmethod
    def setUpClass(cls):
        cls.services = yaml.safe_load(Path(ROOT, "compose.yaml").read_text())["services"]
        cls.images = {name: dockerfile.build(Path(ROOT, service["build"]), CACHE, scratch(cls, CACHE))
                      for name, service in cls.services.items()}
        for image in cls.images.values():
            # A server that listens on 127.0.0.1 alone is not reached by this name.
            image.root.path("/etc/hosts").write_text("127.0.0.1 localhost\n127.0.0.2 tidemark\n")

    def command(self, name, arguments=None):
        image, service = self.images[name], self.services[name]
        arguments = arguments or image.programs["ENTRYPOINT"] + (service.get("command") or image.programs["CMD"])
        return image.command(arguments, service["environment"])

    def execute(self, name, *arguments):
        return run("nsenter", f"--target={self.first_process}", "--net", "--pid", *self.command(name, arguments))

    def test_the_shop_works_beside_a_healthy_container(self):
        image = self.images["tidemark"]
        self.assertEqual(compilers(image.root), [])
        container = self.enterContext(subprocess.Popen(
            ["unshare", "--net", "--pid", "--kill-child", "sh", "-ec", 'ip link set lo up; exec "$@"', "start",
             *self.command("tidemark")], stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL))
        self.addCleanup(container.kill)
        self.first_process, = wait_until("the container has a process", lambda: children_of(container.pid))
        health = image.programs["HEALTHCHECK"]
        wait_until("the container is healthy", lambda: [self.execute("tidemark", *health)])
        self.assertNotEqual(os.stat(f"/proc/{self.first_process}").st_uid, 0)

        self.assertIn("\n0 promised orders are lost", self.execute("shop"))
        self.execute("shop", "python3", "-c", "import sys, urllib.request; urllib.request.urlopen(sys.argv[1], b'')",
                     f"http://tidemark:8474/v1/regions/{EUROPE}/kill")
        self.execute("tidemark", *health)  # a killed Region is part of a rehearsal
        self.execute("tidemark", "tidemark", "chaos", "run", "disk-full")

        os.kill(self.first_process, signal.SIGTERM)
        self.assertEqual(container.wait(DEADLINE), 0)


if __name__ == "__main__":
    os.umask(0o022)
    CACHE.mkdir(exist_ok=True)
    main()
