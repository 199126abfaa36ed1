#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Data directories that a released build wrote open whole with today's build: see tests/fixtures.

They are opened once as they are. Then copies of them are opened while all processes are killed several times, at
moments that TIDEMARK_SEED decides: during the start and during the first writes. What was stored, and what
was acknowledged since, must be there afterwards."""

import base64
import functools
import json
import lzma
import operator
import os
import random
import shlex
import shutil
import tarfile
import tempfile
import threading
import time
import unittest
from pathlib import Path

from lib.cluster import (EUROPE, JAPAN, REGIONS, ROOT, TIDEMARK, USA, ApiError, Client, Cluster, Unknown,
                         authorization, main, wait_until)
from programs.tables_program import disassociate, stands_alone

FIXTURES = os.path.join(ROOT, "tests", "fixtures")
WITNESS = "us-west-2"
SEED = int(os.environ.get("TIDEMARK_SEED", "0")) or random.SystemRandom().randrange(1, 1 << 31)
KILLS = 3  # of all processes, on each copy of a data directory
START_SECONDS = 0.25  # about as long as a start takes
WRITES_MAX = 150  # before a kill
LATE = "late"  # the partition key of the items that only one Region had: a write elsewhere could conflict with them
# The Regions of each table. Each has a writer with keys of its own, so that no write can lose to another.
HOLDERS = {"orders": REGIONS, "accounts": (USA, EUROPE), "sessions": (EUROPE,)}


def name_of(item):
    """The item's key, for a dictionary."""
    return item["pk"]["S"], item.get("sk", {"N": None})["N"]


def lost_write(entry):
    """Leaves out `why`, which is not stored: a cluster gives it only for writes since its own start."""
    loser = {name: value for name, value in entry["loser"].items() if name != "why"}
    return json.dumps([entry["table"], entry["key"], entry["winner"], loser], sort_keys=True)


def by_key(items):
    return {name_of(item): item for item in items}


class Stored:
    """What a release stored: its data directory, and what its Regions answered."""

    def __init__(self, folder, kind, place):
        with lzma.open(os.path.join(FIXTURES, folder, f"{kind}.json.xz"), "rt", encoding="utf-8") as file:
            self.answers = json.load(file, object_hook=lambda value: value.get("base64", value))
        with tarfile.open(os.path.join(FIXTURES, folder, f"{kind}.tar.xz")) as archive:
            archive.extractall(place)
            self.written_at = max(member.mtime for member in archive)
        os.rename(os.path.join(place, "data"), os.path.join(place, "regions"))
        self.lost_writes = {lost_write(entry) for entry in self.answers.get("conflicts", ())}


def as_stored(stored):
    """For each key of each table, the items that a Region may hold before the test writes."""
    return {table: {name_of(item): [item] for item in items} for table, items in stored.items.items()}


class Writer(threading.Thread):
    """Replaces old items and adds new ones, in one table of one Region, until it is told to end."""

    def __init__(self, cluster, region, table, keys, possible):
        super().__init__(daemon=True)
        self.client, self.table = Client(region, cluster.port(region), timeout=20), table
        self.keys, self.possible = keys, possible
        self.acknowledged, self.over, self.trouble = 0, False, None

    def run(self):
        try:
            for key, image in self.keys:
                self.possible.setdefault(key, [None]).append(image)  # from now on it may be there
                while not self.put(image):
                    if self.over:
                        return
                    time.sleep(0.002)  # the Region does not serve yet, or no more
                self.possible[key] = [image]
                self.acknowledged += 1
        except Exception as error:  # pylint: disable=broad-except
            self.trouble = error
        finally:
            self.client.close()

    def put(self, image):
        try:
            self.client.call("PutItem", TableName=self.table, Item=image)
            return True
        except Unknown:
            return False
        except ApiError as error:
            if error.status < 500 and error.type != "ResourceNotFoundException":
                raise
            return False


