# SPDX-License-Identifier: Apache-2.0
"""Joins a run's journal with its operations by their trace ids."""

from collections import defaultdict

from lib.runs import json_lines

HEALTH = {"id": {"S": "health"}}


def is_of_user(row):
    keys = [item["key"] for table in row.get("tables", []) for item in table.get("items", [])]
    return row.get("operation") in ("PutItem", "GetItem") and not row.get("loader") and keys and HEALTH not in keys


def owned_calls(test, run):
    """Asserts that each call has the trace and the id of one user's request, and that each success has such a call.

    Returns the callers of each Region. A request that is open at the run's end may lack its line or its id."""
    operations = {row["trace"]: row for row in json_lines(run / "operations.ndjson") if "trace" in row}
    last_ns = max(row["start_ns"] for row in operations.values())
    owners, callers = set(), defaultdict(set)
    for row in filter(is_of_user, json_lines(run / "journal.ndjson.gz")):
        owner = row.get("trace", "")[16:]
        if owner not in operations and row["start_ns"] > last_ns:
            continue
        test.assertIn(owner, operations, row)
        if operations[owner]["outcome"] == "unfinished":
            continue
        test.assertEqual(row.get("operation_ids"), [{"id": operations[owner]["id"]}], row)
        owners.add(owner)
        callers[row["region"]].add(row.get("caller"))
    test.assertLessEqual({trace for trace, row in operations.items() if row["outcome"] == "ok"}, owners)
    return callers
