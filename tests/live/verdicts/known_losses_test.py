#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Verdicts on programs whose losses are known beforehand. Each case is one run; several go on at a time."""

import contextlib
import http.client
import json
import re
import select
import time

import boto3
from botocore.config import Config

from lib import notes
from lib.cluster import DEADLINE, EUROPE, JAPAN, REGIONS, USA, Unknown, authorization, item, wait_until
from lib.drill import DISK, OVERWRITTEN, PASS, WRONG, Late, command_line, expect, play_all, power_cut, wipe

TABLE, BOTH = "orders", (USA, EUROPE)
BEFORE, LOSS = {"for": 1.5}, {"faults": [wipe(USA)]}
CASES = {}


def case(script):
    CASES[script.__name__] = script
    return script


def keys(prefix, count):
    return [f"{prefix}{n}" for n in range(count)]


def put(client, names, table=TABLE, **attributes):
    """Each write has a value of its own, so replicas are equal only when they have the same writes."""
    for name in names:
        client.put(table, pk=name, at=time.monotonic_ns(), **attributes)


def begin_global(drill, *phases, **options):
    drill.begin(*phases, **options)
    drill.make_global(TABLE)
    return drill.client(USA), drill.client(EUROPE)


@contextlib.contextmanager
def isolated(drill, region=USA):
    drill.wait_equal(TABLE)
    drill.region("isolate", region)
    yield
    drill.region("rejoin", region)
    drill.wait_equal(TABLE)


@contextlib.contextmanager
def doomed(drill):
    """Writes that us-east-1 takes within this block reach nobody before the next phase's fault."""
    with isolated(drill):
        yield
        drill.await_return(USA)


def lines(names, why, now, operation="put"):
    return [(name, operation, why, now) for name in names]


def judged(drill, lost, code=PASS, **figures):
    drill.finish()
    expect.assertEqual([(line["key"]["pk"]["S"], line["operation"], line["why"], line["now"]) for line in drill.lost],
                       lost, drill.verdict)
    expect.assertEqual([line for line in drill.lost if line["doubtful"]], [])
    updates = sum(why == OVERWRITTEN for _, _, why, _ in lost)
    drill.expect_figures(rpo_count=len(lost) - updates, lost_updates=updates, **figures)
    expect.assertEqual(drill.code, code, drill.verdict)
    notes.one(drill.report, "lost", count=len(lost) - updates)
    notes.one(drill.report, "overwritten", count=updates)


@case
def fifty_overwrites(drill):
    usa, _ = begin_global(drill, BEFORE, LOSS)
    put(usa, ["hot"] * 3)
    with doomed(drill):
        versions = [usa.raw("PutItem", {"TableName": TABLE, "Item": item(pk="hot", n=n)})[1]["x-tidemark-version"]
                    for n in range(50)]
    judged(drill, lines(["hot"] * 50, DISK, "older"), rpo_items=1, writes=53)
    notes.one(drill.report, "lost_items", table=TABLE, count=50, keys=["hot"])
    expect.assertEqual([line["version"] for line in drill.lost], versions)
    age_ns = drill.events("loss")[0]["at_ns"] - drill.began_ns - drill.lost[0]["at_ns"]
    expect.assertAlmostEqual(drill.figures["rpo_seconds"], age_ns / 1e9, places=5)


@case
def what_became_of_the_items(drill):
    usa, europe = begin_global(drill, BEFORE, LOSS)
    put(usa, ["older", "deleted", "revived", "buried"])
    usa.delete(TABLE, pk="buried")
    with doomed(drill):
        put(usa, ["gone", "buried", "older", "again", "brief", "deleted"])
        usa.delete(TABLE, pk="revived")
        usa.delete(TABLE, pk="brief")
    put(europe, ["again"])
    usa.delete(TABLE, pk="deleted")
    judged(drill, lines(["gone", "buried"], DISK, "gone") + lines(["older"], DISK, "older") +
           lines(["again"], DISK, "written_again") + lines(["brief", "deleted"], DISK, "deleted_later") +
           lines(["revived"], DISK, "older", "delete") + lines(["brief"], DISK, "gone", "delete"), rpo_items=5)


