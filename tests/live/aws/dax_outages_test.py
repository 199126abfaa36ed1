#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""What a report knows of the calls that DAX did not serve."""

import json
import subprocess
import time
import unittest

from lib import notes
from lib.cluster import EUROPE, TIDEMARK, USA, Client, Cluster, Unknown, item, main, wait_until
from lib.dax import OPTIONS, DaxTest, aws, clusters
from lib.dax_wire import NO_ITEM, ask, connect, delete_item, get_item
from lib.running_verdicts import moment_ms


class Outages(DaxTest):
    def setUp(self):
        super().setUp()
        self.cluster.command("reset")
        self.cluster.clients.__dict__.clear()
        self.cluster.make_global(self.table, self.regions)
        self.client(through_door=True).put(self.table, pk="a")
        self.cluster.command("wait", "converged")
        self.url = clusters(self.cluster)[USA, "tidemark"]["url"]
        self.connection = self.enterContext(connect(self.url))
        self.assertEqual(ask(self.connection, delete_item(self.table, "a")), NO_ITEM)

    def report(self, *limits, status=0):
        report = self.cluster.command("report", "--json", *limits, status=status)
        notes.check_explained(report)
        return report

    def unknown_times(self, why):
        """The report, in which DAX gives that reason."""
        report = self.report("--error-span", "1h", status=3)
        self.assertIn(why, notes.one(report, "calls_unseen", about=["error_span"])["event"])
        return report

    def give_up(self, request):
        with connect(self.url) as hasty:
            hasty.sendall(request)
            wait_until("the call waits", lambda: any(note["waiting"] for note in notes.every(self.report(), "errors")),
                       poll=0.1)

    def test_a_late_write_from_a_paused_region_is_judged(self):
        self.client(through_door=True).put(self.table, pk="a")
        self.cluster.command("wait", "converged")
        self.cluster.command("region", "pause", USA)
        self.give_up(delete_item(self.table, "a"))
        self.client(EUROPE, through_door=True).put(self.table, pk="a", v=1)
        self.cluster.command("region", "resume", USA)
        wait_until("it is overwritten", lambda: not self.client(EUROPE).get(self.table, pk="a"))
        self.cluster.command("wait", "converged")
        notes.one(self.report("--missing", "0", status=1), "overwritten", count=1)

    def test_a_hit_that_waits_in_a_paused_region_is_counted(self):
        self.cluster.command("region", "pause", USA)
        self.give_up(get_item(self.table, "a"))
        self.cluster.command("region", "resume", USA)
        notes.one(self.report(), "errors", count=1, requests=3)

    def test_a_call_that_waits_for_its_keys_leaves_times_unknown(self):
        self.cluster.command("region", "pause", USA)
        self.connection.sendall(get_item("other", "a"))
        wait_until("it is told", lambda: notes.every(self.report(), "calls_unseen"), poll=0.1)
        self.cluster.command("region", "resume", USA)
        self.assertIn(b"ResourceNotFound", self.connection.recv(999))
        self.unknown_times("waited or failed while DAX asked")

    def test_known_keys_are_told_during_a_pause_or_a_block(self):
        question = bytes.fromhex("013a2c43e27e") + bytes([0x58, len(self.table)]) + self.table.encode()
        for fault in ("region", "pause", USA), ("fault", "client.block", f"region={USA}", "how=blackhole"):
            self.cluster.command(*fault)
            self.assertIn(b"pk", ask(self.connection, question))
            notes.none(self.report(), "calls_unseen")
            self.cluster.command("heal")

    def test_an_injected_error_is_no_mistake_of_the_program(self):
        self.client().create("other")
        self.cluster.command("api", "fail", USA, "--error", "ResourceNotFoundException")
        self.assertIn(b"ResourceNotFound", ask(self.connection, get_item("other", "a")))
        notes.one(self.report(), "errors", count=1, requests=3)

    def test_throttling_spares_the_question_for_a_new_table(self):
        self.cluster.command("api", "throttle", USA, "--table", self.client().create("other"))
        self.assertIn(b"ProvisionedThroughputExceeded", ask(self.connection, get_item("other", "a")))
        notes.one(self.report(), "errors", count=1, requests=3, throttled=1)

    def retried(self, operation, **request):
        self.cluster.command("request", "lost-answer")
        with self.assertRaises(Unknown):
            self.client(through_door=True).call(operation, **request)
        self.client(through_door=True).call(operation, **request)

    def staleness_of_a_hit(self):
        self.assertEqual(ask(self.connection, get_item(self.table, "a")), NO_ITEM)
        figures = self.report()["figures"]
        return figures["stale_reads"], figures["staleness_max"] > 0

    def test_a_write_that_only_its_retry_acknowledges_makes_a_hit_stale(self):
        put = {"Put": {"TableName": self.table, "Item": item(pk="a")}}
        self.retried("TransactWriteItems", TransactItems=[put], ClientRequestToken="one")
        self.assertEqual(self.staleness_of_a_hit(), (1, True))

    def test_a_hit_that_misses_an_unacknowledged_write_is_in_doubt(self):
        self.cluster.command("request", "lost-answer")
        self.assertRaises(Unknown, self.client(through_door=True).put, self.table, pk="a")
        self.assertEqual(ask(self.connection, get_item(self.table, "a")), NO_ITEM)
        self.assertEqual(self.report()["bounds"].get("stale_reads"), {"at_least": 0, "at_most": 1})

    def test_an_unacknowledged_deletion_between_two_writes_explains_no_hit(self):
        client = self.client(through_door=True)
        self.assertEqual(ask(self.connection, get_item(self.table, "b")), NO_ITEM)
        client.put(self.table, pk="b")
        for write in client.delete, client.put:
            self.cluster.command("request", "lost-answer")
            self.assertRaises(Unknown, write, self.table, pk="b")
        self.assertEqual(ask(self.connection, get_item(self.table, "b")), NO_ITEM)
        self.assertIn("staleness_max", self.report()["bounds"])

    def test_a_hit_that_misses_a_lost_write_has_no_exact_staleness(self):
        self.cluster.command("wait", "converged")
        self.cluster.cut(EUROPE, USA)
        self.client(EUROPE, through_door=True).put(self.table, pk="a")
        self.cluster.command("region", "wipe", EUROPE)
        self.assertEqual(ask(self.connection, get_item(self.table, "a")), NO_ITEM)
        self.assertIn("staleness_max", self.report()["bounds"])

    def test_a_write_from_before_the_span_may_be_the_newest(self):
        self.cluster.cut(EUROPE, USA)
        self.cluster.command("clock", "offset", EUROPE, "10m")
        self.client(EUROPE, through_door=True).put(self.table, pk="b")
        since_ms = moment_ms()
        self.client(through_door=True).put(self.table, pk="b")
        for _ in range(2):
            ask(self.connection, get_item(self.table, "b"))
        report = Client(None, self.cluster.control_port).http("GET", f"/v1/live-report?format=json&since_ms={since_ms}")
        self.assertIn("stale_reads", json.loads(report[2])["bounds"])

    def test_a_hit_after_a_delete_that_found_nothing_is_in_doubt(self):
        self.cluster.cut(USA, EUROPE)
        self.client(through_door=True).put(self.table, pk="b")
        found = ask(self.connection, get_item(self.table, "b"))
        self.client(EUROPE, through_door=True).delete(self.table, pk="b")
        self.assertEqual(ask(self.connection, get_item(self.table, "b")), found)
        self.assertIsNone(self.report()["figures"]["stale_reads"])

    def test_a_lost_deletion_makes_no_absence_current(self):
        self.client(through_door=True).put(self.table, pk="a")
        self.cluster.command("wait", "converged")
        self.cluster.cut(EUROPE, USA)
        self.client(EUROPE, through_door=True).delete(self.table, pk="a")
        self.cluster.command("region", "wipe", EUROPE)
        self.assertEqual(ask(self.connection, get_item(self.table, "a")), NO_ITEM)
        self.assertIsNone(self.report()["figures"]["stale_reads"])

    def test_a_retried_deletion_makes_an_absence_current(self):
        self.client(through_door=True).put(self.table, pk="a")
        self.retried("DeleteItem", TableName=self.table, Key=item(pk="a"))
        self.assertEqual(self.staleness_of_a_hit()[0], 0)

    def test_the_absence_of_an_expired_item_is_current(self):
        client = self.client(through_door=True)
        self.table = client.create("regional")
        client.call("UpdateTimeToLive", TableName=self.table,
                    TimeToLiveSpecification={"Enabled": True, "AttributeName": "end"})
        client.put(self.table, pk="a", end=int(time.time()) - 5)
        self.cluster.command("ttl", "sweep", USA)
        for _ in range(2):
            self.assertEqual(ask(self.connection, get_item(self.table, "a")), NO_ITEM)
        self.assertEqual(self.report()["figures"]["stale_reads"], 0)

    def test_closed_ports_leave_times_unknown(self):
        self.report("--error-span", "1h")
        self.cluster.command("region", "kill", USA)
        self.client(EUROPE, through_door=True).put(self.table, pk="b")
        self.unknown_times("closed with its Region")
        self.cluster.command("region", "restart", USA)
        self.unknown_times("closed with its Region")

    def test_a_new_cluster_has_had_no_outage(self):
        with Cluster(self.regions, options=OPTIONS) as fresh:
            self.assertNotIn("DAX", fresh.command("report", "--json", status=3)["text"])

    def test_a_reboot_leaves_times_unknown(self):
        aws(self.cluster, "dax").reboot_node(ClusterName="tidemark", NodeId="tidemark-a")
        notes.none(self.unknown_times("a node has rebooted"), "no_fault")

    def test_a_deleted_cluster_leaves_later_times_unknown(self):
        dax = aws(self.cluster, "dax")
        dax.create_cluster(ClusterName="shop", NodeType="any", ReplicationFactor=1, IamRoleArn="role")
        dax.delete_cluster(ClusterName="shop")
        self.unknown_times("a cluster was deleted")

    def test_a_removed_node_leaves_later_times_unknown(self):
        dax = aws(self.cluster, "dax")
        dax.create_cluster(ClusterName="shop", NodeType="any", ReplicationFactor=3, IamRoleArn="role")
        dax.decrease_replication_factor(ClusterName="shop", NewReplicationFactor=1)
        self.unknown_times("a node or a cluster was deleted")

    def test_a_table_that_only_another_region_has_is_no_mistake(self):
        self.client(EUROPE).create("other")
        self.cluster.command("wait", "converged")
        self.assertIn(b"ResourceNotFound", ask(self.connection, get_item("other", "a")))
        self.unknown_times("while DAX asked")

    def test_a_reset_that_removes_a_cluster_leaves_no_doubt(self):
        aws(self.cluster, "dax").create_cluster(ClusterName="shop", NodeType="any", ReplicationFactor=1, IamRoleArn="r")
        with connect(clusters(self.cluster)[USA, "shop"]["url"]) as connection:
            self.assertEqual(ask(connection, get_item(self.table, "a")), NO_ITEM)
            self.cluster.command("reset")
        self.assertNotIn("DAX", self.report(status=3)["text"])

    def test_a_failed_question_for_keys_is_no_refusal(self):
        self.cluster.command("fault", "client.block", f"region={USA}")
        self.assertIn(b"InternalServerError", ask(self.connection, get_item("other", "a")))
        notes.none(self.unknown_times("while DAX asked"), "aws_service")

    def test_its_own_refusals_are_told(self):
        self.assertIn(b"ResourceNotFound", ask(self.connection, get_item("other", "a")))
        self.assertIn(f"DAX in {USA} has itself refused 1 call",
                      notes.one(self.report("--error-span", "1h"), "aws_service")["event"])

    def test_a_reset_of_connections_fails_one_call(self):
        self.cluster.command("fault", "client.block", f"region={USA}", "how=reset")
        self.assertIn(b"InternalServerError", ask(self.connection, get_item(self.table, "a")))
        self.assertEqual(ask(self.connection, get_item(self.table, "a")), NO_ITEM)


class Digests(unittest.TestCase):
    def test_they_ignore_the_spelling_only_once_dax_has_a_client(self):
        def digest(key, order):
            members = [("TableName", "orders"), ("Key", item(pk=key))][::order]
            cluster.client(USA, through_door=True).raw("DeleteItem", dict(members))
            rows = subprocess.check_output([TIDEMARK, "journal", "--json", "--control", cluster.control]).splitlines()
            return json.loads([row for row in rows if b"DeleteItem" in row][-1])["digest"]

        with Cluster([USA], options=OPTIONS[:2]) as cluster:
            cluster.client(USA).create("orders")
            cluster.command("api", "fail", USA)
            failed = digest("failed", 1)
            cluster.command("heal")
            self.assertEqual(digest("failed", 1), failed)
            self.assertNotEqual(digest("a", 1), digest("a", -1))
            with connect(clusters(cluster)[USA, "tidemark"]["url"]) as connection:
                ask(connection, get_item("orders", "a"))
            self.assertEqual(digest("a", 1), digest("a", -1))
            self.assertEqual(digest("failed", -1), failed)


if __name__ == "__main__":
    main()
