// SPDX-License-Identifier: Apache-2.0
// Writes an order for each key on standard input, and prints the outcome. Outside a sandbox it would call AWS.
//
// Argument: REGION
import { createInterface } from 'node:readline';
import DynamoDB from 'aws-sdk/clients/dynamodb.js';

const client = new DynamoDB({ region: process.argv[2], maxRetries: 0 });
for await (const key of createInterface({ input: process.stdin })) {
  try {
    await client.putItem({ TableName: 'orders', Item: { pk: { S: key } } }).promise();
    console.log('written');
  } catch (error) {
    console.log(`failed: ${error.code} from ${error.originalError?.message}`);
  }
}
