#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Backups and point-in-time recovery with boto3, on real processes: random writes restored to twenty random seconds,
with kill -9 between them; a backup under writes, restored in another Region over a cut; table files; a clock
that is put back; and a source that is forgotten.

TIDEMARK_RESTORE_WRITES raises the number of writes, and TIDEMARK_SEED repeats a run's choices."""

import json
import os
import random
import subprocess
import tempfile
import threading
import time
import unittest
from pathlib import Path

from lib.cluster import EUROPE, USA, Client, ClusterTest, item, main, wait_until

try:
    import boto3
except ImportError:
    boto3 = None

os.environ.update(AWS_ACCESS_KEY_ID="AKIDEXAMPLE", AWS_SECRET_ACCESS_KEY="secret")
WRITES = int(os.environ.get("TIDEMARK_RESTORE_WRITES", "400"))
SEED = int(os.environ.get("TIDEMARK_SEED") or random.randrange(1 << 32))
SECONDS, RESTORES = 40, 20
ON = {"PointInTimeRecoveryEnabled": True}


@unittest.skipUnless(boto3, "boto3 is not installed (python3-boto3)")
class Backups(ClusterTest):
    regions = (USA, EUROPE)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.sdk = {region: boto3.client("dynamodb", region_name=region, endpoint_url=cls.cluster.endpoint())
                   for region in cls.regions}

    def items_of(self, table, region=USA):
        client = self.client(region)
        wait_until(f"{table} is restored", lambda: client.describe(table)["TableStatus"] == "ACTIVE")
        return {each["pk"]["S"]: each for page in client.pages("Scan", TableName=table) for each in page["Items"]}

    def move_clock(self, offset_ms):
        control = Client(None, self.cluster.control_port)
        status, _, content = control.http("POST", f"/v1/regions/{USA}/clock", json.dumps({"offset_ms": offset_ms}),
                                          {"Content-Type": "application/json"})
        control.close()
        self.assertEqual(status, 200, content)

    def kill_and_restart(self):
        self.cluster.command("region", "kill", USA)
        self.cluster.command("region", "restart", USA)
        self.client().close()

    def write(self, choices, record, number):
        client, key, other = self.client(), *(f"k{each}" for each in choices.sample(range(WRITES // 4), 2))
        kind = choices.choice(["put", "put", "update", "delete", "transaction"])
        if kind == "put":
            client.put(self.table, pk=key, n=number)
            record[key] = item(pk=key, n=number)
        elif kind == "update":
            client.update(self.table, {"pk": key}, "SET m = :m", {"m": number})
            record[key] = {**record.get(key, {}), **item(pk=key, m=number)}
        elif kind == "delete":
            client.delete(self.table, pk=key)
            record.pop(key, None)
        else:
            client.call("TransactWriteItems", TransactItems=[
                {"Put": {"TableName": self.table, "Item": item(pk=key, t=number)}},
                {"Delete": {"TableName": self.table, "Key": item(pk=other)}}])
            record[key] = item(pk=key, t=number)
            record.pop(other, None)

    def test_random_writes_restored_to_random_seconds(self):
        """After each run of writes the clock is moved over a whole second, at which the client notes its record."""
        choices, record, records, offset_ms = random.Random(SEED), {}, {}, 0
        self.addCleanup(self.move_clock, 0)
        self.client().create(self.table)
        self.sdk[USA].update_continuous_backups(TableName=self.table, PointInTimeRecoverySpecification=ON)
        for run in range(SECONDS):
            for number in range(WRITES // SECONDS):
                self.write(choices, record, run * WRITES + number)
            if run == SECONDS // 2:
                self.kill_and_restart()
            records[int(time.time() + offset_ms / 1000) + 2] = dict(record)
            offset_ms += 3000
            self.move_clock(offset_ms)
        seconds = choices.sample(sorted(records), RESTORES)
        for count, second in enumerate(seconds):
            self.sdk[USA].restore_table_to_point_in_time(
                SourceTableName=self.table, TargetTableName=f"at-{second}", RestoreDateTime=second)
            if count == RESTORES // 2:
                self.kill_and_restart()
        for second in seconds:
            self.assertEqual(self.items_of(f"at-{second}"), records[second], f"TIDEMARK_SEED={SEED}")
        print(f"{RESTORES} restores equal the record of {WRITES} writes; seed {SEED}")

    def test_a_backup_under_writes_is_restored_elsewhere_over_a_cut(self):
        """One client writes rising numbers to the keys in turn. So the table of any one moment has no gaps."""
        keys, written, stop = 300, [0], threading.Event()
        self.client().create(self.table)

        def write():
            while not stop.is_set():
                self.client().put(self.table, pk=f"k{written[0] % keys}", n=written[0], pad="x" * 2000)
                written[0] += 1

        writer = threading.Thread(target=write)
        writer.start()
        try:
            wait_until("each key was written", lambda: written[0] > keys)
            before = written[0]
            arn = self.sdk[USA].create_backup(TableName=self.table, BackupName="one")["BackupDetails"]["BackupArn"]
            after = written[0]
            wait_until("the backup is made", lambda: self.sdk[USA].describe_backup(BackupArn=arn)[
                "BackupDescription"]["BackupDetails"]["BackupStatus"] == "AVAILABLE")
        finally:
            stop.set()
            writer.join()
        self.sdk[USA].delete_table(TableName=self.table)
        self.cluster.command("link", "delay", EUROPE, USA, "200")
        self.sdk[EUROPE].restore_table_from_backup(BackupArn=arn, TargetTableName=self.table,
                                                   SSESpecificationOverride={"Enabled": False})
        self.cluster.cut_both(USA, EUROPE)
        self.assertIn("RestoreSummary", self.sdk[EUROPE].describe_table(TableName=self.table)["Table"])
        self.cluster.command("link", "delay", EUROPE, USA, "0")
        self.cluster.heal_both(USA, EUROPE)
        numbers = sorted(int(each["n"]["N"]) for each in self.items_of(self.table, EUROPE).values())
        self.assertEqual(numbers, list(range(numbers[0], numbers[0] + keys)))
        self.assertTrue(before - 1 <= numbers[-1] <= after, (before, numbers[-1], after))
        self.assertEqual([each["BackupArn"] for each in self.sdk[USA].list_backups()["BackupSummaries"]], [arn])

    def test_table_files_have_recovery_for_each_replica(self):
        def periods(table):
            return [self.client(region).call("DescribeContinuousBackups", TableName=table)[
                "ContinuousBackupsDescription"]["PointInTimeRecoveryDescription"].get("RecoveryPeriodInDays")
                for region in self.regions]

        with tempfile.TemporaryDirectory() as folder:
            Path(folder, "stack.json").write_text(json.dumps({"Resources": {"filed": {
                "Type": "AWS::DynamoDB::GlobalTable", "Properties": {
                    "AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}],
                    "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}], "BillingMode": "PAY_PER_REQUEST",
                    "Replicas": [{"Region": USA}, {"Region": EUROPE, "PointInTimeRecoverySpecification": {
                        **ON, "RecoveryPeriodInDays": 7}}]}}}}))
            self.cluster.command("tables", "load", f"{folder}/stack.json")
            self.assertEqual(periods("filed"), [None, 7])
            self.cluster.command("tables", "save", f"{folder}/saved", "filed")
            saved = Path(folder, "saved", "filed.json")
            saved.write_text(saved.read_text().replace('"TableName": "filed"', '"TableName": "again"'))
            self.cluster.command("tables", "load", str(saved))
        self.assertEqual(periods("again"), [None, 7])


class ClockPutBack(ClusterTest):
    """It has a cluster of its own, since it resets that."""
    regions = (USA,)

    def test_versions_stay_ahead_until_a_reset(self):
        self.client().create(self.table)
        self.assertNotIn("versions", self.cluster.command("clock", "offset", USA, "-1h"))
        self.assertNotIn("versions", self.cluster.command("clock", "offset", USA, "P8D"))
        self.client().put(self.table, pk="k")
        self.assertRegex(self.cluster.command("clock", "reset", USA),
                         r"on time\nits versions stay 691\d{6} ms ahead.*tidemark reset.*\n$")
        self.assertEqual(self.cluster.command("clock", "--json")[0]["clock"]["offset_ms"], 0)
        self.cluster.command("reset")
        self.assertNotIn("versions", self.cluster.command("clock", "reset", USA))
        refused = subprocess.run([self.cluster.program, "clock", "offset", USA, "8d"],
                                 capture_output=True, text=True, check=False)
        self.assertEqual((refused.returncode, "192h" in refused.stderr), (2, True), refused.stderr)


class LostSource(ClusterTest):
    """It has a cluster of its own, since it forgets a Region."""
    regions = (USA, EUROPE)

    def test_a_restore_holds_up_no_command_and_fails_with_its_forgotten_source(self):
        command, source = self.cluster.command, self.client(EUROPE)
        self.client().create("whole")
        source.create(self.table)
        for page in range(10):
            source.put(self.table, pk=f"k{page}", pad="x" * 300_000)
        arn = source.call("CreateBackup", TableName=self.table, BackupName="one")["BackupDetails"]["BackupArn"]
        restore = {"BackupArn": arn, "TargetTableName": "stuck", "SSESpecificationOverride": {"Enabled": False}}
        command("link", "delay", USA, EUROPE, "300")
        self.client().call("RestoreTableFromBackup", **restore)
        self.cluster.cut_both(USA, EUROPE)
        command("wait", "converged", "--table", "stuck", "--timeout", "0s")
        command("diff", "stuck", USA, EUROPE, status=3)
        with tempfile.TemporaryDirectory() as folder:
            command("tables", "save", f"{folder}/named", "whole", "stuck", status=1)
            command("tables", "save", f"{folder}/all")
            self.assertEqual([Path(folder, "all", f"{name}.json").exists() for name in ("whole", "stuck")],
                             [True, False])
        self.assertEqual(self.client().describe("stuck")["TableStatus"], "CREATING")
        command("region", "wipe", EUROPE)
        command("region", "forget", EUROPE)
        self.assertNotIn("stuck", self.client().call("ListTables")["TableNames"])
        self.refused("BackupNotFoundException", "forgotten", self.client().call, "RestoreTableFromBackup", **restore)


if __name__ == "__main__":
    main()
