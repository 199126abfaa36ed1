#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""KMS keys with @aws-sdk/client-kms, and what a disabled key does to tables and replicas."""

import html
import json
import os
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from lib import notes
from lib.aws_call import SCHEMA, tidemark
from lib.cluster import DEADLINE, EUROPE, LIVE, TIDEMARK, USA, ApiError, Cluster, authorization, main, wait_until
from lib.kms import INACCESSIBLE, KeyTest


class Keys(KeyTest):
    def test_a_replica_stops_catches_up_and_leaves(self):
        usa, europe, primary = self.client(), self.client(EUROPE), self.key(MultiRegion=True)
        key = self.call("replicateKey", KeyId=primary, ReplicaRegion=EUROPE)["ReplicaKeyMetadata"]["Arn"]
        self.create(primary)
        wait_until("it is added", lambda: usa.call("UpdateTable", TableName=self.table, ReplicaUpdates=[
            {"Create": {"RegionName": EUROPE, "KMSMasterKeyId": key}}]))
        self.cluster.wait_members(self.table, self.regions)
        self.call("disableKey", EUROPE, KeyId=key)
        self.fails(EUROPE, f"KMS key disabled error: com.amazonaws.services.kms.model.DisabledException: {key} is "
                           "disabled. (Service: AWSKMS; Status Code: 400; Error Code: DisabledException;")
        for number in range(100):
            usa.put(self.table, pk=str(number))
        self.restart(EUROPE)
        self.fails(EUROPE)
        wait_until("it shows", lambda: usa.describe(self.table)["Replicas"][0]["ReplicaStatus"] == INACCESSIBLE)
        self.assertIn(f"Table orders in {EUROPE} has lost its KMS key", self.shown("status"))
        self.assertEqual(self.helper.request("GET", "/v1/converged?timeout_ms=200")["keyless"],
                         [{"table": self.table, "region": EUROPE}])
        self.assertEqual(europe.describe(self.table)["ItemCount"], 0)
        self.call("enableKey", EUROPE, KeyId=key)
        wait_until("all writes arrive", lambda: len(europe.scan(self.table)) == 100)
        report = self.report()
        self.assertIn(f"in {EUROPE} was disabled for a time", notes.one(report, "aws_trouble")["event"])
        notes.none(report, "cluster_event")  # of a resource policy

        self.cluster.command("kms", "disable", EUROPE, self.table)
        self.cluster.command("clock", "offset", EUROPE, "19h")
        self.restart(EUROPE)
        self.assertIn("Replicas", europe.describe(self.table))
        self.cluster.command("clock", "offset", EUROPE, "21h")
        self.call("enableKey", EUROPE, KeyId=key)
        wait_until("both stand alone", lambda: all("Replicas" not in c.describe(self.table) for c in (usa, europe)))
        self.assertEqual(len(europe.scan(self.table)), 100)

    def test_a_table_is_archived_and_restored(self):
        usa, key = self.client(), self.key()
        self.call("createAlias", AliasName="alias/shop", TargetKeyId=key)
        self.create("alias/shop")
        self.assertEqual(usa.describe(self.table)["SSEDescription"]["KMSMasterKeyArn"], key)
        usa.put(self.table, pk="a")
        self.call("scheduleKeyDeletion", KeyId=key)
        self.fails(text="pending deletion")
        self.refused("KMSInvalidStateException", "pending deletion", self.call, "enableKey", KeyId=key)
        self.call("cancelKeyDeletion", KeyId=key)
        self.refused("ValidationException", "is disabled", self.create, "alias/shop", "other")
        self.cluster.command("clock", "offset", USA, "P8D")
        self.wait_status(USA, "ARCHIVED")
        restore = {"TargetTableName": "again",
                   "BackupArn": usa.describe(self.table)["ArchivalSummary"]["ArchivalBackupArn"]}
        self.refused("ValidationException", "is disabled", usa.call, "RestoreTableFromBackup", **restore,
                     SSESpecificationOverride={"Enabled": False})
        self.call("enableKey", KeyId=key)
        self.restart(USA)
        self.fails(text="is archived")
        wait_until("the status says so", lambda: f"Table orders in {USA} is archived" in self.shown("status"))
        self.assertEqual([row["why"] for row in self.lost()], ["region_down"])
        usa.call("DeleteTable", TableName=self.table)
        usa.call("RestoreTableFromBackup", **restore)
        wait_until("the item is back", lambda: usa.get("again", pk="a"))

    def test_a_report_without_writes_quotes_the_real_mistake(self):
        key = self.key()
        self.create(key)
        self.call("disableKey", KeyId=key)
        self.fails(text="is disabled")
        self.assertRaises(ApiError, self.client().get, "typo", pk="a")
        self.assertIn("GetItem, ResourceNotFound", notes.one(self.report(status=3), "mistakes", count=1)["first"])

    def test_the_archive_waits_for_a_transaction(self):
        def is_claimed():
            with self.assertRaises(ApiError) as caught:
                usa.call("DeleteItem", TableName=self.table, Key={"pk": {"S": "a"}}, ConditionExpression="x = y")
            return caught.exception.type == "TransactionConflictException"

        usa, key = self.client(), self.key()
        self.create(key)
        self.helper.fault("transaction.hold", region=USA, delay="3s")
        with ThreadPoolExecutor(1) as pool:
            held = pool.submit(lambda: self.client().call("TransactWriteItems", TransactItems=[
                {"Put": {"TableName": self.table, "Item": {"pk": {"S": "a"}}}}]))
            wait_until("it is held", lambda: held.done() or is_claimed())
            self.call("disableKey", KeyId=key)
            self.cluster.command("clock", "offset", USA, "P8D")
            held.result()
        self.wait_status(USA, "ARCHIVED")
        self.call("enableKey", KeyId=key)
        usa.call("RestoreTableFromBackup", TargetTableName="again",
                 BackupArn=usa.describe(self.table)["ArchivalSummary"]["ArchivalBackupArn"])
        wait_until("it is restored", lambda: usa.describe("again")["TableStatus"] == "ACTIVE")
        self.assertTrue(usa.get("again", pk="a"))

    def test_a_template_and_a_reset(self):
        self.load(Key=("KMS::Key", {"KeyPolicy": {"Fn::ImportValue": "unknown"}}),
                  Alias=("KMS::Alias", {"AliasName": "alias/shop", "TargetKeyId": {"Ref": "Key"}}),
                  orders=("DynamoDB::Table", {**SCHEMA, "SSESpecification": {
                      "SSEEnabled": True, "KMSMasterKeyId": {"Fn::GetAtt": "Key.Arn"}}}))
        for _ in range(2):
            self.client().put(self.table, pk="a")
            self.call("disableKey", KeyId=self.call("describeKey", KeyId="alias/shop")["KeyMetadata"]["KeyId"])
            self.fails()
            self.cluster.command("reset")

    def test_a_template_names_its_alias_and_changes_no_key(self):
        arn = {"Fn::Sub": "arn:aws:kms:${AWS::Region}:${AWS::AccountId}:${Alias}"}
        table = {**SCHEMA, "SSESpecification": {"SSEEnabled": True, "KMSMasterKeyId": arn}}
        self.load(Key=("KMS::Key", {"Enabled": False, "Description": "a"}), orders=("DynamoDB::Table", table),
                  Alias=("KMS::Alias", {"AliasName": "alias/shop", "TargetKeyId": {"Ref": "Key"}}))
        self.fails()
        self.call("updateAlias", AliasName="alias/shop", TargetKeyId=self.key())
        self.client().put(self.table, pk="a")
        table["SSESpecification"]["KMSMasterKeyId"] = {"Fn::Sub": f"arn:aws:kms:{USA}:${{AWS::AccountId}}:${{Alias}}"}
        for enabled in False, True:
            path = self.file({"Resources": {
                "Key": {"Type": "AWS::KMS::Key", "Properties": {"Description": "a", "Enabled": enabled}},
                "Alias": {"Type": "AWS::KMS::Alias", "Properties": {"AliasName": "alias/shop"}},
                "other": {"Type": "AWS::DynamoDB::Table", "Properties": table}}})
            done = subprocess.run([TIDEMARK, "tables", "load", path, "--control", self.cluster.control, "--parameters",
                                   "AWS::AccountId=123456789012"], text=True, capture_output=True, check=True)
            self.assertIn("its KMS key is of another account", done.stderr)
            self.assertEqual("Key: its settings are left out" in done.stderr, enabled)

    def test_an_alias_that_leaves_a_disabled_key_ends_the_fault(self):
        self.create("alias/late")
        bad, good = self.key(), self.key()
        self.call("createAlias", AliasName="alias/late", TargetKeyId=bad)
        self.call("disableKey", KeyId=bad)
        notes.none(wait_until("it is told", lambda: notes.one(told := self.report(status=3), "fault") and told),
                   "fault_ended")
        self.call("updateAlias", AliasName="alias/late", TargetKeyId=good)
        self.client().put(self.table, pk="a")
        notes.one(self.report(), "fault_ended", verb="kms.disable")

    def test_a_dead_region_is_known_only_by_its_last_answer(self):
        self.client().create(self.table)
        with self.helper.fault("kms.disable", region=USA, table=self.table):
            self.assertIn("has lost its KMS key", self.shown("status"))
            self.cluster.command("region", "kill", USA)
        self.assertIn("had lost its KMS key when that Region last answered", self.shown("status"))

    def test_the_command_that_enables_a_key_ends_the_fault_too(self):
        self.create("alias/here")
        self.helper.fault("kms.disable", region=USA, table=self.table)
        self.fails()
        self.cluster.command("kms", "enable", USA, self.table)
        self.client().put(self.table, pk="a")

    def test_the_fault_needs_no_key(self):
        self.client().create(self.table)
        backup = self.client().call("CreateBackup", TableName=self.table, BackupName="one")["BackupDetails"]
        with self.helper.fault("kms.disable", region=USA, table=self.table):
            self.fails()
            self.refused("ValidationException", "is disabled", self.client().call, "RestoreTableFromBackup",
                         TargetTableName="again", BackupArn=backup["BackupArn"])
        self.client().put(self.table, pk="a")
        self.helper.fault("kms.disable", region=USA, table=self.table)
        self.helper.reset()
        self.client().create(self.table)
        self.client().put(self.table, pk="a")


