#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Scenarios whose Regions keep their rows on PostgreSQL servers of the harness's own.

./check deep has one short run with a failover. TIDEMARK_STORE_FAULTS=all (the target `store_faults`) adds the shipped
scenarios, strong tables, faults that overlap, and runs that are interrupted or killed."""

import glob
import json
import os
import shutil
import signal
import subprocess
import tempfile
import unittest

from lib import notes
from lib import postgresql
from lib.cluster import DEADLINE, TIDEMARK, main, wait_until
from lib.processes import children_of, is_running

PASS, HARNESS = 0, 2
FIRST = "regions: [us-east-1, eu-west-1], store_regions: [us-east-1]"


def long_form(test):
    return test if os.environ.get("TIDEMARK_STORE_FAULTS") == "all" else None


def scenario(cluster, length, *faults, until="converged: true", expect="converged: true"):
    return f"""
name: quick
cluster: {{store: postgresql, {cluster}}}
workload: {{kind: swap-register, keys: 40, rate: 100/s, clients_per_region: 3}}
phases:
  - {{name: before, for: 300ms}}
  - {{name: trouble, for: {length}, faults: [{", ".join(f"{{{fault}}}" for fault in faults)}]}}
  - {{name: heal, do: heal-all, for: 200ms, until: {{{until}, timeout: 60s}}}}