class Released:
    """The tests of every format. For a TestCase that has `folder`, `items` and `check_tables`."""

    maxDiff = 2000
    copies = 2  # of each data directory, to be opened under kills

    def stored(self, kind):
        """The release's data in a new directory, and a cluster that is to open it."""
        place = tempfile.mkdtemp(prefix="tidemark-live-")
        stored = Stored(self.folder, kind, place)
        stored.items = self.items(stored.answers)
        cluster = Cluster(REGIONS, data=place, witnesses=[WITNESS])
        cluster.own_data = True  # removed when the test has passed
        self.addCleanup(cluster.stop, check=False)  # when the test has failed
        return stored, cluster

    def check_all(self, stored, cluster, possible):
        self.check_items(cluster, possible)
        self.check_tables(stored.answers, cluster)
        self.assertEqual({lost_write(entry) for entry in cluster.conflicts()}, stored.lost_writes)

    def check_items(self, cluster, possible):
        """Each Region that has a table holds, for every key of it, one of the possible items, and all the same."""
        for table, regions in HOLDERS.items():
            found = by_key(cluster.wait_converged(table, regions))
            wrong = [(key, found.get(key), images) for key, images in possible[table].items()
                     if found.get(key) not in images]
            self.assertEqual(wrong[:3], [], f"{table}: {len(wrong)} keys are wrong")
            self.assertEqual(found.keys() - possible[table].keys(), set(), table)

    def open_whole(self, kind):
        stored, cluster = self.stored(kind)
        cluster.start()
        self.check_all(stored, cluster, as_stored(stored))
        for table, regions in HOLDERS.items():
            new = [{"pk": {"S": "new in " + region}, **({"sk": {"N": "1"}} if table == "orders" else {})}
                   for region in regions]
            for region, item in zip(regions, new):
                cluster.client(region).call("PutItem", TableName=table, Item=item)
            held = cluster.wait_converged(table, regions)
            self.assertEqual([item for item in new if item not in held], [], table)
        europe = cluster.client(EUROPE)
        self.assertTrue(europe.describe("orders")["DisassociationProtectionEnabled"])
        disassociate(europe, "orders")
        wait_until("the replica has left", lambda: stands_alone(europe, "orders"))
        cluster.command("diff", "orders", USA, EUROPE)
        cluster.stop()

    def test_data_of_a_release_that_was_stopped(self):
        self.open_whole("clean")

    def test_data_of_a_release_that_was_killed(self):
        self.open_whole("killed")

    # ---- killed while today's build opens the data

    def start_writers(self, cluster, stored, possible, life):
        writers = []
        for table, regions in HOLDERS.items():
            for number, region in enumerate(regions):
                everywhere = [item for item in stored.items[table] if item["pk"]["S"] != LATE]
                old = everywhere[life + number * KILLS::len(regions) * KILLS]
                keys = []
                for count, item in enumerate(old):
                    new = {**item, "pk": {"S": f"new {life} {region} {count}"}}
                    keys += [(name_of(item), {**item, "life": {"N": str(life)}}), (name_of(new), new)]
                writers.append(Writer(cluster, region, table, keys, possible[table]))
        for writer in writers:
            writer.start()
        return writers

    def one_life(self, cluster, stored, possible, life, rng):
        """Starts all processes and kills them: while they start, the first time, or after some writes."""
        cluster.launch()
        writers = self.start_writers(cluster, stored, possible, life)
        try:
            if life == 0 or rng.random() < 0.3:
                time.sleep(rng.uniform(0, START_SECONDS))
            else:
                writes = rng.randrange(WRITES_MAX)
                wait_until(f"{writes} writes are acknowledged", poll=0.001, condition=lambda: (
                    any(w.trouble for w in writers) or sum(w.acknowledged for w in writers) >= writes))
        finally:
            cluster.kill()
            for writer in writers:
                writer.over = True
                writer.join()
        self.assertEqual([writer.trouble for writer in writers if writer.trouble], [])
        return sum(writer.acknowledged for writer in writers)

    def open_under_kills(self, kind):
        for copy in range(self.copies):
            self.open_copy_under_kills(kind, random.Random(f"{SEED} {kind} {copy}"))

    def open_copy_under_kills(self, kind, rng):
        stored, cluster = self.stored(kind)
        possible = as_stored(stored)
        writes = [self.one_life(cluster, stored, possible, life, rng) for life in range(KILLS)]
        print(f"seed {SEED}, {kind}: killed after {writes} writes")
        cluster.start()
        self.check_all(stored, cluster, possible)
        cluster.stop()

    def test_killed_while_opening_data_of_a_stopped_release(self):
        self.open_under_kills("clean")

    def test_killed_while_opening_data_of_a_killed_release(self):
        self.open_under_kills("killed")


