#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Verdicts on programs whose losses are known beforehand. Each case is one run; several go on at a time."""

import json
import re
import time

import boto3
from botocore.config import Config

from lib import notes
from lib.cluster import DEADLINE, EUROPE, JAPAN, REGIONS, USA, item, wait_until
from lib.known_losses import (BEFORE, BOTH, CASES, LOSS, TABLE, begin_global, case, doomed, isolated, judged, keys,
                              lines, put)
from lib.runs import WRONG
from lib.scripted_run import DISK, OVERWRITTEN, Late, command_line, expect, play_all, power_cut, wipe


@case
def what_became_of_the_items(run):
    usa, europe = begin_global(run, BEFORE, LOSS)
    put(usa, ["older", "deleted", "revived", "buried"])
    usa.delete(TABLE, pk="buried")
    with doomed(run):
        put(usa, ["gone", "buried", "older", "again", "brief", "deleted"])
        usa.delete(TABLE, pk="revived")
        usa.delete(TABLE, pk="brief")
    put(europe, ["again"])
    usa.delete(TABLE, pk="deleted")
    judged(run, lines(["gone", "buried"], DISK, "gone") + lines(["older"], DISK, "older") +
           lines(["again"], DISK, "written_again") + lines(["brief", "deleted"], DISK, "deleted_later") +
           lines(["revived"], DISK, "older", "delete") + lines(["brief"], DISK, "gone", "delete"), rpo_items=5)


@case
def statements(run):
    def insert(name):
        return {"Statement": f"INSERT INTO {TABLE} VALUE {{'pk': '{name}'}}"}

    usa, _ = begin_global(run, BEFORE, LOSS)
    put(usa, ["older", "revived"])
    with doomed(run):
        usa.call("ExecuteStatement", **insert("single"))
        usa.call("ExecuteStatement", Statement=f"SELECT * FROM {TABLE} WHERE pk = 'single'")
        usa.call("BatchExecuteStatement", Statements=[insert("older"), insert("batched")])
        usa.call("BatchExecuteStatement", Statements=[{"Statement": f"UPDATE {TABLE} SET n = 1 WHERE pk = 'older'"}])
        usa.call("ExecuteTransaction", TransactStatements=[{"Statement": f"DELETE FROM {TABLE} WHERE pk = 'revived'"}])
    # It fails because the item is gone, and must not count as a later deletion.
    usa.call("BatchExecuteStatement", Statements=[{"Statement": f"UPDATE {TABLE} SET n = 1 WHERE pk = 'single'"}])
    judged(run, lines(["single", "batched"], DISK, "gone") + lines(["older"], DISK, "older") +
           lines(["revived"], DISK, "older", "delete"), rpo_items=4)


@case
def four_wipes(run):
    """A Region remembers only three lives of another's log."""
    usa, _ = begin_global(run, BEFORE, *[{**LOSS, "for": 2}] * 3, LOSS)
    for life in "abcd":
        put(usa, keys(f"kept-{life}", 2))
        with doomed(run):
            put(usa, keys(life, 3))
    put(usa, ["last"])
    judged(run, lines([key for life in "abcd" for key in keys(life, 3)], DISK, "gone"), rpo_items=12)


@case
def the_only_copy_is_lost_too(run):
    """eu-west-1 alone gets two writes of us-east-1, and passes one on by an update. Then both lose their disks."""
    usa, europe = begin_global(run, BEFORE, {"faults": [wipe(USA), wipe(EUROPE)]}, regions=REGIONS)
    run.cut(USA, JAPAN)
    put(usa, ["saved", "lost"])
    run.wait_equal(TABLE, BOTH)
    europe.update(TABLE, {"pk": "saved"}, "SET paid = :yes", {"yes": True})
    wait_until("the update has arrived", lambda: run.direct(JAPAN).get(TABLE, pk="saved"))
    run.await_return(USA)
    run.heal(USA, JAPAN)
    judged(run, lines(["lost"], DISK, "gone"))


@case
def writes_before_and_after_a_power_cut(run):
    usa, _ = begin_global(run, BEFORE, {"faults": [power_cut(USA)]})
    put(usa, keys("kept", 5))
    with isolated(run):
        run.sync(USA)
        put(usa, keys("lost", 10))
        run.await_return(USA)
        put(usa, keys("later", 40) + ["lost9"])
    judged(run, lines(keys("lost", 9), DISK, "gone") + lines(["lost9"], DISK, "written_again"), rpo_items=9)


@case
def power_cut_of_writes_that_a_peer_has(run):
    """us-east-1 forgets writes that eu-west-1 has, and takes new ones before it hears of that."""
    usa, _ = begin_global(run, BEFORE, {"faults": [power_cut(USA)]})
    run.sync(USA)
    put(usa, keys("shipped", 10))
    with isolated(run):
        run.await_return(USA)
        put(usa, keys("later", 40))
    expect.assertEqual(len(run.direct(USA).scan(TABLE)), 50)
    judged(run, [])


