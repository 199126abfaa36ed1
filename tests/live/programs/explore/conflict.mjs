// SPDX-License-Identifier: Apache-2.0
// Books a seat and its ticket in one transaction. The bug: it takes every cancellation for a seat that is taken.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { setTimeout as pause } from "node:timers/promises";
import { mended, primary as db } from "./common.mjs";

async function book(flight, seat, passenger, tries = 3) {
  try {
    await db.transactWrite({ TransactItems: [
      { Put: { TableName: "shop", Item: { pk: flight, sk: seat }, ConditionExpression: "attribute_not_exists(pk)" } },
      { Put: { TableName: "shop", Item: { pk: passenger, sk: flight, seat } } },
    ] });
    return "booked";
  } catch (error) {
    if (error.name !== "TransactionCanceledException") throw error;
    if (!mended || error.CancellationReasons[0].Code === "ConditionalCheckFailed") return "taken";
    if (tries === 1) throw error;
    await pause(10);
    return book(flight, seat, passenger, tries - 1);
  }
}

const flight = randomUUID();
assert.equal(await book(flight, "12A", "ada"), "booked", "a free seat is told as taken");
assert.equal(await book(flight, "12A", "bob"), "taken", "a seat was sold twice");
