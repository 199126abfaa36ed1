// SPDX-License-Identifier: Apache-2.0
// Dynamoose: models whose table the library makes and changes by itself, with indexes, expiry, a stream and tags;
// queries, scans, batches, conditions and transactions; and one instance for each Region.

import assert from "node:assert/strict";
import { test } from "node:test";
import { DynamoDB } from "@aws-sdk/client-dynamodb";
import dynamoose from "dynamoose";
import { away, describe, eventually, home, replicate, tagsOf } from "./regions.mjs";

const name = "dynamoose";
const hour = 3_600_000;
const options = {
  throughput: "ON_DEMAND", streamOptions: { enabled: true, type: "NEW_AND_OLD_IMAGES" },
  waitForActive: { enabled: true, check: { timeout: 60_000, frequency: 100 } },
};

const schema = () => ({
  owner: { type: String, hashKey: true },
  name: { type: String, rangeKey: true },
  kind: { type: String, index: { name: "byKind", type: "global", rangeKey: "age" } },
  age: { type: Number, index: { name: "byAge", type: "local" } },
  toys: { type: Array, schema: [String] },
  weight: Number,
});

let models = 0;
/** A model and its table in one Region, as an application there would define them. */
function petsIn(region, attributes, settings, called = name) {
  const instance = new dynamoose.Instance();
  instance.aws.ddb.set(new DynamoDB({ region }));
  const Pet = dynamoose.model(`Pet${models += 1}`, new dynamoose.Schema(attributes, { timestamps: true }));
  const table = new instance.Table(called, [Pet], { initialize: false, ...settings });
  return { Pet, table };
}

const { Pet, table } = petsIn(home, schema(), options);
const names = (items) => items.map((item) => item.name);

test("dynamoose makes its table, with indexes and a stream", async () => {
  await table.initialize();
  await replicate(name);
  const shown = await describe(away, name);
  assert.deepEqual(shown.GlobalSecondaryIndexes.map((index) => index.IndexName), ["byKind"]);
  assert.deepEqual(shown.LocalSecondaryIndexes.map((index) => index.IndexName), ["byAge"]);
  assert.equal(shown.StreamSpecification.StreamViewType, "NEW_AND_OLD_IMAGES");
});

test("dynamoose makes the table of a plain model when it is first used", async () => {
  dynamoose.aws.ddb.set(new DynamoDB({ region: home }));
  const Cat = dynamoose.model("Cat", { id: Number, name: { type: String, index: true } });
  await Cat.create({ id: 1, name: "Tom" });
  await eventually("its index finds the cat", async () =>
    names(await Cat.query("name").eq("Tom").exec()).join() === "Tom");
  assert.equal((await describe(home, "Cat")).ProvisionedThroughput.ReadCapacityUnits, 1);
});

test("dynamoose creates, updates and deletes under conditions", async () => {
  const rex = await Pet.create({ owner: "ann", name: "Rex", kind: "dog", age: 3, toys: ["ball"], weight: 20 });
  await assert.rejects(Pet.create({ owner: "ann", name: "Rex" }), { name: "ConditionalCheckFailedException" });
  rex.weight = 21;
  await rex.save();
  const older = await Pet.update({ owner: "ann", name: "Rex" },
    { $ADD: { age: 1, toys: ["bone"] }, $SET: { weight: 22 } },
    { condition: new dynamoose.Condition().where("weight").eq(21) });
  assert.deepEqual([older.age, older.weight, older.toys], [4, 22, ["ball", "bone"]]);
  await assert.rejects(Pet.delete({ owner: "ann", name: "Rex" },
    { condition: new dynamoose.Condition().where("age").lt(4) }), { name: "ConditionalCheckFailedException" });
});

test("dynamoose writes and reads in batches", async () => {
  const pets = Array.from({ length: 25 }, (_, n) => ({ owner: "bob", name: `cat${n}`, kind: "cat", age: n }));
  const { unprocessedItems } = await Pet.batchPut(pets);
  assert.deepEqual(unprocessedItems, []);
  const got = await Pet.batchGet([{ owner: "bob", name: "cat3" }, { owner: "ann", name: "Rex" },
    { owner: "bob", name: "none" }]);
  assert.deepEqual(names(got).sort(), ["Rex", "cat3"]);
});