def begin_forwarding(run, *phases):
    _, europe = begin_global(run, *phases, homes={TABLE: {"rules": [USA], "mode": "forward"}})
    put(europe, keys("kept", 3))
    run.wait_equal(TABLE)
    return europe


def put_once_more(client):
    """A try of one call of an SDK. Gives the status."""
    return client.raw("PutItem", {"TableName": TABLE, "Item": item(pk="a")}, {"amz-sdk-invocation-id": "1"})[0]


@case
def forwarded_writes_are_lost_with_their_home(run):
    """The home's log reaches nobody, but its answers do, except the last."""
    europe = begin_forwarding(run, {"for": 3}, LOSS)
    rules = json.dumps({"faults": [{"id": "log", "kind": "loss", "share": 1}]})
    expect.assertEqual(run.direct(USA).http("PUT", "/tidemark/faults", rules)[0], 200)
    put(europe, keys("lost", 5))
    run.ask("POST", f"links/{USA}/{EUROPE}/cut")
    expect.assertEqual(put_once_more(europe), 500)
    run.await_return(USA)
    run.ask("POST", f"links/{USA}/{EUROPE}/heal")
    run.wait_equal(TABLE)
    judged(run, lines(keys("lost", 5), DISK, "gone"), strays=0, writes=8)
    expect.assertEqual({line["region"] for line in run.lost}, {USA})


@case
def retry_of_a_forwarded_write_whose_answer_was_lost(run):
    europe = begin_forwarding(run)
    run.ask("POST", f"links/{USA}/{EUROPE}/cut")
    expect.assertEqual(put_once_more(europe), 500)
    run.ask("POST", f"links/{USA}/{EUROPE}/heal")
    wait_until("a try succeeds", lambda: put_once_more(europe) == 200)
    judged(run, [], repeated_writes=0)


@case
def retry_of_an_sdk(run):
    """Of two calls that boto3 sends again, the one that timed out is carried out twice."""
    run.begin(regions=[USA])
    run.client(USA).create(TABLE)
    sdk = boto3.Session("test", "test").client("dynamodb", USA, endpoint_url=run.endpoint(), config=Config(
        read_timeout=run.slowness, proxies={}, retries={"total_max_attempts": 2}))
    for key, fault, cure, count in ("refused", "api-fail", "api-heal", 1), ("twice", "pause", "resume", 2):
        def between_tries(attempts, caught_exception, **_):
            if caught_exception and (fault, attempts) != ("pause", 1):
                raise Late("boto3 gave up on a running Region")
            if attempts == 1:
                run.region(cure, USA)

        run.region(fault, USA)
        sdk.meta.events.register_first("needs-retry.dynamodb", between_tries)
        sdk.update_item(TableName=TABLE, Key=item(pk=key), UpdateExpression="ADD n :one",
                        ExpressionAttributeValues={":one": {"N": "1"}})
        sdk.meta.events.unregister("needs-retry.dynamodb", between_tries)
        wait_until("all tries are counted", lambda: run.direct(USA).get(TABLE, pk=key) == item(pk=key, n=count))
    judged(run, [], repeated_writes=1, writes=2)


@case
def time_to_live(run):
    usa, _ = begin_global(run)
    for table in TABLE, usa.create("sessions"):
        usa.call("UpdateTimeToLive", TableName=table,
                 TimeToLiveSpecification={"AttributeName": "expires", "Enabled": True})
        put(usa, keys("brief", 5) * 2, table, expires=int(time.time()) - 1)
    for table in TABLE, "sessions":
        wait_until("the items have expired", lambda: not run.direct(USA).scan(table))
        put(usa, ["brief0"], table)
    judged(run, [], writes=22, lost_other=0)
    notes.none(run.report, "direct_writes")


@case
def writes_at_a_regions_own_port(run):
    usa, europe = begin_global(run, BEFORE, LOSS)
    for door, table in (usa, TABLE), (europe, europe.create("sessions")):
        put(door, ["replaced", "deleted", "between"], table)
        put(run.direct(door.region), ["replaced", "between", "new"], table)
        run.direct(door.region).delete(table, pk="deleted")
        put(door, ["between"], table)
    with doomed(run):
        put(run.direct(USA), keys("direct", 3))
        put(usa, ["lost"])
    run.finish()
    expect.assertEqual([(line["key"]["pk"]["S"], line["why"]) for line in run.lost], [("lost", DISK)])
    run.expect_figures(rpo_count=None, lost_updates=0, writes=9, lost_other=0)
    expect.assertEqual(run.report["bounds"]["rpo_count"], {"at_least": 1, "at_most": 4})
    notes.one(run.report, "accounting", writes=20, kept=16, lost=1, unknown=3)
    notes.one(run.report, "direct_missing")


@case
def replica_removed_over_a_slow_link(run):
    usa, europe = begin_global(run)
    run.ask("POST", f"links/{EUROPE}/{USA}/delay", delay_ms=300)
    put(europe, keys("order", 50))
    usa.call("UpdateTable", TableName=TABLE, ReplicaUpdates=[{"Delete": {"RegionName": EUROPE}}])
    wait_until("the replica is gone", lambda: "Replicas" not in usa.describe(TABLE))
    usa.delete(TABLE, pk="order0")
    expect.assertEqual(len(run.direct(USA).scan(TABLE)), 49)
    judged(run, [], writes=51, lost_other=0)


