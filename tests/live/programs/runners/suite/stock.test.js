// SPDX-License-Identifier: Apache-2.0
'use strict';

const assert = require('node:assert/strict');
const { Shop } = require('./shop.js');

describe('stock', () => {
  const shop = Shop.forEachTest(() => 'stock');

  it('is imported whole', async () => {
    await shop.importStock(['a', 'b', 'c']);
    assert.deepEqual(await shop.list('stock'), ['a', 'b', 'c']);
  });

  it('is filled up', async () => {
    await shop.restock(['a', 'b', 'c', 'd', 'e']);
    assert.equal((await shop.list('stock')).length, 5);
  });

  it('is empty at first', async () => assert.deepEqual(await shop.list('stock'), []));
});
