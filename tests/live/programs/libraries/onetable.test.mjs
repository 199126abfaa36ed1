// SPDX-License-Identifier: Apache-2.0
// dynamodb-onetable: one table for all models, made by the library from its schema; unique attributes, which it keeps
// by transactions; sparse and following indexes, batches, and expiry.

import assert from "node:assert/strict";
import { test } from "node:test";
import { Table } from "dynamodb-onetable";
import { away, clients, describe, eventually, future, home, past, replicate } from "./regions.mjs";

const schema = {
  format: "onetable:1.1.0",
  version: "0.0.1",
  indexes: {
    primary: { hash: "pk", sort: "sk" },
    gs1: { hash: "gs1pk", sort: "gs1sk", project: "all" },
    gs2: { hash: "gs2pk", sort: "gs2sk", project: "keys" },
    ls1: { sort: "name", type: "local" },
  },
  models: {
    Account: {
      pk: { type: String, value: "account:${id}" },
      sk: { type: String, value: "account:" },
      id: { type: String, required: true },
      name: { type: String, required: true },
      plan: { type: String, default: "free", enum: ["free", "paid"] },
    },
    User: {
      pk: { type: String, value: "account:${accountId}" },
      sk: { type: String, value: "user:${id}" },
      id: { type: String, generate: "ulid" },
      accountId: { type: String, required: true },
      name: { type: String, required: true },
      email: { type: String, required: true, unique: true },
      role: { type: String, default: "user" },
      balance: { type: Number, default: 0 },
      gs1pk: { type: String, value: "user:${email}" },
      gs1sk: { type: String, value: "user:" },
      gs2pk: { type: String, value: "role:${role}" },
      gs2sk: { type: String, value: "user:${name}" },
    },
  },
  params: { isoDates: true, timestamps: true },
};
const sessions = {
  format: "onetable:1.1.0",
  version: "0.0.1",
  indexes: { primary: { hash: "id" } },
  models: { Session: { id: { type: String, required: true }, expires: { type: Date, ttl: true } } },
};

const name = "onetable";
const tableIn = (region, name, schema) =>
  new Table({ client: clients[region], name, schema, partial: false, logger: false });
const [table, there] = [home, away].map((region) => tableIn(region, name, schema));
const [Account, User] = ["Account", "User"].map((model) => table.getModel(model));
const acme = { id: "acme", name: "Acme Airplanes" };
const names = (items) => items.map((item) => item.name);

test("onetable makes its table, with indexes", async () => {
  await table.createTable();
  assert.equal(await table.exists(), true);
  await replicate(name);
  const { GlobalSecondaryIndexes, LocalSecondaryIndexes } = await describe(away, name);
  assert.deepEqual(GlobalSecondaryIndexes.map((index) => index.IndexName).sort(), ["gs1", "gs2"]);
  assert.deepEqual(LocalSecondaryIndexes.map((index) => index.IndexName), ["ls1"]);
});

test("onetable keeps an attribute unique by transactions", async () => {
  await Account.create(acme);
  const ann = await User.create({ accountId: "acme", name: "Ann", email: "ann@example.com", role: "admin" });
  await User.create({ accountId: "acme", name: "Bob", email: "bob@example.com" });
  const second = { accountId: "acme", name: "Ann II", email: "ann@example.com" };
  await assert.rejects(User.create(second), { code: "UniqueError" });
  await assert.rejects(User.update({ accountId: "acme", id: ann.id, email: "bob@example.com" }, { return: "none" }),
    { code: "UniqueError" });
  // A changed address frees the old one, in the same transaction.
  await User.update({ accountId: "acme", id: ann.id, email: "ann@example.org" }, { return: "none" });
  const heir = await User.create(second);
  await User.remove({ accountId: "acme", id: heir.id });
  await User.create({ accountId: "acme", name: "Cid", email: "ann@example.com" });
  assert.deepEqual(names(await User.find({ accountId: "acme" })).sort(), ["Ann", "Bob", "Cid"]);
});

