// SPDX-License-Identifier: Apache-2.0
// A Lambda function as a pool of processes. As on Lambda, a process takes one event at a time, is frozen between
// events, and is killed at the timeout.
'use strict';

const { fork } = require('node:child_process');
const { ACCOUNT } = require('./gateway.js');
const { FUNCTION_NAME } = require('./lambda.js');

/** @import { ChildProcess } from 'node:child_process' */

const LOAD_TIMEOUT = 30;
const PAYLOAD_MAX = 6 << 20;

/** @type {Set<ChildProcess>} */
const alive = new Set();
process.on('exit', () => alive.forEach((runtime) => runtime.kill('SIGKILL')));

/**
 * Lets the process run until it replies. If it does not, this kills it and rejects.
 * @param {ChildProcess} runtime
 * @param {number} timeout in seconds
 * @param {object} [event]
 * @returns {Promise<{result?: unknown, error?: string}>}
 */
function run(runtime, timeout, event) {
  return new Promise((resolve, reject) => {
    const stop = (/** @type {NodeJS.Signals} */ signal) => {
      clearTimeout(timer);
      runtime.off('message', onReply).off('exit', onExit).off('error', fail).kill(signal);
    };
    const fail = (/** @type {Error} */ error) => {
      stop('SIGKILL');
      reject(error);
    };
    const onReply = (/** @type {object} */ reply) => {
      stop('SIGSTOP');
      resolve(reply);
    };
    const onExit = () => fail(new Error("The handler's process has exited."));
    const onTimeout = () => fail(new Error(`Task timed out after ${timeout.toFixed(2)} seconds`));
    const timer = setTimeout(onTimeout, timeout * 1000);
    runtime.on('message', onReply).on('exit', onExit).on('error', fail).kill('SIGCONT');
    if (event) runtime.send(event, (error) => error && onExit());
  });
}

class LambdaFunction {
  #handler;
  #timeout;
  #freeSlots;
  /** @type {ChildProcess[]} */
  #idle = [];

  /**
   * @param {string} handler
   * @param {{timeout: number, concurrency: number}} options
   */
  constructor(handler, { timeout, concurrency }) {
    this.#handler = handler;
    this.#timeout = timeout;
    this.#freeSlots = concurrency;
  }

  async #start() {
    const env = {
      ...process.env, AWS_LAMBDA_FUNCTION_NAME: FUNCTION_NAME, LAMBDA_TASK_ROOT: process.cwd(), _HANDLER: this.#handler,
    };
    const arn = `arn:aws:lambda:${process.env.AWS_REGION ?? ''}:${ACCOUNT}:function`;
    const runtime = fork(require.resolve('./runtime.js'), [arn, String(this.#timeout)], { env });
    alive.add(runtime.on('exit', () => alive.delete(runtime)));
    await run(runtime, LOAD_TIMEOUT);
    return runtime;
  }

  /** Loads the handler once, so that a wrong name fails at the start. */
  async load() {
    this.#idle.push(await this.#start());
  }

  /** @param {object} event */
  async invoke(event) {
    if (this.#freeSlots < 1) throw new Error("All of the handler's processes are busy. Raise --concurrency.");
    this.#freeSlots--;
    try {
      const runtime = this.#idle.pop() ?? await this.#start();
      const { result = null, error } = await run(runtime, this.#timeout, event);
      this.#idle.push(runtime);
      if (error !== undefined) throw new Error(error);
      if (Buffer.byteLength(JSON.stringify(result)) > PAYLOAD_MAX) {
        throw new Error(`The result is larger than ${PAYLOAD_MAX} bytes.`);
      }
      return result;
    } finally {
      this.#freeSlots++;
    }
  }
}

module.exports = { LambdaFunction, PAYLOAD_MAX };