class Long(KeyTest):
    def test_a_new_cluster_finds_a_disabled_key_among_as_many_as_fit(self):
        data = self.enterContext(tempfile.TemporaryDirectory())
        with Cluster((USA,), data=data) as self.cluster:
            self.create("alias/never-created")
            self.cluster.command("kms", "disable", USA, self.table)
            headers = {"Authorization": authorization(USA).replace("dynamodb", "kms")}
            for _ in range(499):
                key = json.loads(self.client().raw("TrentService.CreateKey", {}, headers)[2])["KeyMetadata"]["Arn"]
            self.call("disableKey", KeyId=key)
            self.refused("LimitExceededException", "500", self.key)
        with Cluster((USA,), data=data) as self.cluster:
            self.fails()

    def test_only_the_key_of_a_table_is_a_fault(self):
        used, unused = self.key(), self.key()
        self.create(used)
        self.client().put(self.table, pk="a")
        for verb in "disableKey", "enableKey":
            self.call(verb, KeyId=unused)
            notes.one(self.report(), "no_fault")
        self.call("scheduleKeyDeletion", KeyId=used)
        self.restart(EUROPE)
        notes.one(report := self.report(), "fault", verb="kms.disable")
        self.assertIn("is scheduled for deletion", notes.one(report, "aws_trouble")["event"])

    def test_the_key_of_a_table_that_was_just_deleted_is_no_fault(self):
        key = self.key()
        self.create(key)
        self.client().put(self.table, pk="a")
        self.cluster.command("wait", "converged")
        self.client().call("DeleteTable", TableName=self.table)
        self.call("disableKey", KeyId=key)
        notes.one(self.report(), "no_fault")

    def test_a_disabled_key_is_a_fault(self):
        self.create("alias/here")
        self.client().put(self.table, pk="a")
        for verb in "disable", "enable":
            self.cluster.command("kms", verb, USA, self.table)
            self.assertEqual(f"in {USA} is still stopped by the loss" in self.shown("heal"), verb == "disable")
            report = self.report()
            notes.none(report, "no_fault")
            fault = notes.one(report, "fault", verb="kms.disable", regions=[USA])
            self.assertEqual(len(ends := notes.every(report, "fault_ended")), verb == "enable")
            for text in fault["what"], *(end["text"] for end in ends):
                self.assertIn(text, html.unescape(self.page.read_text(encoding="utf-8")))
        self.cluster.command("region", "wipe", USA)
        self.cluster.command("region", "restart", USA)
        notes.one(self.report(), "fault_ended", verb="kms.disable", target=USA)

    def test_healing_names_a_disabled_key_before_it_stops_requests(self):
        with Cluster((USA,), options=("--transitions", "real")) as self.cluster:
            self.client().call("CreateTable", {"x-tidemark-load": "1"}, **{**SCHEMA, "TableName": self.table},
                               SSESpecification={"SSEType": "KMS", "KMSMasterKeyId": "alias/here"})
            self.cluster.command("kms", "disable", USA, self.table)
            self.client().put(self.table, pk="a")
            self.assertRegex(self.shown("heal"), f"but: a table's KMS key .* in {USA} stays disabled")

    def test_a_last_failure_under_a_disabled_key_is_no_recovery(self):
        self.create("alias/here")
        self.client().create("plain")
        self.cluster.command("kms", "disable", USA, self.table)
        self.restart(USA)
        time.sleep(3)  # a failure so long after a fault's beginning could pass for a stray one
        for _ in range(120):
            self.client().put("plain", pk="a")
        self.refused("ValidationException", "Disabled", self.client().put, self.table, pk="a")
        self.assertIsNone(self.report()["bounds"]["rto"]["at_most"])

    def test_reads_that_recover_say_nothing_of_writes(self):
        self.create("alias/here")
        self.client().put(self.table, pk="a")
        self.cluster.command("kms", "disable", USA, self.table)
        self.refused("ValidationException", "Disabled", self.client().put, self.table, pk="a")
        self.fails()
        self.cluster.command("kms", "enable", USA, self.table)
        self.client().get(self.table, pk="a")
        time.sleep(2.1)  # or the failed write would count as one that never recovers
        self.client().get(self.table, pk="a")
        self.assertIsNone(self.report()["bounds"]["rto"]["at_most"])

    def test_a_deleted_key_stays_so_and_leaves_losses_unknown(self):
        key = self.key()
        self.create(key)
        self.client().put(self.table, pk="a")
        self.call("scheduleKeyDeletion", KeyId=key, PendingWindowInDays=7)
        notes.one(self.report(), "lost", count=0)
        self.cluster.command("clock", "offset", USA, "P9D")
        self.cluster.command("heal")
        self.refused("NotFoundException", "", self.call, "cancelKeyDeletion", KeyId=key)
        report = self.report("--rpo", "0", status=1)
        notes.one(report, "lost", total={"at_least": 1, "at_most": None, "text": "at least 1"})
        self.assertIn("KMS key is deleted", notes.one(report, "key_lost")["why"])

    def test_a_strong_replica_stays_lost_after_seven_days(self):
        self.cluster = self.enterContext(Cluster())
        self.cluster.make_strong(self.table)
        tidemark.attach(self.cluster.control).fault("kms.disable", region=USA, table=self.table)
        self.assertNotRegex(self.shown("status"), rf"cannot return|STRONG TABLE.*{USA} \d")
        self.cluster.command("clock", "offset", USA, "P8D")
        wait_until("it is told", lambda: "cannot return to its global table" in self.shown("status"))

    def test_a_key_stops_what_another_region_has_asked_for(self):
        usa, europe, key = self.client(), self.client(EUROPE), self.key(EUROPE)
        self.create("alias/here")
        usa.put(self.table, pk="a")
        backup = usa.call("CreateBackup", TableName=self.table, BackupName="early")["BackupDetails"]["BackupArn"]
        self.call("createAlias", EUROPE, AliasName="alias/there", TargetKeyId=key)
        self.call("disableKey", EUROPE, KeyId=key)
        wait_until("it is added", lambda: usa.call("UpdateTable", TableName=self.table, ReplicaUpdates=[
            {"Create": {"RegionName": EUROPE, "KMSMasterKeyId": "alias/there"}}]))
        time.sleep(0.5)
        self.wait_status(EUROPE, "CREATING")
        self.cluster.command("kms", "enable", EUROPE, self.table)
        wait_until("the item arrives", lambda: europe.get(self.table, pk="a"))
        self.cluster.command("kms", "disable", USA, self.table)
        self.refused("ValidationException", "is disabled", europe.call, "RestoreTableFromBackup", BackupArn=backup,
                     TargetTableName="again", SSESpecificationOverride={"Enabled": False})

    def test_a_policy_names_keys_and_streams(self):
        users = self.file({"Users": [{
            "UserName": "shop", "AccessKeys": [{"AccessKeyId": "test", "SecretAccessKey": "test"}],
            "Policies": [{"Version": "2012-10-17", "Statement": [
                {"Effect": "Allow", "Action": ["kms:*", "kinesis:*"], "Resource": "*"},
                {"Effect": "Deny", "Action": ["kms:DisableKey", "kinesis:CreateStream"],
                 "Resource": ["arn:aws:kms:*:*:key/mrk-*", "arn:aws:kinesis:*:*:stream/theirs"]}]}]}]})
        with Cluster((USA,), options=("--auth", users)) as self.cluster:
            self.call("disableKey", KeyId=self.key())
            self.refused("AccessDeniedException", "deny", self.call, "disableKey", KeyId=self.key(MultiRegion=True))
            self.service = "Kinesis"
            self.call("createStream", StreamName="mine")
            self.refused("AccessDeniedException", "deny", self.call, "createStream", StreamName="theirs")

    def run_without_key(self, *faults):
        scenario = self.file({
            "name": "key", "cluster": {"regions": self.regions}, "workload": {"kind": "set"},
            "phases": [{"for": "2s", "faults": [
                {"at": "500ms", "for": "1s", "do": "kms.disable", "region": EUROPE, "table": "tidemark-chaos"},
                *faults]}]})
        return self.play(scenario)

    def play(self, scenario):
        out = Path(self.enterContext(tempfile.TemporaryDirectory()), "run")
        done = subprocess.run([TIDEMARK, "chaos", "run", scenario, "--out", out], text=True, capture_output=True,
                              check=False, timeout=4 * DEADLINE)
        notes.check_explained(report := notes.of_run(out))
        return done, report

    def test_a_built_in_workload_is_not_judged_after_a_replica_has_left(self):
        done, report = self.run_without_key({"at": "600ms", "do": "clock.offset", "region": EUROPE, "offset": "21h"})
        self.assertEqual(done.returncode, 2, done)
        self.assertIn(f"the replica in {EUROPE} cannot return to its global table",
                      notes.one(report, "run_failed")["why"])

    def run_program(self, program, *faults):
        scenario = self.file({"name": "key", "cluster": {"regions": self.regions, "capacity": "declared"},
                              "phases": [{"for": "8s", "faults": faults}],
                              "workload": {"kind": "exec", "exec": [sys.executable, "-c", program]},
                              "expect": {"missing": 0, "exit_code": 0}})
        return self.play(scenario)

    def test_a_run_that_ends_without_the_only_key_is_unknown(self):
        program = f"""
import os, sys
sys.path.insert(0, {LIVE!r})
from lib.cluster import Client
client = Client({USA!r}, int(os.environ["TIDEMARK_ENDPOINT"].rpartition(":")[2]))
client.create("vault", SSESpecification={{"SSEType": "KMS", "KMSMasterKeyId": "alias/vault"}})
client.put("vault", pk="a")
os.execl({os.path.abspath(TIDEMARK)!r}, "tidemark", "kms", "disable", {USA!r}, "vault")"""
        done, report = self.run_program(program)
        self.assertEqual(done.returncode, 3, done)
        self.assertIn("has lost its KMS key", notes.one(report, "key_lost")["why"])
        notes.none(report, "converged")

    def test_a_run_that_ends_with_writes_behind_a_disabled_key_has_no_exact_rpo(self):
        program = f"""
import os, subprocess, sys
sys.path.insert(0, {LIVE!r})
from lib.cluster import EUROPE, TIDEMARK, USA, ApiError, Client, wait_until
client = Client(USA, int(os.environ["TIDEMARK_ENDPOINT"].rpartition(":")[2]))
client.create("vault", SSESpecification={{"SSEType": "KMS", "KMSMasterKeyId": "alias/vault"}})
wait_until("it is added", lambda: client.call("UpdateTable", TableName="vault", ReplicaUpdates=[
    {{"Create": {{"RegionName": EUROPE, "KMSMasterKeyId": "alias/vault"}}}}]))
for words in ("wait", "converged"), ("region", "isolate", USA):
    subprocess.run([TIDEMARK, *words], check=True)
client.put("vault", pk="a")
client.delete("vault", pk="a")
subprocess.run([TIDEMARK, "kms", "disable", USA, "vault"], check=True)"""
        _, report = self.run_program(program)
        self.assertEqual([report["figures"][key] for key in ("rpo_count", "converged", "converge")], [None, True, None])

    def test_a_run_is_unknown_if_a_former_replica_has_own_writes_and_no_key(self):
        for keys, status in ("", 0), ("b", 3):
            program = f"""
import os, subprocess, sys, time
sys.path.insert(0, {LIVE!r})
from lib.cluster import EUROPE, TIDEMARK, USA, Client, wait_until
def tidemark(*words):
    subprocess.run([TIDEMARK, *words], check=True)
client = Client(USA, int(os.environ["TIDEMARK_ENDPOINT"].rpartition(":")[2]))
client.create("vault", SSESpecification={{"SSEType": "KMS", "KMSMasterKeyId": "alias/vault"}})
client.put("vault", pk="a")
wait_until("it is added", lambda: client.call("UpdateTable", TableName="vault", ReplicaUpdates=[
    {{"Create": {{"RegionName": EUROPE, "KMSMasterKeyId": "alias/vault"}}}}]))
tidemark("wait", "converged")
while "Replicas" in client.describe("vault"):  # until the clock jumps ahead while the key is disabled
    tidemark("kms", "disable", USA, "vault")
    time.sleep(0.3)
    tidemark("kms", "enable", USA, "vault")
for key in {keys!r}:
    client.put("vault", pk=key)
tidemark("kms", "disable", USA, "vault")"""
            done, report = self.run_program(
                program, {"at": "0s", "do": "clock.strobe", "region": USA, "offset": "21h", "period": "1s"})
            self.assertEqual(done.returncode, status, done)
            self.assertEqual((report["figures"]["converged"], report["figures"]["converge"]), (None, None))

    def test_a_fault_on_an_absent_table_is_told(self):
        self.helper.fault("kms.disable", region=USA, table="typo")
        report = self.cluster.command("report", "--out", self.file({}), status=3)
        self.assertIn(f"kms.disable names table typo, which {USA} does not have", " ".join(report.split()))
        self.cluster.command("heal")
        notes.one(self.report(status=3), "idle_faults", count=1)

    def test_a_run_names_the_key(self):
        done, report = self.run_without_key()
        self.assertEqual(done.returncode, 0, done)
        self.assertIn("a Region has said that the table lost its key", done.stdout + done.stderr)
        self.assertGreater(notes.one(report, "errors")["failed_writes"], 0)


if __name__ == "__main__":
    main()
