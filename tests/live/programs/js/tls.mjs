// SPDX-License-Identifier: Apache-2.0
// The SDK for JavaScript over TLS, with the settings of the npm helper. replication/tls_test.py gives it a cluster and
// a table.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { DynamoDB } from "@aws-sdk/client-dynamodb";
import helper from "../../../../chaos/clients/node/lib/index.js";

const [control, TableName] = process.argv.slice(2);
const Key = { pk: { S: "node" } };
const cluster = await helper.attach(control);
assert.match(cluster.endpoint, /^https:/);

const { requestHandler, ...untrusting } = cluster.clientConfig();
assert.ok(requestHandler);
await assert.rejects(new DynamoDB({ ...untrusting, maxAttempts: 1 }).listTables({}), /certificate/);

const records = [];
const trigger = await cluster.trigger(TableName, ({ Records }) => void records.push(...Records));
await new DynamoDB(cluster.clientConfig()).putItem({ TableName, Item: Key });
await trigger.deliver();
assert.equal(records.length, 1);

const byVariables = `import { DynamoDB } from "@aws-sdk/client-dynamodb";
  console.log((await new DynamoDB().getItem(${JSON.stringify({ TableName, Key })})).Item.pk.S);`;
const env = { ...process.env, ...cluster.env };
assert.equal(execFileSync(process.execPath, ["--input-type=module", "-e", byVariables], { env }).toString(), "node\n");
