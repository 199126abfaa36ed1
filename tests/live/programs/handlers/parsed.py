# SPDX-License-Identifier: Apache-2.0
"""A Lambda handler that checks its event with Powertools' parser. parsed.ts is its twin."""

from aws_lambda_powertools.utilities.parser import parse
from aws_lambda_powertools.utilities.parser.models import APIGatewayProxyEventModel, APIGatewayProxyEventV2Model


def handler(event, context):
    parsed = parse(event, APIGatewayProxyEventV2Model if event["version"] == "2.0" else APIGatewayProxyEventModel)
    return {"statusCode": 200, "body": f"{parsed.requestContext.domainPrefix} {parsed.body or ''}"}
