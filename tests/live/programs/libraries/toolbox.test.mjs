// SPDX-License-Identifier: Apache-2.0
// DynamoDB-Toolbox: two entities in one table, with commands built from their schemas: conditions and update
// extensions, queries of a global and a local index, batches, transactions and expiry.

import assert from "node:assert/strict";
import { test } from "node:test";
import { CreateTableCommand, UpdateTimeToLiveCommand } from "@aws-sdk/client-dynamodb";
import { DynamoDBDocumentClient } from "@aws-sdk/lib-dynamodb";
import {
  $add, $append, $remove, BatchDeleteRequest, BatchGetCommand, BatchGetRequest, BatchPutRequest, BatchWriteCommand,
  ConditionCheck, DeleteItemCommand, DeletePartitionCommand, Entity, executeBatchGet, executeBatchWrite,
  executeTransactGet, executeTransactWrite, GetItemCommand, GetTransaction, isConditionCheckFailed,
  isTransactionCancelled, item, list, number, PutItemCommand, PutTransaction, QueryCommand, ScanCommand, string, Table,
  UpdateItemCommand, UpdateTransaction,
} from "dynamodb-toolbox";
import { active, away, clients, eventually, future, home, past, replicate } from "./regions.mjs";

const name = "toolbox";
const seconds = (date) => Math.floor(date.getTime() / 1000);

function dexIn(region) {
  const table = new Table({
    documentClient: DynamoDBDocumentClient.from(clients[region]), name,
    partitionKey: { name: "PK", type: "string" }, sortKey: { name: "SK", type: "string" },
    indexes: {
      byType: {
        type: "global", partitionKey: { name: "type", type: "string" }, sortKey: { name: "level", type: "number" },
      },
      byLevel: { type: "local", sortKey: { name: "level", type: "number" } },
    },
  });
  const Trainer = new Entity({
    name: "TRAINER", table,
    schema: item({ trainer: string().key(), badges: number().default(0), ttl: number().optional() }),
    computeKey: ({ trainer }) => ({ PK: `TRAINER#${trainer}`, SK: "PROFILE" }),
  });
  const Pokemon = new Entity({
    name: "POKEMON", table,
    schema: item({
      trainer: string().key(), id: string().key(), type: string().enum("fire", "water"), level: number(),
      moves: list(string()).default([]), nickname: string().optional(),
    }),
    computeKey: ({ trainer, id }) => ({ PK: `TRAINER#${trainer}`, SK: `POKEMON#${id}` }),
  });
  return { table, Trainer, Pokemon };
}

const dexes = { [home]: dexIn(home), [away]: dexIn(away) };
const { table, Trainer, Pokemon } = dexes[home];
const ids = (items) => items.map(({ id }) => id);
const charmander = { trainer: "ash", id: "charmander" };

test("toolbox gets the table that its definition describes", async () => {
  const key = (...names) => names.map((AttributeName, n) => ({ AttributeName, KeyType: n ? "RANGE" : "HASH" }));
  const Projection = { ProjectionType: "ALL" };
  await clients[home].send(new CreateTableCommand({
    TableName: name, BillingMode: "PAY_PER_REQUEST", KeySchema: key("PK", "SK"),
    AttributeDefinitions: Object.entries({ PK: "S", SK: "S", type: "S", level: "N" }).map(
      ([AttributeName, AttributeType]) => ({ AttributeName, AttributeType })),
    GlobalSecondaryIndexes: [{ IndexName: "byType", KeySchema: key("type", "level"), Projection }],
    LocalSecondaryIndexes: [{ IndexName: "byLevel", KeySchema: key("PK", "level"), Projection }],
  }));
  await active(home, name);
  await replicate(name);
});

test("toolbox puts, updates and deletes under conditions", async () => {
  await Trainer.build(PutItemCommand).item({ trainer: "ash" }).send();
  const isNew = { condition: { attr: "id", exists: false }, returnValuesOnConditionFalse: "ALL_OLD" };
  const put = () => Pokemon.build(PutItemCommand).item({ ...charmander, type: "fire", level: 5 }).options(isNew).send();
  await put();
  await assert.rejects(put(), (error) => isConditionCheckFailed(error, Pokemon) && error.Item.level.N === "5");
  const { Attributes } = await Pokemon.build(UpdateItemCommand)
    .item({ ...charmander, level: $add(2), moves: $append(["ember"]), nickname: "Char" })
    .options({ returnValues: "ALL_NEW", condition: { attr: "level", lt: 10 } }).send();
  assert.deepEqual([Attributes.level, Attributes.moves, Attributes.nickname], [7, ["ember"], "Char"]);
  await Pokemon.build(UpdateItemCommand).item({ ...charmander, nickname: $remove() }).send();
  const { Item } = await Pokemon.build(GetItemCommand).key(charmander).options({ consistent: true }).send();
  assert.deepEqual([Item.nickname, Item.type], [undefined, "fire"]);
  await assert.rejects(Pokemon.build(DeleteItemCommand).key(charmander)
    .options({ condition: { attr: "level", gte: 8 } }).send(), (error) => isConditionCheckFailed(error));
});

