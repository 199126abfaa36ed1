# SPDX-License-Identifier: Apache-2.0
"""A billing service. It signs each invoice, stores it, and queues it for mailing. It knows nothing of Tidemark."""

import hmac
import math
import os
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import boto3
from botocore.config import Config

secrets = boto3.client("secretsmanager", region_name="us-east-1")
SIGNING_KEY = secrets.get_secret_value(SecretId="billing/signing-key")["SecretString"].encode()
dynamodb = boto3.client("dynamodb", config=Config(connect_timeout=1, read_timeout=1, retries={"max_attempts": 0}))
sqs = boto3.client("sqs")
OUTBOX = sqs.get_queue_url(QueueName="outbox")["QueueUrl"]


class Invoices(BaseHTTPRequestHandler):
    failed_at = -math.inf

    def do_GET(self) -> None:
        """Fails the health check for a second after each error, because a sick Region fails only some calls."""
        try:
            dynamodb.get_item(TableName="invoices", Key={"id": {"S": "health"}})
        except Exception:
            Invoices.failed_at = time.monotonic()
        self.send_response(503 if time.monotonic() < self.failed_at + 1 else 200)
        self.end_headers()

    def do_PUT(self) -> None:
        invoice = self.path.removeprefix("/invoices/")
        signature = hmac.digest(SIGNING_KEY, invoice.encode(), "sha256")
        dynamodb.put_item(TableName="invoices", Item={"id": {"S": invoice}, "signature": {"B": signature}})
        sqs.send_message(QueueUrl=OUTBOX, MessageBody=invoice)
        self.send_response(201)
        self.end_headers()


ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Invoices).serve_forever()
