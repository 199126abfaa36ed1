// SPDX-License-Identifier: Apache-2.0
// An order service that knows nothing of Tidemark. Each order uses each resource of ../dependencies/template.yaml.
import assert from "node:assert/strict";
import { createServer } from "node:http";
import { DynamoDB } from "@aws-sdk/client-dynamodb";
import { EventBridge } from "@aws-sdk/client-eventbridge";
import { KMS } from "@aws-sdk/client-kms";
import { S3 } from "@aws-sdk/client-s3";
import { SecretsManager } from "@aws-sdk/client-secrets-manager";
import { SNS } from "@aws-sdk/client-sns";
import { SQS } from "@aws-sdk/client-sqs";
import { SSM } from "@aws-sdk/client-ssm";

const region = process.env.AWS_REGION;
const requestHandler = { connectionTimeout: 2000, requestTimeout: 2000, throwOnRequestTimeout: true };
const dynamodb = new DynamoDB({ maxAttempts: 1, requestHandler });
const [events, kms, s3, secrets, sns, sqs, ssm] = [EventBridge, KMS, S3, SecretsManager, SNS, SQS, SSM]
  .map((Client) => new Client({ maxAttempts: 1 }));
const { QueueUrl } = await sqs.getQueueUrl({ QueueName: "charges" });
const pool = (await ssm.getParameter({ Name: "/orders/pool" })).Parameter.Value;

async function order(id) {
  assert.match((await secrets.getSecretValue({ SecretId: "prod/db" })).SecretString, /battery/);
  assert.equal((await ssm.getParameter({ Name: "/orders/limit" })).Parameter.Value, "100");
  await s3.putObject({ Bucket: `receipts-${region}`, Key: id, Body: "paid" });
  assert.equal((await s3.headObject({ Bucket: `receipts-${region}`, Key: id })).ContentLength, 4);
  await sqs.sendMessage({ QueueUrl, MessageBody: id });
  await sns.publish({ TopicArn: `arn:aws:sns:${region}:000000000000:placed`, Message: id });
  const event = { EventBusName: "shop", Source: "orders", DetailType: "placed", Detail: "{}" };
  assert.equal((await events.putEvents({ Entries: [event] })).FailedEntryCount, 0);
  assert.ok((await kms.encrypt({ KeyId: "alias/cards", Plaintext: Buffer.from(id) })).CiphertextBlob);
  const keys = await fetch(`https://cognito-idp.${region}.amazonaws.com/${pool}/.well-known/jwks.json`);
  assert.ok((await keys.json()).keys.length);
  await dynamodb.putItem({ TableName: "orders", Item: { id: { S: id } } });
}

// One read would often pass in the outage `errors`.
async function checkHealth() {
  for (let i = 0; i < 5; i++) await dynamodb.getItem({ TableName: "orders", Key: { id: { S: "any" } } });
}

createServer(async (request, response) => {
  try {
    await (request.method === "POST" ? order(request.url.split("/").at(-1)) : checkHealth());
  } catch (error) {
    console.log(error);
    response.statusCode = 500;
  }
  response.end();
}).listen(Number(process.env.PORT), "127.0.0.1");
