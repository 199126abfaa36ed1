#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""A running cluster is judged: /v1/lost, `tidemark report` and the event for each loss. boto3 writes, and the tests
compare the cluster's list with their own ledger of acknowledged writes, version by version."""

import json
import os
import signal
import socket
import subprocess
import tempfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

import boto3
from botocore.config import Config
from botocore.exceptions import ReadTimeoutError

from lib import notes
from lib.cluster import EUROPE, TIDEMARK, USA, Client, Cluster, main, wait_until
from lib.engine import POSTGRESQL
from lib.running_verdicts import moment_ms

DISK, DOWN = "lost_with_disk", "region_down"


class Lost(unittest.TestCase):
    maxDiff = None

    def start(self, *options, regions=(USA, EUROPE), **more):
        self.cluster = Cluster(regions, options=options, **more).start()
        self.addCleanup(self.cluster.stop)
        self.control = Client(None, self.cluster.control_port)
        self.sdk = {region: boto3.client("dynamodb", region, endpoint_url=self.cluster.endpoint(),
                                         aws_access_key_id="key", aws_secret_access_key="secret",
                                         config=Config(retries={"max_attempts": 0})) for region in (USA, EUROPE)}

    def ask(self, path, status=200, method="GET", headers=None):
        came, _, content = self.control.http(method, "/v1/" + path, headers=headers)
        self.assertEqual(came, status, content)
        return json.loads(content)

    def report(self, query=""):
        report = self.ask("live-report?format=json&" + query)
        notes.check_explained(report)
        return report

    def do(self, *verbs, region=USA):
        for verb in verbs:
            self.ask(f"regions/{region}/{verb}", method="POST")

    def write(self, keys, why=DISK, region=USA, table="orders"):
        """The entries that these writes must have if they are missing."""
        ledger = []
        for key in keys:
            answer = self.sdk[region].put_item(TableName=table, Item={"pk": {"S": key}, "at": {"N": str(time.time())}})
            ledger.append((table, key, region, answer["ResponseMetadata"]["HTTPHeaders"]["x-tidemark-version"], why))
        return ledger

    def lost(self, query="", complete=True):
        answer = self.ask("lost?" + query)
        self.assertEqual(answer["complete"], complete, answer)
        return [(w["table"], w["key"]["pk"]["S"], w["region"], w["version"], w["why"]) for w in answer["lost"]]

    def told(self, text):
        def is_told():
            self.assertIn(text, "\n".join(event["text"] for event in self.ask("events")["events"]))
            return True
        wait_until("the event is there", is_told)

    def settle(self):
        self.cluster.wait_members("orders", self.cluster.regions)
        return self.cluster.wait_converged("orders")

    def test_a_dead_region_and_conflicts(self):
        self.start()
        self.cluster.make_global("orders")
        for count, key in enumerate("abab", 1):  # each answer covers the write just before it
            self.write(key)
            self.assertEqual(self.ask("lost")["judged_writes"], count)
        self.settle()
        self.do("isolate")
        ledger = self.write("bcd", DOWN)
        self.assertEqual(self.lost(), [])
        self.do("kill")
        self.assertEqual(self.lost(), ledger)
        self.assertEqual([holder["region"] for holder in notes.one(self.report(), "held_by")["holders"]], [USA])
        self.do("restart")
        self.assertEqual(self.lost(), [])
        ledger = self.write("xx", "overwritten")
        moment_ms()
        self.write("x", region=EUROPE)
        self.do("rejoin")
        self.settle()
        self.assertEqual(self.lost(), ledger)
        self.told(" overwritten.")

    def test_two_wipes_and_the_report(self):
        self.start()
        self.cluster.make_global("orders")
        self.write("ab")
        self.settle()
        self.do("isolate")
        first = self.write(["b", "<c>", "<c>"])
        self.do("wipe")
        self.assertEqual(self.lost(), first)
        self.told("us-east-1 lost 3 acknowledged writes of 2 items.")
        self.do("restart", "rejoin")
        self.settle()
        since_ms = moment_ms()
        self.write("e")
        self.settle()
        self.do("isolate")
        second = self.write("f")
        self.do("wipe")
        self.told("us-east-1 lost 1 acknowledged write of 1 item; "
                  "with the other losses of this cluster, the count is at least 4.")
        self.assertEqual(self.lost(), first + second)
        self.assertEqual(self.lost(f"since_ms={since_ms}"), second)
        path = os.path.join(self.cluster.data, "page.html")
        headline, *_, where = self.cluster.command("report", "--since", "1h", "--out", path).splitlines()
        self.assertIn("Lost 4 writes", headline)
        report = self.report("since=1h")
        self.assertEqual([note["regions"] for note in notes.every(report, "fault") if note["verb"] == "disk.wipe"],
                         [[USA]] * 2)
        self.assertCountEqual(notes.one(report, "lost_items", count=4, more=0)["keys"], ["b", "<c>", "f"])
        self.assertEqual(where, "report: " + path)
        with open(path) as file:
            page = file.read()
        self.assertTrue("&lt;c&gt;" in page and "<c>" not in page and "tidemark region wipe us-east-1" in page)
        self.assertEqual(self.cluster.command("report", "--since", "0s", "--json", status=3)["judged_writes"], 0)
        self.cluster.command("report", "--out", os.path.join(path, "below-a-file"), status=2)

    def test_tables_of_one_region(self):
        self.start()
        self.cluster.client(EUROPE).create("carts")
        self.cluster.client(USA).create("orders")
        carts, orders = self.write("a", region=EUROPE, table="carts"), self.write("ab")
        self.do("kill")
        report = self.report()
        self.assertNotEqual(report["result"], "wrong", report)
        self.do("wipe", "restart")
        self.told("table orders has no replica outside us-east-1")
        self.assertEqual((self.lost(), self.lost("table=carts")), (orders, []))
        since_ms = moment_ms()
        carts += self.write("b", region=EUROPE, table="carts")
        self.assertEqual(self.report(f"since_ms={since_ms}")["result"], "pass")
        self.do("wipe" if POSTGRESQL else "kill", region=EUROPE)  # `up` notices a loss by hand in LevelDB's files only
        self.cluster.lose_disk(EUROPE)
        self.do("restart", region=EUROPE)
        self.assertEqual(self.lost("table=carts"), carts)

    def test_a_paused_survivor(self):
        self.start()
        self.cluster.make_global("orders")
        self.do("isolate")
        ledger = self.write("ab")
        self.do("pause", region=EUROPE)
        self.do("wipe")
        self.told("us-east-1 lost up to 2 acknowledged writes")
        self.assertEqual(self.lost(complete=False), ledger)
        self.do("resume", region=EUROPE)
        self.assertEqual(self.lost(), ledger)

    def test_requests_that_hang_at_the_door(self):
        self.start()
        self.cluster.make_global("orders")
        self.write("a")
        self.cluster.command("wait", "converged")
        hasty = boto3.client("dynamodb", USA, endpoint_url=self.cluster.endpoint(), aws_access_key_id="key",
                             aws_secret_access_key="secret",
                             config=Config(retries={"max_attempts": 0}, read_timeout=0.3))
        self.do("pause")
        with self.assertRaises(ReadTimeoutError):
            hasty.put_item(TableName="orders", Item={"pk": {"S": "x"}})
        self.write("x", region=EUROPE)
        report = self.report()
        notes.one(report, "errors", count=1, requests=3, hung_writes=1)
        self.assertGreater(report["figures"]["takeover"], 0.2)

        since = f"since_ms={moment_ms()}"
        with ThreadPoolExecutor() as pool:
            patient = pool.submit(self.write, "y")
            self.write("z", region=EUROPE)
            report = wait_until("it has hung", lambda: notes.one(told := self.report(since), "errors") and told)
            self.do("resume")
            patient.result()
        notes.one(report, "errors", count=1, requests=2, waiting=1)
        self.assertEqual((report["figures"]["error_span"], report["bounds"]["error_span"]["at_most"]), (None, None))
        self.assertGreaterEqual(report["bounds"]["error_span"]["at_least"], 1)
        notes.none(report := self.report(since), "errors")
        self.assertEqual(report["judged_writes"], 2)
        notes.one(self.report(), "errors", count=1, requests=5)

    def test_a_young_request_is_no_failure(self):
        self.start()
        self.cluster.client(USA).create("orders")
        self.write("a")
        self.do("pause")
        with socket.create_connection(("127.0.0.1", self.cluster.front)) as young:
            began = time.time()
            young.sendall(b"POST / HTTP/1.1\r\nHost: localhost\r\nX-Amz-Target: DynamoDB_20120810.PutItem\r\n"
                          b"Content-Length: 2\r\n\r\n{}")
            answer = self.report()
        if answer["until_ms"] / 1000 - began > 0.9:
            self.skipTest("the machine is so slow that the request was no longer young")
        notes.none(answer, "errors")
        notes.one(answer, "failover_unmeasured")

    def test_writes_on_a_slow_link_die_with_their_region(self):
        self.start()
        self.cluster.make_global("orders")
        self.settle()
        self.cluster.command("link", "delay", USA, EUROPE, "60000")
        ledger = self.write("abc")
        self.do("wipe")
        self.assertEqual(self.lost(), ledger)
        self.cluster.command("link", "delay", USA, EUROPE, "0")
        self.do("restart")
        self.assertEqual(len(self.settle()), 0)
        self.cluster.command("link", "delay", USA, EUROPE, "10000")
        self.write("d")
        os.kill(self.ask("status")["regions"][0]["pid"], signal.SIGTERM)  # an orderly end drops nothing
        wait_until("its end", lambda: self.ask("status")["regions"][0]["state"] == "dead")
        notes.one(lost := self.ask("lost"), "on_their_way", text=lost["why_incomplete"])

    def test_a_second_start_on_the_same_data(self):
        data = tempfile.TemporaryDirectory(prefix="tidemark-live-")
        self.addCleanup(data.cleanup)
        self.start(data=data.name)
        self.cluster.make_global("orders")
        self.write("ab")
        self.settle()
        with socket.create_connection(("127.0.0.1", self.cluster.control_port)) as asking:
            asking.sendall(b"GET /v1/live-report HTTP/1.1\r\nHost: localhost\r\n\r\n" * 60)
            asking.recv(1)
            self.cluster.stop()  # while reports are being made
        self.start(data=data.name)
        self.do("isolate")
        ledger = self.write("bc")
        self.do("wipe")
        self.assertEqual((self.lost(), self.ask("lost")["judged_writes"]), (ledger, 2))
        notes.one(self.ask("lost"), "only_since_start")

    def test_what_was_not_seen_is_no_empty_list(self):
        def unknown(query, why):
            answer = self.ask("lost?" + query)
            self.assertEqual((answer["lost"], answer["complete"], answer["counts"][DISK]), (None, False, None))
            notes.one(answer, why, text=answer["why_incomplete"])
            since = f"since_ms={moment_ms()}"
            self.assertEqual(self.lost(since), [])
            return since
        self.start("--journal", "8MiB")
        self.cluster.client(USA).create("orders")
        for _ in range(150):  # the journal keeps the body of a refused request
            self.cluster.client(USA, through_door=True).raw("PutItem", {"Unknown": "x" * 65000})
        since = unknown("", "journal_gap")
        self.cluster.client(USA).put("orders", pk="direct")
        self.cluster.client(USA, through_door=True).put("orders", pk="judged")
        report = self.report(since)
        self.assertEqual((report["result"], report["figures"]["missing"]), ("pass", 0), report)
        self.do(*["isolate", "rejoin"] * 1030)
        unknown(since, "history_forgotten")

    def test_a_loss_stays_counted_when_the_journal_wraps(self):
        def fill(count, percent):
            for _ in range(count):  # the journal keeps the body of a refused request
                self.cluster.client(EUROPE, through_door=True).raw("PutItem", {"Unknown": "x" * 65000})
            report = self.report()  # which waits for the journal's disk
            journal = self.ask("status")["journal"]
            self.assertGreater(100 * journal["bytes"] / journal["bytes_max"], percent)
            return report, journal, self.cluster.command("status")
        self.start("--journal", "8MiB")
        self.cluster.make_global("orders")
        self.do("isolate")
        self.write("abcde")
        self.do("wipe")
        self.told("lost 5 acknowledged writes")
        after = moment_ms()
        self.cluster.client(EUROPE).create("other")
        before, journal, text = fill(100, 75)
        self.assertEqual((before["figures"]["rpo_count"], journal["full"]), (5, False))
        self.assertIn("will soon drop", text)
        report, journal, text = fill(50, 50)
        self.assertTrue(journal["full"])
        self.assertLess(journal["reach_ms"], time.time() * 1000 - after)
        self.assertIn("has dropped", text)
        notes.one(report, "lost_unlisted", count=5)
        self.assertEqual(notes.one(report, "lost")["rpo"]["at_least"], notes.one(before, "lost")["rpo"])
        self.assertEqual((report["counts"][DISK], report["accounting"]["lost"]), (5, 5))
        for limit, status in ("4 writes", 1), ("5 writes", 3):
            self.cluster.command("report", "--json", "--rpo", limit, status=status)
            self.cluster.command("report", "--json", "--rpo", limit, "--table", "orders", status=status)
        self.cluster.command("rpo", "--table", "orders", status=1)
        for part in f"since_ms={after}", "table=other", f"from={EUROPE}":
            self.assertIsNone(self.ask("lost?" + part)["counts"][DISK])
        self.cluster.command("reset")
        self.assertEqual((self.report()["counts"][DISK], self.ask("status")["journal"]["full"]), (0, False))

    def test_until_judges_an_earlier_span(self):
        self.start()
        self.cluster.make_global("orders")
        self.write("ab")
        self.cluster.wait_converged("orders")
        calm = moment_ms()
        self.do("isolate")
        early = self.write("bc")
        cut = moment_ms()
        late = self.write("cd")
        self.do("wipe")
        self.write("a", region=EUROPE)
        report = self.report(f"until_ms={calm}&max_missing=0&max_error_span=1m")
        self.assertEqual((report["result"], report["judged_writes"], report["accounting"]["writes"]), ("pass", 2, 2))
        self.assertEqual([note for note in report["notes"] if "at_ns" in note], [])
        notes.one(report, "only_until")
        self.assertEqual(self.lost(f"until_ms={cut}"), early)
        self.assertEqual(self.lost(f"since_ms={cut}&until=0s"), late)
        self.assertEqual(self.control.http("GET", f"/v1/live-report?since_ms={calm}&until_ms={cut}")[0], 200)
        self.cluster.command("report", "--json", "--until", "0s", "--rpo", "3 writes", status=1)
        for words in ["1h"], ["soon"], ["1ms", "--since", "0s"], ["0s", "--routed"]:
            self.cluster.command("report", "--until", *words, status=2)

    def test_refusals(self):
        self.start(regions=[USA])
        for query in "since_ms=x", f"since_ms={time.time_ns()}", "since=soon", "table=", "table=" + "x" * 300:
            self.ask("lost?" + query, 400)
        self.ask("lost?table=ordres", 404)
        self.ask("live-report?format=pdf", 400)
        self.ask("lost", 405, "POST")
        self.ask("lost", 403, headers={"Origin": "http://other.invalid"})
        self.ask("live-report", 403, headers={"Host": "other.invalid"})
        self.do("kill")
        self.assertIn("sandbox", self.control.http("GET", "/v1/live-report")[1]["content-security-policy"])
        self.cluster.command("report", "--since", "soon", status=2)
        self.cluster.command("status", "--since", "1m", status=2)
        with socket.socket() as deaf:
            deaf.bind(("127.0.0.1", 0))
            command = [TIDEMARK, "report", "--control", f"127.0.0.1:{deaf.getsockname()[1]}"]
            self.assertEqual(subprocess.run(command, capture_output=True).returncode, 2)

    def test_without_a_journal(self):
        self.start("--journal", "off", witnesses=["us-east-2"])
        self.assertIn("the journal is off", self.ask("lost", 409)["error"])
        self.cluster.command("report", status=3)
        self.cluster.make_strong("orders")
        self.told(" leads ")
        self.do("wipe")
        self.told("us-east-1 lost an unknown number")


if __name__ == "__main__":
    main()
