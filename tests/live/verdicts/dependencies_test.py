#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Drills of services that need more than their table. The programs are in programs/dependencies."""

import json
import shutil
import subprocess
from pathlib import Path

from lib import notes
from lib.cluster import EUROPE, PROGRAMS, ROOT, USA, main
from lib.emulator import INSTALLED, Project, files_with, needs
from lib.runs import PASS, SLOW, UNKNOWN, WRONG, json_lines

SERVICE, HEALTH = ("python3", "service.py"), {"health": "/health"}
SECRET = "Secrets Manager GetSecretValue prod/db"
CALLS = {"secret": SECRET, "parameter": "SSM GetParameter /orders/limit", "bucket": f"S3 PutObject receipts-{USA}",
         "queue": "SQS SendMessage charges", "topic": "SNS Publish placed", "bus": "EventBridge PutEvents shop",
         "key": "KMS Encrypt alias/cards", "pool": "Cognito jwks.json Users"}
REGIONS = {"primary": repr(USA), "own": None}  # of a function's client
STREAM = "arn:aws:dynamodb:${AWS::Region}:000000000000:table/orders/stream/latest"


class Correct(Project):
    def check_each_outage(self, name, *command, as_user):
        file = self.describe(name, *command, service=HEALTH)
        drill = self.play(file, outages=None, times=("10s", "12s"), env=self.variables(PRINTS="1"), as_user=as_user,
                          jobs=2)
        self.assertEqual([row["exit_code"] for row in drill.rows.values()], [PASS] * 8, drill.printed)
        calls = [line for line in json_lines(drill.run() / "events.ndjson") if line["type"] == "need"]
        self.assertLessEqual({call.rpartition(" ")[0] for call in CALLS.values()},
                             {f"{call['service']} {call['operation']}" for call in calls if call["caller"] == EUROPE})
        self.assertEqual(needs(drill.report()), {})
        self.assertEqual(files_with(drill.out, "correct-horse"), [])
        drill.recheck()

    def test_boto3_as_an_ordinary_user(self):
        self.check_each_outage("python", self.place.add(INSTALLED / "boto3") / "bin/python", "service.py", as_user=True)

    def test_the_sdk_for_javascript(self):
        self.check_each_outage("js", shutil.which("node"), f"{PROGRAMS}/js/dependencies.mjs", as_user=False)


class Pinned(Project):
    def test_each_call_to_the_primary_is_the_first_cause(self):
        def play(name):
            other = "queue" if name == "secret" else "secret"
            return self.play(self.describe(name, *SERVICE, service=HEALTH), "--rto", "4s", times=("5s", "3s"),
                             env=self.variables(USES=f"{name} {other}", PINNED=name))

        for name, drill in self.side_by_side(play, CALLS).items():
            with self.subTest(name):
                self.check_first_cause(drill, SLOW, "cause_need", CALLS[name])
                self.assertIn(CALLS[name], needs(drill.report())[EUROPE, USA])
        drill.recheck()


class Starts(Project):
    def play_secret(self, name, *command, outages="destroyed", tables="template.yaml", **variables):
        return self.play(self.describe(name, *(command or SERVICE), service=HEALTH, tables=tables), outages=outages,
                         env=self.variables(USES="secret", **variables))

    def test_a_secret_that_is_read_only_at_the_start(self):
        drill = self.play_secret("start", PINNED="secret", AT_START="1")
        self.check_first_cause(drill, WRONG, "cause_need", SECRET)
        self.assertEqual(list(drill.problems()), ["crashes"])
        drill.recheck()

    def test_a_fallback_to_the_replica_passes_and_is_listed(self):
        drill = self.play_secret("fallback", PINNED="secret", FALLBACK="1")
        self.assertEqual(drill.code, PASS, drill.printed)
        self.assertEqual(needs(drill.report()), {(EUROPE, USA): [SECRET]})
        self.assertGreater(notes.one(drill.report(), "needs")["calls"][0]["failed"], 0)
        notes.one(drill.report(), "scaled_out", region=EUROPE)
        self.assertIn("POST", (drill.run() / f"service-{EUROPE}-further.log").read_text())

    def test_a_second_instance_that_meets_a_lock_is_not_tested(self):
        drill = self.play_secret("lock", "sh", "-c", 'exec flock --nonblock "$AWS_REGION.lock" python3 service.py',
                                 PINNED="secret", FALLBACK="1")
        self.assertEqual(drill.code, PASS, drill.printed)
        notes.one(drill.report(), "scale_out_untested", region=EUROPE)

    def test_a_file_that_the_first_instance_has_left_gives_no_pass(self):
        def play(name):
            cache = {"temporary": "$TMPDIR", "fixed": "."}[name] + f"/{name}-$AWS_REGION"
            script = f"mkdir {cache} || export NOT_AT_START=1; exec python3 service.py"
            return self.play_secret(name, "sh", "-c", script, PINNED="secret", AT_START="1")

        temporary, fixed = self.side_by_side(play, ["temporary", "fixed"]).values()
        self.check_first_cause(temporary, WRONG, "cause_need", SECRET)
        self.assertEqual((fixed.code, list(fixed.problems())), (UNKNOWN, ["crashes"]), fixed.printed)

    def test_a_secret_without_a_replica(self):
        text = (self.folder / "template.yaml").read_text()
        (self.folder / "alone.yaml").write_text(text.replace(f"ReplicaRegions: [{{Region: {EUROPE}}}]",
                                                             "ReplicaRegions: [{Region: us-west-2}]"))
        drill = self.play_secret("unreplicated", outages="crash", tables="alone.yaml", NOT_AT_START="1")
        self.check_first_cause(drill, SLOW, "cause_resource_missing", SECRET)


