// SPDX-License-Identifier: Apache-2.0
// Asks for Disassociate with the AWS SDK for JavaScript v3, first against the replica's protection.

import assert from "node:assert/strict";
import { DisassociationMode, DynamoDB } from "@aws-sdk/client-dynamodb";

const [endpoint, region, TableName] = process.argv.slice(2);
const client = new DynamoDB({ endpoint, region, credentials: { accessKeyId: "test", secretAccessKey: "test" } });
const protection = async () => (await client.describeTable({ TableName })).Table.DisassociationProtectionEnabled;
const action = { Disassociate: { RegionName: region, DisassociationMode: DisassociationMode.WAIT_FOR_REPLICATION } };
const update = (...ReplicaUpdates) => client.updateTable({ TableName, ReplicaUpdates });
const refused = (call, message) => assert.rejects(call, { name: "ValidationException", message });

assert.equal(await protection(), true);
await refused(update(action), /disassociation protection/);
await client.updateTable({ TableName, DisassociationProtectionEnabled: false });
assert.equal(await protection(), false);
await refused(update(action, action), /only operation/);
await refused(update({ ...action, Delete: { RegionName: region } }), /more than one type/);
await refused(update({ Disassociate: { RegionName: region } }), /must not be null/);
await refused(update({ Disassociate: { RegionName: region, DisassociationMode: "NOW" } }), /WAIT_FOR_REPLICATION/);
assert.equal((await update(action)).TableDescription.TableStatus, "UPDATING");
client.destroy();
