// SPDX-License-Identifier: Apache-2.0
// Writes an order for each key on standard input, and prints the outcome.
//
// Arguments: ENDPOINT REGION [--fail-fast]. Under --sandbox, ENDPOINT can be "aws", which sets none.
import { createInterface } from 'node:readline';
import { DynamoDBClient, PutItemCommand } from '@aws-sdk/client-dynamodb';

const [endpoint, region, ...flags] = process.argv.slice(2);
/** @type {import('@aws-sdk/client-dynamodb').DynamoDBClientConfig} */
const failFast = { maxAttempts: 1, requestHandler: { connectionTimeout: 200 } };
const deadline = () => ({ abortSignal: AbortSignal.timeout(500) }); // the second argument of each send()
const fast = flags.includes('--fail-fast');
const client = new DynamoDBClient({ region, ...(endpoint !== 'aws' && { endpoint }), ...(fast && failFast) });
for await (const key of createInterface({ input: process.stdin })) {
  try {
    await client.send(new PutItemCommand({ TableName: 'orders', Item: { pk: { S: key } } }), fast ? deadline() : {});
    console.log('written');
  } catch (error) {
    const { name, code, message } = /** @type {NodeJS.ErrnoException} */ (error);
    console.log('failed:', JSON.stringify({ name, code, message }));
  }
}