@case
def statements(drill):
    def insert(name):
        return {"Statement": f"INSERT INTO {TABLE} VALUE {{'pk': '{name}'}}"}

    usa, _ = begin_global(drill, BEFORE, LOSS)
    put(usa, ["older", "revived"])
    with doomed(drill):
        usa.call("ExecuteStatement", **insert("single"))
        usa.call("ExecuteStatement", Statement=f"SELECT * FROM {TABLE} WHERE pk = 'single'")
        usa.call("BatchExecuteStatement", Statements=[insert("older"), insert("batched")])
        usa.call("BatchExecuteStatement", Statements=[{"Statement": f"UPDATE {TABLE} SET n = 1 WHERE pk = 'older'"}])
        usa.call("ExecuteTransaction", TransactStatements=[{"Statement": f"DELETE FROM {TABLE} WHERE pk = 'revived'"}])
    # It fails because the item is gone, and must not count as a later deletion.
    usa.call("BatchExecuteStatement", Statements=[{"Statement": f"UPDATE {TABLE} SET n = 1 WHERE pk = 'single'"}])
    judged(drill, lines(["single", "batched"], DISK, "gone") + lines(["older"], DISK, "older") +
           lines(["revived"], DISK, "older", "delete"), rpo_items=4)


@case
def table_deleted_at_the_end(drill):
    usa, _ = begin_global(drill, BEFORE, LOSS)
    put(usa, keys("kept", 5))
    with doomed(drill):
        put(usa, keys("lost", 7))
    drill.delete_table(TABLE, BOTH)
    judged(drill, lines(keys("lost", 7), DISK, "deleted_later"), rpo_items=7)


@case
def tables_of_one_name(drill):
    """Of four tables with one name and the same keys, only the second is lost. The loss is told while the run lasts."""
    drill.begin(BEFORE, LOSS)
    usa, europe = drill.client(USA), drill.client(EUROPE)
    put(usa, keys("order", 4), usa.create(TABLE))
    drill.delete_table(TABLE, [USA])
    put(usa, keys("order", 6), usa.create(TABLE))
    lost_id = drill.region_status(USA)["tables"][0]["id"]
    put(europe, keys("order", 8), europe.create(TABLE))
    drill.await_return(USA)
    told = wait_until("the loss is printed", lambda: re.search("us-east-1 lost (.*) acknowledged", drill.printed()))
    expect.assertEqual(told[1], "6")
    put(usa, keys("order", 9), usa.create(TABLE))
    judged(drill, lines(keys("order", 6), DISK, "gone"), code=WRONG, writes=27)
    notes.one(drill.report, "table_lost", table=TABLE, regions=[USA])
    expect.assertEqual({line["table_id"] for line in drill.lost}, {lost_id})


@case
def four_wipes(drill):
    """A Region remembers only three lives of another's log."""
    usa, _ = begin_global(drill, BEFORE, *[{**LOSS, "for": 2}] * 3, LOSS)
    for life in "abcd":
        put(usa, keys(f"kept-{life}", 2))
        with doomed(drill):
            put(usa, keys(life, 3))
    put(usa, ["last"])
    judged(drill, lines([key for life in "abcd" for key in keys(life, 3)], DISK, "gone"), rpo_items=12)


@case
def the_only_copy_is_lost_too(drill):
    """eu-west-1 alone gets two writes of us-east-1, and passes one on by an update. Then both lose their disks."""
    usa, europe = begin_global(drill, BEFORE, {"faults": [wipe(USA), wipe(EUROPE)]}, regions=REGIONS)
    drill.cut(USA, JAPAN)
    put(usa, ["saved", "lost"])
    drill.wait_equal(TABLE, BOTH)
    europe.update(TABLE, {"pk": "saved"}, "SET paid = :yes", {"yes": True})
    wait_until("the update has arrived", lambda: drill.direct(JAPAN).get(TABLE, pk="saved"))
    drill.await_return(USA)
    drill.heal(USA, JAPAN)
    judged(drill, lines(["lost"], DISK, "gone"))


@case
def writes_before_and_after_a_power_cut(drill):
    usa, _ = begin_global(drill, BEFORE, {"faults": [power_cut(USA)]})
    put(usa, keys("kept", 5))
    with isolated(drill):
        drill.sync(USA)
        put(usa, keys("lost", 10))
        drill.await_return(USA)
        put(usa, keys("later", 40) + ["lost9"])
    judged(drill, lines(keys("lost", 9), DISK, "gone") + lines(["lost9"], DISK, "written_again"), rpo_items=9)


