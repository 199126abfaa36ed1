#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The modes reject and forward on a real cluster, and what the SDKs make of their answers."""

import ast
import json
import os
import re
import shutil
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor

import boto3
from botocore.exceptions import ClientError

from lib.aws_cli import AWS
from lib.cluster import DEADLINE, EUROPE, JAPAN, REGIONS, ROOT, USA, ApiError, ClusterTest, item, main, wait_until
from lib.control import control

JS = os.path.join(ROOT, "tests/live/programs/js")
MODES = ("observe", "reject", "forward")  # each is also the name of a table in that mode
RULES = ["pk={region}*", "owner={region}", f"pk=a:{EUROPE}"]
REFUSAL, STRAY, FORWARDED = "HomeRegionException", "x-tidemark-stray", "x-tidemark-forwarded"


def batch(table, keys):
    return {"RequestItems": {table: [{"PutRequest": {"Item": item(pk=key)}} for key in keys]}}


def transaction(*puts):
    return {"TransactItems": [{"Put": {"TableName": table, "Item": item(pk=key)}} for table, key in puts]}


def writes_of_every_kind(table):
    def on(sk, member="Key", **attributes):
        return {"TableName": table, member: item(pk="p", sk=sk, **attributes)}
    add = {"UpdateExpression": "ADD n :one", "ExpressionAttributeValues": {":one": {"N": "1"}}}
    absent = {"ConditionExpression": "attribute_not_exists(pk)", "ReturnValuesOnConditionCheckFailure": "ALL_OLD"}
    once = {"ClientRequestToken": table, "TransactItems": [
        {"Update": on("1") | add}, {"Put": on("4", "Item", by="z")}, {"Delete": on("3")},
        {"ConditionCheck": on("2") | {"ConditionExpression": "attribute_exists(pk)"}}]}
    return [("PutItem", on("1", "Item", by="x", text="\u00e9" * 900) | absent),
            ("PutItem", on("1", "Item") | absent),
            *(("UpdateItem", on("1") | add | {"ReturnValues": values})
              for values in ("ALL_OLD", "UPDATED_OLD", "ALL_NEW", "UPDATED_NEW")),
            ("UpdateItem", on("1") | {"AttributeUpdates": {"by": {"Value": {"S": "y"}}},
                                      "Expected": {"n": {"Value": {"N": "4"}}}}),
            ("UpdateItem", on("1") | {"UpdateExpression": "SET n = nothing"}),
            ("BatchWriteItem", {"RequestItems": {table: [
                {"DeleteRequest": {"Key": item(pk="p", sk="9")}},
                *({"PutRequest": {"Item": item(pk="p", sk=sk, by=sk)}} for sk in "23")]}}),
            ("TransactWriteItems", once), ("TransactWriteItems", once),
            ("TransactWriteItems", once | {"TransactItems": [{"Delete": on("1")}]}),
            ("TransactWriteItems", {"TransactItems": [{"Delete": on("2")}, {"Delete": on("1") | absent}]}),
            *(("DeleteItem", on(sk) | {"ReturnValues": "ALL_OLD"}) for sk in "1234")]


