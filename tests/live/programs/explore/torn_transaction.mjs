// SPDX-License-Identifier: Apache-2.0
// Posts a debit and its credit in one transaction, and begins anew after a failover. The bug: it takes the debit for
// proof of the whole transaction, but the standby may have the debit alone.

import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { mended, withFailover } from "./common.mjs";

async function post(db, entries, tries = 3) {
  try {
    await db.transactWrite({ TransactItems: entries.map((Item) => ({ Put: { TableName: "books", Item } })) });
  } catch (error) {
    if (error.name !== "TransactionCanceledException" || tries === 1) throw error;
    await pause(10);
    await post(db, entries, tries - 1);
  }
}

/** Returns the amount that the payee has got. */
const transfer = (id, from, to, cents) => withFailover(async (db) => {
  const amount = async (account) =>
    (await db.get({ TableName: "books", Key: { pk: account, sk: id }, ConsistentRead: true })).Item?.cents;
  const posted = await amount(from) !== undefined && (!mended || await amount(to) !== undefined);
  if (!posted) await post(db, [{ pk: from, sk: id, cents: -cents }, { pk: to, sk: id, cents }]);
  return amount(to);
});

assert.equal(await transfer("transfer-1", "ada", "bob", 500), 500,
  "the money has left one account and has not reached the other");
