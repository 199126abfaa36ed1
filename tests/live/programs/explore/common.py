# SPDX-License-Identifier: Apache-2.0
"""What the services in Python share: boto3 at its default retries, and the switch for the mend.

Each service of this folder is named after the one kind of fault that shows its bug, and runs its own test.
With the argument `--mended`, it is the correct twin. faults/explore_services_test.py searches both."""

import os
import sys

import boto3

MENDED = "--mended" in sys.argv

# An old boto3 ignores the variable, and would call AWS.
dynamodb = boto3.resource("dynamodb", region_name="us-east-1", endpoint_url=os.environ["TIDEMARK_ENDPOINT"])
shop = dynamodb.Table("shop")