expect: {{rpo_count: 0, lost_other: 0, {expect}}}
"""


def descendants(pid):
    return [each for child in children_of(pid) for each in (child, *descendants(child))]


def segments():
    with open("/proc/sysvipc/shm") as table:
        return {line.split()[1] for line in table}


@postgresql.needed
class StoreFaults(unittest.TestCase):
    def setUp(self):
        self.folder = tempfile.mkdtemp(prefix="tidemark-store-faults-")
        self.addCleanup(shutil.rmtree, self.folder, ignore_errors=True)
        self.servers, self.out = os.path.join(self.folder, "servers"), os.path.join(self.folder, "out")
        os.mkdir(self.servers)
        for path in self.folder, self.servers:
            os.chmod(path, 0o755)

    def start(self, text):
        """`text` is a scenario, or the name of a shipped one. No variable of libpq may reach a Region or a server."""
        name = text
        if "\n" in text:
            name = os.path.join(self.folder, "scenario.yaml")
            with open(name, "w") as file:
                file.write(text)
        variables = postgresql.environment(TMPDIR=self.servers, PGSERVICE="no-such-service", PGPASSWORD="wrong")
        run = subprocess.Popen([TIDEMARK, "chaos", "run", name, "--out", self.out], text=True, env=variables,
                               stdout=subprocess.PIPE, stderr=subprocess.STDOUT, start_new_session=True)
        self.addCleanup(run.wait)
        self.addCleanup(run.kill)
        self.addCleanup(run.stdout.close)
        self.said = ""
        return run

    def read_until(self, run, words):
        while words not in self.said:
            line = run.stdout.readline()
            self.assertTrue(line, self.said)
            self.said += line

    def finish(self, run, code=PASS):
        """Gives result.json, after a look at what is left."""
        self.said += run.stdout.read()
        self.assertEqual(run.wait(DEADLINE), code, self.said)
        self.assertEqual(os.listdir(self.servers), [])
        with open(os.path.join(self.out, "result.json")) as file:
            result = json.load(file)
        notes.check_explained(notes.of_run(self.out))
        self.evidence = {fault["id"]: fault["evidence"] for fault in result["faults"]}
        return result

    def pid_files(self):
        found = []
        for path in glob.glob(os.path.join(self.servers, "*", "*", "postmaster.pid")):
            with open(path) as file:
                found.append(file.read().splitlines())
        return found

    def test_failover(self):
        run = self.start(scenario(
            FIRST, "1600ms", "at: 0s, for: 300ms, do: store.slow, region: all, delay: 20ms, id: slow",
            "at: 0s, for: 800ms, do: link.cut, from: us-east-1, to: eu-west-1, direction: both",
            "at: 400ms, for: 600ms, do: store.kill_primary, region: us-east-1, id: kill",
            "at: 1200ms, for: 400ms, do: store.cut, region: us-east-1, id: cut"))
        self.read_until(run, "phase before")
        processes, servers = descendants(run.pid), self.pid_files()
        self.assertEqual(len(servers), 3)
        for pid, directory, _, _, socket_directory, host, *_ in servers:
            self.assertEqual((socket_directory, host), ("", "127.0.0.1"))
            self.assertNotEqual(os.stat(f"/proc/{pid}").st_uid, 0)
            self.assertEqual(os.stat(os.path.dirname(directory)).st_mode & 0o077, 0)
        login = subprocess.run([f"{postgresql.PROGRAMS}/psql", "-Xw", "-h", "127.0.0.1", "-p", servers[-1][3], "-U",
                                "tidemark", "-c", "SELECT 1", "postgres"], capture_output=True, text=True, check=False,
                               env=postgresql.environment(PGPASSFILE=os.path.join(self.folder, "none")))
        self.assertIn("no password supplied", login.stderr)

        self.finish(run)
        self.assertRegex(self.evidence["slow"], r"^[1-9]\d* bytes delayed")
        self.assertRegex(self.evidence["kill"], r"server 1 were killed, server [23] was the primary \d+ ms later, "
                                                r"with 1 standby, server 1 is back as a standby")
        self.assertIn("down us-east-1: it has no server for its store", self.said)
        self.assertEqual([pid for pid in processes if is_running(pid)], [])
        self.assertFalse(segments() & {server[6].split()[1] for server in servers})

    @long_form
    def test_shipped_failover(self):
        self.finish(self.start("store-failover"))
        notes.one(notes.of_run(self.out), "overwritten", count=0)  # and no range
        self.assertRegex(self.evidence["hang"], r"server [23] were frozen, .* with 1 standby, .* standby \d+ ms after")

    @long_form
    def test_shipped_two_owners(self):
        result = self.finish(self.start("store-two-owners"))
        owners, = (checker for checker in result["checkers"] if checker["name"] == "owners")
        self.assertEqual(owners["figures"], {"takeovers": 1, "old_owners_silent": 1, "old_owners_answers": 0})
        again = subprocess.run([TIDEMARK, "chaos", "recheck", self.out], capture_output=True, text=True, check=False)
        self.assertIn(result["verdict"], " ".join(again.stdout.split()))

    @long_form
    def test_a_spare_takes_over_twice_and_meets_a_hung_server(self):
        self.finish(self.start(scenario(
            FIRST + ", spares: [us-east-1]", "30s", "at: 0s, for: 8s, do: process.kill, region: us-east-1",
            "at: 9s, for: 8s, do: process.kill, region: us-east-1, lose_unsynced: true",
            "at: 18s, for: 10s, do: store.hang, region: us-east-1")))
        self.assertGreaterEqual(self.said.count("takeover us-east-1"), 2, self.said)

    @long_form
    def test_a_single_server_comes_back_as_the_primary(self):
        self.finish(self.start(scenario(
            FIRST + ", store_members: 1", "10s", "at: 0s, for: 1s, do: store.kill_primary, region: all, id: kill",
            "at: 3s, for: 5s, do: store.hang, region: all, id: hang", "at: 9s, do: disk.wipe, region: eu-west-1",
            "at: 9s, do: process.restart, region: us-east-1").replace("rpo_count: 0, ", "")))
        for name in "kill", "hang":
            self.assertIn("no standby could be promoted, server 1 is back as the primary", self.evidence[name])

    @long_form
    def test_all_servers_are_struck_in_turn(self):
        self.finish(self.start(scenario(
            FIRST, "8s", "at: 0s, for: 5s, do: store.kill_primary, region: us-east-1, id: first",
            "at: 2s, for: 4s, do: store.hang, region: us-east-1, id: second",
            "at: 4s, for: 3s, do: store.kill_primary, region: us-east-1, id: third")))
        self.assertIn("server 1 waits for a primary", self.evidence["first"])
        self.assertIn("with 0 standbys", self.evidence["second"])
        self.assertIn("is back as the primary", self.evidence["third"])

    @long_form
    def test_a_strong_table_stays_linearizable(self):
        self.finish(self.start(scenario(
            "mode: strong, regions: [us-east-1, us-east-2], witness: us-west-2", "8s",
            "at: 0s, for: 2s, do: store.kill_primary, region: leader",
            "at: 4s, for: 2s, do: store.kill_primary, region: all",
            until="caught_up: true, leaders: true", expect="linearizable: true")))

    def leaves_nothing(self, words, number):
        run = self.start(scenario(FIRST, "60s", "at: 0s, do: store.hang, region: us-east-1"))
        self.read_until(run, words)
        wait_until("the servers have a directory", lambda: os.listdir(self.servers))
        processes, servers = descendants(run.pid), self.pid_files()
        os.killpg(run.pid, number)
        run.wait(DEADLINE)
        wait_until("no process and no file is left",
                   lambda: not any(map(is_running, processes)) and not os.listdir(self.servers))
        self.assertFalse(segments() & {server[6].split()[1] for server in servers if len(server) > 6})
        return run

    @long_form
    def test_kill_9_with_a_hung_server_leaves_nothing(self):
        self.leaves_nothing("were frozen", signal.SIGKILL)

    @long_form
    def test_kill_9_during_the_start_leaves_nothing(self):
        self.leaves_nothing("", signal.SIGKILL)

    @long_form
    def test_ctrl_c_with_a_hung_server_leaves_nothing(self):
        self.assertEqual(self.leaves_nothing("were frozen", signal.SIGINT).returncode, HARNESS)

    def test_a_server_that_cannot_be_made_is_an_error_of_the_harness(self):
        os.rmdir(self.servers)
        run = self.start(scenario(FIRST, "1s"))
        self.assertIn("quick: harness error: ", run.stdout.read())
        report = notes.of_run(self.out)
        self.assertRegex(notes.one(report, "run_failed")["why"], "PostgreSQL failed: no server was made: .* set TMPDIR")
        notes.none(report, "still_down")
        self.assertEqual(run.wait(DEADLINE), HARNESS)


if __name__ == "__main__":
    main()
