# SPDX-License-Identifier: Apache-2.0
"""An account for each Region, and the policy that lets a table replicate between them."""

import json

from lib.cluster import EUROPE, JAPAN, REGIONS, USA

ACCOUNTS = {USA: "111122223333", EUROPE: "444455556666", JAPAN: "777788889999"}
PAIRS = [f"{region}={account}" for region, account in ACCOUNTS.items()]
OPTIONS = ("--account", ",".join(PAIRS))
READ, WRITE, SETTINGS = "ReadDataForReplication", "WriteDataForReplication", "ReplicateSettings"


def arn(region):
    return f"arn:aws:dynamodb:{region}:{ACCOUNTS[region]}:table/orders"


def policy(region, actions=(READ, WRITE, SETTINGS)):
    return json.dumps({"Version": "2012-10-17", "Statement": [
        {"Effect": "Allow", "Action": [f"dynamodb:{action}" for action in actions], "Resource": arn(region),
         "Principal": {"Service": ["replication.dynamodb.amazonaws.com"]},
         "Condition": {"StringEquals": {"aws:SourceAccount": list(ACCOUNTS.values()),
                                        "aws:SourceArn": [arn(each) for each in REGIONS]}}},
        {"Effect": "Allow", "Action": ["dynamodb:AssociateTableReplica"], "Resource": arn(region),
         "Principal": {"AWS": list(ACCOUNTS.values())}}]})
