// SPDX-License-Identifier: Apache-2.0
// Puts one item into each table with the AWS SDK for JavaScript v3, and prints what the caller gets as a line of JSON.

import { DynamoDBClient, PutItemCommand } from "@aws-sdk/client-dynamodb";

const [endpoint, region, ...tables] = process.argv.slice(2);
const client = new DynamoDBClient({ endpoint, region, credentials: { accessKeyId: "test", secretAccessKey: "test" } });
client.middlewareStack.add((next) => async (request) => {
  const answer = await next(request);
  answer.output.$response = answer.response; // as an error has it
  return answer;
}, { step: "build" });
for (const TableName of tables) {
  const { name, message, $metadata, $response } =
    await client.send(new PutItemCommand({ TableName, Item: { pk: { S: "a" } } })).catch((error) => error);
  console.log(JSON.stringify({ name, message, attempts: $metadata.attempts, headers: $response.headers }));
}
client.destroy();
