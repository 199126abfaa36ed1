// SPDX-License-Identifier: Apache-2.0
// failover.mjs ENDPOINT: a team's failover script. It finds eu-west-1 off, and leaves us-east-1 off.
import assert from "node:assert/strict";
import { paginateListRoutingControls, Route53RecoveryCluster } from "@aws-sdk/client-route53-recovery-cluster";

const arc = new Route53RecoveryCluster({
  endpoint: process.argv[2], region: "us-west-2", credentials: { accessKeyId: "any", secretAccessKey: "any" } });
const entry = (RoutingControlArn, RoutingControlState) => ({ RoutingControlArn, RoutingControlState });
const state = async (arn) => (await arc.getRoutingControlState({ RoutingControlArn: arn })).RoutingControlState;
const update = (...entries) => arc.updateRoutingControlStates({ UpdateRoutingControlStateEntries: entries });

const pages = [];
for await (const page of paginateListRoutingControls({ client: arc, pageSize: 1 }, {})) {
  pages.push(page.RoutingControls);
}
assert.deepEqual(pages.map((page) => page.map((each) => `${each.RoutingControlName} ${each.RoutingControlState}`)),
  [["us-east-1 On"], ["eu-west-1 Off"]]);
const [usa, europe] = pages.map(([control]) => control.RoutingControlArn);

await assert.rejects(arc.updateRoutingControlState(entry(usa, "Off")), { name: "ConflictException", resourceId: usa });
await assert.rejects(update(entry(europe, "On"), entry(`${usa}0`, "Off")), { name: "ResourceNotFoundException" });
await assert.rejects(update(entry(europe, "on")), { name: "ValidationException" });
assert.deepEqual([await state(usa), await state(europe)], ["On", "Off"]);

await arc.updateRoutingControlState({ ...entry(usa, "Off"), SafetyRulesToOverride: ["arn:any"] });
assert.equal(await state(usa), "Off");
await update(entry(usa, "On"));
await update(entry(usa, "Off"), entry(europe, "On"));
