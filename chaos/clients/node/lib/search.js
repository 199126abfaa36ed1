// SPDX-License-Identifier: Apache-2.0
// The loop over the routes /v1/explore, which plan the runs and judge them. JavaScript cannot stop a function, and the
// calls of a run that goes on would count as those of the next one. So such a run is the search's last.
'use strict';

const { AsyncLocalStorage } = require('node:async_hooks');
const channels = require('node:diagnostics_channel');
const { mkdirSync, readFileSync, writeFileSync } = require('node:fs');
const path = require('node:path');
const { performance } = require('node:perf_hooks');
const { clearTimeout, setTimeout } = require('node:timers');
const { setTimeout: sleep } = require('node:timers/promises');
const { inspect, stripVTControlCharacters } = require('node:util');
const { Assertions } = require('./assertions.js');
const { TidemarkError, refuseUnknown } = require('./error.js');
const { isSkip, testName, testTimeout, undoSkip } = require('./runner.js');
const { pathsOf } = require('./up.js');

/** @import * as api from '../index' */
/** @import { Outcome } from './assertions.js' */
/** @typedef {(method: string, path: string, body?: unknown, waitMs?: number) => Promise<any>} Call */
/** @typedef {{run: number, story: string, timeout_ms: number}} Run */

const ROUTE = '/v1/explore';
const TIMER_MS_MAX = 2 ** 30;
const MESSAGE_MAX = 4000; // characters; the report keeps fewer
const MARGIN_MS_MAX = 5000; // a search ends so long before the runner's timeout, or a quarter of that timeout before
const GRACE_MS = 500; // for the present run, once the search must end
const QUIET_MS = 100, QUIET_MS_MAX = 5000; // the wait for the calls that a failed run has left behind
const LATE_CALLS = 'Its later calls would disturb other runs, so the search has ended.';

/** @type {AsyncLocalStorage<Search>} */
const inRun = new AsyncLocalStorage();

/** @returns {boolean} whether `tidemark explore` has started this program */
function underCommand() {
  return process.env.TIDEMARK_EXPLORE === '1';
}

/**
 * The control API takes no NUL, and no half of a surrogate pair.
 * @param {any} error
 * @returns {string}
 */
function messageOf(error) {
  const text = typeof error?.message === 'string' ? `${error.name}: ${error.message}` : inspect(error);
  return Buffer.from(stripVTControlCharacters(text).slice(0, MESSAGE_MAX)).toString().replaceAll('\0', '\uFFFD').trim();
}

/** @param {string} file */
function readAccepted(file) {
  try {
    return readFileSync(file, 'utf8');
  } catch (error) {
    throw new TidemarkError(`accept: ${/** @type {Error} */ (error).message}`);
  }
}

/** @param {string} story */
function replayOption(story) {
  return `add the option { replay: '${story}' }`;
}

/**
 * Node would call `then` at once if the time did not fit into 31 bits.
 * @param {number} ms
 * @param {() => void} then
 */
function after(ms, then) {
  return setTimeout(then, Math.min(Math.max(ms, 0), TIMER_MS_MAX));
}

/**
 * @param {() => unknown} part the test or the check
 * @param {'failed' | 'check_failed'} failure
 * @returns {Promise<Outcome>}
 */
async function outcomeOf(part, failure) {
  try {
    if (await part() === false && failure === 'check_failed') throw new Error('The check returned false.');
    return { end: 'passed' };
  } catch (error) {
    return { end: failure, error };
  }
}

class Search {
  #assertions = new Assertions();
  #call;
  #afterReset;
  #door;
  #test;
  #check;
  #out;
  #body;
  /** @type {string | undefined} Why the search ends before the planner does. */
  #ending;
  /** Whether a run after the first has skipped the test, which fails the search. */
  #skippedLater = false;
  /** @type {(outcome: Outcome) => void} Ends the wait for the present run. */
  #drop = () => {};
  /** @type {{error: unknown, rank: number} | undefined} The error that tells most about the verdict. */
  #cause;
  /** @type {Promise<unknown>} */
  #ended = Promise.resolve();

