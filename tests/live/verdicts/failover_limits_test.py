#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The programs of the manual's table "What it does not see", against their own ledgers. Each runs without headers, and
is told too little. With the headers it is told its wait. The sleeps are those programs' pauses."""

import contextlib
import json
import subprocess
import threading
import time
import unittest

from lib import notes
from lib.cluster import EUROPE, TIDEMARK, USA, Cluster, Unknown, item, main

PAUSE = 0.1


class Work:
    """One piece of work, and its entry in the ledger."""

    def __init__(self, test, name, due=None):
        self.test, self.name, self.queued, self.due = test, name, bool(due), due or time.monotonic()

    def send(self, region, operation, table, key):
        """None if there was no answer."""
        headers = {"x-tidemark-unit": self.name} if self.test.named else {}
        if self.test.named and self.queued:
            headers["x-tidemark-waited"] = f"{1000 * (time.monotonic() - self.due):.1f}"
        with contextlib.suppress(Unknown):
            answer = self.test.cluster.client(region, through_door=True).call(
                operation, headers, TableName=table, **{"Item" if operation == "PutItem" else "Key": item(pk=key)})
            self.test.ledger[self.name] = time.monotonic() - self.due
            return answer
        return None

    def fail_over(self, operation, table, key, tries):
        for _ in range(tries):
            self.test.assertIsNone(self.send(USA, operation, table, key))
            time.sleep(PAUSE)
        return self.send(EUROPE, operation, table, key)


class Limits(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster([USA, EUROPE]))

    def play(self, program, named):
        """The report, and the longest wait in the ledger."""
        self.named, self.ledger = named, {}
        self.cluster.command("reset")
        for table in "orders", "audit":
            self.cluster.make_global(table)
        Work(self, "first").send(USA, "PutItem", "orders", "shared")
        self.cluster.command("wait", "converged")
        program()
        return self.cluster.command("report", "--json"), max(self.ledger.values())

    def check(self, program, has_errors=True):
        report, waited = self.play(program, named=False)
        self.assertLess(report["figures"]["failover"] or report["bounds"]["failover"]["at_least"], 0.8 * waited)
        self.assertEqual(report["figures"]["error_span"] > 0.5 * waited, has_errors)
        report, waited = self.play(program, named=True)
        print(f"waited {waited:.3f} s, told {report['figures']['failover']:.3f} s")
        self.assertAlmostEqual(report["figures"]["failover"], waited, delta=0.1 * waited)
        start, end = report["failover_from"], report["failover_to"]
        self.assertAlmostEqual((end["at_ns"] - start["at_ns"]) / 1e9 + start["waited_ms"] / 1e3,
                               report["figures"]["failover"])
        listed = subprocess.check_output([TIDEMARK, "journal", "--json", "--control", self.cluster.control])
        lines = [json.loads(line) for line in listed.splitlines()]
        for mark, member in (start, "start_ns"), (end, "end_ns"):
            self.assertIn((mark["at_ns"], mark["region"], mark["unit"]),
                          [(line.get(member), line.get("region"), line.get("unit")) for line in lines])
        evidence, = notes.every(report, "wait") + notes.every(report, "wait_of_one")
        self.assertEqual(evidence["from"]["unit"], start["unit"])

    @contextlib.contextmanager
    def beside(self, *requests):
        """Another thread sends these requests to Europe all the time."""
        def loop():
            while not done.wait(PAUSE / 2):
                work = Work(self, f"other {time.monotonic()}")
                for operation, key in requests:
                    work.send(EUROPE, operation, "orders", key or work.name)

        done, thread = threading.Event(), threading.Thread(target=loop)
        thread.start()
        try:
            yield
        finally:
            done.set()
            thread.join()

    def test_an_order_and_its_audit_entry_each_try_the_dead_region(self):
        def program():
            self.cluster.command("region", "kill", USA)
            work = Work(self, "order")
            for table in "orders", "audit":
                work.fail_over("PutItem", table, "a", 8)

        self.check(program)

    def test_work_queues_up_behind_slow_writes(self):
        def program():
            self.cluster.command("region", "kill", USA)
            began = time.monotonic()
            for number in range(7):
                Work(self, f"order {number}", began + number * PAUSE / 2).fail_over("PutItem", "orders", str(number), 3)

        self.check(program)

    def test_one_thread_waits_in_reads_while_others_read_that_item(self):
        def program():
            with self.beside(("GetItem", "shared"), ("PutItem", None)):
                self.cluster.command("region", "kill", USA)
                work = Work(self, "order")
                work.fail_over("GetItem", "orders", "shared", 16)
                work.send(EUROPE, "PutItem", "orders", "a")

        self.check(program)

    def test_one_thread_polls_for_an_item_that_has_not_replicated(self):
        def program():
            self.cluster.command("link", "delay", USA, EUROPE, "1600ms")
            with self.beside(("PutItem", None)):
                Work(self, "account").send(USA, "PutItem", "audit", "account")
                work = Work(self, "order")
                while "Item" not in work.send(EUROPE, "GetItem", "audit", "account"):
                    time.sleep(PAUSE)
                work.send(EUROPE, "PutItem", "orders", "a")

        self.check(program, has_errors=False)

    def test_writes_that_are_given_up_can_have_limits(self):
        def program():
            self.cluster.command("region", "kill", USA)
            for number in range(3):
                for region in USA, EUROPE:
                    Work(self, "any").send(region, "PutItem", "orders", f"{region} {number}")

        self.assertEqual(self.play(program, named=False)[0]["figures"]["unretried"], 3)
        for limits, code in (("--unretried", "3", "--error-span", "1h"), 0), (("--unretried", "2"), 1), (
                ("--error-span", "0s"), 4):
            self.cluster.command("report", "--json", *limits, status=code)


if __name__ == "__main__":
    main()
