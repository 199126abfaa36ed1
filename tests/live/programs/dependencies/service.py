# SPDX-License-Identifier: Apache-2.0
"""An order service that knows nothing of Tidemark. Each order uses the resources of template.yaml that USES names, or
else all of them.

PINNED names one that it takes from the primary Region. With FALLBACK, it takes its own if that call fails. It also uses
the resources when it starts: with AT_START only then, and with NOT_AT_START never then."""

import functools
import json
import os
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import boto3
from botocore.config import Config

PRIMARY, HERE = "us-east-1", os.environ["AWS_REGION"]
PINNED = os.environ.get("PINNED")


@functools.cache
def client(service, region):
    timeout = 2 if service == "dynamodb" else 60
    return boto3.client(service, region, config=Config(connect_timeout=timeout, read_timeout=timeout,
                                                       retries={"max_attempts": 0}))


@functools.cache
def queue_url(region):
    return client("sqs", region).get_queue_url(QueueName="charges")["QueueUrl"]


@functools.cache
def pool_id(region):
    return client("ssm", region).get_parameter(Name="/orders/pool")["Parameter"]["Value"]


def secret(region):
    value = client("secretsmanager", region).get_secret_value(SecretId="prod/db")["SecretString"]
    assert json.loads(value)["db"]["password"].endswith("battery")
    if "PRINTS" in os.environ:
        print(value, json.loads(value)["db"]["password"], flush=True)


def parameter(region):
    assert client("ssm", region).get_parameter(Name="/orders/limit")["Parameter"]["Value"] == "100"


def bucket(region):
    client("s3", region).put_object(Bucket=f"receipts-{region}", Key="last", Body=b"paid")


def queue(region):
    assert queue_url(region).startswith(f"https://sqs.{region}.amazonaws.com/")
    client("sqs", region).send_message(QueueUrl=queue_url(region), MessageBody="charge")


def topic(region):
    client("sns", region).publish(TopicArn=f"arn:aws:sns:{region}:000000000000:placed", Message="placed")


def bus(region):
    event = {"EventBusName": "shop", "Source": "orders", "DetailType": "placed", "Detail": "{}"}
    assert client("events", region).put_events(Entries=[event])["FailedEntryCount"] == 0


def key(region):
    assert client("kms", region).encrypt(KeyId="alias/cards", Plaintext=b"4111")["CiphertextBlob"]


def pool(region):
    url = f"https://cognito-idp.{region}.amazonaws.com/{pool_id(region)}/.well-known/jwks.json"
    with urllib.request.urlopen(url) as response:
        assert json.load(response)["keys"]


USES = os.environ.get("USES", "secret parameter bucket queue topic bus key pool").split()


def use_all():
    for name in USES:
        try:
            globals()[name](PRIMARY if name == PINNED else HERE)
        except Exception:
            if "FALLBACK" not in os.environ:
                raise
            globals()[name](HERE)


class Orders(BaseHTTPRequestHandler):
    def serve(self, work):
        try:
            work()
            self.send_response(200)
        except Exception as error:
            print(repr(error), flush=True)
            self.send_response(500)
        self.end_headers()

    def order(self):
        if "AT_START" not in os.environ:
            use_all()
        client("dynamodb", HERE).put_item(TableName="orders", Item={"id": {"S": self.path.rpartition("/")[2]}})

    def do_GET(self):
        self.serve(lambda: [client("dynamodb", HERE).get_item(TableName="orders", Key={"id": {"S": "any"}})
                            for _ in range(5)])  # one read would often pass in the outage `errors`

    def do_POST(self):
        self.serve(self.order)


client("dynamodb", HERE)
if "NOT_AT_START" not in os.environ:
    use_all()
ThreadingHTTPServer.request_queue_size = 128
ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Orders).serve_forever()