class Format1(Released, unittest.TestCase):
    folder = "store-1"

    def items(self, answers):
        # The links were cut when the release ended: JAPAN had every write, and the others lacked its last 30.
        return {table: held.get(JAPAN, held[EUROPE]) for table, held in answers["items"].items()}

    def check_tables(self, answers, cluster):
        for region, tables in answers["tables"].items():
            self.assertEqual(cluster.client(region).call("ListTables")["TableNames"], tables, region)


class Format2(Released, unittest.TestCase):
    folder = "store-2"

    def items(self, answers):
        return {scan["table"]: scan["items"] for scan in answers["scans"] if not scan["index"]}

    def check_tables(self, answers, cluster):
        for call in answers["calls"]:
            answer = cluster.client(call["region"]).call(call["operation"], **call["body"])
            self.assertEqual(functools.reduce(operator.getitem, call["path"], answer), call["answer"], call)
        for scan in answers["scans"]:
            for region in scan["regions"] if scan["index"] else ():
                self.check_index(cluster.client(region), scan)
        self.assertIn(answers["home_rule"], cluster.command("home", "orders"))
        backup = answers["backup"]
        client = cluster.client(backup["region"])
        client.call("RestoreTableFromBackup", TargetTableName="restored", BackupArn=backup["arn"])
        wait_until("the backup is restored", lambda: client.describe("restored")["TableStatus"] == "ACTIVE")
        self.assertEqual(by_key(client.scan("restored")), by_key(backup["items"]))

    def check_index(self, client, scan):
        """The index has the stored entries. Whatever the writers have added is left out."""
        def is_whole():
            pages = client.pages("Scan", TableName=scan["table"], IndexName=scan["index"])
            old = [{name: value for name, value in entry.items() if name != "life"}
                   for page in pages for entry in page["Items"] if not entry["pk"]["S"].startswith("new ")]
            return len(old) == len(scan["items"]) and by_key(old) == by_key(scan["items"])
        wait_until(f"{scan['index']} is whole in {client.region}", is_whole)


class Format3(Format2):
    folder = "store-3"
    copies = 1  # from this format on, no row is converted


class Format4(Format3):
    folder = "store-4"


class Release080(Format4):
    folder = "store-0.8.0"
    test_killed_while_opening_data_of_a_stopped_release = None  # Format4 kills the start in this format
    test_killed_while_opening_data_of_a_killed_release = None


