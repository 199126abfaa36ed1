// SPDX-License-Identifier: Apache-2.0
// Compiled, never run: the npm package has what index.d.ts declares, and the declarations suit their users.
import type { DynamoDBStreamEvent, DynamoDBStreamHandler } from 'aws-lambda';
import * as declared from '../../../../chaos/clients/node/index.js';
import * as implemented from '../../../../chaos/clients/node/lib/index.js';

implemented satisfies Omit<typeof declared, 'default'>;

declare const handler: DynamoDBStreamHandler;
await using cluster = await declared.start({ tables: new URL('orders.yaml', import.meta.url) });
await cluster.trigger('orders', handler);
await cluster.trigger('orders', async (event: DynamoDBStreamEvent) => event.Records.length);
await cluster.trigger('orders', (event) => event.Records[0].dynamodb.Keys.id.S);
(await cluster.report()).rpoCount satisfies number;
(await cluster.report()).findings('torn_transactions')[0].acknowledged satisfies boolean;
const searched = await cluster.explore(async () => {}, { faults: ['requests', 'conflict'] });
searched?.hazards[0].story satisfies string | undefined;
await cluster.withoutFaults(async () => 1) satisfies number;
// @ts-expect-error: only the command can kill a program
await cluster.requestFault('crash');
// @ts-expect-error: a link has two ends
await cluster.cut('us-east-1');
await declared.operation('charge', async (id) => id.length, { start: new Date() }) satisfies number;
await declared.load({ charge: async (id) => id.length }, { rate: 10 });
