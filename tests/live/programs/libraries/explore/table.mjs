// SPDX-License-Identifier: Apache-2.0
// The programs of this folder are ordinary tests of small applications, which know nothing of faults.
// faults/explore_services_test.py searches them. This file gives them their client and their tables.

import { DynamoDB, waitUntilTableExists } from "@aws-sdk/client-dynamodb";

export const client = new DynamoDB({ region: "us-east-1", endpoint: new URL(process.env.TIDEMARK_ENDPOINT).origin });

export async function createTable(TableName, keys, indexes = {}) {
  const schema = (names) => names.map((AttributeName, i) => ({ AttributeName, KeyType: i ? "RANGE" : "HASH" }));
  const global = Object.entries(indexes).map(
    ([IndexName, names]) => ({ IndexName, KeySchema: schema(names), Projection: { ProjectionType: "ALL" } }));
  await client.createTable({
    TableName, BillingMode: "PAY_PER_REQUEST", KeySchema: schema(keys),
    AttributeDefinitions: [keys, ...Object.values(indexes)].flat().map(
      (AttributeName) => ({ AttributeName, AttributeType: "S" })),
    GlobalSecondaryIndexes: global.length > 0 ? global : undefined,
  });
  await waitUntilTableExists({ client, maxWaitTime: 60, minDelay: 0.01, maxDelay: 0.1 }, { TableName });
}
