// SPDX-License-Identifier: Apache-2.0
// What the services in JavaScript share: the SDK at its default retries, a failover, and their switches.
// With the argument `--mended`, a service is the correct twin. With `--check`, it checks the data and runs no test.

import { createRequire } from "node:module";

const require = createRequire(new URL("../libraries/", import.meta.url));
const { DynamoDBClient } = require("@aws-sdk/client-dynamodb");
const { DynamoDBDocument } = require("@aws-sdk/lib-dynamodb");

export const mended = process.argv.includes("--mended");
export const checking = process.argv.includes("--check");

const endpoint = new URL(process.env.TIDEMARK_ENDPOINT).origin;
export const [primary, standby] = ["us-east-1", "eu-west-1"].map(
  (region) => DynamoDBDocument.from(new DynamoDBClient({ region, endpoint })));

let active = primary;

/** Does the work in the active Region. If that Region fails, the standby does the work from its start. */
export async function withFailover(work) {
  try {
    return await work(active);
  } catch (error) {
    if (active === standby || error.$fault === "client" || !error.$metadata) throw error;
    active = standby;
    return work(active);
  }
}

/** The items of all pages of a consistent query or scan. */
export async function readAll(db, method, input) {
  const items = [];
  let ExclusiveStartKey;
  do {
    const page = await db[method]({ ...input, ConsistentRead: true, ExclusiveStartKey });
    items.push(...page.Items);
    ExclusiveStartKey = page.LastEvaluatedKey;
  } while (ExclusiveStartKey);
  return items;
}
