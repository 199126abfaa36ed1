// SPDX-License-Identifier: Apache-2.0
// The process `tidemark up`, from its start to its end. --with-parent ends it with this process, so nothing here
// depends on an exit handler. Between start and stop it does not keep the event loop alive.
'use strict';

const { spawn } = require('node:child_process');
const { randomUUID } = require('node:crypto');
const fs = require('node:fs');
const { tmpdir } = require('node:os');
const path = require('node:path');
const { clearInterval, clearTimeout, setInterval, setTimeout } = require('node:timers');
const { fileURLToPath } = require('node:url');
const { TextDecoder, inspect } = require('node:util');
const { TidemarkError, refuseUnknown } = require('./error.js');

const LOG_TAIL_BYTES = 64 * 1024;
const STOP_TIMEOUT_MS = 30_000; // `up` itself kills its Regions after 5 s
const RUNNER_POLL_MS = 100;

/** What each option takes, for callers without types. */
const SHAPES = {
  tables: "paths or file URLs, such as 'orders.yaml'",
  files: "paths or file URLs, such as 'orders.yaml'",
  config: "a path or a file URL, such as 'tidemark.yaml'",
  auth: "a path or a file URL, such as 'users.json'",
  data: "a path or a file URL, such as 'data'",
  tls: "true, or a path or a file URL, such as 'certificates'",
  s3: "a path or a file URL, such as 's3'",
  out: "a path or a file URL, such as 'runs/explore'",
  accept: "a path or a file URL, such as 'accepted.txt'",
  items: "the paths of each table's files, such as { orders: 'orders.json' }",
  parameters: "a value for each name, such as { Stage: 'test' }",
  homes: "the rules of each table, such as { orders: { rules: ['us-east-1'] } }",
  map: "a CSV file for each attribute, such as { PK: 'tenants.csv' }",
  limits: "a number for each name, such as { 'ttl-delay-ms': 5000 }",
};

/**
 * @param {keyof typeof SHAPES} option
 * @param {unknown} value
 */
function wrongShape(option, value) {
  const shown = inspect(value, { depth: 1, breakLength: Infinity, maxArrayLength: 3 });
  return new TidemarkError(`${option}: expected ${SHAPES[option]}, but got ${shown}.`);
}

/**
 * @param {keyof typeof SHAPES} option
 * @param {import('../index').Path | readonly import('../index').Path[]} files
 * @returns {string[]}
 */
function pathsOf(option, files) {
  return [files].flat().map((file) => {
    if (typeof file === 'string') return path.resolve(file);
    if (`${file?.href}`.startsWith('file:')) return fileURLToPath(file.href);
    throw wrongShape(option, file);
  });
}

/**
 * @template Value
 * @param {keyof typeof SHAPES} option
 * @param {Readonly<Record<string, Value>>} object
 * @returns {[string, Value][]}
 */
function entriesOf(option, object) {
  // Not the prototype: Jest runs tests in a context with an Object of its own.
  if (Object.prototype.toString.call(object) !== '[object Object]') throw wrongShape(option, object);
  return Object.entries(object);
}

/**
 * @param {keyof typeof SHAPES} option
 * @param {Readonly<Record<string, string | number>>} object
 * @returns {string[]} NAME=VALUE
 */
function pairsOf(option, object) {
  return entriesOf(option, object).map(([name, value]) => {
    if (!['string', 'number', 'boolean'].includes(typeof value)) throw wrongShape(option, { [name]: value });
    return `${name}=${value}`;
  });
}

/**
 * The error quotes no value, because a URL may hold a password.
 * @param {import('../index').StartOptions['store']} store
 * @returns {string[]} URL or REGION=URL
 */
function storesOf(store = {}) {
  if (typeof store === 'string') return [store];
  if (Object.prototype.toString.call(store) !== '[object Object]') {
    throw new TidemarkError("store: expected a URL as a string, or one for each Region: { 'us-east-1': URL }.");
  }
  return Object.entries(store).map(([region, url]) => `${region}=${url}`);
}

