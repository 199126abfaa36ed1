#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""GET /v1/events: what has happened to a cluster, each event with the command that caused it."""

import json
import os
import shlex
import signal

from lib.cluster import EUROPE, USA, Client, ClusterTest, main, wait_until


class Events(ClusterTest):
    def setUp(self):
        super().setUp()
        self.control = Client(None, self.cluster.control_port)
        self.addCleanup(self.control.close)
        self.last = self.ask("GET", "/v1/events?newest=1")["last"]

    def ask(self, method, path, body=None, status=200):
        came, _, content = self.control.http(method, path, json.dumps(body) if body else b"")
        self.assertEqual(came, status, content)
        return content and json.loads(content)

    def events(self):
        return self.ask("GET", f"/v1/events?after={self.last}")["events"]

    def commanded(self):
        return [(event["kind"], event["command"]) for event in self.events() if event["command"]]

    def test_commands_are_told_as_they_were_typed(self):
        expected = []
        for words, *kinds in (
                (f"link cut {USA} {EUROPE}", "link"), (f"link delay {USA} {EUROPE} 1", "link"),
                (f"region isolate {USA}", "link"), (f"region rejoin {USA}", "link"),
                (f"region pause {USA}", "paused"), (f"region resume {USA}", "up"),
                (f"api fail {USA} --operations PutItem --table orders --percent 0.5", "api"),
                (f"api heal {USA}", "api"), (f"index delay {USA} 5", "setting"),
                (f"region wipe {USA}", "down", "wipe"), (f"region restart {USA}", "up"),
                (f"region restart {USA} --discard-damaged-store", "down", "up")):
            self.cluster.command(*words.split())
            expected += [(kind, "tidemark " + words) for kind in kinds]
        self.assertEqual(self.commanded(), expected)

    def test_an_end_that_nobody_commanded(self):
        os.kill(self.cluster.pid(EUROPE), signal.SIGKILL)
        event, = wait_until("the end is told", lambda: [e for e in self.events() if e["kind"] == "down"])
        self.assertEqual((event["region"], event["command"]), (EUROPE, None))
        self.assertIn("signal 9", event["text"])
        self.ask("POST", f"/v1/regions/{EUROPE}/pause", status=409)
        self.ask("POST", f"/v1/regions/{EUROPE}/restart")
        self.assertEqual(self.commanded(), [("up", f"tidemark region restart {EUROPE}")])

    def test_toxiproxy_calls(self):
        link, toxic = f"/proxies/{USA}-%3E{EUROPE}", {"name": "it's $HOME \u00e9", "type": "latency"}
        self.ask("POST", link, {"enabled": False})
        self.ask("POST", link + "/toxics", toxic)
        self.ask("POST", "/reset", {"unused": "x" * 1000}, 204)
        cut, added, reset = (shlex.split(command) for _, command in self.commanded())
        self.assertEqual(cut, ["tidemark", "link", "cut", USA, EUROPE])
        self.assertEqual(added[:-1], ["curl", "-X", "POST", f"{self.cluster.control}{link}/toxics", "-d"])
        self.assertEqual(json.loads(added[-1]), toxic)
        self.assertEqual(reset[-1], "@body.json")

    def test_bad_queries(self):
        for query in ("after=x", "after=", "after=-1", "newest=0", "after=1&newest=10001"):
            self.ask("GET", "/v1/events?" + query, status=400)


if __name__ == "__main__":
    main()
