// SPDX-License-Identifier: Apache-2.0
import { DynamoDB } from '@aws-sdk/client-dynamodb';

const TableName = process.env.TABLE;
const requestHandler = { requestTimeout: 1000, throwOnRequestTimeout: true };
const dynamodb = new DynamoDB({ maxAttempts: 1, requestHandler });

export async function placeOrder(event: { pathParameters: { id: string } }): Promise<object> {
  await dynamodb.putItem({ TableName, Item: { id: { S: event.pathParameters.id } } });
  return { statusCode: 201 };
}

export async function health(): Promise<object> {
  await dynamodb.getItem({ TableName, Key: { id: { S: 'health' } } });
  return { statusCode: 200 };
}