/**
 * @param {import('../index').TableOptions} options
 * @returns {string[]}
 */
function tableArguments({ items = {}, parameters = {}, ...rest }) {
  refuseUnknown(rest);
  return [
    ...entriesOf('items', items)
      .flatMap(([table, files]) => pathsOf('items', files).map((file) => `--items=${table}=${file}`)),
    ...pairsOf('parameters', parameters).map((pair) => `--parameters=${pair}`),
  ];
}

/**
 * @param {keyof typeof SHAPES} option
 * @param {import('../index').Path | readonly import('../index').Path[]} files
 * @returns {Record<string, string>}
 */
function textsOf(option, files) {
  return Object.fromEntries(pathsOf(option, files).map((file) => {
    try {
      return [file, new TextDecoder('utf-8', { fatal: true }).decode(fs.readFileSync(file))];
    } catch (cause) {
      throw new TidemarkError(`${file} cannot be sent as text (${/** @type {Error} */ (cause).message}). ` +
        "A directory or a compressed file needs Tidemark's programs.", { cause });
    }
  }));
}

/**
 * The body of POST /v1/tables.
 * @param {import('../index').Path | readonly import('../index').Path[]} files
 * @param {import('../index').TableOptions} options whose shapes tableArguments has checked
 */
function tableBody(files, { items = {}, parameters = {} }) {
  return {
    tables: textsOf('files', files),
    items: Object.fromEntries(Object.entries(items).map(([table, paths]) => [table, textsOf('items', paths)])),
    parameters: Object.fromEntries(Object.entries(parameters).map(([name, value]) => [name, `${value}`])),
  };
}

/**
 * @param {Omit<import('../index').StartOptions, 'programs' | 'timeoutMs' | 'homes'>} options
 * @returns {string[]}
 */
function argumentsOf(options) {
  const { regions, witnesses, onlyRegions, tables = [], config = [], data = [], s3 = [], limits = {}, durability,
    clock, seed, capacity, transitions, auth = [], logLevel, tls, peerTls, restartCrashed, store, storeName,
    copies, account, realistic, allowReset, passCredentials, args = [], ...rest } = options;
  const values = {
    regions,
    witness: witnesses,
    limits: pairsOf('limits', limits),
    config: pathsOf('config', config),
    auth: pathsOf('auth', auth),
    data: pathsOf('data', data),
    s3: pathsOf('s3', s3),
    account,
    'store-name': storeName,
    durability,
    copies,
    clock,
    capacity,
    seed,
    transitions,
    'log-level': logLevel,
    tls: tls === true ? 'auto' : pathsOf('tls', tls || []),
  };
  return [
    'up', '--json', '--with-parent', '--for-tests', '--port=0', '--control=127.0.0.1:0',
    ...Object.entries(values).filter(([, value]) => `${value ?? ''}` !== '')
      .map(([name, value]) => `--${name}=${value}`),
    ...pathsOf('tables', tables).map((file) => `--tables=${file}`),
    ...storesOf(store).map((each) => `--store=${each}`),
    ...tableArguments(rest),
    ...(onlyRegions ? ['--only-regions'] : []),
    ...(restartCrashed ? ['--restart-crashed'] : []),
    ...(peerTls ? ['--peer-tls'] : []),
    ...(realistic ? ['--realistic'] : []),
    ...(allowReset ? ['--allow-reset'] : []),
    ...(passCredentials ? ['--pass-credentials'] : []),
    ...[args].flat(),
  ];
}

/**
 * The environment without TIDEMARK_UP_*. Those variables are meant for a cluster that the user starts by hand.
 * @returns {NodeJS.ProcessEnv}
 */
function cleanEnvironment() {
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('TIDEMARK_UP_')));
}

/**
 * A file without a name. A pipe would block the Regions when a test keeps the event loop busy.
 * @returns {number}
 */
