// SPDX-License-Identifier: Apache-2.0
// Turns a cart into an order, and begins anew after a failover. The bug: the order's key is drawn. The standby does not
// see the first order and makes a second one, and the first arrives when its Region returns.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { checking, mended, primary, readAll, standby, withFailover } from "./common.mjs";

const checkOut = (cart) => withFailover(async (db) => {
  let [order] = await readAll(db, "query", {
    TableName: "books", KeyConditionExpression: "pk = :cart AND begins_with(sk, :order)",
    ExpressionAttributeValues: { ":cart": cart, ":order": "order#" },
  });
  if (!order) {
    order = { pk: cart, sk: `order#${mended ? cart : randomUUID()}` };
    await db.put({ TableName: "books", Item: order });
  }
  await db.put({ TableName: "books", Item: { pk: cart, sk: "closed", order: order.sk } });
  return order.sk;
});

if (checking) {
  for (const db of [primary, standby]) {
    const orders = (await readAll(db, "scan", { TableName: "books" })).filter(({ sk }) => sk.startsWith("order#"));
    assert.equal(orders.length, 1, `the cart has ${orders.length} orders`);
  }
} else {
  assert.match(await checkOut("cart-7"), /^order#/);
}
