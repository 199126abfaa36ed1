// SPDX-License-Identifier: Apache-2.0
// A Lambda handler with Powertools' parser and tracer. It writes an order to us-east-1, and after TRIES failures there
// to eu-west-1. orders.py is its twin.
import { setTimeout as sleep } from 'node:timers/promises';
import { parser } from '@aws-lambda-powertools/parser';
import { ApiGatewayV2Envelope } from '@aws-lambda-powertools/parser/envelopes/api-gatewayv2';
import { JSONStringified } from '@aws-lambda-powertools/parser/helpers';
import { Tracer } from '@aws-lambda-powertools/tracer';
import { DynamoDB } from '@aws-sdk/client-dynamodb';
import { z } from 'zod';

const Order = z.object({ id: z.string() });
const tracer = new Tracer({ serviceName: 'orders' });
const [first, second] = ['us-east-1', 'eu-west-1']
  .map((region) => tracer.captureAWSv3Client(new DynamoDB({ region, maxAttempts: 1 })));

class Orders {
  @tracer.captureLambdaHandler()
  @parser({ schema: JSONStringified(Order), envelope: ApiGatewayV2Envelope })
  async handler(order: z.infer<typeof Order>, _context: unknown): Promise<{ statusCode: number }> {
    const put = { TableName: 'orders', Item: { id: { S: order.id } } };
    for (let tries = 0; tries < Number(process.env.TRIES); tries++) {
      try {
        await first.putItem(put);
        return { statusCode: 201 };
      } catch {
        await sleep(100);
      }
    }
    await second.putItem(put);
    return { statusCode: 201 };
  }
}

const orders = new Orders();
export const create = orders.handler.bind(orders);
