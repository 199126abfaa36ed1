# SPDX-License-Identifier: Apache-2.0
"""The base of the tests of DAX. It compares calls through DAX with the same calls on a twin of the table."""

import json
import shutil
import unittest
from decimal import Decimal
from pathlib import Path

import boto3
from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

from lib.cluster import EUROPE, PROGRAMS, USA, ApiError, ClusterTest, item
from lib.schemas import keys

JS = Path(PROGRAMS, "js")
OPTIONS = ("--dax", f"{USA}=0", "--dax", f"{EUROPE}=0")
NUMBERS = ["0", "-1", "100", "0.1", "-1234.5", "9007199254740993", "-" + "9" * 38, "1e100", "-1e-100", "1.50"]
VALUES = {"s": {"S": "tée\0"}, "b": {"B": "AP8="}, "yes": {"BOOL": True}, "nil": {"NULL": True}, "ns": {"NS": NUMBERS},
          "ss": {"SS": ["a", "b"]}, "bs": {"BS": ["AA==", "AQ=="]}, "l": {"L": [{"N": text} for text in NUMBERS]},
          "m": {"M": {"a": {"L": [{"S": ""}, {"M": {"x": {"BOOL": False}}}]}, "e": {"M": {}}}}, "v": {"N": "7"}}
needs_clients = unittest.skipUnless(shutil.which("node") and (JS / "node_modules/amazon-dax-client").is_dir(),
                                    "the DAX clients are not installed (npm ci in tests/live/programs/js)")


def clusters(cluster):
    return {(each["region"], each["name"]): each for each in cluster.command("dax", "--json")["clusters"]}


def aws(cluster, service, key="ADMIN"):
    return boto3.client(service, USA, endpoint_url=cluster.endpoint(), aws_access_key_id=key,
                        aws_secret_access_key="secret")


def canonical(tree, name=""):
    """Without what only the clients spell differently."""
    if isinstance(tree, dict):
        return {"T" if key.startswith("twin") else key: canonical(value, key) for key, value in tree.items()
                if key not in ("TableName", "$metadata") and (key in "LM" or value not in (None, {}, []))}
    if isinstance(tree, list):
        values = [canonical(value, name[0]) for value in tree]
        return sorted(values) if name in ("SS", "NS", "BS") else values
    return Decimal(tree) if name == "N" else tree


def outcome(call, operation, members):
    try:
        return canonical(call(operation, **members))
    except ApiError as error:
        return error.type, canonical(error.body.get("CancellationReasons") or [], "reasons")


def definition(table, *types, **more):
    names = ["pk", "sk", "v"][:len(types)]
    return dict(TableName=table, BillingMode="PAY_PER_REQUEST", KeySchema=keys(*names[:2]), **more,
                AttributeDefinitions=[{"AttributeName": n, "AttributeType": t} for n, t in zip(names, types)])


def with_values(**values):
    return {"ExpressionAttributeValues": {f":{name}": value for name, value in item(**values).items()}}


