#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""`failover` of programs that spend an outage outside of their writes, against their own clock. The sleeps are those
programs' pauses."""

import contextlib
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from lib import notes
from lib.cluster import EUROPE, USA, ApiError, Client, Cluster, Unknown, main, wait_until

PAUSE = 1.5  # more than the 1 s up to which a pause counts as outage


class Outages(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster([USA, EUROPE]).start()
        self.addCleanup(self.cluster.stop)
        self.cluster.make_global("orders")
        self.home, self.spare = (self.cluster.client(region, through_door=True) for region in (USA, EUROPE))
        self.home.put("orders", pk="a")

    def do(self, verb):
        with contextlib.closing(Client(None, self.cluster.control_port)) as control:
            self.assertEqual(control.http("POST", f"/v1/regions/{USA}/{verb}", b"{}")[0], 200)

    def timed(self, function, *arguments, fails=False, **members):
        """The clock before and after a request. The front door sees the request in between."""
        before = time.monotonic()
        with self.assertRaises((ApiError, Unknown)) if fails else contextlib.nullcontext():
            function(*arguments, **members)
        return before, time.monotonic()

    def fail_for_a_while(self, function, *arguments, **members):
        """The times of the first try."""
        tries = []
        for _ in range(5):
            tries.append(self.timed(function, *arguments, fails=True, **members))
            time.sleep(PAUSE / 5)
        return tries[0]

    def report(self):
        report = self.cluster.command("report", "--json")
        notes.check_explained(report)
        return report

    def assert_spans(self, seconds, first, last):
        self.assertGreaterEqual(seconds, last[0] - first[1])
        self.assertLessEqual(seconds, last[1] - first[0])

    def assert_exact(self, first, last, operation):
        report = self.report()
        self.assertIsNotNone(report["figures"]["failover"], report["summary"][1])
        self.assert_spans(report["figures"]["failover"], first, last)
        self.assert_spans(report["waits"]["longest_standstill"], first, last)
        self.assertEqual([(report[end]["operation"], report[end]["region"])
                          for end in ("failover_from", "failover_to")], [(operation, USA), ("PutItem", EUROPE)])
        self.assertEqual(notes.one(report, "wait")["from"]["operation"], operation)
        return report

    def assert_bounded(self, first, last):
        report = self.report()
        self.assertIsNone(report["figures"]["failover"])
        self.assertIsNone(report["waits"]["longest_standstill"])
        for bounds in report["bounds"]["failover"], report["waits"]["standstill_bounds"]:
            self.assert_spans(bounds["at_most"], first, last)
            self.assertLess(bounds["at_least"], bounds["at_most"] - 1)
        self.assertEqual(notes.doubts(report, "failover"), ["perhaps_idle"])

    def test_read_before_write(self):
        self.cluster.command("region", "kill", USA)
        first = self.fail_for_a_while(self.home.get, "orders", pk="a")
        self.spare.get("orders", pk="a")
        report = self.assert_exact(first, self.timed(self.spare.put, "orders", pk="a"), "GetItem")
        self.assertEqual(report["bounds"]["item_failover"], {"at_least": 0, "at_most": report["figures"]["failover"]})

    def test_health_check_by_describe_table(self):
        self.cluster.command("region", "kill", USA)
        first = self.fail_for_a_while(self.home.describe, "orders")
        self.assert_exact(first, self.timed(self.spare.put, "orders", pk="a"), "DescribeTable")

    def test_health_check_by_get_item(self):
        self.home.get(self.home.create("health"), pk="a")
        self.do("api-fail")
        first = self.fail_for_a_while(self.home.get, "health", pk="a")
        self.assert_exact(first, self.timed(self.spare.put, "orders", pk="a"), "GetItem")

    def test_health_check_on_the_regions_own_port(self):
        fault = self.timed(self.cluster.command, "region", "kill", USA)
        self.fail_for_a_while(self.cluster.client(USA).describe, "orders")
        self.assert_bounded(fault, self.timed(self.spare.put, "orders", pk="a"))

    def test_a_read_hangs_in_a_paused_region(self):
        self.cluster.command("region", "pause", USA)
        self.addCleanup(self.cluster.command, "region", "resume", USA)
        impatient = self.cluster.client(USA, True, timeout=PAUSE)
        first = self.timed(impatient.get, "orders", pk="a", fails=True)
        report = self.assert_exact(first, self.timed(self.spare.put, "orders", pk="a"), "GetItem")
        self.assertGreater(report["figures"]["failover"], 1)

    def test_a_read_still_hangs(self):
        self.cluster.command("region", "pause", USA)
        self.addCleanup(self.cluster.command, "region", "resume", USA)
        pool = ThreadPoolExecutor(1)
        pool.submit(self.home.get, "orders", pk="a")
        pool.shutdown(wait=False)
        wait_until("the read hangs", lambda: "Failover at least" in self.report()["headline"], poll=0.2)
        report = self.report()
        self.assertIsNone(report["bounds"]["failover"]["at_most"])
        self.assertGreaterEqual(report["bounds"]["failover"]["at_least"], 1)
        self.assertIsNone(report["waits"]["longest_standstill"])
        self.assertEqual(notes.doubts(report, "failover"), ["no_write_since"])
        self.assertEqual(notes.one(report, "wait_open")["from"]["code"], "request_hung")

    def test_circuit_breaker(self):
        self.do("api-fail")
        first = self.timed(self.home.put, "orders", pk="b", fails=True)
        time.sleep(PAUSE)
        self.assert_exact(first, self.timed(self.spare.put, "orders", pk="c"), "PutItem")

    def test_idle_with_reads(self):
        self.do("api-fail")
        first = self.timed(self.home.put, "orders", pk="b", fails=True)
        for _ in range(5):
            self.spare.get("orders", pk="a")
            time.sleep(PAUSE / 5)
        self.assert_bounded(first, self.timed(self.spare.put, "orders", pk="c"))

    def test_idle_without_requests(self):
        self.do("api-fail")
        first = self.timed(self.home.put, "orders", pk="b", fails=True)
        self.do("api-heal")
        time.sleep(PAUSE)
        self.assert_bounded(first, self.timed(self.home.put, "orders", pk="c"))

    def test_statements_of_a_batch_are_tries(self):
        def send(client, statements):
            answers = client.call("BatchExecuteStatement", Statements=[{"Statement": s} for s in statements])
            failed[:] = [s for s, answer in zip(statements, answers["Responses"]) if "Error" in answer]

        self.home.create("audit")
        self.cluster.command("api", "throttle", USA, "--table", "orders")
        failed, retried = [], ["INSERT INTO orders VALUE {'pk': 'b'}", "DELETE FROM orders WHERE pk = 'c'"]
        given_up = ["UPDATE orders SET v = 1 WHERE pk = 'a'"]
        malformed = ["INSERT INTO orders VALUE {'pk': 1}", "DELETE FROM orders WHERE v = 1",
                     f"DELETE FROM orders WHERE pk = '{'x' * 3000}'"]
        first = self.timed(send, self.home, retried + given_up + malformed + ["INSERT INTO audit VALUE {'pk': 'a'}"])
        self.assertEqual(failed, retried + given_up + malformed)
        time.sleep(PAUSE / 5)
        last = self.timed(send, self.spare, retried)
        report = self.report()
        self.assert_spans(report["figures"]["failover"], first, last)
        self.assertEqual(report["waits"]["writes_given_up"], len(given_up))


if __name__ == "__main__":
    main()
