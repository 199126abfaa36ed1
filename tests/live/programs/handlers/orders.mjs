// SPDX-License-Identifier: Apache-2.0
// A Lambda handler that writes an order to us-east-1, and after TRIES failures there to eu-west-1.
import { setTimeout as sleep } from 'node:timers/promises';
import { DynamoDB } from '@aws-sdk/client-dynamodb';

const [first, second] = ['us-east-1', 'eu-west-1'].map((region) => new DynamoDB({ region, maxAttempts: 1 }));

export async function create(event) {
  const order = { TableName: 'orders', Item: { id: { S: event.pathParameters.id } } };
  for (let tries = 0; tries < Number(process.env.TRIES); tries++) {
    try {
      await first.putItem(order);
      return { statusCode: 201 };
    } catch {
      await sleep(100);
    }
  }
  await second.putItem(order);
  return { statusCode: 201 };
}
