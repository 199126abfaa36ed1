# SPDX-License-Identifier: Apache-2.0
"""Drills of programs/mistaken_app.py, as a service or as a worker."""

import json
import shlex
import shutil
import sys
from pathlib import Path

from lib.cluster import EUROPE, PROGRAMS, USA
from lib.drill import Drill

APP = [sys.executable, "-S", "mistaken_app.py"]
TABLES = {"Resources": {name: {"Type": "AWS::DynamoDB::GlobalTable", "Properties": {
    "TableName": name, "BillingMode": "PAY_PER_REQUEST", "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}],
    "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}],
    "StreamSpecification": {"StreamViewType": "NEW_AND_OLD_IMAGES"},
    "Replicas": [{"Region": USA}, {"Region": EUROPE}]}} for name in ("orders", "carts", "prices")}}
TABLES["Resources"]["prices"]["Properties"]["Replicas"].pop()
TIMES = "--before", "1500ms", "--for", "9s", "--after", "2s", "--rto", "4s"


def times_for(words):
    """Leaves the RTO out for a drill that has its own, or has no operations."""
    return TIMES[:-2] if {"--rto", "no-operations"} & set(words) else TIMES


def service(*mistakes, routing="threshold=2,ttl=200ms", health="/health", paths=("/orders", "/carts")):
    return ["--service", shlex.join([*APP, *mistakes]), "--health", health, "--rate", "20", "--routing",
            f"quick,interval=800ms,checkers=1,{routing}",
            *(word for path in paths for word in ("--request", f"POST {path}"))]


def worker(*mistakes):
    return ["--", *APP, *mistakes]


def start(folder, outages, *words, **variables):
    """Starts a drill of the application. It is copied into the folder, so that the runs name no path of this tree."""
    folder.mkdir(exist_ok=True)
    shutil.copy(Path(PROGRAMS, APP[-1]), folder)
    (folder / "tables.json").write_text(json.dumps(TABLES))
    (folder / "homes.json").write_text(json.dumps({"homes": {name: {"rules": [USA], "settle": "0s"}
                                                             for name in ("orders", "carts")}}))
    return Drill(folder, "--tables", "tables.json", "--outages", outages, "--quiet", *words, jobs=8, env=variables)
