// SPDX-License-Identifier: Apache-2.0
// For dynamodb/ranges_test.py: each line of input makes a published stream reader and our own poll, and print the
// values of `v`.
import { createInterface } from 'node:readline';

import { DynamoDBStreams } from '@aws-sdk/client-dynamodb-streams';
import DynamoDBStream from 'dynamodb-stream';

import { attach } from '../../../../chaos/clients/node/lib/index.js';

const [control, endpoint, region, table, arn] = process.argv.slice(2);
const published = new DynamoDBStream(new DynamoDBStreams({ endpoint, region }), arn);
const own = await (await attach(control)).trigger(table, () => {});
const values = (records) => records.map((record) => Number(record.dynamodb.NewImage.v.N));

const lines = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
while (!(await lines.next()).done) {
  await published.fetchStreamShards();
  console.log(JSON.stringify([values(await published.fetchStreamRecords()), values((await own.deliver()).records)]));
}