class Format3Copies(unittest.TestCase):
    """Regions of three copies, and the AWS services around their table."""

    maxDiff = None
    folder = "store-3"

    def setUp(self):
        place = tempfile.mkdtemp(prefix="tidemark-live-")
        self.answers = Stored(self.folder, "copies", place).answers
        self.services = {region: json.loads(Path(place, "regions", f"{region}.aws").read_text())
                         for region in self.answers["regions"]}
        self.cluster = Cluster(self.answers["regions"], data=place, options=("--copies", "3"))
        self.cluster.own_data = True
        self.addCleanup(self.cluster.stop, check=False)

    def call(self, service, operation, **body):
        """Calls a service as one of the stored calls does."""
        like = next(call for call in self.answers["calls"] if call["service"] == service)
        status, _, content = self.cluster.client(like["region"], through_door=True).raw(
            f"{like['target']}.{operation}", body,
            {"Content-Type": f"application/x-amz-json-{like['version']}",
             "Authorization": authorization(like["region"]).replace("dynamodb", service)})
        self.assertEqual(status, 200, content)
        return json.loads(content)

    def check_table(self, items):
        self.assertEqual(by_key(self.cluster.wait_converged("orders")), by_key(items))
        for region in self.cluster.regions:
            wait_until(f"the copies of {region} are equal", lambda: self.cluster.command("scrub", region))
            members = self.cluster.region_status(region)["copies"]["members"]  # three copies and the archive
            self.assertEqual([(member["state"], member["rebuilds"]) for member in members], [("whole", 0)] * 4)
        self.assertEqual(len(self.cluster.command("ranges", USA, "orders", "--json")["ranges"]), self.answers["ranges"])

    def check_services(self):
        for call in self.answers["calls"]:
            answer = self.call(call["service"], call["operation"], **call["body"])
            self.assertEqual(functools.reduce(operator.getitem, call["path"], answer), call["answer"], call)
        stream = self.call("kinesis", "DescribeStreamSummary", StreamName="changes")["StreamDescriptionSummary"]
        self.assertEqual(stream, {**stream, **self.services[EUROPE]["stream"]["changes"]})
        alarm, = self.call("monitoring", "DescribeAlarms")["MetricAlarms"]
        settings = {name: value for name, value in self.services[USA]["alarm"]["lag"].items()
                    if not name.startswith("State")}
        self.assertEqual(alarm, {**alarm, **settings})
        key = self.call("kms", "DescribeKey", KeyId="alias/vault")["KeyMetadata"]
        key.update(self.call("kms", "GetKeyPolicy", KeyId=key["KeyId"], PolicyName="default"))
        stored, = self.services[USA]["key"].values()
        for name in "Arn", "CreationDate", "Policy":
            self.assertEqual(key[name], stored[name])

    def delivered(self):
        """The keys of the changes in the Kinesis stream."""
        keys = []
        for shard in self.call("kinesis", "ListShards", StreamName="changes")["Shards"]:
            iterator = self.call("kinesis", "GetShardIterator", StreamName="changes", ShardId=shard["ShardId"],
                                 ShardIteratorType="TRIM_HORIZON")
            keys += [json.loads(base64.b64decode(record["Data"]))["dynamodb"]["Keys"]["pk"]["S"]
                     for record in self.call("kinesis", "GetRecords", **iterator)["Records"]]
        return sorted(keys)

    def test_data_of_a_release_that_was_killed(self):
        cluster = self.cluster.start()
        self.check_table(self.answers["items"])
        self.check_services()
        new = sorted(f"new in {region}" for region in cluster.regions)
        for region in cluster.regions:
            cluster.client(region).put("orders", pk=f"new in {region}")
        self.check_table(self.answers["items"] + [{"pk": {"S": key}} for key in new])
        wait_until("the new changes are delivered", lambda: set(new) <= set(self.delivered()))
        self.assertEqual(self.delivered(), new, "the release had delivered the other changes")
        cluster.command("reset")  # the killed release has left an older baseline, without the table
        self.check_table(self.answers["items"])
        cluster.stop()


class Format4Copies(Format3Copies):
    folder = "store-4"


class Release080Copies(Format3Copies):
    folder = "store-0.8.0"


def program_at(moment, folder):
    """Returns a copy of `tidemark` whose Regions start with their clocks at that moment.

    `tidemark clock` would come too late, because a Region acts on expired deadlines as soon as it starts."""
    region = Path(folder, "tidemark-region")
    real = Path(TIDEMARK).resolve().with_name(region.name)
    offset_ms = round(1000 * (moment - time.time()))
    region.write_text(f'#!/bin/sh\nexec {shlex.quote(str(real))} "$@" --clock-offset-ms={offset_ms}\n')
    region.chmod(0o755)
    return shutil.copy(TIDEMARK, folder)


class Format4Accounts(unittest.TestCase):
    folder = "store-4"

    def test_writes_that_a_policy_held_back_arrive_once_it_allows_them(self):
        place = self.enterContext(tempfile.TemporaryDirectory(prefix="tidemark-live-"))
        data = Stored(self.folder, "accounts", place)
        stored = data.answers
        cluster = Cluster(stored["regions"], data=place, options=stored["args"])
        programs = self.enterContext(tempfile.TemporaryDirectory(dir=os.path.dirname(TIDEMARK)))
        cluster.program = program_at(data.written_at + 3600, programs)  # after 20 hours, a denial is permanent
        with cluster:
            clients = [cluster.client(region) for region in cluster.regions]
            self.assertEqual([client.describe("music")["TableArn"] for client in clients], stored["arns"])
            self.assertEqual([sorted(item["pk"]["S"] for item in client.scan("music")) for client in clients],
                             stored["keys"])
            clients[1].call("PutResourcePolicy", ResourceArn=stored["arns"][1], Policy=stored["policy"])
            self.assertCountEqual([item["pk"]["S"] for item in cluster.wait_converged("music")], stored["keys"][0])


class Release080Accounts(Format4Accounts):
    folder = "store-0.8.0"


if __name__ == "__main__":
    main()
