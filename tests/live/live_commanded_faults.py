#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""A run notes the faults that its program begins by commands."""

import itertools
import json
import unittest
from pathlib import Path

from cluster import EUROPE, USA, main
from live_journal import PASS, UNKNOWN, Run
from live_service import SLOW

START = """
import contextlib, os, subprocess, time
from cluster import EUROPE, TIDEMARK, USA, ApiError, Client, wait_until
def command(*words):
    subprocess.run([TIDEMARK, *words], check=True)
client = Client(USA, int(os.environ["TIDEMARK_ENDPOINT"].rpartition(":")[2]))
control = Client(USA, int(os.environ["TIDEMARK_CONTROL"].rpartition(":")[2]))
client.put(client.create("orders", SSESpecification={"SSEType": "KMS", "KMSMasterKeyId": "alias/orders"}), pk="a")
"""


class Commands(unittest.TestCase):
    def play(self, program, code, **more):
        """Returns the verdict, the faults and the summary."""
        ran = Run(self.addCleanup, ["-c", f"exec({START + program!r})"], **more)
        self.assertEqual(ran.verdict[0], code, ran.verdict[1])
        self.assertEqual(ran.chaos("recheck", "out"), ran.verdict)
        result, figures = (json.loads(Path(ran.folder, "out", name).read_text())
                           for name in ("result.json", "figures.json"))
        return ran.verdict[1], result["faults"], " ".join(figures["summary"])

    def test_their_outage_counts(self):
        verdict, _, summary = self.play("""
command("api", "throttle", USA, "--table", "orders")
for _ in range(10):
    with contextlib.suppress(ApiError):
        client.put("orders", pk="a")
    time.sleep(0.1)
command("api", "heal", USA)
client.put("orders", pk="a")""", SLOW, expect={"rto": "<500ms"})
        self.assertIn("expected rto <500ms, but", verdict)
        self.assertRegex(summary, rf"^At .*{USA}.*\(table orders\)")

    def test_each_is_noted_once_with_its_end(self):
        _, faults, _ = self.play("""
command("link", "cut", USA, EUROPE); command("link", "heal", USA, EUROPE)
command("kms", "disable", USA, "orders"); time.sleep(0.5); command("kms", "enable", USA, "orders")
command("region", "pause", EUROPE); command("region", "resume", EUROPE)
command("region", "kill", EUROPE)""", PASS)
        self.assertEqual([fault["verb"] for fault in faults],
                         ["link.cut", "kms.disable", "process.pause", "process.kill"])
        for fault, following in itertools.pairwise(faults):
            self.assertLessEqual(fault["to_ns"], following["from_ns"])
        self.assertGreater(faults[-1]["to_ns"], faults[-1]["from_ns"])

    def test_the_faults_of_the_scenario_are_not_noted_again(self):
        cluster = {"regions": [USA, EUROPE], "links": {"default": {"bandwidth": "10MB/s"}}}
        phases = [{"for": "3s", "faults": [{"do": "disk.wipe", "region": EUROPE}]}, {"do": "heal-all", "for": "1m"}]
        _, faults, _ = self.play("""
wait_until("the Region is wiped", lambda: b"disk.wipe" in control.http("GET", "/v1/events")[2])
command("link", "cut", EUROPE, USA); command("link", "heal", EUROPE, USA)""", PASS, cluster=cluster, phases=phases)
        self.assertEqual([fault["verb"] for fault in faults if "#" in fault["id"]], ["link.cut"])

    def test_too_many_leave_the_times_unknown(self):
        verdict, faults, _ = self.play("""
for verb in ("isolate", "rejoin") * 1025:
    assert control.http("POST", f"/v1/regions/{USA}/{verb}")[0] == 200""", UNKNOWN, expect={"failover": "<1m"})
        self.assertIn("notes at most 1024 faults", verdict)
        self.assertEqual(len(faults), 1024)


if __name__ == "__main__":
    main()