class Modes(ClusterTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for mode in MODES:
            cls.cluster.make_global(mode)
            cls.cluster.command("home", mode, *RULES, "--mode", mode, "--settle", "0s")

    def setUp(self):
        super().setUp()
        for home in EUROPE, JAPAN:
            wait_until("the link is up", lambda: self.client().put("forward", pk=home) == {})
        self.ask("POST", "strays/reset")

    def ask(self, method, path, **body):
        return control(self.cluster, method, path, body or None)

    def expect_answers(self, answers):
        """For each mode: the error's name and text, the number of attempts, and the headers."""
        text = f'reject {{"pk":"a"}} has its home in {EUROPE}, which serves; this is {USA}. Nothing was written.'
        self.assertEqual([(*answer[:3], answer[3].get(STRAY)) for answer in answers], [
            (None, None, 1, f"home={EUROPE}, written={USA}"), (REFUSAL, text, 1, f"home={EUROPE}, refused={USA}"),
            (None, None, 1, None)])
        self.assertRegex(answers[2][3][FORWARDED], rf"^{USA} to {EUROPE}, \d+ ms$")
        self.assertIn(EUROPE, answers[2][3]["x-tidemark-version"])
        self.assertEqual([(table["mode"], table["writes"]) for table in self.ask("GET", "homes")["tables"][:3]],
                         [(mode, 1) for mode in MODES])

    def test_boto3(self):
        sdk = boto3.Session("test", "test").client("dynamodb", USA, endpoint_url=self.cluster.endpoint())

        def put(table):
            try:
                answer = sdk.put_item(TableName=table, Item=item(pk="a"))
            except ClientError as error:
                answer = error.response
            error, about = answer.get("Error", {}), answer["ResponseMetadata"]
            return error.get("Code"), error.get("Message"), about["RetryAttempts"] + 1, about["HTTPHeaders"]
        self.expect_answers([put(mode) for mode in MODES])

    @unittest.skipUnless(shutil.which("node") and os.path.isdir(f"{JS}/node_modules"), f"npm ci in {JS}")
    def test_javascript(self):
        lines = subprocess.check_output(["node", "--no-warnings", f"{JS}/stray_header.mjs", self.cluster.endpoint(),
                                         USA, *MODES], timeout=DEADLINE).splitlines()
        self.expect_answers([[json.loads(line).get(name) for name in ("name", "message", "attempts", "headers")]
                             for line in lines])

    @unittest.skipUnless(AWS, "the AWS CLI is not installed (awscli)")
    def test_the_cli(self):
        def put(table):
            log = subprocess.run(
                [AWS, "dynamodb", "put-item", "--table-name", table, "--item", json.dumps(item(pk="a")), "--debug",
                 "--region", USA, "--endpoint-url", self.cluster.endpoint()], capture_output=True, text=True, env={
                     "AWS_ACCESS_KEY_ID": "test", "AWS_SECRET_ACCESS_KEY": "test", "AWS_EC2_METADATA_DISABLED": "true",
                     "AWS_CONFIG_FILE": "/dev/null", "AWS_SHARED_CREDENTIALS_FILE": "/dev/null", "AWS_PAGER": ""},
                check=False).stderr
            error = re.search(r"^An error occurred \((\w+)\) when calling the PutItem operation: (.*)", log, re.M)
            return (*(error.groups() if error else (None, None)), log.count("Sending http request"),
                    ast.literal_eval(re.search("Response headers: (.*)", log)[1]))
        with ThreadPoolExecutor() as pool:
            self.expect_answers(list(pool.map(put, MODES)))

    def test_refused_writes_are_listed_and_nothing_is_written(self):
        call, keys = self.client().call, [f'{region}"\n' for region in (USA, EUROPE, JAPAN)]
        self.refused(REFUSAL, json.dumps(keys[1]), call, "BatchWriteItem", **batch("reject", keys))
        self.refused(REFUSAL, JAPAN, self.client().update, "reject", {"pk": "new"}, "SET #o = :o", {"o": JAPAN},
                     ExpressionAttributeNames={"#o": "owner"})
        for table in "reject", "forward":
            self.refused(REFUSAL, f"several homes: {USA}, {EUROPE}.", call, "TransactWriteItems",
                         **transaction((table, keys[0]), (table, keys[1])))
            self.assertIsNone(self.client().get(table, pk=keys[0]))
        self.refused(REFUSAL, "no replica there", call, "TransactWriteItems",
                     **transaction(("forward", "a"), (self.client().create(self.table), "a")))
        told = self.ask("GET", "strays?table=reject")
        self.assertEqual((told["writes"], told["stray"]), (4, 4))
        self.assertEqual([(row["key"]["pk"]["S"], row["home"], row["split"]) for row in told["strays"]], [
            (keys[1], EUROPE, False), (keys[2], JAPAN, False), ("new", JAPAN, False), (keys[1], EUROPE, True)])
        self.assertEqual(self.cluster.command("strays", status=1).count(f", refused in {USA}"), 6)

    def test_a_forwarded_write_is_answered_as_at_home(self):
        def key(sort):
            return [{"AttributeName": "pk", "KeyType": "HASH"}, {"AttributeName": sort, "KeyType": "RANGE"}]
        index, answers = {"KeySchema": key("by"), "Projection": {"ProjectionType": "ALL"}}, []
        wishes = {"ReturnConsumedCapacity": "INDEXES", "ReturnItemCollectionMetrics": "SIZE"}
        for region in EUROPE, USA:
            table = "twin-" + region
            self.client().call(
                "CreateTable", TableName=table, BillingMode="PAY_PER_REQUEST", KeySchema=key("sk"),
                AttributeDefinitions=[{"AttributeName": name, "AttributeType": "S"} for name in ("pk", "sk", "by")],
                LocalSecondaryIndexes=[index | {"IndexName": "near"}],
                GlobalSecondaryIndexes=[index | {"IndexName": "far"}])
            self.cluster.make_global(table, (USA, EUROPE), create=False)
            self.ask("PUT", f"homes/{table}", rules=[EUROPE], mode="forward")
            answers.append([])
            for operation, members in writes_of_every_kind(table):
                status, headers, body = self.client(region, through_door=True).raw(operation, members | wishes)
                self.assertEqual(FORWARDED in headers, region == USA, body)
                answers[-1].append((status, EUROPE in headers.get("x-tidemark-version", ""),
                                    body.decode().replace(table, "")))
        self.assertEqual(*answers)
        self.assertEqual([answer[0] for answer in answers[1]].count(400), 4)

    def test_a_batch_goes_to_all_its_homes(self):
        keys = [f"{region}#{number}" for number in range(3) for region in REGIONS]
        _, headers, body = self.client().raw("BatchWriteItem", batch("forward", keys) | {
            "ReturnConsumedCapacity": "TOTAL"})
        self.assertEqual(json.loads(body), {"UnprocessedItems": {}, "ConsumedCapacity": [
            {"TableName": "forward", "CapacityUnits": 9}]})
        self.assertRegex(headers[FORWARDED], rf"^{USA} to {EUROPE}, \d+ ms; {USA} to {JAPAN}, \d+ ms$")
        for key in keys:
            self.assertTrue(self.client(key[:-2]).get("forward", pk=key))
        self.assertEqual(self.cluster.command("strays", "forward"),
                         "forward: 9 writes, 3 at home, 0 strays, 6 forwarded\n")
        self.assertIn(f'ForwardLatency_count{{TableName="forward",Home="{JAPAN}"}}',
                      self.client().http("GET", "/metrics")[2].decode())

    def test_both_links_delay_a_forwarded_write(self):
        for link in f"links/{USA}/{EUROPE}/delay", f"links/{EUROPE}/{USA}/delay":
            self.addCleanup(self.ask, "POST", link, delay_ms=0)
            self.ask("POST", link, delay_ms=100)
        headers = self.client().raw("BatchWriteItem", batch("forward", "a"))[1]
        self.assertGreater(int(headers[FORWARDED].split()[-2]), 190)

    def test_a_slow_link_leaves_the_outcome_open(self):
        self.addCleanup(self.ask, "POST", f"links/{USA}/{EUROPE}/delay", delay_ms=0)
        self.addCleanup(self.ask, "POST", f"links/{USA}/{EUROPE}/cut")
        self.ask("POST", f"links/{USA}/{EUROPE}/delay", delay_ms=3_600_000)
        with self.assertRaisesRegex(ApiError, "it may have happened") as caught:
            self.client().put("forward", pk=EUROPE + "slow")
        self.assertEqual(caught.exception.status, 500)
        self.assertIsNone(self.client().get("forward", pk=EUROPE + "slow"))

    def test_a_failover_is_taken(self):
        for down, back in ("kill", "restart"), ("pause", "resume"):
            self.ask("POST", f"regions/{EUROPE}/{down}")
            for table in "reject", "forward":
                self.client().put(table, pk=EUROPE + down)
                self.assertTrue(self.client().get(table, pk=EUROPE + down))
            self.ask("POST", f"regions/{EUROPE}/{back}")
            self.refused(REFUSAL, "which serves", self.client().put, "reject", pk="a")
        self.assertEqual(self.ask("GET", "strays")["failover_writes"], 4)


if __name__ == "__main__":
    main()
