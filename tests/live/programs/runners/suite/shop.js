// SPDX-License-Identifier: Apache-2.0
// A shop, as the subject of the test files beside it. BUGS lists the functions that have their bug.
'use strict';

const { randomUUID } = require('node:crypto');
const { setTimeout: sleep } = require('node:timers/promises');
const { DynamoDB } = require('@aws-sdk/client-dynamodb');

const BUGS = (process.env.BUGS ?? '').split(',');
const endpoint = process.env.SHOP_PORT ? `http://127.0.0.1:${process.env.SHOP_PORT}` : process.env.TIDEMARK_ENDPOINT;
const settings = { region: 'us-east-1', endpoint: new URL(endpoint).origin };
const db = new DynamoDB(settings);
const once = new DynamoDB({ ...settings, maxAttempts: 1 });
const keyOf = (pk, sk) => ({ pk: { S: pk }, sk: { S: sk } });

class Shop {
  /** Gives each test of the file a shop on a table of its own. */
  static forEachTest(name = () => `shop-${randomUUID()}`) {
    const shop = new Shop();
    beforeEach(() => db.createTable({
      TableName: shop.table = name(), BillingMode: 'PAY_PER_REQUEST',
      KeySchema: [{ AttributeName: 'pk', KeyType: 'HASH' }, { AttributeName: 'sk', KeyType: 'RANGE' }],
      AttributeDefinitions: ['pk', 'sk'].map((AttributeName) => ({ AttributeName, AttributeType: 'S' })),
    }));
    afterEach(() => db.deleteTable({ TableName: shop.table }));
    return shop;
  }

  #add(bug, customer, points) {
    const Update = {
      TableName: this.table, Key: keyOf(customer, 'points'), UpdateExpression: 'ADD points :n',
      ExpressionAttributeValues: { ':n': { N: `${points}` } },
    };
    return BUGS.includes(bug) ? db.updateItem(Update) : db.transactWriteItems({ TransactItems: [{ Update }] });
  }

  credit(customer, points) { return this.#add('credit', customer, points); }

  refund(customer, points) { return this.#add('refund', customer, -points); }

  async get(pk, sk, ConsistentRead = true) {
    return (await db.getItem({ TableName: this.table, Key: keyOf(pk, sk), ConsistentRead })).Item;
  }

  async points(customer) { return Number((await this.get(customer, 'points')).points.N); }

  order(customer, id) { return db.putItem({ TableName: this.table, Item: keyOf(customer, id) }); }

  /** It has a loop of its own in place of the SDK's, and each try has the time. */
  async visit(customer, page) {
    for (let tries = 1; ; tries++) {
      const Item = { ...keyOf(customer, page), at: { N: `${performance.now()}` } };
      try {
        return await once.putItem({ TableName: this.table, Item });
      } catch (error) {
        if (tries === 2) throw error;
      }
    }
  }

  async #write(skus, resends) {
    let RequestItems = { [this.table]: skus.map((sku) => ({ PutRequest: { Item: keyOf('stock', sku) } })) };
    for (let tries = resends ? 3 : 1; tries > 0 && RequestItems[this.table]; tries--) {
      RequestItems = (await db.batchWriteItem({ RequestItems })).UnprocessedItems;
    }
  }

  importStock(skus) { return this.#write(skus, !BUGS.includes('importStock')); }

  restock(skus) { return this.#write(skus, true); }

  async #query(pk, readsOn) {
    const found = [];
    let ExclusiveStartKey;
    do {
      const page = await db.query({
        TableName: this.table, KeyConditionExpression: 'pk = :pk', ExpressionAttributeValues: { ':pk': { S: pk } },
        ConsistentRead: true, ExclusiveStartKey,
      });
      found.push(...page.Items.map((item) => item.sk.S));
      ExclusiveStartKey = page.LastEvaluatedKey;
    } while (ExclusiveStartKey && readsOn);
    return found;
  }

  list(pk) { return this.#query(pk, true); }

  recentOrders(customer) { return this.#query(customer, !BUGS.includes('recentOrders')); }

  async awaitOrder(customer, id) {
    while (!await this.get(customer, id, false)) await sleep(200);
  }
}

module.exports = { Shop };
