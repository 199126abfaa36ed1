# SPDX-License-Identifier: Apache-2.0
"""Three small services on boto3 with its default retries, for verdicts/sdk_services_test.py. js/services.mjs is their
twin.

Usage: services_program.py SERVICE ENDPOINT TABLE PRIMARY STANDBY. Each line of the input is a job: its name and a key.
Each job that succeeds prints a line of the service's ledger. Its times are Unix time in seconds."""

import json
import sys
import threading
import time

import boto3
from botocore.config import Config
from botocore.exceptions import BotoCoreError, ClientError

SERVICE, ENDPOINT, TABLE, PRIMARY, STANDBY = sys.argv[1:]
READ_TIMEOUT, PROBE_EVERY, STALE_AFTER, SWITCH_AFTER = 3, 0.25, 3, 7
clients = {name: boto3.client("dynamodb", name, endpoint_url=ENDPOINT, aws_access_key_id="test",
                              aws_secret_access_key="test", config=Config(read_timeout=READ_TIMEOUT))
           for name in (PRIMARY, STANDBY)}
region, healthy_at, failures = PRIMARY, 0.0, []


def call(operation, **members):
    began = time.time()
    try:
        return getattr(clients[region], operation)(**members)
    except BotoCoreError:  # the SDK has used up its tries
        failures.append({"operation": operation.title().replace("_", ""), "began": began})
        raise


def with_failover(job, *arguments):
    global region
    try:
        return job(*arguments)
    except BotoCoreError:
        region = STANDBY
        return job(*arguments)


def counted(name, key, values=None, **more):
    """An update that counts a job in an item, and appends the job's name to the item's history."""
    return dict(
        TableName=TABLE, Key={"pk": {"S": key}}, **more,
        UpdateExpression="ADD tally :one SET history = list_append(if_not_exists(history, :none), :job)",
        ExpressionAttributeValues={":one": {"N": "1"}, ":none": {"L": []}, ":job": {"L": [{"S": name}]},
                                   **(values or {})})


def order(name, article):
    answer = call("transact_write_items", ReturnConsumedCapacity="TOTAL", TransactItems=[
        {"Put": {"TableName": TABLE, "Item": {"pk": {"S": name}, "article": {"S": article}},
                 "ConditionExpression": "attribute_not_exists(pk)"}},
        {"Update": counted(name, article, {":stock": {"N": "100"}},
                           ConditionExpression="attribute_not_exists(tally) OR tally < :stock")}])
    return answer, {"keys": [name, article], "conditional": True, "capacity": answer["ConsumedCapacity"][0]}


def deposit(name, owner):
    while True:
        wallet = call("get_item", TableName=TABLE, Key={"pk": {"S": owner}}, ConsistentRead=True).get("Item")
        version, history = (int(wallet["version"]["N"]), wallet["history"]["L"]) if wallet else (0, [])
        try:
            answer = call("put_item", TableName=TABLE, ExpressionAttributeValues={":read": {"N": str(version)}},
                          ConditionExpression="attribute_not_exists(pk) OR version = :read",
                          Item={"pk": {"S": owner}, "version": {"N": str(version + 1)},
                                "history": {"L": [*history, {"S": name}]}})
            return answer, {"keys": [owner], "conditional": True, "version": version + 1}
        except ClientError as error:
            if error.response["Error"]["Code"] != "ConditionalCheckFailedException":
                raise


def watch():
    global region, healthy_at
    while True:
        try:
            call("describe_table", TableName=TABLE)
            healthy_at = time.time()
        except BotoCoreError:
            if time.time() - healthy_at > SWITCH_AFTER:
                region = STANDBY
        time.sleep(PROBE_EVERY)


def meter(name, customer):
    while time.time() - healthy_at > STALE_AFTER:
        time.sleep(0.05)
    return call("update_item", **counted(name, customer)), {"keys": [customer], "conditional": False}


def serve(job):
    for line in sys.stdin:
        name, key = line.split()
        began = time.time()
        answer, entry = job(name, key)
        print(json.dumps({"name": name, "region": region, "began": began, "ended": time.time(), "failures": failures,
                          "tries": answer["ResponseMetadata"]["RetryAttempts"] + 1, **entry}), flush=True)
        failures.clear()


if SERVICE == "meter":
    threading.Thread(target=watch, daemon=True).start()
serve({"orders": lambda *job: with_failover(order, *job), "wallet": lambda *job: with_failover(deposit, *job),
       "meter": meter}[SERVICE])