@case
def power_cut_of_writes_that_a_peer_has(drill):
    """us-east-1 forgets writes that eu-west-1 has, and takes new ones before it hears of that."""
    usa, _ = begin_global(drill, BEFORE, {"faults": [power_cut(USA)]})
    drill.sync(USA)
    put(usa, keys("shipped", 10))
    with isolated(drill):
        drill.await_return(USA)
        put(usa, keys("later", 40))
    expect.assertEqual(len(drill.direct(USA).scan(TABLE)), 50)
    judged(drill, [])


@case
def answer_that_was_never_read(drill):
    """A connection ends with its answer unread, as when a program is killed. The front door cannot tell that
    from a client that reads and then resets, so the write widens the range."""
    usa, _ = begin_global(drill, BEFORE, LOSS)
    with doomed(drill), contextlib.closing(http.client.HTTPConnection("127.0.0.1", drill.front)) as connection:
        put(usa, ["promised"])
        connection.request("POST", "/", json.dumps({"TableName": TABLE, "Item": item(pk="unread")}), {
            "X-Amz-Target": "DynamoDB_20120810.PutItem", "Content-Type": "application/x-amz-json-1.0",
            "X-Amz-Date": "20260101T000000Z", "Authorization": authorization(USA)})
        assert select.select([connection.sock], [], [], DEADLINE)[0]
        assert usa.get(TABLE, pk="unread")
    drill.finish()
    expect.assertEqual([(line["key"]["pk"]["S"], line["doubtful"]) for line in drill.lost],
                       [("promised", False), ("unread", True)])
    expect.assertEqual([drill.report["bounds"][name] for name in ("rpo_count", "writes")],
                       [{"at_least": 1, "at_most": 2}] * 2)
    notes.one(drill.report, "maybe_read")


def begin_forwarding(drill, *phases):
    _, europe = begin_global(drill, *phases, homes={TABLE: {"rules": [USA], "mode": "forward"}})
    put(europe, keys("kept", 3))
    drill.wait_equal(TABLE)
    return europe


def put_once_more(client):
    """A try of one call of an SDK. Gives the status."""
    return client.raw("PutItem", {"TableName": TABLE, "Item": item(pk="a")}, {"amz-sdk-invocation-id": "1"})[0]


@case
def forwarded_writes_are_lost_with_their_home(drill):
    """The home's log reaches nobody, but its answers do, except the last."""
    europe = begin_forwarding(drill, {"for": 3}, LOSS)
    rules = json.dumps({"faults": [{"id": "log", "kind": "loss", "share": 1}]})
    expect.assertEqual(drill.direct(USA).http("PUT", "/tidemark/faults", rules)[0], 200)
    put(europe, keys("lost", 5))
    drill.ask("POST", f"links/{USA}/{EUROPE}/cut")
    expect.assertEqual(put_once_more(europe), 500)
    drill.await_return(USA)
    drill.ask("POST", f"links/{USA}/{EUROPE}/heal")
    drill.wait_equal(TABLE)
    judged(drill, lines(keys("lost", 5), DISK, "gone"), strays=0, writes=8)
    expect.assertEqual({line["region"] for line in drill.lost}, {USA})


@case
def retry_of_a_forwarded_write_whose_answer_was_lost(drill):
    europe = begin_forwarding(drill)
    drill.ask("POST", f"links/{USA}/{EUROPE}/cut")
    expect.assertEqual(put_once_more(europe), 500)
    drill.ask("POST", f"links/{USA}/{EUROPE}/heal")
    wait_until("a try succeeds", lambda: put_once_more(europe) == 200)
    judged(drill, [], repeated_writes=0)