  /**
   * @param {{call: Call, afterReset: () => Promise<void>, endpoint: string}} cluster
   * @param {() => unknown} test
   * @param {api.ExploreOptions} options
   */
  constructor({ call, afterReset, endpoint }, test, options) {
    const { faults, check, depth, runs, timeMs, lagMs, replay, out, accept, strict, ...rest } = options;
    refuseUnknown(rest);
    if (typeof test !== 'function') throw new TidemarkError('The test is not a function.');
    if (check !== undefined && typeof check !== 'function') throw new TidemarkError('The check is not a function.');
    this.#call = call;
    this.#afterReset = afterReset;
    this.#door = `:${new URL(endpoint).port}`;
    this.#test = test;
    this.#check = check;
    [this.#out] = pathsOf('out', out ?? []);
    this.#body = {
      faults: faults === undefined ? faults : [faults].flat(), depth, runs, time_ms: timeMs, lag_ms: lagMs,
      replay, strict,
      accept: accept === undefined ? accept : readAccepted(pathsOf('accept', accept)[0]), test: testName(),
    };
  }

  /** Whether the caller is part of one of this search's runs. */
  get isCaller() {
    return inRun.getStore() === this;
  }

  /**
   * Resolves when the cluster is free again.
   * @param {string} why
   */
  async interrupt(why) {
    this.#ending ??= why;
    const timer = after(GRACE_MS, () => this.#drop({ end: 'dropped' }));
    await this.#ended;
    clearTimeout(timer);
  }

  /** @returns {Promise<api.SearchReport>} */
  run() {
    const limit = testTimeout();
    const timer = limit && after(limit.leftMs - Math.min(limit.timeoutMs / 4, MARGIN_MS_MAX), () => this.interrupt(
      `The search needs more than the test's timeout of ${limit.timeoutMs} ms. ` +
      'Give the test a longer one, as in test(name, fn, 600_000).'));
    const result = this.#search().finally(() => clearTimeout(timer));
    this.#ended = result.catch(() => {});
    return result;
  }

  /**
   * Runs the test and the check as part of another search. The command does not tell which of its runs have a fault.
   * @param {(check: () => unknown) => unknown} withoutFaults
   */
  async runOnce(withoutFaults) {
    const assertions = this.#assertions, check = this.#check;
    assertions.beginRun(underCommand());
    let outcome = await assertions.judge('failed', () => outcomeOf(this.#test, 'failed'));
    if (outcome.end === 'passed' && check) {
      outcome = await assertions.judge('check_failed', () => outcomeOf(() => withoutFaults(check), 'check_failed'));
    }
    if (outcome.end !== 'passed') throw outcome.error;
  }

  async #search() {
    await this.#call('POST', ROUTE, this.#body);
    let answer;
    try {
      await this.#loop();
      answer = await this.#call('GET', `${ROUTE}?format=all`);
    } catch (error) {
      await this.#call('DELETE', ROUTE).catch(() => {});
      throw error;
    }
    await this.#call('DELETE', ROUTE);
    await this.#afterReset();
    return this.#conclude(answer);
  }

  async #loop() {
    let findings = 0;
    while (this.#ending === undefined) {
      const run = await this.#call('POST', `${ROUTE}/next`);
      if (run.done) return;
      await this.#afterReset();
      if (this.#ending !== undefined) return;
      const { end, error } = await this.#play(run);
      if (end === 'dropped') {
        this.#ending = `${this.#ending} Its last run is still going, and may change the tables.`;
        return;
      }
      if (isSkip(error)) {
        this.#ending = `Run ${run.run} (story "${run.story}") was skipped, so the search is incomplete. ` +
          'Decide on a skip before the search, or within withoutFaults().';
        this.#skippedLater = run.run > 1;
        if (this.#skippedLater) undoSkip(error);
        if (findings === 0) this.#cause = { error, rank: Infinity };
        return;
      }
      const failed = end === 'failed' || end === 'check_failed';
      const progress = await this.#call('POST', `${ROUTE}/result`, { end, message: failed ? messageOf(error) : '' });
      const rank = run.story === '' ? 3 : progress.findings > findings ? 2 : 1;
      if (failed && rank > (this.#cause?.rank ?? 0)) this.#cause = { error, rank };
      findings = progress.findings;
      const so = run.story === '' ? LATE_CALLS : `${LATE_CALLS} To run it alone, ${replayOption(run.story)}.`;
      if (end === 'timed_out') {
        this.#ending = `Run ${run.run} did not end within ${run.timeout_ms} ms. ${so}`;
      } else if (failed && !await this.#becomesQuiet()) {
        this.#ending = `Run ${run.run} has failed, and still sent requests ${QUIET_MS_MAX} ms later. ${so}`;
      }
    }
  }

  /**
   * @param {Run} run
   * @returns {Promise<Outcome>}
   */
  async #play(run) {
    this.#assertions.beginRun(run.story !== '');
    /** @type {Promise<Outcome>} */
    const dropped = new Promise((resolve) => { this.#drop = resolve; });
    // Only the cluster knows how long the SDK has retried a dead Region, which does not count.
    const overdue = async () => (await this.#call('GET', `${ROUTE}/wait?run=${run.run}`, undefined, TIMER_MS_MAX))
      .event === 'timeout';
    const outcome = await this.#attempt(this.#test, 'failed', run, overdue, dropped);
    if (outcome.end !== 'passed' || !this.#check) return outcome;
    await this.#call('POST', `${ROUTE}/heal`, undefined, run.timeout_ms);
    return this.#attempt(this.#check, 'check_failed', run, async () => true, dropped);
  }

  /**
   * @param {() => unknown} part the test or the check
   * @param {'failed' | 'check_failed'} failure
   * @param {Run} run
   * @param {() => Promise<boolean>} overdue is asked once the run's time has passed
   * @param {Promise<Outcome>} dropped
   * @returns {Promise<Outcome>}
   */
  #attempt(part, failure, run, overdue, dropped) {
    /** @type {NodeJS.Timeout} */
    let timer;
    return this.#assertions.judge(failure, () => new Promise((resolve, reject) => {
      timer = after(run.timeout_ms, () => overdue().then((is) => is && resolve({ end: 'timed_out' }), reject));
      dropped.then(resolve);
      inRun.run(this, outcomeOf, part, failure).then(resolve);
    })).finally(() => clearTimeout(timer));
  }

  /** Promise.all rejects while its other calls go on. They must be over before the next run begins. */
  async #becomesQuiet() {
    let sent = true;
    const note = (/** @type {any} */ { request }) => { sent ||= `${request.getHeader('host')}`.endsWith(this.#door); };
    const channel = channels.channel('http.client.request.start');
    channel.subscribe(note);
    for (const deadline = performance.now() + QUIET_MS_MAX; sent && performance.now() < deadline;) {
      sent = false;
      await sleep(QUIET_MS);
      if (this.#ending !== undefined) sent = false;
    }
    channel.unsubscribe(note);
    return !sent;
  }

  /**
   * @param {{report: api.SearchReport, exit_code: number, warn: boolean, text: string, html: string,
   *   junit: string}} answer
   * @returns {api.SearchReport}
   */
  #conclude({ report, exit_code: exitCode, warn, text, html, junit }) {
    for (const { story } of [...report.findings, ...report.unsteady, ...report.hazards]) {
      text = text.replaceAll(` story: ${story}\n`, () => ` again: ${replayOption(story)}\n`);
    }
    const failed = exitCode !== 0 || this.#skippedLater;
    if (this.#ending !== undefined && failed) text = `${this.#ending}\n\n${text}`;
    if (this.#out) {
      mkdirSync(this.#out, { recursive: true });
      const files = { 'report.html': html, 'junit.xml': junit, 'explore.json': JSON.stringify(report) };
      for (const [name, content] of Object.entries(files)) writeFileSync(path.join(this.#out, name), content);
      text += `report: ${path.join(this.#out, 'report.html')}`;
    }
    const cause = this.#cause;
    const firstFailed = report.runs === 1 && report.replay === null;
    if (cause && !this.#skippedLater && (isSkip(cause.error) || firstFailed)) throw cause.error;
    if (failed) throw new TidemarkError(text.trimEnd(), { answer: report, cause: cause?.error });
    if (warn) console.warn(`tidemark: ${text.trimEnd()}`);
    return report;
  }
}

exports.Search = Search;
exports.underCommand = underCommand;
