// SPDX-License-Identifier: Apache-2.0
// Places orders until the drill ends it.
const { setTimeout: sleep } = require('node:timers/promises');
const { OrderService } = require('./order-service');

async function main() {
  const orders = new OrderService(['us-east-1', 'eu-west-1'], new URL(process.env.TIDEMARK_ENDPOINT).href);
  for (let number = 0; number < 10_000; number++) {
    await orders.place(`order-${number}`);
    await sleep(20);
  }
}

main();
