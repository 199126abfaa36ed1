// SPDX-License-Identifier: Apache-2.0
// Calls the user's functions on a fixed schedule, and records each call as an operation. A call starts whether or not
// earlier ones have ended, because real users keep arriving during an outage.
'use strict';

const { setImmediate, setTimeout: sleep } = require('node:timers/promises');

const { TidemarkError, refuseUnknown } = require('./error.js');
const { append, endLine, nameOf, startLine } = require('./operations.js');

const OPEN_CALLS_MAX = 2000;
const EXIT_DELAY_MS = 1000;
const TIMER_MAX_MS = 2 ** 31 - 1;
const SIGNALS = ['SIGTERM', 'SIGINT'];

/** @typedef {(id: string) => unknown} Work */

class Load {
  #open = 0;
  #stopped = new AbortController();
  /** @type {unknown} */
  #failure;

  stop = () => this.#stopped.abort();

  /**
   * @param {[string, Work][]} functions
   * @param {number} rate
   */
  async run(functions, rate) {
    const began = Date.now();
    for (let count = 0; ; count++) {
      const due = began + (count * 1000) / rate;
      if (!(await this.#waitUntil(due))) break;
      const [name, work] = functions[count % functions.length];
      this.#call(name, work, due).catch((error) => {
        this.#failure ??= error;
        this.stop();
      });
    }
    if (this.#failure) throw this.#failure;
  }

  /**
   * Waits until that time, and returns false after a stop. It always yields, so that a late load still gets signals.
   * @param {number} due
   */
  async #waitUntil(due) {
    const { signal } = this.#stopped;
    await setImmediate();
    for (let left = due - Date.now(); !signal.aborted && left > 0; left = due - Date.now()) {
      await sleep(Math.min(left, TIMER_MAX_MS), undefined, { signal }).catch(() => {});
    }
    return !signal.aborted;
  }

  /**
   * Makes one call. It rejects only if the file cannot be written.
   * @param {string} name
   * @param {Work} work
   * @param {number} due
   */
  async #call(name, work, due) {
    const first = startLine(name, due), { id } = first;
    append(first);
    if (this.#open >= OPEN_CALLS_MAX) return append(endLine(id, 'TooManyOpenCalls'));
    let error;
    this.#open++;
    try {
      await work(id);
    } catch (thrown) {
      error = nameOf(thrown);
    }
    this.#open--;
    // Leave the call unfinished after a stop: the program's own shutdown may have made it fail.
    if (!this.#stopped.signal.aborted) append(endLine(id, error));
  }

  /** Ends the process soon if calls are still open then, because their sockets would keep it alive. */
  exitIfCallsHang() {
    setTimeout(() => this.#open > 0 && process.exit(), EXIT_DELAY_MS).unref();
  }
}

/**
 * @param {Record<string, Work>} functions
 * @param {{rate?: number}} [options]
 * @returns {Promise<void>}
 */
async function load(functions, { rate, ...rest } = {}) {
  refuseUnknown(rest);
  const entries = Array.isArray(functions) ? [] : Object.entries(functions ?? {});
  if (entries.length === 0 || entries.some(([, work]) => typeof work !== 'function')) {
    throw new TidemarkError('load() needs an object of names and functions, with at least one function.');
  }
  if (typeof rate !== 'number' || !(rate > 0 && rate < Infinity)) {
    throw new TidemarkError("The option 'rate' must be a finite number above 0.");
  }
  const running = new Load();
  for (const signal of SIGNALS) process.on(signal, running.stop);
  try {
    await running.run(entries, rate);
  } finally {
    for (const signal of SIGNALS) process.off(signal, running.stop);
  }
  running.exitIfCallsHang();
}

module.exports = { load };
