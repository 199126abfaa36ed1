// SPDX-License-Identifier: Apache-2.0
// Stores a document's text, and then the entry that lists it. The bug: after a failover it goes on with the next write,
// and trusts that the earlier one will arrive. It does so only if the Region returns with its disk.

import assert from "node:assert/strict";
import { checking, mended, primary, readAll, standby, withFailover } from "./common.mjs";

async function publish(name, text) {
  const store = (db) => db.put({ TableName: "books", Item: { pk: name, sk: "text", text } });
  const list = (db) => db.put({ TableName: "books", Item: { pk: "catalog", sk: name } });
  if (mended) {
    await withFailover((db) => store(db).then(() => list(db)));
  } else {
    await withFailover(store);
    await withFailover(list);
  }
}

if (checking) {
  for (const db of [primary, standby]) {
    const items = await readAll(db, "scan", { TableName: "books" });
    assert.ok(items.some(({ pk }) => pk === "catalog"), "the catalog is empty");
    assert.ok(items.some(({ pk }) => pk === "terms"), "the catalog lists a document without a text");
  }
} else {
  await publish("terms", "Payment within 30 days.");
}
