# SPDX-License-Identifier: Apache-2.0
"""Scripted runs whose losses are known beforehand. These cases also find the planted bugs of the journal."""

import contextlib
import http.client
import json
import re
import select
import time

from lib import notes
from lib.cluster import DEADLINE, EUROPE, USA, Unknown, authorization, item, wait_until
from lib.runs import PASS, WRONG
from lib.scripted_run import DISK, OVERWRITTEN, expect, wipe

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


def begin_global(run, *phases, **options):
    run.begin(*phases, **options)
    run.make_global(TABLE)
    return run.client(USA), run.client(EUROPE)


@contextlib.contextmanager
def isolated(run, region=USA):
    run.wait_equal(TABLE)
    run.region("isolate", region)
    yield
    run.region("rejoin", region)
    run.wait_equal(TABLE)


@contextlib.contextmanager
def doomed(run):
    """Writes that us-east-1 takes within this block reach nobody before the next phase's fault."""
    with isolated(run):
        yield
        run.await_return(USA)


def lines(names, why, now, operation="put"):
    return [(name, operation, why, now) for name in names]


def judged(run, lost, code=PASS, **figures):
    run.finish()
    expect.assertEqual([(line["key"]["pk"]["S"], line["operation"], line["why"], line["now"]) for line in run.lost],
                       lost, run.verdict)
    expect.assertEqual([line for line in run.lost if line["doubtful"]], [])
    updates = sum(why == OVERWRITTEN for _, _, why, _ in lost)
    run.expect_figures(rpo_count=len(lost) - updates, lost_updates=updates, **figures)
    expect.assertEqual(run.code, code, run.verdict)
    notes.one(run.report, "lost", count=len(lost) - updates)
    notes.one(run.report, "overwritten", count=updates)


@case
def fifty_overwrites(run):
    usa, _ = begin_global(run, BEFORE, LOSS)
    put(usa, ["hot"] * 3)
    with doomed(run):
        versions = [usa.raw("PutItem", {"TableName": TABLE, "Item": item(pk="hot", n=n)})[1]["x-tidemark-version"]
                    for n in range(50)]
    judged(run, lines(["hot"] * 50, DISK, "older"), rpo_items=1, writes=53)
    notes.one(run.report, "lost_items", table=TABLE, count=50, keys=["hot"])
    expect.assertEqual([line["version"] for line in run.lost], versions)
    age_ns = run.events("loss")[0]["at_ns"] - run.began_ns - run.lost[0]["at_ns"]
    expect.assertAlmostEqual(run.figures["rpo_seconds"], age_ns / 1e9, places=5)


@case
def table_deleted_at_the_end(run):
    usa, _ = begin_global(run, BEFORE, LOSS)
    put(usa, keys("kept", 5))
    with doomed(run):
        put(usa, keys("lost", 7))
    run.delete_table(TABLE, BOTH)
    judged(run, lines(keys("lost", 7), DISK, "deleted_later"), rpo_items=7)


@case
def tables_of_one_name(run):
    """Of four tables with one name and the same keys, only the second is lost. The loss is told while the run lasts."""
    run.begin(BEFORE, LOSS)
    usa, europe = run.client(USA), run.client(EUROPE)
    put(usa, keys("order", 4), usa.create(TABLE))
    run.delete_table(TABLE, [USA])
    put(usa, keys("order", 6), usa.create(TABLE))
    lost_id = run.region_status(USA)["tables"][0]["id"]
    put(europe, keys("order", 8), europe.create(TABLE))
    run.await_return(USA)
    told = wait_until("the loss is printed", lambda: re.search("us-east-1 lost (.*) acknowledged", run.printed()))
    expect.assertEqual(told[1], "6")
    put(usa, keys("order", 9), usa.create(TABLE))
    judged(run, lines(keys("order", 6), DISK, "gone"), code=WRONG, writes=27)
    notes.one(run.report, "table_lost", table=TABLE, regions=[USA])
    expect.assertEqual({line["table_id"] for line in run.lost}, {lost_id})


@case
def answer_that_was_never_read(run):
    """A connection ends with its answer unread, as when a program is killed. The front door cannot tell that
    from a client that reads and then resets, so the write widens the range."""
    usa, _ = begin_global(run, BEFORE, LOSS)
    with doomed(run), contextlib.closing(http.client.HTTPConnection("127.0.0.1", run.front)) as connection:
        put(usa, ["promised"])
        connection.request("POST", "/", json.dumps({"TableName": TABLE, "Item": item(pk="unread")}), {
            "X-Amz-Target": "DynamoDB_20120810.PutItem", "Content-Type": "application/x-amz-json-1.0",
            "X-Amz-Date": "20260101T000000Z", "Authorization": authorization(USA)})
        assert select.select([connection.sock], [], [], DEADLINE)[0]
        assert usa.get(TABLE, pk="unread")
    run.finish()
    expect.assertEqual([(line["key"]["pk"]["S"], line["doubtful"]) for line in run.lost],
                       [("promised", False), ("unread", True)])
    expect.assertEqual([run.report["bounds"][name] for name in ("rpo_count", "writes")],
                       [{"at_least": 1, "at_most": 2}] * 2)
    notes.one(run.report, "maybe_read")


@case
def increment_whose_connection_breaks(run):
    """The Region breaks the door's connection. Only the client may try again."""
    run.begin(regions=[USA])
    usa = run.client(USA)
    usa.update(usa.create(TABLE), {"pk": "counter"}, "ADD n :one", {"one": 1})
    rules = json.dumps({"faults": [{"id": "reset", "kind": "clients", "how": "reset"}]})
    expect.assertEqual(run.direct(USA).http("PUT", "/tidemark/faults", rules)[0], 200)
    with expect.assertRaises(Unknown):
        usa.update(TABLE, {"pk": "counter"}, "ADD n :one", {"one": 1})
    expect.assertEqual(usa.get(TABLE, pk="counter"), item(pk="counter", n=1))
    judged(run, [], repeated_writes=0, writes=1)
