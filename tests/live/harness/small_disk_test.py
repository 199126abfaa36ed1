#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""`tidemark up` on a small disk: the journal gives way to the tables, and a full disk is shown.

The disk is a tmpfs in a user namespace, which needs no root."""

import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

from lib.cluster import EUROPE, USA, ApiError, Cluster, item, main, wait_until
from lib.network import enter_network
from lib.openapi_check import OpenApiCheck

MIB = 1 << 20
TABLE = "orders"
UNKNOWN = 3


class SmallDisk(unittest.TestCase):
    def setUp(self):
        directory = self.enterContext(tempfile.TemporaryDirectory())
        self.disk = pathlib.Path(directory, "regions")
        self.disk.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=24m", "tmpfs", self.disk], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", self.disk], check=True)
        self.cluster = self.enterContext(Cluster((USA, EUROPE), data=directory))
        self.cluster.make_global(TABLE)
        self.door = self.cluster.client(USA, through_door=True)
        self.door.put(TABLE, pk="first")

    def grow_journal(self, mebibytes):
        reads = [{"Get": {"TableName": TABLE, "Key": item(pk=f"{n:2000}")}} for n in range(100)]
        for _ in range(5 * mebibytes):
            self.door.call("TransactGetItems", TransactItems=reads)

    def put_large(self, count):
        for n in range(count):
            self.door.put(TABLE, pk=str(n), pad=os.urandom(50_000).hex())

    def fill_disk(self, name="ballast"):
        with open(self.disk / name, "ab", buffering=0) as file, self.assertRaises(OSError):
            while True:
                file.write(bytes(MIB))

    def assert_report(self, status):
        self.cluster.command("report", "--missing", "0", "--json", status=status)

    def test_reads_do_not_stop_the_tables(self):
        self.assert_report(0)
        self.grow_journal(30)
        self.assert_report(UNKNOWN)
        self.put_large(10)
        journal = self.cluster.status()["journal"]
        self.assertTrue(journal["full"] and journal["limited_by_disk"], journal)
        self.assertTrue(3 * MIB < journal["bytes"] < 7 * MIB and journal["bytes_max"] <= 6 * MIB, journal)
        self.assertIn("free disk space", self.cluster.command("status"))
        self.assertEqual(self.cluster.command("health"), "ready\n")
        self.cluster.command("reset")
        wait_until("the journal is whole again", lambda: not self.cluster.status()["journal"]["full"])

    def test_an_idle_journal_gives_way(self):
        self.grow_journal(4)
        self.assert_report(0)
        self.fill_disk()
        wait_until("the journal has shrunk", lambda: self.cluster.status()["journal"]["bytes"] < 2 * MIB)
        self.assert_report(UNKNOWN)

    def test_a_start_trims_a_journal_that_has_filled_the_disk(self):
        for options in ((), ("--journal", "off")):
            self.cluster.stop()
            self.fill_disk(max(self.disk.glob("journal/*")))
            self.cluster.options = options
            client = self.cluster.start().client(USA, through_door=True, key="new")
            self.assertTrue(client.get(TABLE, pk="first"))
            client.put(TABLE, pk="second")

    def test_status_and_health_show_a_full_disk(self):
        self.fill_disk()
        self.assertRaises(ApiError, self.put_large, 1)
        self.grow_journal(1)
        self.assertTrue(self.cluster.status()["regions"][0]["disk_full"])
        for command in ("status", "health"):
            state = OpenApiCheck().component(command.title(), self.cluster.command(command, "--json"))
            self.assertLess(state["full_disk"]["free_bytes"], MIB)
            self.assertIn(f"{self.disk} is full", self.cluster.command(command))
        self.assert_report(UNKNOWN)
        self.assertTrue(self.cluster.status()["journal"]["full"])
        (self.disk / "ballast").unlink()
        wait_until("writes succeed again", lambda: self.door.put(TABLE, pk="second") == {})
        self.assertNotIn("disk_full", self.cluster.status()["regions"][0])
        self.assertEqual(self.cluster.command("health"), "ready\n")

    def test_a_reset_frees_a_full_disk(self):
        self.put_large(10)
        self.fill_disk()
        self.cluster.command("reset")
        self.assertGreater(shutil.disk_usage(self.disk).free, MIB // 2)
        self.door.put(self.door.create(TABLE), pk="second")

    def test_a_reset_that_cannot_fit_is_refused(self):
        self.fill_disk()
        self.cluster.command("reset", status=1)
        self.assertTrue(self.door.get(TABLE, pk="first"))
        (self.disk / "ballast").unlink()
        self.cluster.command("reset")


if __name__ == "__main__":
    enter_network("ip link set lo up; mount -t tmpfs tmpfs /tmp")
    main()
