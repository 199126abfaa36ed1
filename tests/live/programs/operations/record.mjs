// SPDX-License-Identifier: Apache-2.0
// Records operations for clients/operations_test.py. The argument names the case to run.
import assert from 'node:assert';

import { load, operation } from '../../../../chaos/clients/node/lib/index.js';

class Declined extends Error {}

const hang = () => new Promise((resolve) => setTimeout(resolve, 600_000)); // keeps the process alive, as a socket does
const work = async (id) => assert.match(id, /^71de0a2c-/);

function fail() {
  throw new Declined('card 4242');
}

async function run(functions, rate) {
  await load(functions, { rate });
  console.log('returned');
}

const printRefusal = (promise) => promise.catch((error) => console.log(error.name));

const cases = {
  works: async () => console.log(await operation('a "caf\u00e9"\n', async (id) => id)),
  fails: () => operation('charge', async () => fail(), { start: new Date(1700000000125) }),
  hangs: () => operation('charge', hang),
  async many() {
    for (let count = 0; count < 2000; count++) await operation('charge', work);
  },
  async thrown() {
    const throttled = Object.assign(new Error('card 4242'), { name: 'ThrottlingException' });
    for (const thrown of [throttled, 'card 4242', undefined]) {
      await operation('charge', () => Promise.reject(thrown)).catch(() => {});
    }
  },
  async bad_options() {
    for (const options of [{ start: NaN }, { start: null }, { begin: 1 }]) {
      await printRefusal(operation('charge', work, options));
    }
  },
  mixed: () => run({ hangs: hang, fails: fail, works: work }, 100),
  flood: () => run({ hangs: hang }, 4000),
  quick: () => run({ works: work }, 2000),
  async shutdown() {
    let close;
    await run({ charge: () => new Promise((_, reject) => (close = reject)) }, 1e-12);
    close(new Declined());
  },
  async slow_cleanup() {
    await load({ works: work }, { rate: 10 });
    setTimeout(() => console.log('returned'), 1500);
  },
  full_at_the_end: () => run({ charge: () => (process.env.TIDEMARK_OPERATIONS = '/dev/full') }, 1e-12),
  async refusals() {
    for (const functions of [{}, [work], { works: null }]) await printRefusal(run(functions, 1));
    for (const rate of [0, -1, Infinity, NaN, '10']) await printRefusal(run({ works: work }, rate));
  },
};

await cases[process.argv[2]]();
