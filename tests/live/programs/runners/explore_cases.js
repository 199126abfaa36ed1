// SPDX-License-Identifier: Apache-2.0
// Searches inside a test, for both Jest and Vitest. faults/explore_runners_test.py runs them, and knows which must
// fail.
'use strict';

const fs = require('node:fs');
const { setTimeout: sleep } = require('node:timers/promises');
const { DynamoDB } = require('@aws-sdk/client-dynamodb');
const { start } = require('tidemark');

const LONG = 600_000;
const STORY = 'lost-answer@us-east-1:UpdateItem:orders:1';
const Key = { id: { S: 'c7' } }, TableName = 'orders';

module.exports = ({ test, expect, beforeAll, beforeEach, afterAll }) => {
  let cluster, db;
  beforeAll(async () => {
    cluster = await start({ regions: ['us-east-1', 'eu-west-1'], tables: 'orders.yaml' });
    db = new DynamoDB(cluster.clientConfig());
  }, LONG);
  beforeEach(() => cluster.reset(), LONG);
  afterAll(() => cluster.stop(), LONG);

  const impatient = (region) => new DynamoDB({ ...cluster.clientConfig(region), maxAttempts: 1 });
  const update = (UpdateExpression) => db.updateItem({
    TableName, Key, UpdateExpression, ExpressionAttributeValues: { ':n': { N: '3' } },
  });
  const add = () => update('ADD points :n'), set = () => update('SET points = :n');
  const points = async (client = db) => (await client.getItem({ TableName, Key, ConsistentRead: true })).Item?.points.N;
  const hasThree = async () => expect(await cluster.withoutFaults(points)).toBe('3');
  const bug = () => add().then(hasThree), twin = () => set().then(hasThree);
  const failure = (test, options) => cluster.explore(test, options).then(() => ({}), (error) => error);
  const noSearch = () => expect(cluster.request('GET', '/v1/explore')).rejects.toThrow('no search');

  test('fails: bug', () => cluster.explore(bug, { out: 'found' }), LONG);
  test('fails: replay', () => cluster.explore(bug, { replay: STORY }), LONG);
  test('hazard', () => cluster.explore(add), LONG);
  test('budget', () => cluster.explore(twin, { runs: 4 }), LONG);

  test('a late write', async () => {
    const europe = impatient('eu-west-1');
    const readThere = async () => expect(await set().then(() => points(europe))).toBe('3');
    const error = await failure(readThere, { faults: ['lag'], lagMs: 5000 });
    expect(error.message).toMatch(/It took 5.*in eu-west-1 missed it/);
  }, LONG);

  test('twin', async () => {
    await db.putItem({ TableName, Item: { id: { S: 'before' } } });
    const ids = async () => (await db.scan({ TableName, ConsistentRead: true })).Items.map(({ id }) => id.S);
    const report = await cluster.explore(async () => {
      expect(await cluster.withoutFaults(ids)).toEqual(['before']);
      await cluster.reset();
      expect(await cluster.explore(twin)).toBeUndefined();
    });
    expect(report).toMatchObject({ points: 1, runs: 5, untried: 0, findings: [] });
    expect(await ids()).toEqual(['before']);
    await noSearch();
  }, LONG);

  test('the cause is the error of the finding, whatever its text', async () => {
    const error = await failure(async () => {
      await add();
      if (await cluster.withoutFaults(points) !== '3') throw new RangeError('\x1b[31mtwice\0\ud800');
    });
    expect(error.cause.name).toBe('RangeError');
    expect(error.answer.findings).toMatchObject([{ story: STORY, said: 'RangeError: twice\uFFFD\uFFFD' }]);
  }, LONG);

  test('the check sees the healed cluster', async () => {
    const check = async () => expect(await points(impatient('eu-west-1'))).toBe('3');
    const error = await failure(async () => {
      await set();
      await points(impatient()).catch(() => {});
    }, { check, replay: 'region-loss@us-east-1:GetItem:orders:1:w1' });
    expect(error.answer.findings).toMatchObject([{ end: 'check_failed' }]);
  }, LONG);

  const LOST = { faults: ['lost-answer'] }, seen = () => cluster.withoutFaults(points);
  const said = async (body, options) => (await failure(body, { ...LOST, ...options })).answer.findings[0].said;

  test('a finding is accepted', async () => {
    const [, line] = (await failure(bug, LOST)).message.match(/ accept: (lost-answer@\w+ a finding is accepted .*)/);
    fs.writeFileSync('accepted.txt', line);
    expect((await cluster.explore(bug, { ...LOST, accept: 'accepted.txt' })).accepted).toHaveLength(1);
    fs.writeFileSync('accepted.txt', line.replace('a finding', 'another'));
    expect(await said(bug, { accept: 'accepted.txt' })).toMatch('6');
    expect((await failure(add, { ...LOST, strict: true })).answer.hazards).toHaveLength(1);
  }, LONG);

  test('a check fails by false', async () => {
    expect(await said(add, { check: async () => await points() === '3' && 0 })).toMatch('returned false');
    expect((await failure(() => cluster.explore(set, { check: () => false }))).message).toMatch('returned false');
  }, LONG);

  test('each run has its own count', async () => {
    await cluster.explore(() => twin(expect.assertions(1)), { ...LOST, check: hasThree });
    expect(await said(async () => {
      expect.hasAssertions();
      if (await add().then(seen) === '3') await hasThree();
    })).toMatch('has made none');
  }, LONG);

  test('a count around the search', async () => {
    expect.assertions(2);
    expect(await said(async () => await add().then(seen) === '3' && hasThree())).toMatch('has made 0, not 1');
  }, LONG);

  if (expect.soft) {
    test('soft, by the context', async (context) => {
      expect(await said(async () => {
        context.expect.assertions(1);
        context.expect.soft(await add().then(seen)).toBe('3');
      })).toMatch("expected '6' to be '3'");
    }, LONG);
  }

  const snapshot = async () => expect(await add().then(seen)).toMatchSnapshot();
  test('apart: snapshot', async () => {
    expect('before').toMatchSnapshot();
    expect(await said(snapshot)).toMatch('apart: snapshot 2');
    expect('after').toMatchSnapshot();
    expect(await said(snapshot, { replay: STORY })).toMatch(/not written|apart: snapshot 4/);
  }, LONG);

  test('apart: snapshot of an unknown runner', async () => {
    const { snapshotState } = expect.getState(), { _counters } = snapshotState;
    delete snapshotState._counters;
    const error = await failure(snapshot);
    Object.assign(snapshotState, { _counters });
    expect(error.message).toMatch(/^A search cannot compare snapshots/);
  }, LONG);

  test('apart: snapshot inline', () => cluster.explore(async () => {
    expect(await add().then(seen)).toMatchInlineSnapshot();
  }, LOST), LONG);

  test('no verdict', async () => {
    const own = new Error('own');
    expect(await failure(() => { throw own; })).toBe(own);
    expect((await failure(() => {})).message).toMatch('sent no request');
    let runs = 0;
    const unsteady = await failure(() => set().then(() => expect(++runs).not.toBe(3)));
    expect(unsteady.answer).toMatchObject({ findings: [], unsteady: [{ end: 'failed' }] });
    expect((await failure(twin, { faults: ['crash'] })).message).toMatch('needs the command');
    expect((await failure(twin, { fault: [] })).message).toMatch("no option 'fault'");
    await noSearch();
  }, LONG);

  test('the next run waits for what a failed run leaves behind', async () => {
    let going = 0, overlaps = 0;
    const error = await failure(async () => {
      overlaps += going++;
      await points(impatient()).then(() => going--, (refusal) => {
        sleep(90).then(() => going--);
        throw refusal;
      });
    }, { faults: ['refused'] });
    expect([overlaps, error.answer.findings.length]).toEqual([0, 1]);
  }, LONG);

  test('a reset from outside ends the search', async () => {
    let begun;
    const running = new Promise((resolve) => { begun = resolve; });
    const error = failure(() => new Promise(begun));
    await running;
    await cluster.reset();
    await noSearch();
    expect((await error).message).toMatch(/reset\(\) was called from outside.*still going/);
  }, LONG);

  test('a fault at one request', async () => {
    const fault = await cluster.requestFault('lost-answer', { operations: ['UpdateItem'], table: TableName, nth: 2 });
    await add();
    expect(await fault.hits()).toBe(0);
    await add();
    expect([await points(), await fault.hits()]).toEqual(['9', 1]);
    await fault.end();
    await expect(fault.hits()).rejects.toThrow('has ended');
  }, LONG);

  test('fails: default timeout', () => cluster.explore(() => set().then(() => sleep(1500))));
  test('after the timeout', noSearch, LONG);

  test('apart: hang', async () => {
    const error = await failure(async () => {
      await add();
      if (await points() !== '3') await new Promise(() => {});
    }, { faults: ['lost-answer'] });
    expect(error.message).toMatch(/^Run 3 did not end within .* replay: 'lost-answer@/);
    expect(error.answer).toMatchObject({ runs: 3, findings: [] });
    await noSearch();
  }, LONG);

  test('apart: command', async () => {
    fs.appendFileSync('pids', `${cluster.pid}\n`);
    await cluster.explore(bug);
  }, LONG);

  return { explore: (body) => cluster.explore(body, LOST), bug };
};
