// SPDX-License-Identifier: Apache-2.0
// ElectroDB: two entities in one table, which share partitions of the table, of a global and of a local index;
// collections over them, patches under conditions, transactions, cursors and expiry.

import assert from "node:assert/strict";
import { test } from "node:test";
import { CreateTableCommand, UpdateTimeToLiveCommand } from "@aws-sdk/client-dynamodb";
import { Entity, Service } from "electrodb";
import { active, away, clients, eventually, future, home, past, replicate } from "./regions.mjs";

const table = "electro";
const seconds = (date) => Math.floor(date.getTime() / 1000);

const text = { type: "string" };
const employee = {
  model: { entity: "employee", version: "1", service: "taskapp" },
  attributes: {
    employee: { ...text, required: true }, office: { ...text, required: true }, team: { ...text, required: true },
    salary: { type: "number", default: 0 }, skills: { type: "set", items: "string" },
  },
  indexes: {
    employee: {
      collection: "assignments",
      pk: { field: "pk", composite: ["employee"] },
      sk: { field: "sk", composite: [] },
    },
    coworkers: {
      index: "gsi1pk-gsi1sk-index",
      collection: "workplaces",
      pk: { field: "gsi1pk", composite: ["office"] },
      sk: { field: "gsi1sk", composite: ["team", "employee"] },
    },
  },
};
const task = {
  model: { entity: "task", version: "1", service: "taskapp" },
  attributes: {
    task: { ...text, required: true }, employee: { ...text, required: true }, office: { ...text, required: true },
    status: { type: ["open", "in-progress", "closed"], default: "open" },
    points: { type: "number", required: true }, comments: { type: "list", items: { type: "string" } },
    expiresAt: { type: "number" },
  },
  indexes: {
    task: {
      collection: "assignments",
      pk: { field: "pk", composite: ["employee"] },
      sk: { field: "sk", composite: ["task"] },
    },
    office: {
      index: "gsi1pk-gsi1sk-index",
      collection: "workplaces",
      pk: { field: "gsi1pk", composite: ["office"] },
      sk: { field: "gsi1sk", composite: ["task"] },
    },
    progress: {
      index: "lsi1",
      pk: { field: "pk", composite: ["employee"] },
      sk: { field: "lsi1sk", composite: ["status", "task"] },
    },
  },
};

const appIn = (region) => new Service({
  employees: new Entity(employee, { client: clients[region], table }),
  tasks: new Entity(task, { client: clients[region], table }),
}, { client: clients[region], table });
const apps = { [home]: appIn(home), [away]: appIn(away) };
const { entities: { employees, tasks }, transaction } = apps[home];
const ofJack = (n) => ({ employee: "jack", task: `t${String(n).padStart(2, "0")}` });

test("electrodb gets the table that its documentation asks for", async () => {
  const key = (hash, range) => [{ AttributeName: hash, KeyType: "HASH" }, { AttributeName: range, KeyType: "RANGE" }];
  const Projection = { ProjectionType: "ALL" };
  await clients[home].send(new CreateTableCommand({
    TableName: table, BillingMode: "PAY_PER_REQUEST",
    AttributeDefinitions: ["pk", "sk", "gsi1pk", "gsi1sk", "lsi1sk"].map((AttributeName) =>
      ({ AttributeName, AttributeType: "S" })),
    KeySchema: key("pk", "sk"),
    GlobalSecondaryIndexes: [{ IndexName: "gsi1pk-gsi1sk-index", KeySchema: key("gsi1pk", "gsi1sk"), Projection }],
    LocalSecondaryIndexes: [{ IndexName: "lsi1", KeySchema: key("pk", "lsi1sk"), Projection }],
  }));
  await active(home, table);
  await replicate(table);
});

test("electrodb creates, and refuses to create twice", async () => {
  await employees.create({ employee: "jack", office: "berlin", team: "dev", skills: ["c", "sql"] }).go();
  await employees.create({ employee: "mary", office: "berlin", team: "ops" }).go();
  await assert.rejects(employees.create({ employee: "jack", office: "oslo", team: "dev" }).go(),
    /conditional request failed/);
  const written = await tasks.put(Array.from({ length: 30 }, (_, n) =>
    ({ ...ofJack(n), office: "berlin", points: n }))).go();
  assert.deepEqual(written.unprocessed, []);
  const { data } = await tasks.get([ofJack(3), ofJack(29), ofJack(99)]).go();
  assert.deepEqual(data.map(({ points }) => points).sort((a, b) => a - b), [3, 29]);
});

