#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""What a report says when one table or key is throttled, and the program's other requests go on."""

import contextlib
import itertools
import time

from cluster import EUROPE, USA, ApiError, Unknown, item, main, wait_until
from live_kms import KeyTest


class Reports(KeyTest):
    def test_a_log_does_not_hide_the_wait_for_throttled_reads(self):
        usa = self.client()
        for table in self.table, "flags", "log":
            usa.create(table)
        usa.get("flags", pk="x")
        usa.put(self.table, pk="a")
        with self.helper.fault("api.throttle", region=USA, table="flags"):
            for _ in range(25):
                self.assertRaises(ApiError, usa.get, "flags", pk="x")
                usa.put("log", pk="a")
                time.sleep(0.1)
            self.assertIn("not seen to recover on table flags", self.shown("report", "--out", self.file({})))
        usa.get("flags", pk="x")
        usa.put(self.table, pk="a")
        self.assertIn("waited for the failed reads of table flags.", self.shown("report", "--out", self.file({})))

    def test_other_items_do_not_hide_the_wait_for_a_throttled_one(self):
        usa = self.client()
        self.helper.fault("api.throttle", region=USA, table=usa.create(self.table), key="hot")
        for _ in range(25):
            self.assertRaises(ApiError, usa.get, self.table, pk="hot")
            usa.put(self.table, pk="a")
            time.sleep(0.1)
        self.assertIn("not seen to recover on table orders", self.shown("report", "--out", self.file({})))

    def test_each_refused_request_is_matched_with_its_retry(self):
        self.cluster.make_global(self.table, self.regions)
        check = {"TableName": self.table, "Key": item(pk="x"), "ConditionExpression": "attribute_not_exists(v)"}
        self.helper.fault("api.throttle", region=USA, table=self.table)
        for number in range(15):
            for region in self.regions:
                insert = f"INSERT INTO {self.table} VALUE {{'pk': '{number}', 'from': '{region}'}}"
                with contextlib.suppress(ApiError):
                    self.client(region).call("BatchExecuteStatement", Statements=[{"Statement": insert}])
            self.assertRaises(ApiError, self.client().call, "TransactWriteItems",
                              TransactItems=[{"ConditionCheck": check}])
            time.sleep(0.1)
        self.client(EUROPE).call("TransactWriteItems", TransactItems=[{"ConditionCheck": check}])
        self.client(EUROPE).put(self.table, pk="last")
        self.assertIsNotNone(self.cluster.command("report", "--json")["bounds"]["failover"]["at_most"])

    def test_a_transaction_with_another_check_is_no_retry(self):
        self.test_a_transaction_without_its_check_is_no_retry({"ConditionCheck": {
            "TableName": self.table, "Key": item(pk="x"), "ConditionExpression": "attribute_not_exists(v)"}})

    def test_a_transaction_without_its_check_is_no_retry(self, *others):
        def send(number, *checks):
            put = {"TableName": self.table, "Item": item(pk="a", n=number)}
            usa.call("TransactWriteItems", TransactItems=[{"Put": put}, *checks])

        def bounds():
            return self.cluster.command("report", "--json")["bounds"]["failover"]

        usa = self.client()
        usa.create(self.table)
        check = {"ConditionCheck": {"TableName": usa.create("flags"), "Key": item(pk="x"),
                                    "ConditionExpression": "attribute_not_exists(v)"}}
        with self.helper.fault("api.throttle", region=USA, table="flags"):
            for number in range(15):
                self.assertRaises(ApiError, send, number, check)
                send(number, *others)
                time.sleep(0.1)
            self.assertIsNone(bounds()["at_most"])
            self.assertIn("the cause may be another table", self.shown("report", "--out", self.file({})))
        wait_until("a retry ends the wait", lambda: send(15, check) or bounds()["at_most"])

    def test_a_check_of_another_table_proves_no_recovery_in_the_new_region(self):
        def order(region, checked):
            self.client(region).call("TransactWriteItems", TransactItems=[
                {"Put": {"TableName": self.table, "Item": item(pk=str(time.monotonic()))}},
                {"ConditionCheck": {"TableName": checked, "Key": item(pk="x"),
                                    "ConditionExpression": "attribute_not_exists(pk)"}}])

        for table in self.table, "accounts":
            self.cluster.make_global(table, self.regions)
        order(USA, "accounts")
        self.helper.fault("api.throttle", region=USA, table="accounts")
        self.assertRaises(ApiError, order, USA, "accounts")
        for _ in range(5):
            order(EUROPE, self.table)
            time.sleep(0.1)
        order(EUROPE, "accounts")
        self.assertGreater(self.cluster.command("report", "--json")["bounds"]["failover"]["at_most"], 0.5)

    def test_another_page_is_no_retry_of_one_that_failed_or_was_cut_short(self):
        def order(region, keys):
            self.client(region).call("ExecuteStatement", Statement=f"SELECT * FROM {self.table} WHERE pk IN {keys}")
            self.client(region).put(self.table, pk="order")

        for keys, other_region in (["hot", "a"], EUROPE), (["a", "hot"], USA):
            with self.subTest(keys):
                self.cluster.command("reset")
                self.cluster.make_global(self.table, self.regions)
                order(USA, keys)
                self.helper.fault("api.throttle", region=USA, table=self.table, key="hot")
                with contextlib.suppress(ApiError):
                    order(USA, keys)
                for _ in range(5):
                    order(other_region, ["a", "b"])
                    time.sleep(0.1)
                order(EUROPE, keys)
                self.assertGreater(self.cluster.command("report", "--json")["bounds"]["failover"]["at_most"], 0.5)

    def test_a_batch_read_that_is_no_sample_fails_in_part_too(self):
        usa = self.client()
        self.helper.fault("api.throttle", region=USA, table=usa.create(self.table), key="hot")
        for _ in range(15):
            usa.scan(self.table)  # it takes the sample
            usa.call("BatchGetItem", RequestItems={self.table: {"Keys": [item(pk="hot"), item(pk="a")]}})
            usa.put(self.table, pk="a")
            time.sleep(0.1)
        report = self.cluster.command("report", "--json")
        self.assertIn("not seen to recover on table orders", " ".join(report["summary"]))
        self.assertEqual(report["figures"]["error_rate"], 0)

    def test_a_batch_that_is_sent_again_whole_repeats_its_writes(self):
        def send(*statements):
            usa.call("BatchExecuteStatement", Statements=[{"Statement": text} for text in statements])
            return self.cluster.command("report", "--json")["figures"]["repeated_writes"]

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
            self.assertEqual(self.cluster.command("report", "--json")["bounds"]["repeated_writes"],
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
        began = time.monotonic()
        for region in self.regions:
            send(region, "routine", *tables)
        send(USA, "completed", *tables)
        send(EUROPE, "completed", "stock")
        waited = time.monotonic() - began
        time.sleep(0.8)
        send(EUROPE, "completed", *tables)
        report = self.cluster.command("report", "--json")
        self.assertEqual(report["bounds"]["repeated_writes"], {"at_least": 0, "at_most": 2})
        self.assertLess(report["figures"]["failover"] or report["bounds"]["failover"]["at_least"], waited + 0.4)

    def test_a_check_may_wait_for_an_item_of_another_region(self):
        def order(account):
            europe.call("TransactWriteItems", TransactItems=[
                {"Put": {"TableName": self.table, "Item": item(pk=str(time.monotonic()))}},
                {"ConditionCheck": {"TableName": "accounts", "Key": item(pk=account),
                                    "ConditionExpression": "attribute_exists(pk)"}}])

        def bounds_after_declines(account):
            for _ in range(13):
                self.assertRaises(ApiError, order, account)
                order("old")
                time.sleep(0.1)
            return self.cluster.command("report", "--json")["bounds"].get("failover")

        europe = self.client(EUROPE)
        europe.create(self.table)
        self.cluster.make_global("accounts", self.regions)
        europe.put("accounts", pk="old")
        with self.helper.fault("link.cut", from_=USA, to=EUROPE):
            self.client().put("accounts", pk="new")
            self.assertIsNone(bounds_after_declines("nobody"))
            self.assertIsNone(bounds_after_declines("new")["at_most"])
        wait_until("the account has come", lambda: order("new") or True)
        self.assertGreater(self.cluster.command("report", "--json")["bounds"]["failover"]["at_most"], 1.3)

    def test_a_thread_may_poll_for_a_write_of_the_region_that_failed(self):
        def bounds_after_polls():
            for _ in range(13):
                europe.get(self.table, pk="account")
                europe.put(self.table, pk="a")
                time.sleep(0.1)
            return self.cluster.command("report", "--json")["bounds"].get("failover")

        usa, europe = self.client(), self.client(EUROPE)
        self.cluster.make_global(self.table, self.regions)
        usa.put(self.table, pk="account", v=1)
        self.cluster.command("wait", "converged")
        with self.helper.fault("link.cut", from_=USA, to=EUROPE):
            usa.put(self.table, pk="account", v=2)
            self.helper.fault("api.throttle", region=USA, table=self.table)
            self.assertRaises(ApiError, usa.put, self.table, pk="a")
            self.assertIsNone(bounds_after_polls()["at_most"])
        wait_until("it has come", lambda: europe.get(self.table, pk="account")["v"] == {"N": "2"})
        self.assertGreater(bounds_after_polls()["at_most"], 2.3)

    def test_a_thread_may_poll_a_page_until_it_has_a_late_item(self):
        def count():
            europe.put("log", pk="a")
            time.sleep(0.1)
            return europe.call("Scan", TableName=self.table)["Count"]

        usa, europe = self.client(), self.client(EUROPE)
        self.cluster.make_global(self.table, self.regions)
        europe.create("log")
        usa.put(self.table, pk="old")
        self.cluster.command("wait", "converged")
        usa.call("Scan", TableName=self.table)
        with self.helper.fault("link.cut", from_=USA, to=EUROPE):
            usa.put(self.table, pk="late")
            self.helper.fault("api.throttle", region=USA, table=self.table)
            self.assertRaises(ApiError, usa.call, "Scan", TableName=self.table)
            europe.call("Scan", TableName=self.table)
            europe.put(self.table, pk="old")
            self.assertEqual([count() for _ in range(12)], [1] * 12)
        wait_until("it has come", lambda: count() == 2)
        self.assertGreater(self.cluster.command("report", "--json")["bounds"]["failover"]["at_most"], 2.2)

    def test_a_failure_without_a_retry_is_told_beside_the_figure(self):
        self.cluster.make_global(self.table, self.regions)
        self.helper.fault("api.throttle", region=USA, table=self.table)
        self.assertRaises(ApiError, self.client().put, self.table, pk="failed")
        for key in "other", "failed":
            self.client(EUROPE).put(self.table, pk=key)
            report = self.cluster.command("report", "--json")
            for text in report["headline"], report["verdict"]:
                self.assertEqual("traceable retry" in text, key == "other", text)

    def test_a_batch_that_writes_nothing_is_graded_by_its_gravest_error(self):
        usa, insert = self.client(), "INSERT INTO {} VALUE {{'pk': '{}'}}".format
        usa.put(usa.create("log"), pk="taken")
        with self.helper.fault("api.throttle", region=USA, table=usa.create(self.table)):
            for other in "INSRT", insert("log", ""), insert("absent", "a"), insert("log", "taken"):
                for pair in itertools.permutations((other, insert(self.table, "a"))):
                    usa.call("BatchExecuteStatement", Statements=[{"Statement": text} for text in pair])
        usa.put(self.table, pk="a")
        summary = self.shown("report", "--out", self.file({}))
        self.assertIn("8 of 10 requests failed or got no answer. 8 of them were throttled.", summary)
        self.assertIn("The failover time was", summary)

    def test_a_statement_on_an_absent_table_is_no_good_write(self):
        self.cluster.make_global(self.table, self.regions)
        self.client().create("ledger")
        for number in range(40):
            if number == 14:
                self.helper.fault("api.throttle", region=USA, table=self.table)
            self.client(USA if number < 15 else EUROPE).call("BatchExecuteStatement", Statements=[
                {"Statement": f"INSERT INTO {table} VALUE {{'pk': '{number}'}}"} for table in (self.table, "ledger")])
            time.sleep(0.1)
        report = self.cluster.command("report", "--json")
        self.assertRegex(" ".join(report["summary"]), "refused at least 25 statements .* on table ledger")
        self.assertIsNone(report["bounds"]["failover"]["at_most"])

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
                self.assertIsNone(self.cluster.command("report", "--json")["bounds"]["rto"]["at_most"])
            usa.put(self.table, pk="a")
            self.assertGreater(self.cluster.command("report", "--json")["bounds"]["rto"]["at_most"], sleep / 2)

    def test_a_retry_with_another_body_may_repeat_its_write(self):
        usa = self.client()
        usa.create(self.table)
        self.cluster.command("request", "lost-answer", "--operation", "PutItem")
        self.assertRaises(Unknown, usa.put, self.table, pk="a", at=1)
        self.client().put(self.table, pk="b")
        self.assertEqual(self.cluster.command("report", "--json")["figures"]["repeated_writes"], 0)
        self.client().put(self.table, pk="a", at=2)
        report = self.cluster.command("report", "--json")
        self.assertEqual(report["bounds"]["repeated_writes"], {"at_least": 0, "at_most": 1})
        self.assertIn("1 write without a full success may have been sent again", " ".join(report["summary"]))


if __name__ == "__main__":
    main()
