// SPDX-License-Identifier: Apache-2.0
// Closes an account only if it has no open invoice. The bug: it reads one page, and takes an empty page for no match.

import assert from "node:assert/strict";
import { mended, primary as db, readAll } from "./common.mjs";

async function mayClose(account) {
  const query = {
    TableName: "shop", KeyConditionExpression: "pk = :account", FilterExpression: "paid = :no",
    ExpressionAttributeValues: { ":account": account, ":no": false }, ConsistentRead: true,
  };
  const open = mended ? await readAll(db, "query", query) : (await db.query(query)).Items;
  return open.length === 0;
}

await db.put({ TableName: "shop", Item: { pk: "acme", sk: "invoice#1", paid: true } });
await db.put({ TableName: "shop", Item: { pk: "acme", sk: "invoice#2", paid: false } });
assert.equal(await mayClose("acme"), false, "an account with an open invoice may be closed");