@case
def retry_of_an_sdk(drill):
    """Of two calls that boto3 sends again, the one that timed out is carried out twice."""
    drill.begin(regions=[USA])
    drill.client(USA).create(TABLE)
    sdk = boto3.Session("test", "test").client("dynamodb", USA, endpoint_url=drill.endpoint(), config=Config(
        read_timeout=drill.slowness, proxies={}, retries={"total_max_attempts": 2}))
    for key, fault, cure, count in ("refused", "api-fail", "api-heal", 1), ("twice", "pause", "resume", 2):
        def between_tries(attempts, caught_exception, **_):
            if caught_exception and (fault, attempts) != ("pause", 1):
                raise Late("boto3 gave up on a running Region")
            if attempts == 1:
                drill.region(cure, USA)

        drill.region(fault, USA)
        sdk.meta.events.register_first("needs-retry.dynamodb", between_tries)
        sdk.update_item(TableName=TABLE, Key=item(pk=key), UpdateExpression="ADD n :one",
                        ExpressionAttributeValues={":one": {"N": "1"}})
        sdk.meta.events.unregister("needs-retry.dynamodb", between_tries)
        wait_until("all tries are counted", lambda: drill.direct(USA).get(TABLE, pk=key) == item(pk=key, n=count))
    judged(drill, [], repeated_writes=1, writes=2)


@case
def increment_whose_connection_breaks(drill):
    """The Region breaks the door's connection. Only the client may try again."""
    drill.begin(regions=[USA])
    usa = drill.client(USA)
    usa.update(usa.create(TABLE), {"pk": "counter"}, "ADD n :one", {"one": 1})
    rules = json.dumps({"faults": [{"id": "reset", "kind": "clients", "how": "reset"}]})
    expect.assertEqual(drill.direct(USA).http("PUT", "/tidemark/faults", rules)[0], 200)
    with expect.assertRaises(Unknown):
        usa.update(TABLE, {"pk": "counter"}, "ADD n :one", {"one": 1})
    expect.assertEqual(usa.get(TABLE, pk="counter"), item(pk="counter", n=1))
    judged(drill, [], repeated_writes=0, writes=1)


@case
def time_to_live(drill):
    usa, _ = begin_global(drill)
    for table in TABLE, usa.create("sessions"):
        usa.call("UpdateTimeToLive", TableName=table,
                 TimeToLiveSpecification={"AttributeName": "expires", "Enabled": True})
        put(usa, keys("brief", 5) * 2, table, expires=int(time.time()) - 1)
    for table in TABLE, "sessions":
        wait_until("the items have expired", lambda: not drill.direct(USA).scan(table))
        put(usa, ["brief0"], table)
    judged(drill, [], writes=22, lost_other=0)
    notes.none(drill.report, "direct_writes")


@case
def writes_at_a_regions_own_port(drill):
    usa, europe = begin_global(drill, BEFORE, LOSS)
    for door, table in (usa, TABLE), (europe, europe.create("sessions")):
        put(door, ["replaced", "deleted", "between"], table)
        put(drill.direct(door.region), ["replaced", "between", "new"], table)
        drill.direct(door.region).delete(table, pk="deleted")
        put(door, ["between"], table)
    with doomed(drill):
        put(drill.direct(USA), keys("direct", 3))
        put(usa, ["lost"])
    drill.finish()
    expect.assertEqual([(line["key"]["pk"]["S"], line["why"]) for line in drill.lost], [("lost", DISK)])
    drill.expect_figures(rpo_count=None, lost_updates=0, writes=9, lost_other=0)
    expect.assertEqual(drill.report["bounds"]["rpo_count"], {"at_least": 1, "at_most": 4})
    notes.one(drill.report, "accounting", writes=20, kept=16, lost=1, unknown=3)
    notes.one(drill.report, "direct_missing")


@case
def replica_removed_over_a_slow_link(drill):
    usa, europe = begin_global(drill)
    drill.ask("POST", f"links/{EUROPE}/{USA}/delay", delay_ms=300)
    put(europe, keys("order", 50))
    usa.call("UpdateTable", TableName=TABLE, ReplicaUpdates=[{"Delete": {"RegionName": EUROPE}}])
    wait_until("the replica is gone", lambda: "Replicas" not in usa.describe(TABLE))
    usa.delete(TABLE, pk="order0")
    expect.assertEqual(len(drill.direct(USA).scan(TABLE)), 49)
    judged(drill, [], writes=51, lost_other=0)


@case
def clock_that_is_behind(drill):
    usa, europe = begin_global(drill, cluster={"clock": "wall"})
    drill.set_clock(USA, 600_000)
    put(usa, ["order"])
    drill.wait_equal(TABLE)
    put(europe, ["order"])
    judged(drill, lines(["order"], OVERWRITTEN, "older"))
    expect.assertEqual(drill.lost[0]["region"], EUROPE)


