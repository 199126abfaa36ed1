// SPDX-License-Identifier: Apache-2.0
'use strict';

const assert = require('node:assert/strict');
const { Shop } = require('./shop.js');

describe('points', () => {
  const shop = Shop.forEachTest();

  it('add up', async () => {
    await shop.credit('ann', 10);
    await shop.credit('ann', 20);
    assert.equal(await shop.points('ann'), 30);
  });

  it('go back with a refund', async () => {
    await shop.refund('bob', 5);
    assert.equal(await shop.points('bob'), -5);
  });

  it('do not exist at first', async () => assert.equal(await shop.get('cyd', 'points'), undefined));

  if (process.env.SHOP_BROKEN) it('expire <after> a year # or "so"', () => assert.fail('not built yet'));
});