function openLog() {
  const name = path.join(tmpdir(), `tidemark-log-${randomUUID()}`);
  const log = fs.openSync(name, 'ax+', 0o600);
  fs.unlinkSync(name);
  return log;
}

/**
 * process.ppid would not do: Jest gives tests a copy of `process`.
 * @returns {string | undefined}
 */
function parentId() {
  return /^PPid:\s*(\d+)/m.exec(fs.readFileSync('/proc/self/status', 'utf8'))?.[1];
}

class Up {
  #child;
  #log;
  #closed;
  #lastLog = '';
  /** @type {string | undefined} How the process has ended. */
  ending;

  /**
   * @param {string} program
   * @param {string[]} args
   */
  constructor(program, args) {
    this.#log = openLog();
    this.#child = spawn(program, args, { env: cleanEnvironment(), stdio: ['ignore', 'pipe', this.#log] });
    /** @type {Error | undefined} */
    let failure;
    this.#child.on('error', (error) => { failure = error; });
    const watch = this.#watchRunner();
    this.#closed = new Promise((resolve) => {
      this.#child.once('close', (code, signal) => {
        clearInterval(watch);
        this.#lastLog = this.log();
        this.ending = failure?.message ?? signal ?? `exit code ${code}`;
        fs.closeSync(this.#log);
        resolve(undefined);
      });
    });
  }

  get pid() {
    return this.#child.pid;
  }

  /** Jest and Vitest run tests in forked workers, and a worker can outlive a runner that was killed. */
  #watchRunner() {
    if (!process.connected) return undefined;
    const runner = parentId();
    const watch = setInterval(() => {
      if (parentId() === runner) return;
      clearInterval(watch);
      this.#child.kill();
    }, RUNNER_POLL_MS);
    return watch.unref();
  }

  /**
   * The first line of `up --json`, once the line `ready` has followed. After a failure the process is gone.
   * @param {number} timeoutMs
   * @returns {Promise<{endpoint: string, control: string}>}
   */
  async ready(timeoutMs) {
    const stdout = /** @type {import('node:net').Socket | null} */ (this.#child.stdout);
    let output = '', timer;
    /** @type {string | undefined} */
    const problem = await new Promise((resolve) => {
      timer = setTimeout(resolve, timeoutMs, `was not ready after ${timeoutMs} ms`);
      this.#closed.then(() => resolve(`ended before it was ready (${this.ending})`));
      stdout?.setEncoding('utf8').on('data', (chunk) => {
        output += chunk;
        if (/^\{.*\nready\n/.test(output)) resolve(undefined);
      });
    });
    clearTimeout(timer);
    if (problem) {
      await this.stop();
      throw new TidemarkError(`tidemark up ${problem}:\n${this.log()}`);
    }
    stdout?.unref();
    this.#child.unref();
    return JSON.parse(output.slice(0, output.indexOf('\n')));
  }

  /** @returns {string} */
  log() {
    if (this.ending) return this.#lastLog;
    const tail = Buffer.alloc(LOG_TAIL_BYTES);
    const from = Math.max(0, fs.fstatSync(this.#log).size - tail.length);
    return tail.toString('utf8', 0, fs.readSync(this.#log, tail, 0, tail.length, from));
  }

  /** @returns {Promise<void>} */
  async stop() {
    if (this.ending) return;
    this.#child.ref();
    /** @type {import('node:net').Socket | null} */ (this.#child.stdout)?.ref();
    // A second SIGTERM would make `up` kill its Regions.
    if (!this.#child.killed) this.#child.kill();
    const timer = setTimeout(() => this.#child.kill('SIGKILL'), STOP_TIMEOUT_MS);
    await this.#closed;
    clearTimeout(timer);
  }
}

exports.Up = Up;
exports.argumentsOf = argumentsOf;
exports.cleanEnvironment = cleanEnvironment;
exports.entriesOf = entriesOf;
exports.pathsOf = pathsOf;
exports.tableArguments = tableArguments;
exports.tableBody = tableBody;