test("onetable queries its indexes in both Regions", async () => {
  for (const [region, { models }] of Object.entries({ [home]: table.schema, [away]: there.schema })) {
    const ann = await eventually(`${region} finds Ann by her address`, () =>
      models.User.get({ email: "ann@example.org" }, { index: "gs1" }));
    assert.deepEqual([ann.name, ann.role], ["Ann", "admin"]);
    // gs2 holds keys alone: the library reads the items that they name.
    const users = await eventually(`${region} finds two users by their role`, async () => {
      const found = await models.User.find({ role: "user" }, { index: "gs2", follow: true });
      return found.length === 2 && found;
    });
    assert.deepEqual(users.map((user) => user.email), ["bob@example.com", "ann@example.com"]);
    const sorted = await models.User.find({ accountId: "acme", name: { begins: "A" } }, { index: "ls1" });
    assert.deepEqual(names(sorted), ["Ann"]);
  }
});

test("onetable updates under a condition", async () => {
  const [bob] = await User.find({ accountId: "acme" }, { where: "${name} = {Bob}" });
  const key = { accountId: "acme", id: bob.id };
  assert.equal((await User.update(key, { add: { balance: 10 } })).balance, 10);
  await assert.rejects(User.update(key, { add: { balance: -20 }, where: "${balance} >= {20}", throw: true }),
    { code: "ConditionalCheckFailedException" });
  assert.equal((await User.get(key, { consistent: true })).balance, 10);
  await assert.rejects(Account.create(acme), { code: "ConditionalCheckFailedException" });
});

test("onetable changes several items in a transaction, and reads them in one", async () => {
  const transaction = {};
  await Account.update({ id: "acme", plan: "paid" }, { transaction });
  await Account.create({ id: "zeta", name: "Zeta Zeppelins" }, { transaction });
  await table.transact("write", transaction);
  const refused = {};
  await Account.update({ id: "acme", plan: "free" }, { transaction: refused });
  await Account.create({ id: "zeta", name: "Zeta again" }, { transaction: refused });
  await assert.rejects(table.transact("write", refused), { code: "TransactionCanceledException" });
  const read = {};
  for (const id of ["acme", "zeta"]) await Account.get({ id }, { transaction: read });
  const found = await table.transact("get", read, { parse: true, hidden: false });
  assert.deepEqual(found.map(({ id, plan }) => [id, plan]), [["acme", "paid"], ["zeta", "free"]]);
});

test("onetable writes and reads in batches and pages", async () => {
  const batch = {};
  for (let n = 0; n < 25; n += 1) await Account.create({ id: `b${n}`, name: `Batch ${n}` }, { batch, exists: null });
  await table.batchWrite(batch);
  const wanted = {};
  for (const id of ["b0", "b24"]) await Account.get({ id }, { batch: wanted });
  const got = await table.batchGet(wanted, { parse: true, hidden: false });
  assert.deepEqual(names(got).sort(), ["Batch 0", "Batch 24"]);
  const seen = [];
  let next;
  do {
    const page = await Account.scan({}, { limit: 7, next });
    seen.push(...page.map(({ id }) => id));
    next = page.next;
  } while (next);
  assert.equal(new Set(seen).size, 27);
  assert.equal(seen.length, 27);
  const both = await table.fetch(["Account", "User"], { pk: "account:acme" });
  assert.deepEqual([both.Account.length, both.User.length], [1, 3]);
});

test("onetable's sessions expire in both Regions", async () => {
  const ours = tableIn(home, "onetable-sessions", sessions);
  await ours.createTable({ TimeToLiveSpecification: { AttributeName: "expires", Enabled: true } });
  await replicate("onetable-sessions");
  await ours.getModel("Session").create({ id: "old", expires: past() });
  await ours.getModel("Session").create({ id: "new", expires: future() });
  for (const region of [home, away]) {
    const Session = tableIn(region, "onetable-sessions", sessions).getModel("Session");
    await eventually(`the new session is in ${region}`, () => Session.get({ id: "new" }));
    await eventually(`the old session has left ${region}`, async () => !await Session.get({ id: "old" }));
    assert.ok(await Session.get({ id: "new" }));
  }
});
