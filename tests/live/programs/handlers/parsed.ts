// SPDX-License-Identifier: Apache-2.0
// A Lambda handler that checks its event with Powertools' parser. parsed.py is its twin.
import { APIGatewayProxyEventSchema } from '@aws-lambda-powertools/parser/schemas/api-gateway';
import { APIGatewayProxyEventV2Schema } from '@aws-lambda-powertools/parser/schemas/api-gatewayv2';

export async function handler(event: { version: string }): Promise<{ statusCode: number; body: string }> {
  const parsed = (event.version === '2.0' ? APIGatewayProxyEventV2Schema : APIGatewayProxyEventSchema).parse(event);
  return { statusCode: 200, body: `${parsed.requestContext.domainPrefix} ${parsed.body ?? ''}` };
}
