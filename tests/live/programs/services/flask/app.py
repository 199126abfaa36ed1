# SPDX-License-Identifier: Apache-2.0
"""Notes on Flask. Its table is in one Region so far."""

import boto3
from botocore.config import Config
from flask import Flask, request

app = Flask(__name__)
dynamodb = boto3.client("dynamodb", config=Config(connect_timeout=0.5, read_timeout=1, retries={"max_attempts": 1}))


@app.get("/notes/<name>")
def read(name):
    return dynamodb.get_item(TableName="notes", Key={"id": {"S": name}}).get("Item", {})


@app.put("/notes/<name>")
def write(name):
    dynamodb.put_item(TableName="notes", Item={"id": {"S": name}, "text": {"S": request.json["text"]}})
    return "", 204
