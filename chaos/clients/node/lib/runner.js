// SPDX-License-Identifier: Apache-2.0
// What Jest and Vitest know of the present test. Neither has a public way to ask, so another version may not tell.
'use strict';

const { performance } = require('node:perf_hooks');

const globals = /** @type {any} */ (globalThis);

/** @returns {any} */
function jestState() {
  const key = Object.getOwnPropertySymbols(globals).find(({ description }) => description === 'JEST_STATE_SYMBOL');
  return key && globals[key];
}

/** @returns {any} what the global `expect` gives for getState(), also if the test has imported it */
function globalExpectState() {
  return globals[Symbol.for('expect-global')]?.getState?.() ?? globals[Symbol.for('$$jest-matchers-object')]?.state;
}

/** @returns {any} the runner's record of the present test, unless other tests run beside it */
function loneTest() {
  const test = jestState()?.currentlyRunningTest ?? globals.__vitest_worker__?.current;
  // Compare the names, because Jest's `currentConcurrentTestName` names the caller's test also if that runs alone.
  const { currentTestName, currentConcurrentTestName } = globalExpectState() ?? {};
  const isCaller = (currentConcurrentTestName?.() ?? currentTestName) === currentTestName;
  return test?.type === 'test' && !test.concurrent && isCaller ? test : undefined;
}

/** @returns {any[]} the states of the global `expect`, and of Vitest's `context.expect` if the test has taken it */
function expectStates() {
  const context = loneTest()?.context;
  return [globalExpectState(), context?._local && context.expect.getState()].filter(Boolean);
}

/**
 * Both runners note a test's start before its beforeEach hooks, so the time that is left may be too short, but never
 * too long.
 * @returns {{timeoutMs: number, leftMs: number} | undefined}
 */
function testTimeout() {
  const test = loneTest();
  const timeoutMs = test?.timeout || jestState()?.testTimeout;
  const startedAt = test?.startedAt ?? test?.result?.startTime;
  const leftMs = startedAt + timeoutMs - (performance.timeOrigin + performance.now());
  return Number.isFinite(leftMs) && timeoutMs > 0 ? { timeoutMs, leftMs } : undefined;
}

/** @returns {string | undefined} the present test's name, with those of its groups */
function testName() {
  const name = loneTest() && globalExpectState()?.currentTestName;
  return typeof name === 'string' ? name.toWellFormed().replaceAll('\0', '\uFFFD') : undefined;
}

/** @returns {boolean} whether other workers run tests beside this one */
function isFurtherWorker() {
  return Number(process.env.JEST_WORKER_ID ?? process.env.VITEST_POOL_ID) > 1;
}

/**
 * @param {any} error
 * @returns {boolean} whether Vitest's `context.skip()` has thrown it
 */
function isSkip(error) {
  return error?.code === 'VITEST_PENDING';
}

/**
 * Removes the mark that `context.skip()` has left on its test. With it, Vitest would ignore the test's failure.
 * @param {any} error of that call
 * @param {any} task the file or the group that holds the test
 */
function undoSkip(error, task = globals.__vitest_worker__?.current?.file) {
  if (task?.result && task.id === error.taskId) task.result.pending = false;
  for (const child of task?.tasks ?? []) undoSkip(error, child);
}

module.exports = { expectStates, isFurtherWorker, isSkip, loneTest, testName, testTimeout, undoSkip };
