#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""What a report says when one table or key is throttled, and the program's other requests go on."""

import contextlib
import itertools
import time

from lib import notes
from lib.cluster import EUROPE, USA, ApiError, Unknown, item, main
from lib.kms import KeyTest


class Reports(KeyTest):
    def figures(self):
        return self.report()["figures"]

    def test_beside_a_log_the_error_span_shows_throttled_reads(self):
        usa = self.client()
        for table in "flags", "log":
            usa.create(table)
        with self.helper.fault("api.throttle", region=USA, table="flags"):
            for _ in range(15):
                usa.put("log", pk="a")
                self.assertRaises(ApiError, usa.get, "flags", pk="x")
                time.sleep(0.1)
        usa.put("log", pk="a")
        self.assertGreater(self.figures()["error_span"], 1.4)

    def test_a_page_that_failed_or_was_cut_short_is_an_error(self):
        def read(region, keys):
            self.client(region).call("ExecuteStatement", Statement=f"SELECT * FROM {self.table} WHERE pk IN {keys}")

        for keys in ["hot", "a"], ["a", "hot"]:
            with self.subTest(keys):
                self.cluster.command("reset")
                self.cluster.make_global(self.table, self.regions)
                self.helper.fault("api.throttle", region=USA, table=self.table, key="hot")
                for _ in range(6):
                    with contextlib.suppress(ApiError):
                        read(USA, keys)
                    self.client(EUROPE).put(self.table, pk="order")
                    time.sleep(0.1)
                read(EUROPE, keys)
                self.assertGreater(self.figures()["error_span"], 0.5)

    def test_a_batch_read_that_is_no_sample_fails_in_part_too(self):
        usa = self.client()
        self.helper.fault("api.throttle", region=USA, table=usa.create(self.table), key="hot")
        for _ in range(15):
            usa.scan(self.table)  # it takes the sample
            usa.call("BatchGetItem", RequestItems={self.table: {"Keys": [item(pk="hot"), item(pk="a")]}})
            usa.put(self.table, pk="a")
            time.sleep(0.1)
        figures = self.figures()
        self.assertGreater(figures["error_span"], 1.4)
        self.assertEqual(figures["error_rate"], 0)

    def test_a_batch_that_is_sent_again_whole_repeats_its_writes(self):
        def send(*statements):
            usa.call("BatchExecuteStatement", Statements=[{"Statement": text} for text in statements])
            return self.figures()["repeated_writes"]

        usa, adds = self.client(), [f"UPDATE {table} SET v = v + 1 WHERE pk = 'a'" for table in (self.table, "flags")]
        for table in self.table, "flags":
            usa.put(usa.create(table), pk="a", v=0)
            usa.put(table, pk="c")
        self.assertEqual([send(*reversed(adds)), send(*reversed(adds))], [0, 0])
        self.helper.fault("api.throttle", region=USA, table="flags")
        puts = [{"PutRequest": {"Item": item(pk="b")}}]
        for _ in range(2):  # an equal put or SET changes nothing
            usa.call("BatchWriteItem", RequestItems={self.table: puts, "flags": puts})
            send(*(text.replace("v + 1", "7").replace("'a'", "'c'") for text in adds))
        self.assertEqual([send(*adds), send(adds[1]), send(*adds), send(*adds)], [0, 0, 1, 1])
        self.assertIsNone(send(*reversed(adds)))

    def test_a_batch_may_be_sent_again_for_a_failed_condition_or_an_absent_table(self):
        usa = self.client()
        usa.create(self.table)
        for count, other in enumerate((self.table, "absent"), 1):
            usa.put(self.table, pk=other, v=0)
            for _ in range(3):
                usa.call("BatchExecuteStatement", Statements=[
                    {"Statement": f"UPDATE {table} SET v = v + 1 WHERE pk = '{key}'"}
                    for table, key in ((self.table, other), (other, "late"))])
            self.assertEqual(self.report()["bounds"]["repeated_writes"],
                             {"at_least": 0, "at_most": count})

    def test_an_equal_batch_may_be_a_new_write(self):
        def send(region, key, *tables):
            self.client(region).call("BatchExecuteStatement", Statements=[
                {"Statement": f"UPDATE {table} SET v = v + 1 WHERE pk = '{key}'"} for table in tables])

        tables = self.table, "stock"
        for table in tables:
            self.cluster.make_global(table, self.regions)
            for key in "routine", "completed":
                self.client().put(table, pk=key, v=0)
        send(USA, "routine", *tables)
        self.cluster.command("wait", "converged")
        self.helper.fault("api.throttle", region=USA, table="stock")
        for region in self.regions:
            send(region, "routine", *tables)
            self.cluster.command("wait", "converged")
        send(USA, "completed", *tables)
        send(EUROPE, "completed", "stock")
        time.sleep(0.8)
        send(EUROPE, "completed", *tables)
        report = self.report()
        self.assertEqual(report["bounds"]["repeated_writes"], {"at_least": 0, "at_most": 2})

    def test_a_batch_that_writes_nothing_is_graded_by_its_gravest_error(self):
        usa, insert = self.client(), "INSERT INTO {} VALUE {{'pk': '{}'}}".format
        usa.put(usa.create("log"), pk="taken")
        with self.helper.fault("api.throttle", region=USA, table=usa.create(self.table)):
            for other in "INSRT", insert("log", ""), insert("absent", "a"), insert("log", "taken"):
                for pair in itertools.permutations((other, insert(self.table, "a"))):
                    usa.call("BatchExecuteStatement", Statements=[{"Statement": text} for text in pair])
        usa.put(self.table, pk="a")
        report = self.report()
        notes.one(report, "errors", count=8, requests=10, throttled=8)

    def test_a_statement_on_an_absent_table_is_no_good_write(self):
        self.cluster.make_global(self.table, self.regions)
        self.client().create("ledger")
        for number in range(40):
            if number == 14:
                self.helper.fault("api.throttle", region=USA, table=self.table)
            self.client(USA if number < 15 else EUROPE).call("BatchExecuteStatement", Statements=[
                {"Statement": f"INSERT INTO {table} VALUE {{'pk': '{number}'}}"} for table in (self.table, "ledger")])
            time.sleep(0.1)
        report = self.report()
        notes.one(report, "refused_statements", count=25, table="ledger")
        self.assertEqual(report["figures"]["writes"], 14 * 2 + 1 + 25)

    def test_an_outage_that_the_program_avoids_bounds_rto(self):
        usa = self.client()
        self.cluster.make_global(self.table, self.regions)
        usa.create("log")
        for verb, sleep in ("kms.disable", 0.6), ("api.throttle", 1.2):
            usa.put(self.table, pk="a")
            with self.helper.fault(verb, region=USA, table=self.table):
                time.sleep(sleep)
                self.client(EUROPE).put(self.table, pk="b")
                if verb == "kms.disable":
                    usa.put("log", pk="a")
                self.assertIsNone(self.report()["bounds"]["rto"]["at_most"])
            usa.put(self.table, pk="a")
            self.assertGreater(self.report()["bounds"]["rto"]["at_most"], sleep / 2)

    def test_a_retry_with_another_body_may_repeat_its_write(self):
        usa = self.client()
        usa.create(self.table)
        self.cluster.command("request", "lost-answer", "--operation", "PutItem")
        self.assertRaises(Unknown, usa.put, self.table, pk="a", at=1)
        self.client().put(self.table, pk="b")
        self.assertEqual(self.figures()["repeated_writes"], 0)
        self.client().put(self.table, pk="a", at=2)
        report = self.report()
        self.assertEqual(report["bounds"]["repeated_writes"], {"at_least": 0, "at_most": 1})
        self.assertEqual(notes.doubts(report, "repeated_writes"), ["perhaps_repeated"])
        notes.one(report, "perhaps_repeated", elsewhere=False, in_region=True)


if __name__ == "__main__":
    main()