@case
def clock_that_is_behind(run):
    usa, europe = begin_global(run, cluster={"clock": "wall"})
    run.set_clock(USA, 600_000)
    put(usa, ["order"])
    run.wait_equal(TABLE)
    put(europe, ["order"])
    judged(run, lines(["order"], OVERWRITTEN, "older"))
    expect.assertEqual(run.lost[0]["region"], EUROPE)


@case
def increments_on_both_sides_of_a_cut(run):
    usa, europe = begin_global(run)
    run.set_clock(EUROPE, 1000)  # decides between writes of the same millisecond
    with isolated(run):
        for client in [usa] * 3 + [europe] * 4:
            client.update(TABLE, {"pk": "counter"}, "ADD n :one", {"one": 1})
    expect.assertEqual(usa.get(TABLE, pk="counter"), item(pk="counter", n=4))
    judged(run, lines(["counter"] * 3, OVERWRITTEN, "written_again"), ledger_complete=True)


@case
def findings_fail_a_run_only_by_their_keys(run):
    usa, europe = begin_global(run, expect={"rpo_count": 0, "resurrected": 1, "granted_twice": 0})
    run.set_clock(EUROPE, 1000)
    with isolated(run):
        usa.call("TransactWriteItems", TransactItems=[{"Put": {"TableName": TABLE, "Item": item(pk=name)}}
                                                      for name in ("order", "stock")])
        put(europe, ["stock"])
        europe.delete(TABLE, pk="order")
    judged(run, lines(["stock"], OVERWRITTEN, "written_again"), missing=1, resurrected=1, torn_transactions=1,
           granted_twice=0)
    for code in "resurrected", "torn", "unlimited":
        notes.one(run.report, code, count=1)
    expect.assertEqual(run.lost[0]["item"], item(pk="stock"))


@case
def the_last_copy_is_lost_later(run):
    usa, _ = begin_global(run, {"for": 1}, {"for": 1, "faults": [wipe(USA)]}, {"faults": [wipe(EUROPE)]},
                          regions=(USA, EUROPE, JAPAN), expect={"missing": 0})
    run.region("isolate", JAPAN)
    put(usa, ["order"])
    run.wait_equal(TABLE, (USA, EUROPE))
    run.region("isolate", USA)
    run.await_return(USA)
    run.await_return(EUROPE)
    for region in (USA, JAPAN):
        run.region("rejoin", region)
    run.wait_equal(TABLE)
    judged(run, lines(["order"], DISK, "gone"), code=WRONG, missing=1)
    notes.one(run.report, "limit_broken", about=["missing"], figure=1)
    expect.assertEqual((run.lost[0]["region"], run.lost[0]["lost_in"]), (USA, EUROPE))


def replica_removed_with_its_writes(run):
    """The replica cannot hand its writes over, and gives up after a minute."""
    usa, europe = begin_global(run, expect={"rpo_count": 0})
    put(europe, keys("kept", 3))
    run.wait_equal(TABLE)
    run.ask("POST", f"links/{EUROPE}/{USA}/delay", delay_ms=3_600_000)
    put(europe, keys("lost", 5))
    usa.call("UpdateTable", TableName=TABLE, ReplicaUpdates=[{"Delete": {"RegionName": EUROPE}}])
    wait_until("the replica is gone", lambda: not europe.call("ListTables")["TableNames"], 60 + DEADLINE, poll=0.5)
    run.cut(EUROPE, USA)
    run.ask("POST", f"links/{EUROPE}/{USA}/delay", delay_ms=0)
    run.heal(EUROPE, USA)
    judged(run, lines(keys("lost", 5), "replica_removed", "gone"), code=WRONG)


def hundred_thousand_keys(run):
    usa, _ = begin_global(run, {"for": 20}, LOSS)
    names = keys("order-", 100_000)
    with doomed(run):
        for first in range(0, len(names), 25):
            puts = [{"PutRequest": {"Item": item(pk=name)}} for name in names[first:first + 25]]
            assert not usa.call("BatchWriteItem", RequestItems={TABLE: puts})["UnprocessedItems"]
    judged(run, lines(names, DISK, "gone"), rpo_items=len(names))
    expect.assertEqual(set(re.findall(r"order-\d+", (run.out / "report.html").read_text())), set(names[:100]))


def main():
    every = CASES | {script.__name__: script for script in (replica_removed_with_its_writes, hundred_thousand_keys)}
    parser = command_line()
    parser.add_argument("--all", action="store_true", help="also the cases that take a minute")
    parser.add_argument("--case", action="append", choices=every)
    options = parser.parse_args()
    play_all({name: (every[name],) for name in options.case or (every if options.all else CASES)}, options)


if __name__ == "__main__":
    main()
