// SPDX-License-Identifier: Apache-2.0
// A Lambda function as a pool of processes. As on Lambda, a process takes one event at a time, is frozen between
// events, and is killed at the timeout.
'use strict';

const { fork } = require('node:child_process');
const { randomBytes } = require('node:crypto');
const { ACCOUNT } = require('./gateway.js');
const { FUNCTION_NAME, functionVariables } = require('./lambda.js');

/** @import { ChildProcess } from 'node:child_process' */
/** @import { Trace } from './gateway.js' */

const LOAD_TIMEOUT = 30;
const EVENT_MAX = 6 << 20;
const RESULT_MAX = EVENT_MAX + 100; // the figure in Lambda's error message

class EventTooLarge extends Error {}

/** @type {Set<ChildProcess>} */
const alive = new Set();
process.on('exit', () => alive.forEach((runtime) => runtime.kill('SIGKILL')));

/**
 * Returns Lambda's variables for a new process. The user's environment overrides those before it.
 * @param {string} handler
 */
function environmentOf(handler) {
  return {
    ...functionVariables(), AWS_LAMBDA_INITIALIZATION_TYPE: 'on-demand', TZ: ':UTC', NODE_PATH: process.cwd(),
    AWS_XRAY_CONTEXT_MISSING: 'LOG_ERROR', AWS_XRAY_DAEMON_ADDRESS: '127.0.0.1:2000',
    ...process.env,
    AWS_EXECUTION_ENV: `AWS_Lambda_nodejs${parseInt(process.versions.node)}.x`, AWS_LAMBDA_FUNCTION_NAME: FUNCTION_NAME,
    LAMBDA_RUNTIME_DIR: __dirname, LAMBDA_TASK_ROOT: process.cwd(), _HANDLER: handler,
  };
}

/**
 * Lets the process run until it replies. If it does not, this kills it and rejects.
 * @param {ChildProcess} runtime
 * @param {number} timeout in seconds
 * @param {{event: object, trace: string}} [call]
 * @returns {Promise<{result?: unknown, error?: string}>}
 */
function run(runtime, timeout, call) {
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
    if (call) runtime.send(call, (error) => error && onExit());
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
    const env = environmentOf(this.#handler);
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

  /**
   * @param {object} event
   * @param {Trace} trace
   */
  async invoke(event, { root, isSampled }) {
    if (Buffer.byteLength(JSON.stringify(event)) > EVENT_MAX) {
      throw new EventTooLarge(`The event is larger than ${EVENT_MAX} bytes.`);
    }
    // X-Ray's SDKs ignore a header that lacks one of these three fields.
    const trace = `Root=${root};Parent=${randomBytes(8).toString('hex')};Sampled=${Number(isSampled)}`;
    if (this.#freeSlots < 1) throw new Error("All of the handler's processes are busy. Raise --concurrency.");
    this.#freeSlots--;
    try {
      const runtime = this.#idle.pop() ?? await this.#start();
      const { result = null, error } = await run(runtime, this.#timeout, { event, trace });
      this.#idle.push(runtime);
      if (error !== undefined) throw new Error(error);
      if (Buffer.byteLength(JSON.stringify(result)) > RESULT_MAX) {
        throw new Error(`The result is larger than ${RESULT_MAX} bytes.`);
      }
      return result;
    } finally {
      this.#freeSlots++;
    }
  }
}

module.exports = { EVENT_MAX, EventTooLarge, LambdaFunction };
