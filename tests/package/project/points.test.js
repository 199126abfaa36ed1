// SPDX-License-Identifier: Apache-2.0
// A test with a bug for `tidemark explore` to find: after a lost response, the SDK repeats the ADD.
const { DynamoDB } = require('@aws-sdk/client-dynamodb');

test('points are added once', async () => {
  const client = new DynamoDB({ region: 'us-east-1', endpoint: new URL(process.env.TIDEMARK_ENDPOINT).href });
  const { Attributes } = await client.updateItem({
    TableName: 'orders',
    Key: { id: { S: 'first' } },
    UpdateExpression: 'ADD points :n',
    ExpressionAttributeValues: { ':n': { N: '10' } },
    ReturnValues: 'ALL_NEW',
  });
  expect(Attributes.points.N).toBe('10');
});
