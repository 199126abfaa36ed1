// SPDX-License-Identifier: Apache-2.0
// Vector indexes through the AWS SDK for JavaScript. dynamodb/vectors_test.py starts the cluster and runs this file.

import assert from "node:assert/strict";
import { test } from "node:test";
import { DynamoDB, waitUntilTableExists } from "@aws-sdk/client-dynamodb";

const [usa, europe] = process.env.TIDEMARK_REGIONS.split(",").map((region) => new DynamoDB({ region }));
const count = Number(process.env.TIDEMARK_VECTORS);
const DIMENSIONS = 16, TableName = "vectors";
const sum = (a, b, term) => a.reduce((total, x, i) => total + term(x, b[i]), 0);
const dot = (a, b) => sum(a, b, (x, y) => x * y);
const SCORES = {
  COSINE: (a, b) => 1 - dot(a, b) / Math.sqrt(dot(a, a) * dot(b, b)),
  EUCLIDEAN: (a, b) => Math.sqrt(sum(a, b, (x, y) => (x - y) ** 2)),
  DOT_PRODUCT: dot,
};

let seed = 1;
const draw = () => Array.from({ length: DIMENSIONS }, () => (seed = seed * 48271 % 2147483647) / 1e9 - 1);
const numbers = (vector) => vector.map((x) => ({ N: `${x}` }));
const items = Array.from({ length: count }, (_, id) => ({ id, shop: `shop${id % 2}`, price: id % 10, vector: draw() }));

const index = (IndexName, DistanceFunction, more) => ({
  IndexName, DistanceFunction, Dimensions: DIMENSIONS, VectorAttribute: { AttributeName: "embedding" },
  Projection: { ProjectionType: "KEYS_ONLY" }, ...more,
});

async function control(path) {
  const answer = await fetch(`${process.env.TIDEMARK_CONTROL}/v1/${path}`);
  assert.ok(answer.ok, await answer.text());
}

async function untilActive(client, name) {
  for (const end = Date.now() + 1000 * Number(process.env.TIDEMARK_DEADLINE); Date.now() < end;) {
    const { Table } = await client.describeTable({ TableName }).catch(() => ({}));
    const shown = Table?.VectorIndexes.find(({ IndexName }) => IndexName === name);
    if (Table?.TableStatus === "ACTIVE" && shown?.IndexStatus === "ACTIVE") return shown;
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
  assert.fail(`${name} did not become ACTIVE`);
}

async function expectSorted(client, IndexName, distance, candidates, more) {
  const query = draw();
  const { SearchResults } = await client.searchVectors({
    TableName, IndexName, SearchVector: numbers(query), TopK: 100, ...more,
  });
  const sign = distance === "DOT_PRODUCT" ? -1 : 1;
  const sorted = candidates
    .map(({ id, vector }) => ({ id, score: SCORES[distance](query.map(Math.fround), vector.map(Math.fround)) }))
    .sort((a, b) => sign * (a.score - b.score)).slice(0, 100);
  assert.deepEqual(SearchResults.map(({ Item, Score }) => [Number(Item.id.N), Score]),
    sorted.map(({ id, score }) => [id, Math.fround(score)]));
}

test("a search equals a plain sort, in the first Region and in a new replica", async () => {
  await usa.createTable({
    TableName, BillingMode: "PAY_PER_REQUEST", KeySchema: [{ AttributeName: "id", KeyType: "HASH" }],
    AttributeDefinitions: [{ AttributeName: "id", AttributeType: "N" }],
    VectorIndexes: Object.keys(SCORES).map((distance) => index(distance, distance)),
  });
  await waitUntilTableExists({ client: usa, maxWaitTime: 60, minDelay: 1 }, { TableName });
  for (let first = 0; first < count; first += 25) {
    const puts = items.slice(first, first + 25).map(({ id, shop, price, vector }) => ({ PutRequest: { Item: {
      id: { N: `${id}` }, shop: { S: shop }, price: { N: `${price}` }, embedding: { L: numbers(vector) },
    } } }));
    const { ConsumedCapacity } = await usa.batchWriteItem({
      RequestItems: { [TableName]: puts }, ReturnConsumedCapacity: "INDEXES",
    });
    assert.equal(ConsumedCapacity[0].VectorIndexes.COSINE.VectorWriteRequestBytes, 1024 * puts.length);
  }
  await usa.updateTable({ TableName, ReplicaUpdates: [{ Create: { RegionName: await europe.config.region() } }] });
  await untilActive(europe, "COSINE");
  await control("converged");
  for (const client of [usa, europe])
    for (const distance of Object.keys(SCORES)) await expectSorted(client, distance, distance, items);
});

test("an added index with a SearchSchema reaches the replica", async () => {
  const SearchSchema = [{ AttributeName: "shop", SearchSchemaElementType: "HASH" },
    { AttributeName: "price", SearchSchemaElementType: "INLINE_FILTER" }];
  await untilActive(usa, "COSINE");
  await usa.updateTable({
    TableName, VectorIndexUpdates: [{ Create: index("by-shop", "COSINE", { SearchSchema }) }],
    AttributeDefinitions: [{ AttributeName: "shop", AttributeType: "S" },
      { AttributeName: "price", AttributeType: "N" }],
  });
  const shown = await untilActive(europe, "by-shop");
  assert.deepEqual([shown.SearchSchema, shown.ItemCount], [SearchSchema, count]);
  await expectSorted(europe, "by-shop", "COSINE", items.filter(({ shop, price }) => shop === "shop1" && price < 5), {
    SearchConditionExpression: "shop = :shop AND price < :price",
    ExpressionAttributeValues: { ":shop": { S: "shop1" }, ":price": { N: "5" } },
  });
});