class Functions(Project):
    def play_functions(self, name, outages, **variables):
        setup = ("import boto3\nfor region in 'us-east-1', 'eu-west-1':\n"
                 "    boto3.client('ssm', region).put_parameter(Name='/by/hand', Value='green', Type='String')")
        file = self.describe(name, tables=["template.yaml", "functions.yaml"], env=variables,
                             service={"policy": "weighted"}, drill={"setup": ["python3", "-c", setup]})
        return self.play(file, "--rate", "2", "--before", "5s", outages=outages, times=("12s", "8s"))

    def test_variables_have_the_emulators_values(self):
        drill = self.play_functions("variables", "crash")
        self.assertEqual(drill.code, PASS, drill.printed)
        self.assertIn("the password is $SECRET\n", (drill.run() / f"service-{EUROPE}.log").read_text())
        self.assertEqual([note["event"].split()[0] for note in notes.every(drill.report(), "emulator_left_out")],
                         ["Broken"] * 2)

    def test_a_new_process_needs_the_primary(self):
        drill = self.play_functions("renewed", "destroyed", PINNED="1")
        self.check_first_cause(drill, WRONG, "cause_need", SECRET)
        self.assertEqual(drill.problems()["crashes"][0]["cause"], "scale_out")

    def test_a_streams_function_that_waits_for_the_primary(self):
        def play(region):
            (self.folder / f"{region}.json").write_text(json.dumps({
                "Transform": "AWS::Serverless-2016-10-31", "Resources": {"Receipts": {
                    "Type": "AWS::Serverless::Function", "Properties": {
                        "Runtime": "python3.15", "Handler": "index.handle", "Timeout": 20,
                        "InlineCode": f"import boto3\nssm = boto3.client('ssm', {REGIONS[region]})\n"
                                      "def handle(event, context): ssm.get_parameter(Name='/orders/limit')",
                        "Events": {"Order": {"Type": "DynamoDB", "Properties": {
                            "StartingPosition": "TRIM_HORIZON", "Stream": {"Fn::Sub": STREAM}}}}}}}}))
            file = self.describe(region, *SERVICE, tables=["template.yaml", f"{region}.json"])
            return self.play(file, "--accept", "triggers=Receipts:twice", env=self.variables(USES=""))

        pinned, own = self.side_by_side(play, REGIONS).values()
        self.check_first_cause(pinned, WRONG, "cause_need", CALLS["parameter"])
        pinned.recheck()
        self.assertEqual(own.code, PASS, own.printed)


class Runbook(Project):
    CHANGE = """import boto3
route53 = boto3.client("route53")
route53.change_resource_record_sets(HostedZoneId="Z1", ChangeBatch={"Changes": [{"Action": "UPSERT",
    "ResourceRecordSet": {"Name": "api.example.com", "Type": "CNAME", "ResourceRecords": [{"Value": "eu"}]}}]})
"""

    def play_runbook(self, name, lose):
        (self.folder / "change.py").write_text(self.CHANGE)
        file = self.describe(name, "python3", "forwarding.py", service={"policy": "manual"}, drill={
            "requests": [f"POST /orders/{lose[:2]}-{{id}}"],
            "runbook": {"failover": "python3 change.py", "delay": "1s"}})
        return self.play(file, "--lose", lose, "--regions", f"{lose},{USA if lose == EUROPE else EUROPE}")

    def test_route_53_fails_with_us_east_1(self):
        self.check_first_cause(self.play_runbook("dead", USA), SLOW, "cause_need", "Route 53 ChangeResourceRecordSets")

    def test_a_change_that_gets_through_leaves_the_recovery_unknown(self):
        drill = self.play_runbook("alive", EUROPE)
        self.assertEqual((drill.code, list(drill.problems())), (UNKNOWN, ["recovery"]), drill.printed)


class Forwarding(Project):
    def play_homes(self, name, **variables):
        file = self.describe(
            name, "python3", "forwarding.py", homes={"orders": {"rules": [f"id=eu-*:{EUROPE}", USA], "settle": "3s"}},
            service={"places": {"us.api.example.com": USA, "eu.api.example.com": EUROPE}},
            drill={"requests": ["POST /orders/us-{id}", "POST /orders/eu-{id}"], "routed": True})
        return self.play(file, "--rto", "5s", times=("7s", "8s"), env=self.variables(**variables))

    def test_with_a_fallback_each_write_goes_to_its_home(self):
        drill = self.play_homes("fallback", FALLBACK="1")
        self.assertEqual(drill.code, PASS, drill.printed)
        self.assertEqual({pair: call.split()[-1] for pair, (call,) in needs(drill.report()).items()},
                         {(USA, EUROPE): "eu.api.example.com", (EUROPE, USA): "us.api.example.com"})

    def test_without_one_the_call_is_the_cause(self):
        self.check_first_cause(self.play_homes("none"), SLOW, "cause_need", "us.api.example.com")


class Example(Project):
    def test_the_mistake_and_its_fix(self):
        shutil.copytree(Path(ROOT, "docs/examples/billing"), self.folder, dirs_exist_ok=True,
                        copy_function=shutil.copyfile)
        self.check_first_cause(self.play("tidemark.yaml", "--sandbox", outages="destroyed"), WRONG, "cause_need",
                               "Secrets Manager GetSecretValue billing/signing-key")
        subprocess.run(["git", "apply", "fix.patch"], cwd=self.folder, check=True)
        drill = self.play("tidemark.yaml", "--sandbox", outages="destroyed")
        self.assertEqual((drill.code, needs(drill.report())), (PASS, {}), drill.printed)


if __name__ == "__main__":
    main()