def script(table):
    """Calls of all ten operations. Those whose result is an error have its name."""
    one, two, none = (dict(TableName=table, Key=item(pk="a", sk=number)) for number in (1, 2, 3))
    units, sizes = {"ReturnConsumedCapacity": "INDEXES"}, {"ReturnItemCollectionMetrics": "SIZE"}
    paths = {"ProjectionExpression": "sk, l[3], m.a[9], l[1], nothing, m.a[1].x, l[30], m.a[0].x"}
    query = dict(TableName=table, KeyConditionExpression="pk = :k", **with_values(k="q"))
    yield "PutItem", dict(TableName=table, Item={**one["Key"], **VALUES}, **units, **sizes), None
    for more in {}, paths, {"ConsistentRead": True, **units}:
        yield "GetItem", {**one, **more}, None
    yield "GetItem", dict(one, ProjectionExpression="l[0], sk, l.a"), "ValidationException"
    yield "GetItem", none, None
    yield "UpdateItem", dict(none, UpdateExpression="REMOVE v"), None
    yield "GetItem", none, None
    for returns in "NONE", "ALL_OLD", "UPDATED_OLD", "ALL_NEW", "UPDATED_NEW":
        yield "UpdateItem", dict(
            one, ReturnValues=returns,
            **with_values(n=1, big=99, s="t", t="SS", l={"L": [{"S": "x"}]}, a={"SS": ["a"]}),
            UpdateExpression="REMOVE gone ADD c :n SET v = v + :n, w = if_not_exists(w, :big) - :n, "
                             "l = list_append(l, :l) DELETE ss :a",
            ConditionExpression="(v < :n OR v BETWEEN :n AND :big) AND NOT (v IN (:n, :big) OR v <= :n) AND v <> :n "
                                "AND begins_with(s, :s) AND contains(s, :s) AND attribute_type(ss, :t) AND v >= :n "
                                "AND size(l) > :n AND attribute_exists(m.a[0]) AND attribute_not_exists(gone)"), None
        yield "GetItem", one, None
    never = dict(ConditionExpression="(v > :n OR v = :n) AND v < :n", **with_values(n=1))
    yield "DeleteItem", {**one, **never}, "ConditionalCheckFailedException"
    yield "UpdateItem", dict(one, UpdateExpression="SET s = s + v"), "ValidationException"
    yield "GetItem", dict(one, TableName="absent"), "ResourceNotFoundException"
    puts = [{"PutRequest": {"Item": item(pk="q", sk={"N": text}, v=at, w="w")}} for at, text in enumerate(NUMBERS)]
    yield "BatchWriteItem", dict(RequestItems={table: [*puts, {"DeleteRequest": {"Key": none["Key"]}}]}, **units), None
    for more in ({}, {}, {"Select": "COUNT", **units}, {"ProjectionExpression": "v"},
                 {"Limit": 3, "ScanIndexForward": False, "ExclusiveStartKey": item(pk="q", sk=100)},
                 {"IndexName": "by-v", "Limit": 2, "ExclusiveStartKey": item(pk="q", sk=100, v=2)},
                 {"IndexName": "by-v", "Select": "ALL_ATTRIBUTES"}, {"IndexName": "by-v", "ProjectionExpression": "w"}):
        yield "Query", {**query, **more}, None
    yield "Scan", dict(TableName=table, FilterExpression="attribute_exists(m)", Segment=0, TotalSegments=1,
                       **paths), None
    for more in {}, paths, {"ConsistentRead": True}:
        yield "BatchGetItem", dict(RequestItems={table: {"Keys": [one["Key"], two["Key"]], **more}}), None
    put = {"Put": dict(TableName=table, Item={**two["Key"], **VALUES})}
    yield "TransactWriteItems", dict(TransactItems=[put, {"ConditionCheck": dict(
        one, **never, ReturnValuesOnConditionCheckFailure="ALL_OLD")}]), "TransactionCanceledException"
    yield "TransactWriteItems", dict(**units, **sizes, TransactItems=[
        put, {"Delete": none}, {"Update": dict(one, UpdateExpression="SET v = :n", **with_values(n=0))}]), None
    yield "TransactGetItems", dict(TransactItems=[{"Get": one}, {"Get": none}, {"Get": {**two, **paths}}],
                                   **units), None
    yield "DeleteItem", dict(one, ReturnValues="ALL_OLD"), None
    for key in one, two:
        yield "GetItem", key, None


class DaxTest(ClusterTest):
    regions, options, maxDiff = (USA, EUROPE), OPTIONS, None

    @classmethod
    def tearDownClass(cls):
        cls.doClassCleanups()  # or the clients would go on polling a port that is free again
        super().tearDownClass()

    def compare_operations(self, dax, direct, name):
        index = {"IndexName": "by-v", "KeySchema": keys("pk", "v"), "Projection": {"ProjectionType": "KEYS_ONLY"}}
        tables = f"twin-{name}-dax", f"twin-{name}"
        for table in tables:
            direct("CreateTable", **definition(table, "S", "N", "N", LocalSecondaryIndexes=[index]))
        for (operation, members, error), (_, twin, _) in zip(*map(script, tables)):
            with self.subTest(name, operation=operation, members=list(members)):
                expected = outcome(direct, operation, twin)
                self.assertEqual(expected[0] if isinstance(expected, tuple) else None, error)
                self.assertEqual(outcome(dax, operation, members), expected)


@needs_clients
class SignedDaxTest(DaxTest):
    """For a cluster with --auth, whose user has the key ADMIN."""

    def direct(self, operation, **members):
        request = AWSRequest("POST", self.cluster.endpoint(), {"X-Amz-Target": f"DynamoDB_20120810.{operation}",
                             "Content-Type": "application/x-amz-json-1.0"}, json.dumps(members))
        SigV4Auth(Credentials("ADMIN", "secret"), "dynamodb", USA).add_auth(request)
        status, headers, body = self.client(through_door=True).http("POST", "/", request.body, dict(request.headers))
        if status != 200:
            raise ApiError(status, json.loads(body), headers)
        return json.loads(body)
