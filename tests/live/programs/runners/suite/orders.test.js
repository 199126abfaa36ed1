// SPDX-License-Identifier: Apache-2.0
'use strict';

const assert = require('node:assert/strict');
const { Shop } = require('./shop.js');

const ids = (count) => Array.from({ length: count }, (_, at) => `${1000 + at}`);

describe('orders', () => {
  const shop = Shop.forEachTest();

  it('are all among the recent ones', async () => {
    for (const id of ids(3)) await shop.order('ann', id);
    assert.deepEqual(await shop.recentOrders('ann'), ids(3));
  });

  it('come a hundred at once', async () => {
    await Promise.all(ids(100).map((id) => shop.order('bob', id)));
    assert.deepEqual(await shop.list('bob'), ids(100));
  });

  it('show soon', async () => {
    await shop.order('cyd', '1');
    await shop.awaitOrder('cyd', '1');
  });

  it('follow visits', async () => {
    await Promise.all(ids(20).map((page) => shop.visit('dan', page)));
    await shop.visit('dan', '1000');
    assert.deepEqual(await shop.list('dan'), ids(20));
  });
});
