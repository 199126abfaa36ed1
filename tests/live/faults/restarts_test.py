#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Regions that end by themselves: the restart after exit code 75, and `up --restart-crashed`.

A script stands in the place of tidemark-region. It ends as a test has planned, or else runs the real program.
"""

import json
import os
import shutil
import signal
import subprocess
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor

from lib.cluster import BUILD, DEADLINE, EUROPE, JAPAN, TIDEMARK, USA, Client, Cluster, main, wait_until

STAND_IN = """#!/bin/sh
here=$(dirname "$0")
next=$(head -n 1 "$here/$2.plan" 2>/dev/null)
[ -z "$next" ] && exec "$here/real" "$@"
sed -i 1d "$here/$2.plan"
[ "$next" = crash ] && kill -KILL $$
[ "$next" = serve ] || exit "$next"
echo $$ > "$here/serving"
setpriv --pdeathsig KILL "$here/real" "$@" &
trap 'kill $!; wait $!; exit 75' USR1 TERM
wait
"""
SCENARIO = """
name: lost-store
cluster: {mode: eventual, durability: os, regions: [us-east-1, eu-west-1]}
workload: {kind: set, rate: 50/s}
phases: [{name: only, for: 700ms}]
"""


def setUpModule():
    global programs
    programs = tempfile.mkdtemp(prefix="tidemark-restarts-")
    unittest.addModuleCleanup(shutil.rmtree, programs)
    shutil.copy(TIDEMARK, programs)
    os.symlink(os.path.abspath(os.path.join(BUILD, "tidemark-region")), os.path.join(programs, "real"))
    with open(os.path.join(programs, "tidemark-region"), "w") as script:
        script.write(STAND_IN)
    os.chmod(script.name, 0o755)
    Cluster.program = os.path.join(programs, "tidemark")


def plan(region, *ends):
    """Each start takes one: an exit code, "crash", or "serve", which exits with 75 at SIGUSR1 or SIGTERM."""
    with open(os.path.join(programs, f"{region}.plan"), "w") as file:
        file.writelines(f"{end}\n" for end in ends)


class Case(unittest.TestCase):
    def setUp(self):
        for region in USA, EUROPE, JAPAN:
            plan(region)

    def ask(self, path, method="GET"):
        control = Client(None, self.cluster.control_port)
        status, _, content = control.http(method, path)
        control.close()
        return status, json.loads(content)

    def region(self, name):
        return next(region for region in self.ask("/v1/status")[1]["regions"] if region["name"] == name)

    def await_region(self, name, what, condition):
        return wait_until(f"{name} {what}", lambda: condition(region := self.region(name)) and region)

    def await_successor(self, name, pid):
        return self.await_region(name, "serves again", lambda r: r["state"] == "running" and r["pid"] != pid)

    def await_pause(self, name):
        return self.await_region(name, "waits for its start", lambda r: r.get("restart_in_ms", 0) > 300)

    def events(self, name):
        return [event for event in self.ask("/v1/events")[1]["events"] if event["region"] == name]

    def assert_stays_dead(self, name, **members):
        region = self.await_region(name, "is dead", lambda r: r["state"] == "dead")
        self.assertEqual({key: region.get(key) for key in ("pid", "restart_in_ms", *members)},
                         {"pid": None, "restart_in_ms": None, **members})


class LostStore(Case):
    """Exit code 75, without --restart-crashed."""

    @classmethod
    def setUpClass(cls):
        plan(USA)
        plan(EUROPE, 75, 75, "serve")
        cls.cluster = Cluster([USA, EUROPE]).start()
        cls.addClassCleanup(cls.cluster.stop)

    def test_1_up_waits_and_a_serving_region_returns_with_its_items(self):
        before = self.region(EUROPE)
        self.assertEqual((before["state"], before["restarts"]), ("running", 2))
        client = self.cluster.client(EUROPE)
        client.put(client.create("kept"), pk="a")
        os.kill(before["pid"], signal.SIGUSR1)
        after = self.await_successor(EUROPE, before["pid"])
        self.assertEqual((after["restarts"], after.get("exit_code")), (3, None))
        self.assertTrue(client.get("kept", pk="a"))
        events = self.events(EUROPE)
        self.assertEqual([event["kind"] for event in events], ["down", "down", "up", "down", "up"])
        self.assertRegex(events[3]["text"], "exit code 75: .* it starts again")

    def test_2_commands_newcomers_and_resets_wait(self):
        plan(EUROPE, 75, 75, 75)
        self.assertIn("is running", self.cluster.command("region", "restart", EUROPE))
        self.assertEqual(self.events(EUROPE)[-1]["command"], f"tidemark region restart {EUROPE}")
        plan(JAPAN, 75, 75, 75)
        self.assertEqual(self.cluster.client(JAPAN, through_door=True).call("ListTables")["TableNames"], [])
        plan(USA, 75, 75, 75)
        self.cluster.command("reset")
        self.assertEqual((self.region(USA)["state"], self.region(USA)["restarts"]), ("running", 3))

    def test_3_a_kill_or_a_reset_ends_a_loop_of_quick_exits(self):
        for path, status in (f"/v1/regions/{USA}/kill", 500), ("/v1/reset", 503):
            plan(USA, *[75] * 100)
            with ThreadPoolExecutor() as pool:
                restart = pool.submit(self.ask, f"/v1/regions/{USA}/restart", "POST")
                self.assertEqual(self.await_pause(USA)["state"], "starting")
                plan(USA)
                self.assertEqual(self.ask(path, "POST")[0], 200)
                self.assertEqual(restart.result()[0], status)
            if path.endswith("kill"):
                self.assert_stays_dead(USA)

    def test_4_a_crashed_region_stays_dead(self):
        os.kill(self.region(EUROPE)["pid"], signal.SIGKILL)
        self.assert_stays_dead(EUROPE)

    def test_5_a_chaos_run_starts_the_region_again_and_names_an_end_that_no_fault_explains(self):
        plan(USA, 75, 75)
        plan(EUROPE, "serve")
        scenario, out = os.path.join(programs, "lost-store.yaml"), os.path.join(programs, "run")
        with open(scenario, "w") as file:
            file.write(SCENARIO)
        with subprocess.Popen([Cluster.program, "chaos", "run", scenario, "--out", out], text=True,
                              stdout=subprocess.PIPE) as run:
            self.assertTrue(any("phase only" in line for line in run.stdout))
            with open(os.path.join(programs, "serving")) as serving:
                os.kill(int(serving.read()), signal.SIGUSR1)
            told = run.stdout.read()
        self.assertEqual(run.returncode, 2, told)
        self.assertRegex(told, f"(?s)down {EUROPE}: it has no server for its store, and starts again\n.*up {EUROPE}")
        self.assertIn(f"{EUROPE} lost its PostgreSQL server, which no fault explains", told)


class Crashes(Case):
    @classmethod
    def setUpClass(cls):
        for region in USA, EUROPE, JAPAN:
            plan(region)
        cls.cluster = Cluster(options=["--restart-crashed"]).start()
        cls.addClassCleanup(cls.cluster.stop)

    def crash(self, name):
        pid = self.region(name)["pid"]
        os.kill(pid, signal.SIGKILL)
        return pid

    def test_a_crashed_region_returns_but_a_killed_or_refusing_one_does_not(self):
        self.cluster.command("region", "kill", JAPAN)
        plan(EUROPE, 1)
        self.crash(EUROPE)
        self.assertEqual(self.await_successor(USA, self.crash(USA))["restarts"], 1)
        self.await_region(EUROPE, "has refused to start", lambda region: "exit_code" in region)
        self.assert_stays_dead(EUROPE, exit_code=1)
        self.assertRegex(self.events(EUROPE)[-1]["text"], "exit code 1 and stays dead: its store is forgotten")
        self.assert_stays_dead(JAPAN, restarts=None)

        self.crash(USA)
        self.assertEqual(self.await_pause(USA)["state"], "dead")
        self.assertRegex(self.events(USA)[-1]["text"], "signal 9 .* starts again in 2 s")
        self.assertIn("about to start again", self.ask(f"/v1/regions/{USA}/forget", "POST")[1]["error"])
        self.assertRegex(self.cluster.command("status"), r"starts again in [12] s\n.*ended with exit code 1")
        self.cluster.command("region", "kill", USA)
        self.assert_stays_dead(USA)
        self.assertEqual(self.events(USA)[-1]["command"], f"tidemark region kill {USA}")

    def test_a_crash_before_ready_ends_up(self):
        plan(USA, "crash")
        done = subprocess.run([Cluster.program, "up", "--regions", USA, "--port", "0", "--control", "127.0.0.1:0"],
                              env={**os.environ, "TIDEMARK_UP_RESTART_CRASHED": "true"}, text=True,
                              capture_output=True, timeout=DEADLINE, check=False)
        self.assertEqual((done.returncode, done.stdout), (1, ""))
        self.assertNotIn("starts again in", done.stderr)


if __name__ == "__main__":
    main()
