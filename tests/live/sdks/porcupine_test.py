#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Compares the live report's `linearizable` with Porcupine's verdict (programs/porcupine). The report judges the
journal's versions. Porcupine judges only the values and times that the clients have recorded themselves.

TIDEMARK_SEED sets the first seed. The planted bug needs the target planted_programs of build/test."""

import itertools
import json
import os
import random
import subprocess
import tempfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from lib import inheritance
from lib.cluster import DEADLINE, EUROPE, PROGRAMS, REGIONS, ROOT, ApiError, Cluster, Unknown, item, main, wait_until
from lib.scripted_run import play

FIRST_SEED = int(os.environ.get("TIDEMARK_SEED", "1"))
TABLE, KEYS = "locks", "abcdefgh"
REQUESTS = 40  # of one client in one burst
OLD = {"ReturnValues": "ALL_OLD"}
KINDS = {"get": ("GetItem", {"ConsistentRead": True}), "put": ("PutItem", OLD), "delete": ("DeleteItem", OLD),
         "create": ("PutItem", {"ConditionExpression": "attribute_not_exists(pk)",
                                "ReturnValuesOnConditionCheckFailure": "ALL_OLD"})}


class History:
    def __init__(self, cluster, seed):
        self.cluster, self.random = cluster, random.Random(seed)
        self.operations, self.values = [], itertools.count()
        cluster.make_strong(TABLE)

    def request(self, region, kind, key):
        """Sends one request and records it. Returns whether its outcome is known."""
        (operation, members), value = KINDS[kind], str(next(self.values))
        subject = {"Item": item(pk=key, v=value)} if operation == "PutItem" else {"Key": item(pk=key)}
        client = self.cluster.client(region, through_door=True)
        record = {"kind": kind, "key": key, "value": value, "start": time.monotonic_ns()}
        try:
            # Without an id, the report would take an equal request after a failure for a retry.
            response = client.call(operation, {"amz-sdk-invocation-id": value}, TableName=TABLE, **subject, **members)
        except ApiError as error:
            if error.type == "ReplicatedWriteConflictException":  # it had no effect
                return True
            response = error.body if error.type == "ConditionalCheckFailedException" else None
            assert response or error.status >= 500, error
        except Unknown:
            response = None
        if response is not None:
            found = response.get("Item") or response.get("Attributes")
            record.update(found=found["v"]["S"] if found else "", end=time.monotonic_ns())
        if response is not None or kind != "get":
            self.operations.append(record)
        return response is not None

    def run_client(self, region, requests):
        """Stops at the first unknown outcome, because each one can double Porcupine's search."""
        for kind, key in requests:
            if not self.request(region, kind, key):
                return

    def burst(self, wiped=None):
        """Runs two clients in each Region. The Region `wiped` loses its disk while they run."""
        before = len(self.operations)
        with ThreadPoolExecutor(2 * len(REGIONS)) as pool:
            clients = [pool.submit(self.run_client, region,
                                   [(self.random.choice([*KINDS]), self.random.choice(KEYS)) for _ in range(REQUESTS)])
                       for region in 2 * REGIONS]
            if wiped:
                wait_until("the clients have begun", lambda: len(self.operations) > before, poll=0.001)
                self.cluster.command("region", "wipe", wiped)
        for client in clients:
            client.result()

    def read_all(self):
        for region, key in itertools.product(REGIONS, KEYS):
            wait_until(f"{region} serves {key}", lambda: self.request(region, "get", key))


class Agreement(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.program = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="tidemark-go-")), "porcupine")
        subprocess.run(["go", "build", "-buildvcs=false", "-o", cls.program], cwd=Path(PROGRAMS, "porcupine"),
                       env=inheritance.ENVIRONMENT, check=True, timeout=10 * DEADLINE)

    def porcupine(self, history):
        return subprocess.check_output([self.program], input=json.dumps(history.operations), text=True).strip()

    def test_both_accept_deletes_and_successive_wipes(self):
        for seed in range(FIRST_SEED, FIRST_SEED + 3):
            with self.subTest(seed=seed), Cluster() as cluster:
                history = History(cluster, seed)
                history.read_all()
                history.burst()
                for region in history.random.sample(REGIONS, len(REGIONS)):
                    history.burst(wiped=region)
                    cluster.command("region", "restart", region)
                    cluster.command("wait", "converged")
                    history.read_all()
                    history.burst()
                    self.assertEqual(self.porcupine(history), "Ok")
                    report = cluster.command("report", "--rpo", "0", "--json")
                    self.assertIs(report["figures"]["linearizable"], True, report["text"])

    def test_both_object_to_stale_reads(self):
        play([], self.read_from_a_slow_disk)

    def read_from_a_slow_disk(self, run):
        """With this bug, a read does not wait until the disk has the item. Only a scenario can slow a disk."""
        run.program, run.options = f"{ROOT}/build/test/planted/tidemark", ("--plant", "read-unstable")
        slow = {"at": 0, "do": "disk.slow", "region": EUROPE, "calls": "write", "delay": "20ms"}
        run.begin({"faults": [slow]}, regions=REGIONS, cluster={"mode": "strong", "durability": "fsync"})
        history = History(run, FIRST_SEED)
        history.read_all()

        def is_illegal():
            history.burst()
            return self.porcupine(history) == "Illegal"
        wait_until("Porcupine objects", is_illegal)
        report = run.command("report", "--json")
        self.assertIs(report["figures"]["linearizable"], False, report["text"])
        run.process.terminate()
        run.process.wait(DEADLINE)


if __name__ == "__main__":
    main()