test("electrodb reads collections of both entities in both Regions", async () => {
  for (const [region, { collections }] of Object.entries(apps)) {
    const berlin = await eventually(`${region} has all of Berlin`, async () => {
      const { data } = await collections.workplaces({ office: "berlin" }).go({ pages: "all" });
      return data.tasks.length === 30 && data.employees.length === 2 && data;
    });
    assert.deepEqual(berlin.employees.map((each) => each.employee), ["jack", "mary"]);
    const { data: jack } = await collections.assignments({ employee: "jack" }).go();
    assert.deepEqual([jack.employees.length, jack.tasks.length], [1, 30]);
    assert.deepEqual(jack.employees[0].skills, ["c", "sql"]);
  }
});

test("electrodb patches under a condition, and its local index follows at once", async () => {
  const start = (n) => tasks.patch(ofJack(n)).set({ status: "in-progress" }).add({ points: 5 })
    .append({ comments: ["begun"] }).where(({ status }, { eq }) => eq(status, "open")).go({ response: "all_new" });
  await tasks.patch(ofJack(7)).set({ comments: [] }).go();
  const { data: started } = await start(7);
  assert.deepEqual([started.status, started.points, started.comments], ["in-progress", 12, ["begun"]]);
  await assert.rejects(start(7), /conditional request failed/);
  const { data } = await tasks.query.progress({ employee: "jack", status: "in-progress" }).go({ consistent: true });
  assert.deepEqual(data.map((each) => each.task), ["t07"]);
});

test("electrodb writes transactions, and says which part was refused", async () => {
  const hand = (n, to) => transaction.write((all) => [
    all.tasks.remove(ofJack(n)).commit(),
    all.tasks.create({ ...ofJack(n), employee: to, office: "berlin", points: n }).commit(),
    all.employees.check({ employee: to }).where(({ team }, { eq }) => eq(team, "ops")).commit({ response: "all_old" }),
  ]).go();
  assert.equal((await hand(0, "mary")).canceled, false);
  const refused = await hand(1, "jack-of-oslo");
  assert.equal(refused.canceled, true);
  assert.deepEqual(refused.data.map(({ code, rejected }) => [code, rejected]),
    [["None", false], ["None", false], ["ConditionalCheckFailed", true]]);
  const { data, canceled } = await transaction.get((all) => [
    all.tasks.get({ ...ofJack(0), employee: "mary" }).commit(), all.tasks.get(ofJack(0)).commit(),
    all.tasks.get(ofJack(1)).commit(),
  ]).go();
  assert.equal(canceled, false);
  assert.deepEqual(data.map(({ item }) => item?.employee), ["mary", undefined, "jack"]);
});

test("electrodb pages an index by cursors, forwards and backwards", async () => {
  await eventually("the index shows Mary's task", async () =>
    (await tasks.query.office({ office: "berlin", task: "t00" }).go()).data[0]?.employee === "mary");
  for (const order of ["asc", "desc"]) {
    const seen = [];
    let cursor = null;
    do {
      const page = await tasks.query.office({ office: "berlin" }).go({ cursor, limit: 7, order });
      seen.push(...page.data.map((each) => each.task));
      cursor = page.cursor;
    } while (cursor);
    const all = Array.from({ length: 30 }, (_, n) => ofJack(n).task);
    assert.deepEqual(seen, order === "asc" ? all : all.reverse());
  }
  const { data } = await tasks.query.office({ office: "berlin" }).between({ task: "t10" }, { task: "t12" })
    .where(({ points }, { gt }) => gt(points, 10)).go();
  assert.deepEqual(data.map((each) => each.task), ["t11", "t12"]);
});

test("electrodb's tasks expire, and leave the index too", async () => {
  await clients[home].send(new UpdateTimeToLiveCommand({
    TableName: table, TimeToLiveSpecification: { AttributeName: "expiresAt", Enabled: true },
  }));
  await tasks.create({ employee: "mary", task: "old", office: "oslo", points: 1, expiresAt: seconds(past()) }).go();
  await tasks.create({ employee: "mary", task: "new", office: "oslo", points: 1, expiresAt: seconds(future()) }).go();
  for (const [region, { entities }] of Object.entries(apps)) {
    await eventually(`only the new task is left in ${region}`, async () => {
      const { data } = await entities.tasks.query.office({ office: "oslo" }).go();
      return data.length === 1 && data[0].task === "new";
    });
  }
});