test("dynamoose queries and pages its indexes in both Regions", async () => {
  const abroad = petsIn(away, schema(), { create: false });
  await abroad.table.initialize();
  for (const [region, Model] of [[home, Pet], [away, abroad.Pet]]) {
    await eventually(`${region} has 25 cats`, async () =>
      (await Model.query("kind").eq("cat").using("byKind").count().exec()).count === 25);
    const found = [];
    let last;
    do {
      const query = Model.query("kind").eq("cat").where("age").ge(5).using("byKind").sort("descending").limit(6);
      const page = await (last ? query.startAt(last) : query).exec();
      found.push(...names(page));
      last = page.lastKey;
    } while (last);
    assert.deepEqual(found, Array.from({ length: 20 }, (_, n) => `cat${24 - n}`));
    const young = await Model.query("owner").eq("bob").where("age").between(1, 3).using("byAge").exec();
    assert.deepEqual(names(young), ["cat1", "cat2", "cat3"]);
    await eventually(`a scan finds the only dog in ${region}`, async () =>
      names(await Model.scan("kind").eq("dog").all().exec()).join() === "Rex");
  }
});

test("dynamoose changes several items in a transaction, or none", async () => {
  const rex = { owner: "ann", name: "Rex" };
  const sell = (to) => dynamoose.transaction([
    Pet.transaction.delete(rex),
    Pet.transaction.create({ owner: to, name: "Rex", kind: "dog", age: 4 }),
    Pet.transaction.condition({ owner: to, name: "cat1" }, new dynamoose.Condition().where("kind").eq("cat")),
  ]);
  await assert.rejects(sell("cid"), ({ name: type, CancellationReasons: reasons }) =>
    type === "TransactionCanceledException" &&
    reasons.map(({ Code }) => Code).join() === "None,None,ConditionalCheckFailed");
  assert.equal((await Pet.get(rex)).weight, 22);
  await sell("bob");
  const [sold] = await dynamoose.transaction([Pet.transaction.get({ owner: "bob", name: "Rex" })]);
  assert.equal(sold.age, 4);
  assert.equal(await Pet.get(rex), undefined);
});

test("dynamoose adds an index to a table in use", async () => {
  const attributes = { ...schema(), weight: { type: Number, index: { name: "byWeight", type: "global" } } };
  const grown = petsIn(home, attributes, { ...options, create: false, update: ["indexes"] });
  await grown.table.initialize();
  await eventually(`${away} has the new index`, async () => (await describe(away, name)).GlobalSecondaryIndexes
    .some(({ IndexName, IndexStatus }) => IndexName === "byWeight" && IndexStatus === "ACTIVE"));
  await Pet.update({ owner: "bob", name: "Rex" }, { weight: 30 });
  await eventually("the new index finds Rex", async () =>
    names(await grown.Pet.query("weight").eq(30).using("byWeight").exec()).join() === "Rex");
});

test("dynamoose tags its table, and changes the tags", async () => {
  const called = "dynamoose-tags";
  await petsIn(home, schema(), { ...options, tags: { team: "pets", stage: "test" } }, called).table.initialize();
  assert.deepEqual(await tagsOf(home, called), { team: "pets", stage: "test" });
  const settings = { ...options, tags: { team: "zoo" }, create: false, update: ["tags"] };
  await petsIn(home, schema(), settings, called).table.initialize();
  await eventually("the tags have changed", async () =>
    JSON.stringify(await tagsOf(home, called)) === '{"team":"zoo"}');
});

test("dynamoose's items expire in both Regions", async () => {
  const called = "dynamoose-expiry";
  const settings = { ...options, expires: { ttl: hour, attribute: "ttl" } };
  const ours = petsIn(home, schema(), settings, called);
  await ours.table.initialize();
  await replicate(called);
  await ours.Pet.create({ owner: "eve", name: "Old", ttl: new Date(Date.now() - hour) });
  await ours.Pet.create({ owner: "eve", name: "New" });
  const theirs = petsIn(away, schema(), { ...settings, create: false }, called);
  await theirs.table.initialize();
  for (const [region, { Pet: Model }] of Object.entries({ [home]: ours, [away]: theirs })) {
    await eventually(`only the new item is left in ${region}`, async () =>
      names(await Model.query("owner").eq("eve").exec()).join() === "New");
  }
});
