// SPDX-License-Identifier: Apache-2.0
// What the tests of all libraries need of the cluster: a client for each of two Regions, a table's second
// replica, and waiting for a condition. Everything else goes through the library under test.

import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import {
  DescribeTableCommand, DynamoDBClient, ListTagsOfResourceCommand, UpdateTableCommand, waitUntilTableExists,
} from "@aws-sdk/client-dynamodb";

export const [home, away] = process.env.TIDEMARK_REGIONS.split(",");
const deadline = Number(process.env.TIDEMARK_DEADLINE ?? 60);
export const clients = { [home]: new DynamoDBClient({ region: home }), [away]: new DynamoDBClient({ region: away }) };

/** Waits until the condition gives something true, and returns it. */
export async function eventually(what, condition) {
  let last;
  for (const end = Date.now() + deadline * 1000; Date.now() < end; await pause(50)) {
    last = await condition();
    if (last) return last;
  }
  assert.fail(`Waited ${deadline} s in vain: ${what} (last: ${JSON.stringify(last)})`);
}

export async function describe(region, TableName) {
  return (await clients[region].send(new DescribeTableCommand({ TableName }))).Table;
}

export async function tagsOf(region, TableName) {
  const { TableArn: ResourceArn } = await describe(region, TableName);
  const { Tags } = await clients[region].send(new ListTagsOfResourceCommand({ ResourceArn }));
  return Object.fromEntries(Tags.map(({ Key, Value }) => [Key, Value]));
}

export const active = (region, TableName) => waitUntilTableExists(
  { client: clients[region], maxWaitTime: deadline, minDelay: 1, maxDelay: 1 }, { TableName });

/** Makes the table of the home Region a global one: afterwards both Regions have it, indexes and all. */
export async function replicate(TableName) {
  await active(home, TableName);
  await clients[home].send(new UpdateTableCommand({
    TableName, ReplicaUpdates: [{ Create: { RegionName: away } }],
  }));
  await eventually(`${TableName} is active in ${away}`, async () => {
    const { Replicas = [], TableStatus } = await describe(home, TableName);
    return TableStatus === "ACTIVE" && Replicas.some((r) => r.RegionName === away && r.ReplicaStatus === "ACTIVE");
  });
  await active(away, TableName);
  await eventually(`the indexes of ${TableName} are active in ${away}`, async () => {
    const { GlobalSecondaryIndexes = [] } = await describe(away, TableName);
    return GlobalSecondaryIndexes.every(({ IndexStatus }) => IndexStatus === "ACTIVE");
  });
}

/** Expiry times, as tables store them. */
export const past = () => new Date(Date.now() - 60_000);
export const future = () => new Date(Date.now() + 3_600_000);
