// SPDX-License-Identifier: Apache-2.0
// Three small services on the AWS SDK for JavaScript v3 with its default retries, for verdicts/sdk_services_test.py.
// The arguments, the input and the output are those of ../services_program.py.

import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { DynamoDB } from "@aws-sdk/client-dynamodb";

const [service, endpoint, TableName, primary, standby] = process.argv.slice(2);
const READ_TIMEOUT = 3, PROBE_EVERY = 0.25, STALE_AFTER = 3, SWITCH_AFTER = 7;
const clients = Object.fromEntries([primary, standby].map((region) => [region, new DynamoDB({
  endpoint, region, credentials: { accessKeyId: "test", secretAccessKey: "test" },
  requestHandler: { requestTimeout: READ_TIMEOUT * 1000, throwOnRequestTimeout: true },
})]));
const now = () => Date.now() / 1000;
const unanswered = (error) => error.$metadata && !error.$metadata.httpStatusCode;
const failures = [];
let region = primary, healthyAt = 0;

async function call(operation, members) {
  const began = now();
  try {
    return await clients[region][operation](members);
  } catch (error) { // the SDK has used up its tries
    if (unanswered(error)) failures.push({ operation: operation[0].toUpperCase() + operation.slice(1), began });
    throw error;
  }
}

const withFailover = (job) => (name, key) => job(name, key).catch((error) => {
  if (!unanswered(error)) throw error;
  region = standby;
  return job(name, key);
});

// An update that counts a job in an item, and appends the job's name to the item's history.
const counted = (name, key, values) => ({
  TableName, Key: { pk: { S: key } },
  UpdateExpression: "ADD tally :one SET history = list_append(if_not_exists(history, :none), :job)",
  ExpressionAttributeValues: { ":one": { N: "1" }, ":none": { L: [] }, ":job": { L: [{ S: name }] }, ...values },
});

async function order(name, article) {
  const answer = await call("transactWriteItems", { ReturnConsumedCapacity: "TOTAL", TransactItems: [
    { Put: { TableName, Item: { pk: { S: name }, article: { S: article } },
             ConditionExpression: "attribute_not_exists(pk)" } },
    { Update: { ...counted(name, article, { ":stock": { N: "100" } }),
                ConditionExpression: "attribute_not_exists(tally) OR tally < :stock" } },
  ] });
  return [answer, { keys: [name, article], conditional: true, capacity: answer.ConsumedCapacity[0] }];
}

async function deposit(name, owner) {
  for (;;) {
    const { Item: wallet } = await call("getItem", { TableName, Key: { pk: { S: owner } }, ConsistentRead: true });
    const version = Number(wallet?.version.N ?? 0), history = wallet?.history.L ?? [];
    try {
      const answer = await call("putItem", {
        TableName, ConditionExpression: "attribute_not_exists(pk) OR version = :read",
        ExpressionAttributeValues: { ":read": { N: `${version}` } },
        Item: { pk: { S: owner }, version: { N: `${version + 1}` }, history: { L: [...history, { S: name }] } },
      });
      return [answer, { keys: [owner], conditional: true, version: version + 1 }];
    } catch (error) {
      if (error.name !== "ConditionalCheckFailedException") throw error;
    }
  }
}

async function watch() {
  for (;; await sleep(PROBE_EVERY * 1000)) {
    try {
      await call("describeTable", { TableName });
      healthyAt = now();
    } catch {
      if (now() - healthyAt > SWITCH_AFTER) region = standby;
    }
  }
}

async function meter(name, customer) {
  while (now() - healthyAt > STALE_AFTER) await sleep(50);
  return [await call("updateItem", counted(name, customer)), { keys: [customer], conditional: false }];
}

if (service === "meter") watch();
const job = { orders: withFailover(order), wallet: withFailover(deposit), meter }[service];
for await (const line of createInterface({ input: process.stdin })) {
  const [name, key] = line.split(" "), began = now();
  const [answer, entry] = await job(name, key);
  console.log(JSON.stringify({ name, region, began, ended: now(), failures: failures.splice(0),
                               tries: answer.$metadata.attempts, ...entry }));
}
process.exit();
