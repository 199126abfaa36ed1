// SPDX-License-Identifier: Apache-2.0
// The source of cdk.out, made with aws-cdk-lib 2.278.0. The table has no name, as the CDK advises.
const { App, Stack, aws_dynamodb: dynamodb } = require("aws-cdk-lib");

const app = new App({ outdir: "cdk.out", treeMetadata: false, stackTraces: false });
const stack = new Stack(app, "Shop", { env: { account: "111122223333", region: "us-east-1" } });
new dynamodb.TableV2(stack, "Items", {
  partitionKey: { name: "id", type: dynamodb.AttributeType.STRING },
  replicas: [{ region: "eu-west-1" }],
});
app.synth();