@case
def increments_on_both_sides_of_a_cut(drill):
    usa, europe = begin_global(drill)
    drill.set_clock(EUROPE, 1000)  # decides between writes of the same millisecond
    with isolated(drill):
        for client in [usa] * 3 + [europe] * 4:
            client.update(TABLE, {"pk": "counter"}, "ADD n :one", {"one": 1})
    expect.assertEqual(usa.get(TABLE, pk="counter"), item(pk="counter", n=4))
    judged(drill, lines(["counter"] * 3, OVERWRITTEN, "written_again"), ledger_complete=True)


@case
def findings_fail_a_run_only_by_their_keys(drill):
    usa, europe = begin_global(drill, expect={"rpo_count": 0, "resurrected": 1, "granted_twice": 0})
    drill.set_clock(EUROPE, 1000)
    with isolated(drill):
        usa.call("TransactWriteItems", TransactItems=[{"Put": {"TableName": TABLE, "Item": item(pk=name)}}
                                                      for name in ("order", "stock")])
        put(europe, ["stock"])
        europe.delete(TABLE, pk="order")
    judged(drill, lines(["stock"], OVERWRITTEN, "written_again"), missing=1, resurrected=1, torn_transactions=1,
           granted_twice=0)
    for code in "resurrected", "torn", "unlimited":
        notes.one(drill.report, code, count=1)
    expect.assertEqual(drill.lost[0]["item"], item(pk="stock"))


@case
def the_last_copy_is_lost_later(drill):
    usa, _ = begin_global(drill, {"for": 1}, {"for": 1, "faults": [wipe(USA)]}, {"faults": [wipe(EUROPE)]},
                          regions=(USA, EUROPE, JAPAN), expect={"missing": 0})
    drill.region("isolate", JAPAN)
    put(usa, ["order"])
    drill.wait_equal(TABLE, (USA, EUROPE))
    drill.region("isolate", USA)
    drill.await_return(USA)
    drill.await_return(EUROPE)
    for region in (USA, JAPAN):
        drill.region("rejoin", region)
    drill.wait_equal(TABLE)
    judged(drill, lines(["order"], DISK, "gone"), code=WRONG, missing=1)
    notes.one(drill.report, "limit_broken", about=["missing"], figure=1)
    expect.assertEqual((drill.lost[0]["region"], drill.lost[0]["lost_in"]), (USA, EUROPE))


def replica_removed_with_its_writes(drill):
    """The replica cannot hand its writes over, and gives up after a minute."""
    usa, europe = begin_global(drill, expect={"rpo_count": 0})
    put(europe, keys("kept", 3))
    drill.wait_equal(TABLE)
    drill.ask("POST", f"links/{EUROPE}/{USA}/delay", delay_ms=3_600_000)
    put(europe, keys("lost", 5))
    usa.call("UpdateTable", TableName=TABLE, ReplicaUpdates=[{"Delete": {"RegionName": EUROPE}}])
    wait_until("the replica is gone", lambda: not europe.call("ListTables")["TableNames"], 60 + DEADLINE, poll=0.5)
    drill.cut(EUROPE, USA)
    drill.ask("POST", f"links/{EUROPE}/{USA}/delay", delay_ms=0)
    drill.heal(EUROPE, USA)
    judged(drill, lines(keys("lost", 5), "replica_removed", "gone"), code=WRONG)


def hundred_thousand_keys(drill):
    usa, _ = begin_global(drill, {"for": 20}, LOSS)
    names = keys("order-", 100_000)
    with doomed(drill):
        for first in range(0, len(names), 25):
            puts = [{"PutRequest": {"Item": item(pk=name)}} for name in names[first:first + 25]]
            assert not usa.call("BatchWriteItem", RequestItems={TABLE: puts})["UnprocessedItems"]
    judged(drill, lines(names, DISK, "gone"), rpo_items=len(names))
    expect.assertEqual(set(re.findall(r"order-\d+", (drill.out / "report.html").read_text())), set(names[:100]))


def main():
    every = CASES | {script.__name__: script for script in (replica_removed_with_its_writes, hundred_thousand_keys)}
    parser = command_line()
    parser.add_argument("--all", action="store_true", help="also the cases that take a minute")
    parser.add_argument("--case", action="append", choices=every)
    options = parser.parse_args()
    play_all({name: (every[name],) for name in options.case or (every if options.all else CASES)}, options)


if __name__ == "__main__":
    main()
