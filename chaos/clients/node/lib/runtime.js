// SPDX-License-Identifier: Apache-2.0
// The process in which `tidemark-lambda` runs one handler. It gets messages of {event, trace}, and replies to each with
// {result} or {error}. Its first reply says that the handler is loaded. It takes the handlers of each of Lambda's
// runtimes, and warns if the runtime for this version of Node would not.
'use strict';

const { existsSync } = require('node:fs');
const path = require('node:path');
const { pathToFileURL } = require('node:url');
const { inspect } = require('node:util');
const { contextOf } = require('./lambda.js');

/** @import * as api from '../index' */

const [arn, timeout] = process.argv.slice(2);
const variables = /** @type {Record<string, string>} */ (process.env);
const HAS_CALLBACKS = parseInt(process.versions.node) < 24; // later runtimes only await the handler's return value
// Hide the channel from the handler, because some libraries report to a parent process if there is one.
const reply = /** @type {(message: object) => void} */ (process.send?.bind(process));
delete process.send;

/** @type {Set<string>} */
const warnings = new Set();

/** @param {string} text is logged only the first time */
function warn(text) {
  if (!warnings.has(text)) process.stderr.write(`tidemark-lambda: ${variables._HANDLER}: warning: ${text}\n`);
  warnings.add(text);
}

/** @param {string} stem a path without its ending */
const fileOf = (stem) => ['.js', '.mjs', '.cjs'].map((ending) => path.resolve(stem + ending)).find(existsSync);

/**
 * Finds a module that `require` can load, such as a folder with an index.js, or a package.
 * @param {string} folder
 * @param {string} name
 */
function moduleOf(folder, name) {
  for (const request of [path.resolve(folder, name), name]) {
    try {
      return require.resolve(request, { paths: [process.cwd(), path.resolve(folder)] });
    } catch {
      continue;
    }
  }
  return undefined;
}

/**
 * Follows the members through the exports of a file, or else through its default export.
 * @param {string} file
 * @param {string[]} members
 * @returns {Promise<Function | undefined>}
 */
async function functionOf(file, members) {
  const exported = /\.[cm]?js$/.test(file) ? await import(pathToFileURL(file).href) : require(file);
  const [named, ofDefault] = [exported, exported?.default]
    .map((root) => members.reduce((object, member) => object?.[member], root));
  if (typeof named === 'function') return named;
  if (typeof ofDefault !== 'function') return undefined;
  const isCommonJs = require.resolve(file) in require.cache;
  if (HAS_CALLBACKS && !isCommonJs) warn('Up to nodejs22.x, Lambda does not look into a default export.');
  return ofDefault;
}

/**
 * Loads a handler. As on Lambda, the module's name ends at the first dot, and the rest is a path through its exports.
 * @param {string} handler such as src/app.create or src/app.orders.create
 */
async function load(handler) {
  if (handler.includes('..')) warn('Lambda refuses a handler with ".." in its name.');
  const { dir, base, name: dottedName, ext } = path.parse(handler);
  const [name, ...members] = base.split('.');
  const file = fileOf(path.join(dir, name)) ?? moduleOf(dir, name);
  let found = file && await functionOf(file, members);
  const dottedFile = !found && members.length > 1 && fileOf(path.join(dir, dottedName));
  if (dottedFile) {
    warn(`Lambda cannot load ${dottedFile}, because it ends a file's name at the first dot. Rename the file.`);
    found = await functionOf(dottedFile, [ext.slice(1)]);
  }
  if (found) return found;
  if (file) throw new Error(`${file} exports no function ${members.join('.')}.`);
  if (dottedFile) throw new Error(`${dottedFile} exports no function ${ext.slice(1)}.`);
  throw new Error(`There is no ${path.resolve(dir, name)}.js, .mjs or .cjs.`);
}

/**
 * Tells a result from what a handler returns in passing, such as a timer or a server that will call context.succeed.
 * @param {unknown} value
 */
const isData = (value) => value !== undefined && (value === null || typeof value !== 'object' ||
  [Object.prototype, Array.prototype, null].includes(Object.getPrototypeOf(value)));

/**
 * Gives the handler's first outcome. As on Lambda, a result that is passed to the callback waits for an empty event
 * loop, and an error does not.
 * @param {Function} handler
 * @param {unknown} event
 */
function call(handler, event) {
  /** @type {() => void} */
  let finish;
  const onEmptyLoop = () => finish();
  process.once('beforeExit', onEmptyLoop);
  return new Promise((resolve, reject) => {
    let isDecided = false;
    const decide = (/** @type {() => void} */ outcome, waits = false) => {
      if (isDecided) return;
      isDecided = true;
      finish = outcome;
      if (!waits) finish();
    };
    const fail = (/** @type {unknown} */ error) => decide(() => reject(error));
    /** @type {(error: unknown, result: unknown, waits?: boolean) => void} */
    const done = (error, result, waits) => {
      if (!HAS_CALLBACKS) warn('From nodejs24.x on, Lambda has no callback, context.done, succeed or fail. Use async.');
      if (error === undefined || error === null) decide(() => resolve(result), waits);
      else fail(error);
    };
    const context = contextOf(arn, Number(timeout) * 1000, variables, (error, result) => done(error, result));
    /** @type {api.LambdaCallback} */
    const callback = (error, result) => done(error, result, context.callbackWaitsForEmptyEventLoop);
    try {
      const returned = handler(event, context, callback);
      const takeReturned = () => decide(() => {
        if (HAS_CALLBACKS) warn('Up to nodejs22.x, Lambda ignores what a synchronous handler returns. Make it async.');
        resolve(returned);
      });
      if (typeof returned?.then === 'function') {
        returned.then((/** @type {unknown} */ result) => decide(() => resolve(result)), fail);
        finish ??= () => fail(new Error("The handler's promise can never settle."));
      } else if (returned === undefined || handler.length > 2) finish ??= () => resolve(null);
      else if (isData(returned)) takeReturned();
      else finish ??= takeReturned;
    } catch (error) {
      fail(error);
    }
  }).finally(() => process.off('beforeExit', onEmptyLoop));
}

load(variables._HANDLER).then((handler) => {
  if (!HAS_CALLBACKS && handler.length > 2) warn('From nodejs24.x on, Lambda refuses a handler with three parameters.');
  process.on('message', (/** @type {{event: unknown, trace: string}} */ { event, trace }) => {
    variables._X_AMZN_TRACE_ID = trace;
    process.channel?.unref();
    call(handler, event).finally(() => process.channel?.ref())
      .then((result) => reply({ result }))
      .catch((error) => reply({ error: inspect(error) }));
  });
  reply({});
});
