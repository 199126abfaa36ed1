// SPDX-License-Identifier: Apache-2.0
// Jest and Vitest number snapshots, count assertions and collect soft failures for a whole test. Here each run of a
// search gets its own, and the runner sees only the snapshots and the count of the first run.
'use strict';

const { AsyncLocalStorage } = require('node:async_hooks');
const { TidemarkError } = require('./error.js');
const { expectStates, loneTest } = require('./runner.js');

/** @typedef {{end: 'passed' | 'failed' | 'check_failed' | 'timed_out' | 'dropped', error?: unknown}} Outcome */

const NO_COUNT = { assertionCalls: 0, expectedAssertionsNumber: null, isExpectingAssertions: false };
const SNAPSHOT_METHODS = ['match', 'fail', 'probeExpectedSnapshot', 'processDomainSnapshot'];

/** @type {AsyncLocalStorage<object>} A run's view of the snapshots. It stays with a run that outlives its search. */
const ownView = new AsyncLocalStorage();
/** @type {object | undefined} The present run's view, also for callbacks that the run has not made. */
let presentView;
const diverted = new WeakSet();

/**
 * Makes the snapshot matchers work on the run's view.
 * @param {any} snapshots the runner's SnapshotState
 */
function divert(snapshots) {
  if (diverted.has(snapshots)) return;
  diverted.add(snapshots);
  for (const name of SNAPSHOT_METHODS.filter((each) => snapshots[each])) {
    const method = snapshots[name];
    snapshots[name] = function (/** @type {unknown[]} */ ...args) {
      const view = presentView ?? ownView.getStore();
      if (view && !(snapshots._counters && snapshots._updateSnapshot && snapshots._inlineSnapshots)) {
        throw new TidemarkError('A search cannot compare snapshots in this version of the runner. Use toEqual.');
      }
      return method.apply(view ?? this, args);
    };
  }
}

/**
 * @param {object} snapshots
 * @returns {object} copies of its lists and counters. The stored values are neither, so all runs share them.
 */
function talliesOf(snapshots) {
  return Object.fromEntries(Object.entries(snapshots).flatMap(([name, value]) => {
    if (Array.isArray(value)) return [[name, [...value]]];
    // Start empty, because Jest notes there what a retry of the test must undo, which is only the first run's work.
    if (value?.[Symbol.toStringTag] === 'WeakMap') return [[name, new WeakMap()]];
    if (value?.[Symbol.toStringTag] !== 'Map') return [];
    return [[name, Object.assign(Object.setPrototypeOf(new Map(value), Object.getPrototypeOf(value)), value)]];
  }));
}

/**
 * @param {any} snapshots
 * @returns {number} how many inline and file snapshots the runner will write after the last test
 */
function unsaved(snapshots) {
  return (snapshots._inlineSnapshots?.length ?? 0) + (snapshots._rawSnapshots?.length ?? 0);
}

/**
 * What the test has asked for outside the search, the runner checks with the first run. The others must be like it.
 * @param {typeof NO_COUNT} inner the count of the body or the check
 * @param {typeof NO_COUNT} outer that of the test around it
 * @param {number} first the assertions that the same function has made in the first run
 * @returns {Error[]}
 */
function miscounts(inner, outer, first) {
  const made = inner.assertionCalls;
  const wanted = inner.expectedAssertionsNumber ?? (typeof outer.expectedAssertionsNumber === 'number' ? first : made);
  if (made !== wanted) return [new Error(`expect.assertions: this run has made ${made}, not ${wanted}.`)];
  const wantsSome = inner.isExpectingAssertions || (outer.isExpectingAssertions && first > 0);
  return wantsSome && made === 0 ? [new Error('expect.hasAssertions: this run has made none.')] : [];
}

class Assertions {
  #test = loneTest();
  #snapshots = expectStates()[0]?.snapshotState ?? {};
  #start = talliesOf(this.#snapshots);
  /** @type {any} */
  #view;
  /** @type {Record<string, number>} The first run's counts, for each part and each `expect`. */
  #first = {};

  /** @param {boolean} faulty whether the run may have a fault */
  beginRun(faulty) {
    divert(this.#snapshots);
    if (this.#view && unsaved(this.#snapshots) > unsaved(this.#start)) {
      throw new TidemarkError('The first run has written an inline or file snapshot, which the other runs cannot ' +
        'read yet. No fault was tried. Run the test again.');
    }
    const base = ownView.getStore() ?? this.#snapshots;
    this.#view = !this.#view && !faulty ? base
      : Object.assign(Object.create(base), this.#view && talliesOf(this.#start), { _updateSnapshot: 'none' });
  }

  /**
   * @param {'failed' | 'check_failed'} failure
   * @param {() => Promise<Outcome>} attempt runs the body or the check
   * @returns {Promise<Outcome>} a failure also if an assertion has failed without throwing
   */
  async judge(failure, attempt) {
    const finish = this.#test ? this.#watch(failure) : () => [];
    let errors = /** @type {unknown[]} */ ([]);
    const outcome = await ownView.run(this.#view, attempt).finally(() => { errors = finish(); });
    return outcome.end === 'passed' && errors.length > 0 ? { end: failure, error: errors[0] } : outcome;
  }

  /**
   * @param {string} part
   * @returns {() => unknown[]} gives the runner its state back, and takes the failures that were not thrown
   */
  #watch(part) {
    const { result } = this.#test, verdict = result?.state, formerView = presentView;
    const soft = () => result?.errors ?? expectStates()[0]?.suppressedErrors ?? [];
    const earlier = soft().length, outers = expectStates().map((state) => ({ ...state }));
    for (const state of expectStates()) Object.assign(state, NO_COUNT);
    presentView = this.#view;
    return () => {
      if (presentView === this.#view) presentView = formerView;
      if (loneTest() !== this.#test) return []; // the runner has given the test up
      const errors = soft().splice(earlier);
      if (result?.state === 'fail' && errors.length > 0) result.state = verdict;
      for (const [index, state] of expectStates().entries()) {
        const outer = outers[index] ?? NO_COUNT, key = `${part} ${index}`;
        const added = key in this.#first ? 0 : state.assertionCalls;
        errors.push(...miscounts(state, outer, this.#first[key] ??= added));
        for (const name of Object.keys(state).filter((each) => /assertions/i.test(each))) state[name] = outer[name];
        state.assertionCalls = outer.assertionCalls + added;
      }
      return errors;
    };
  }
}

module.exports = { Assertions };
