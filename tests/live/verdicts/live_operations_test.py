#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""POST /v1/operations: live reports take the failover time from the operations that clients report."""

import json
import time
import unittest

from lib import notes
from lib.cluster import EUROPE, USA, Client, ClusterTest, main, wait_until
from lib.program_run import Run
from lib.runs import PASS
from lib.stacks import Stacks


def counts_of(report):
    """For each name: all its operations, the failed ones and the unfinished ones."""
    return {row["name"]: (row["count"], row["failed"], row["unfinished"])
            for row in (report.get("operations") or {"names": ()})["names"]}


def done(name="checkout", now=None, **more):
    now = now or time.time()
    return {"name": name, "start": now, "end": now, "ok": True, **more}


class Reported(ClusterTest):
    regions = (USA, EUROPE)

    def setUp(self):
        self.control = Client(None, self.cluster.control_port)
        self.addCleanup(self.control.close)
        self.ask("POST", "reset")

    def ask(self, method, path, body="", status=200):
        came, _, content = self.control.http(method, "/v1/" + path, body)
        self.assertEqual(came, status, content)
        return json.loads(content)

    def post(self, *lines, query="", status=200):
        texts = (line if isinstance(line, str) else json.dumps(line) for line in lines)
        return self.ask("POST", "operations" + query, "\n".join(texts), status)

    def report(self, query=""):
        report = self.ask("GET", "live-report?format=json&" + query)
        notes.check_explained(report)
        return report

    def lose_a_region(self):
        self.cluster.make_global("orders")
        self.client(USA, through_door=True).put("orders", pk="a")
        self.ask("POST", f"regions/{USA}/kill")

    def test_the_wait_of_one_operation_is_the_failover_time(self):
        began = time.monotonic()
        self.lose_a_region()
        with self.cluster.operation("checkout"):
            self.client(EUROPE, through_door=True).put("orders", pk="b")
            time.sleep(0.5)
        took = time.monotonic() - began
        report = self.report("max_failover=400ms")
        self.assertEqual(notes.limit(report, "failover")["code"], "limit_broken")
        self.assertTrue(0.5 <= report["figures"]["failover"] <= took, report["figures"])
        self.assertEqual(counts_of(report), {"checkout": (1, 0, 0)})
        self.assertEqual(notes.limit(self.report("max_failover=60s"), "failover")["code"], "limit_kept")

    def test_an_outage_between_other_work_and_the_first_operation_counts(self):
        self.lose_a_region()
        time.sleep(0.3)
        self.ask("POST", f"regions/{USA}/restart")
        self.post(done())
        self.assertGreater(self.report()["readings"]["failover_at_most"]["value"], 0.3)

    def test_a_quick_restart_is_no_failover(self):
        self.lose_a_region()
        self.post(done(ok=False))
        self.ask("POST", f"regions/{USA}/restart")
        self.post(done())
        report = self.report("max_failover=1h")
        self.assertEqual((notes.limit(report, "failover")["code"], notes.doubts(report, "failover")),
                         ("limit_unknown", ["no_recovery"]))
        self.assertEqual(self.report()["exit_code"], PASS)
        notes.one(report, "operations_failed", of_run=False)

    def test_a_name_that_stalls_and_one_that_only_sets_up(self):
        self.post(done("seed"), done(), done())
        self.lose_a_region()
        self.post(done())
        time.sleep(1.5)
        self.ask("POST", f"regions/{USA}/restart")
        self.post(done())
        report = self.report("max_failover=1400ms")
        self.assertEqual(notes.limit(report, "failover")["code"], "limit_unknown")
        self.assertGreater(notes.one(report, "operations_stalled", name="checkout")["duration"], 1.5)
        notes.one(report, "names_apart", names=["seed"])

    def test_an_operation_that_hangs_is_seen(self):
        self.lose_a_region()
        self.post({"id": 1, "name": "stuck", "start": time.time()}, done())
        wait_until("its wait breaks the threshold",
                   lambda: notes.limit(self.report("max_failover=1s"), "failover")["code"] == "limit_broken")
        report = self.report("max_failover=1h")
        self.assertEqual(notes.limit(report, "failover")["code"], "limit_unknown")
        self.assertEqual(counts_of(report), {"stuck": (1, 0, 1), "checkout": (1, 0, 0)})

    def test_since_leaves_out_earlier_ones_and_a_reset_forgets_all(self):
        self.post(done("early"), {"id": 1, "name": "open", "start": time.time()})
        since = int(time.time() * 1000) + 5
        wait_until("the span has begun", lambda: time.time() * 1000 > since + 5)
        self.assertEqual(self.post(done("late")), {"ended": 2, "open": 1})
        self.assertEqual(set(counts_of(self.report())), {"early", "open", "late"})
        self.assertEqual(set(counts_of(self.report(f"since_ms={since}"))), {"open", "late"})
        self.ask("POST", "reset")
        self.assertEqual(counts_of(self.report()), {})
        self.post({"id": 1, "end": time.time(), "ok": True}, status=400)

    def test_the_senders_clock_may_differ(self):
        self.lose_a_region()
        for offset in (-3600, 3600):
            now = time.time() + offset
            self.assertEqual(self.post(done(now=now), status=400)["line"], 1)
            self.post(done(now=now), query=f"?now_ms={int(now * 1000)}")
        report = self.report("max_failover=60s")
        self.assertEqual((counts_of(report), notes.limit(report, "failover")["code"]),
                         ({"checkout": (2, 0, 0)}, "limit_kept"))
        self.assertEqual(self.post(done(), query=f"?now_ms={int(time.time())}", status=400)["code"], "bad_value")

    def test_a_bad_line_is_named_and_its_request_is_dropped(self):
        causes = set()
        for bad in ("{", '{"start": 1', done(ok="yes"), done(now=time.time() * 1000), done(now=time.time() + 60),
                    {"id": 9, "end": time.time(), "ok": True}, {"start": time.time()}, done(more="x" * (64 << 10))):
            refusal = self.post(done(), bad, done(), status=400)
            self.assertEqual((refusal["code"], refusal["line"]), ("bad_value", 2), bad)
            causes.add(refusal["error"])
        self.assertEqual(len(causes), 7)
        self.assertEqual(self.post(status=400)["code"], "bad_value")
        self.assertEqual(counts_of(self.report()), {})

    def test_limits(self):
        self.assertEqual(self.post(*[done(more="x" * 60000)] * 18, status=413)["code"], "body_too_large")
        starts = [{"id": i, "start": time.time()} for i in range(4097)]
        self.assertEqual(self.post(*starts, status=409)["code"], "limit_reached")
        self.assertEqual(self.post(*starts[1:]), {"ended": 0, "open": 4096})


class Elsewhere(unittest.TestCase):
    def test_lines_take_the_place_of_a_services_requests(self):
        with Stacks() as cluster:
            self.assertEqual(cluster.visit(), USA)
            self.assertEqual(cluster.report()["operations"]["source"], "switch")
            cluster.report_operations(done(ok=False))
            report = cluster.report()
        self.assertEqual((report["operations"]["source"], counts_of(report)), ("program", {"checkout": (1, 1, 0)}))
        self.assertEqual((report["users"]["good"], report["users"]["bad"]), (1, 0))  # the request is still known

    def test_a_run_refuses_them(self):
        program = """
import json, os
from lib.cluster import USA, Client
client = Client(USA, int(os.environ["TIDEMARK_ENDPOINT"].rpartition(":")[2]))
client.put(client.create("orders"), pk="a")
status, _, body = Client(USA, int(os.environ["TIDEMARK_CONTROL"].rpartition(":")[2])).http("POST", "/v1/operations")
assert (status, json.loads(body)["code"]) == (409, "in_a_run"), body
"""
        code, output = Run(self.addCleanup, ["-c", f"exec({program!r})"]).verdict
        self.assertEqual(code, PASS, output)


if __name__ == "__main__":
    main()
