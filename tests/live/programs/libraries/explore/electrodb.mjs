// SPDX-License-Identifier: Apache-2.0
// A board of tasks on ElectroDB.

import assert from "node:assert/strict";
import { test } from "node:test";
import { Entity } from "electrodb";
import { client, createTable } from "./table.mjs";

await createTable("board", ["pk", "sk"], { byOwner: ["gsi1pk", "gsi1sk"] });
const text = { type: "string", required: true };
const Task = new Entity({
  model: { entity: "task", version: "1", service: "board" },
  attributes: { project: text, title: text, owner: text, votes: { type: "number", default: 0 } },
  indexes: {
    ofProject: { pk: { field: "pk", composite: ["project"] }, sk: { field: "sk", composite: ["title"] } },
    ofOwner: {
      index: "byOwner", pk: { field: "gsi1pk", composite: ["owner"] }, sk: { field: "gsi1sk", composite: ["title"] },
    },
  },
}, { client, table: "board" });

test("a new task can be voted for", async () => {
  const key = { project: "site", title: "logo" };
  await Task.create({ ...key, owner: "ada" }).go();
  await Task.patch(key).add({ votes: 1 }).go();
  assert.equal((await Task.get(key).go()).data.votes, 1);
});

test("imported tasks are listed for their owner", async () => {
  await Task.put(["menu", "search"].map((title) => ({ project: "app", title, owner: "bob" }))).go();
  const { data } = await Task.query.ofOwner({ owner: "bob" }).go();
  assert.deepEqual(data.map(({ title }) => title), ["menu", "search"]);
});
