// SPDX-License-Identifier: Apache-2.0
// A handler of payments, which Powertools for AWS Lambda makes idempotent.

import assert from "node:assert/strict";
import { test } from "node:test";
import { makeIdempotent } from "@aws-lambda-powertools/idempotency";
import { DynamoDBPersistenceLayer } from "@aws-lambda-powertools/idempotency/dynamodb";
import { client, createTable } from "./table.mjs";

await createTable("idempotency", ["id"]);
const context = { getRemainingTimeInMillis: () => 30_000 };
const charges = [];
const handler = makeIdempotent(async ({ order }) => ({ charge: charges.push(order) }), {
  persistenceStore: new DynamoDBPersistenceLayer({ tableName: "idempotency", awsSdkV3Client: client }),
});

test("a payment that is delivered twice is charged once", async () => {
  assert.deepEqual(await handler({ order: "order-1" }, context), { charge: 1 });
  assert.deepEqual(await handler({ order: "order-1" }, context), { charge: 1 });
  assert.deepEqual(charges, ["order-1"]);
});