test("toolbox writes and reads in batches", async () => {
  const squirtles = Array.from({ length: 20 }, (_, n) => ({ trainer: "misty", id: `squirtle${n}` }));
  const { UnprocessedItems } = await executeBatchWrite(table.build(BatchWriteCommand).requests(
    ...squirtles.map((each, n) => Pokemon.build(BatchPutRequest).item({ ...each, type: "water", level: n })),
    Pokemon.build(BatchDeleteRequest).key({ trainer: "misty", id: "none" })));
  assert.deepEqual(UnprocessedItems, {});
  const { Responses } = await executeBatchGet(table.build(BatchGetCommand).requests(
    Pokemon.build(BatchGetRequest).key(squirtles[4]), Trainer.build(BatchGetRequest).key({ trainer: "ash" }),
    Trainer.build(BatchGetRequest).key({ trainer: "nobody" })));
  const [[squirtle, ash, nobody]] = Responses;
  assert.deepEqual([squirtle.level, ash.badges, nobody], [4, 0, undefined]);
});

test("toolbox queries its indexes in both Regions", async () => {
  for (const [region, dex] of Object.entries(dexes)) {
    const query = (what, options) => dex.table.build(QueryCommand).query(what).entities(dex.Pokemon).options(options);
    await eventually(`${region} has all water types`, async () =>
      (await query({ index: "byType", partition: "water" }, {}).send()).Count === 20);
    const found = [];
    let exclusiveStartKey;
    do {
      const page = await query({ index: "byType", partition: "water", range: { gte: 5 } },
        { reverse: true, limit: 6, exclusiveStartKey }).send();
      found.push(...ids(page.Items));
      exclusiveStartKey = page.LastEvaluatedKey;
    } while (exclusiveStartKey);
    assert.deepEqual(found, Array.from({ length: 15 }, (_, n) => `squirtle${19 - n}`));
    const { Items } = await query({ index: "byLevel", partition: "TRAINER#misty", range: { between: [2, 6] } },
      { consistent: true, filters: { POKEMON: { attr: "id", ne: "squirtle4" } } }).send();
    assert.deepEqual(Items.map(({ level }) => level), [2, 3, 5, 6]);
  }
  const { Items } = await table.build(ScanCommand).entities(Trainer).options({ maxPages: Infinity }).send();
  assert.deepEqual(Items.map(({ trainer }) => trainer), ["ash"]);
});

test("toolbox changes both entities in a transaction, or none", async () => {
  const evolve = (level) => executeTransactWrite(
    Trainer.build(UpdateTransaction).item({ trainer: "ash", badges: $add(1) }),
    Pokemon.build(PutTransaction).item({ trainer: "ash", id: "charmeleon", type: "fire", level: 16 }),
    Pokemon.build(ConditionCheck).key(charmander).condition({ attr: "level", gte: level }));
  await assert.rejects(evolve(16), (error) => isTransactionCancelled(error) &&
    error.CancellationReasons.map(({ Code }) => Code).join() === "None,None,ConditionalCheckFailed");
  const read = async () => (await executeTransactGet(Trainer.build(GetTransaction).key({ trainer: "ash" }),
    Pokemon.build(GetTransaction).key({ trainer: "ash", id: "charmeleon" }))).Responses.map(({ Item }) => Item);
  const [before, none] = await read();
  assert.deepEqual([before.badges, none], [0, undefined]);
  await evolve(7);
  const [after, charmeleon] = await read();
  assert.deepEqual([after.badges, charmeleon.level], [1, 16]);
});

test("toolbox deletes a partition, and the index follows", async () => {
  await table.build(DeletePartitionCommand).query({ partition: "TRAINER#misty" }).entities(Pokemon).send();
  for (const [region, dex] of Object.entries(dexes)) {
    await eventually(`no water type is left in ${region}`, async () => (await dex.table.build(QueryCommand)
      .query({ index: "byType", partition: "water" }).entities(dex.Pokemon).send()).Count === 0);
  }
});

test("toolbox's items expire in both Regions", async () => {
  await clients[home].send(new UpdateTimeToLiveCommand({
    TableName: name, TimeToLiveSpecification: { AttributeName: "ttl", Enabled: true },
  }));
  await Trainer.build(PutItemCommand).item({ trainer: "old", ttl: seconds(past()) }).send();
  await Trainer.build(PutItemCommand).item({ trainer: "new", ttl: seconds(future()) }).send();
  for (const [region, dex] of Object.entries(dexes)) {
    const get = async (trainer) => (await dex.Trainer.build(GetItemCommand).key({ trainer }).send()).Item;
    await eventually(`the new trainer is in ${region}`, () => get("new"));
    await eventually(`the old trainer has left ${region}`, async () => !await get("old"));
    assert.ok(await get("new"));
  }
});
