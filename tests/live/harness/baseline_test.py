#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The baseline of `tidemark reset` in a data directory: what it holds, and that a kill mixes no Regions.

TIDEMARK_RESET_STRIDE=1 kills the harness at every file operation of a reset, not at a sample of them."""

import concurrent.futures
import itertools
import json
import os
import shutil
import signal
import subprocess
import tempfile
import threading
import unittest

from lib.cluster import (DEADLINE, EUROPE, JAPAN, REGIONS, TIDEMARK, USA, Client, Cluster, Unknown, item, main,
                         wait_until)
from lib.control import ask, data_of, reset
from lib.engine import COPIES, POSTGRESQL
from lib.processes import children_of

STRIDE = int(os.environ.get("TIDEMARK_RESET_STRIDE", "1" if POSTGRESQL else "7"))  # rows are no files
OWN_FILES = {"journal", "tidemark.lock"}


class Directory(unittest.TestCase):
    """What resets, stops and kills leave in a data directory."""

    regions = (USA, EUROPE)

    def setUp(self):
        self.data = self.enterContext(tempfile.TemporaryDirectory())
        with self.new_cluster() as cluster:
            for region in self.regions:
                cluster.client(region).create("local")
                cluster.client(region).put("local", pk="kept")

    def new_cluster(self, regions=regions, **options):
        return Cluster(regions, data=self.data, **options)

    def keys(self, cluster):
        return [[found["pk"]["S"] for found in cluster.client(region).scan("local")] for region in cluster.regions]

    def write(self, cluster, key):
        for region in cluster.regions:
            cluster.client(region).put("local", pk=key)

    def test_other_files_and_regions_stay(self):
        elsewhere = self.enterContext(tempfile.TemporaryDirectory(dir="/dev/shm" if os.access("/dev/shm", os.W_OK)
                                                                  else None))
        cluster = self.new_cluster([USA], durability="fsync")
        os.symlink(shutil.move(data_of(cluster, USA), elsewhere), data_of(cluster, USA))
        with cluster:
            open(data_of(cluster, f"{USA}.notes"), "w").close()
            for _ in range(2):
                self.write(cluster, "dropped")
                reset(cluster)
                self.assertEqual(self.keys(cluster), [["kept"]])
            self.write(cluster, "later")
        self.assertTrue(os.path.islink(data_of(cluster, USA)))
        self.assertEqual(set(os.listdir(data_of(cluster))) - OWN_FILES,
                         {f"{USA}.notes",
                          *(region + end for region in (USA, EUROPE) for end in ("", ".epoch", ".status"))})
        self.assertEqual(len(os.listdir(data_of(cluster, "journal"))), 2, "of the earlier cluster, and of this one")
        with self.new_cluster() as cluster:
            self.assertEqual(self.keys(cluster), [["kept", "later"], ["kept"]])

    def test_a_baseline_taken_under_load_is_one_state_of_the_cluster(self):
        ended, acknowledged = threading.Event(), []

        def write(region, table):
            for number in itertools.takewhile(lambda _: not ended.is_set(), itertools.count()):
                cluster.client(region).put(table, pk=f"{region}-{number}", filling="x" * 2000)
                acknowledged.append((table, f"{region}-{number}"))
        with self.new_cluster(REGIONS) as cluster, concurrent.futures.ThreadPoolExecutor() as pool:
            tables = cluster.make_global("orders"), cluster.make_strong("accounts")
            writers = [pool.submit(write, *to) for to in itertools.product(REGIONS, tables)]
            try:
                wait_until("the logs are long", lambda: len(acknowledged) > 200)
                before = set(acknowledged)
                ask(cluster, "POST", "/v1/baseline")
                count = len(acknowledged)
                wait_until("the Regions go on", lambda: len(acknowledged) > count + 50)
            finally:
                ended.set()
                for writer in writers:
                    writer.result()
            files = os.listdir(data_of(cluster, "tidemark.baseline", JAPAN, "zone-a" if COPIES else ""))
            self.assertTrue(POSTGRESQL or any(name.endswith(".ldb") for name in files), "the log is a table file")
            states = []
            for _ in range(2):
                reset(cluster)
                states.append({(table, found["pk"]["S"])
                               for table in tables for found in cluster.wait_converged(table)})
                self.assertLessEqual(before, states[-1])
                self.assertLess(len(states[-1]), len(acknowledged))
            self.assertEqual(*({row for row in state if row[0] == "orders"} for state in states))

    def test_a_new_baseline_keeps_a_pause_and_notices_a_reset(self):
        with self.new_cluster() as cluster:
            self.write(cluster, "loaded")
            ask(cluster, "POST", f"/v1/regions/{EUROPE}/pause")
            ask(cluster, "POST", "/v1/baseline?resets=0")
            with open(f"/proc/{cluster.pid(EUROPE)}/status") as status:
                self.assertIn("T (stopped)", status.read())
            reset(cluster)
            self.write(cluster, "dropped")
            ask(cluster, "POST", "/v1/baseline?resets=0", status=409)
            reset(cluster)
            self.assertEqual(self.keys(cluster), [["kept", "loaded"]] * 2)

    def test_a_region_on_demand_keeps_what_the_directory_held(self):
        with self.new_cluster([USA]) as cluster:
            europe = cluster.client(EUROPE, through_door=True)
            europe.put("local", pk="dropped")
            self.assertEqual([region["name"] for region in reset(cluster)["regions"]], [USA, EUROPE])
            self.assertEqual(europe.scan("local"), [item(pk="kept")])

    def test_a_region_that_the_baseline_has_forgotten_stays_so(self):
        with self.new_cluster() as cluster:
            ask(cluster, "POST", f"/v1/regions/{EUROPE}/kill")
            ask(cluster, "POST", f"/v1/regions/{EUROPE}/forget")
        with self.new_cluster() as cluster:
            lost = sorted(os.listdir(data_of(cluster, "lost")))
            ask(cluster, "POST", f"/v1/regions/{EUROPE}/restart", {"empty": True})
            self.assertEqual([(region["state"], region.get("forgotten")) for region in reset(cluster)["regions"]],
                             [("running", None), ("dead", True)])
            self.assertEqual(sorted(os.listdir(data_of(cluster, "lost"))), lost)

    def test_no_reset_while_the_cluster_starts(self):
        cluster = self.new_cluster()
        os.remove(data_of(cluster, f"{EUROPE}.epoch"))
        os.mkfifo(data_of(cluster, f"{EUROPE}.epoch"))  # the Region waits for ever to read it
        cluster.launch()
        self.addCleanup(cluster.stop)
        answer = wait_until("the control API answers", lambda: ask(cluster, "POST", "/v1/reset", status=503))
        self.assertEqual(answer["error"], "the cluster is starting")

    def test_no_reset_in_a_chaos_run(self):
        program = ["sh", "-c", '"$0" reset 2>"$1"; echo $? >>"$1"', TIDEMARK, f"{self.data}/told"]
        with open(f"{self.data}/run.yaml", "w") as file:
            json.dump({"name": "reset", "workload": {"kind": "exec", "exec": program},
                       "phases": [{"name": "calm", "for": "30s"}]}, file)
        subprocess.run([TIDEMARK, "chaos", "run", file.name], cwd=self.data, capture_output=True, timeout=DEADLINE)
        with open(f"{self.data}/told") as told:
            self.assertRegex(told.read(), "belongs to a run of a scenario.*\n1\n")

    def test_a_stop_during_a_reset(self):
        with self.new_cluster() as cluster:
            self.write(cluster, "dropped")
            clients = [Client(None, cluster.control_port) for _ in range(2)]
            for client in clients:
                self.addCleanup(client.close)
                client.http("GET", "/v1/health")
            cluster.process.send_signal(signal.SIGSTOP)  # so that it reads both in one round
            os.waitpid(cluster.process.pid, os.WUNTRACED)
            for client, path in zip(clients, ("/v1/reset", "/v1/stop")):
                client.connection.request("POST", path)
            cluster.process.send_signal(signal.SIGCONT)
            answer = clients[0].connection.getresponse()
            self.assertEqual((answer.status, json.load(answer)["error"]), (503, "the cluster is stopping"))
            cluster.process.wait(DEADLINE)
        with self.new_cluster() as cluster:
            self.assertEqual(self.keys(cluster), [["kept"]] * 2)

    def killed_at(self, call, number):
        """Starts a cluster, writes and resets. False: the harness made fewer such calls, and lived."""
        cluster = self.new_cluster()
        cluster.wrapper = ("strace", "-o", os.devnull, "-e", f"trace={call}", "-e",
                           f"inject={call}:signal=KILL:when={number}")
        cluster.launch()
        self.assertTrue(cluster.ready.wait(DEADLINE))
        try:
            if cluster.output[-1:] != ["ready"]:
                return True
            self.write(cluster, "written")
            reset(cluster)
            for harness in children_of(cluster.process.pid):
                os.kill(harness, signal.SIGKILL)
            return False
        except Unknown:
            return True
        finally:
            cluster.process.wait(DEADLINE)
            cluster.reader.join()
            cluster.stop(check=False)

    @unittest.skipUnless(shutil.which("strace"), "strace is not installed")
    def test_a_kill_at_any_step_leaves_one_state_in_all_regions(self):
        kills = 0
        for call in ("linkat", "unlinkat", "sendfile", "renameat", "fsync")[:2 if STRIDE > 1 else None]:
            for number in itertools.count(1, STRIDE):
                killed = self.killed_at(call, number)
                with self.subTest(call=call, number=number), self.new_cluster() as cluster:
                    keys = self.keys(cluster)
                    self.assertIn(keys, [[["kept"]] * 2] + [[["kept", "written"]] * 2] * killed)
                    self.assertEqual([name for name in os.listdir(data_of(cluster)) if "baseline" in name or
                                      "resetting" in name], ["tidemark.baseline"])
                    for region in self.regions:
                        cluster.client(region).delete("local", pk="written")
                if not killed:
                    break
                kills += 1
        self.assertGreater(kills, 3)


if __name__ == "__main__":
    main()
