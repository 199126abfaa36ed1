// SPDX-License-Identifier: Apache-2.0
// An order service for the CDK: a table, and in each Region a stack with a REST API.
const { App, Duration, Stack } = require('aws-cdk-lib');
const { LambdaIntegration, RestApi } = require('aws-cdk-lib/aws-apigateway');
const { AttributeType, StreamViewType, TableV2 } = require('aws-cdk-lib/aws-dynamodb');
const { Runtime } = require('aws-cdk-lib/aws-lambda');
const { NodejsFunction } = require('aws-cdk-lib/aws-lambda-nodejs');

const app = new App({ analyticsReporting: false });
const stackIn = (name, region) => new Stack(app, name, { env: { account: '111122223333', region } });

const orders = new TableV2(stackIn('Data', 'us-east-1'), 'Orders', {
  tableName: 'orders',
  partitionKey: { name: 'id', type: AttributeType.STRING },
  dynamoStream: StreamViewType.NEW_AND_OLD_IMAGES,
  replicas: [{ region: 'eu-west-1' }],
});

for (const [name, region] of [['Usa', 'us-east-1'], ['Europe', 'eu-west-1']]) {
  const stack = stackIn(name, region);
  const table = region === 'us-east-1' ? orders : orders.replica(region);
  const root = new RestApi(stack, 'Api', { cloudWatchRole: false }).root;
  for (const [handler, method, path] of [['placeOrder', 'PUT', 'orders/{id}'], ['health', 'GET', 'health']]) {
    const code = new NodejsFunction(stack, handler, {
      entry: 'orders.ts', handler, runtime: Runtime.NODEJS_22_X, timeout: Duration.seconds(5),
      environment: { TABLE: table.tableName },
    });
    root.resourceForPath(path).addMethod(method, new LambdaIntegration(code, { allowTestInvoke: false }));
  }
}
