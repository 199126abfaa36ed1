// SPDX-License-Identifier: Apache-2.0
// The process in which `tidemark-lambda` runs one handler. It gets events as messages, and replies to each with
// {result} or {error}. Its first reply says that the handler is loaded.
'use strict';

const { existsSync } = require('node:fs');
const path = require('node:path');
const { pathToFileURL } = require('node:url');
const { inspect } = require('node:util');
const { contextOf } = require('./lambda.js');

/** @import * as api from '../index' */

const [arn, timeout] = process.argv.slice(2);
// Hide the channel from the handler, because some libraries report to a parent process if there is one.
const reply = /** @type {(message: object) => void} */ (process.send?.bind(process));
delete process.send;

/** @param {string} handler such as src/app.create */
async function load(handler) {
  const { dir, name, ext } = path.parse(handler), member = ext.slice(1);
  const file = ['.js', '.mjs', '.cjs'].map((ending) => path.resolve(dir, name + ending)).find(existsSync);
  if (!file) throw new Error(`There is no ${path.resolve(dir, name)}.js, .mjs or .cjs.`);
  const exported = await import(pathToFileURL(file).href);
  const found = exported[member] ?? exported.default?.[member];
  if (typeof found !== 'function') throw new Error(`${file} exports no function ${member}.`);
  return found;
}

/**
 * Gives the handler's result. As on Lambda, a result that is passed to the callback waits for an empty event loop.
 * @param {Function} handler
 * @param {unknown} event
 */
function call(handler, event) {
  /** @type {() => void} */
  let finish;
  const onEmptyLoop = () => finish();
  process.once('beforeExit', onEmptyLoop);
  return new Promise((resolve, reject) => {
    /** @type {api.LambdaCallback} */
    const done = (error, result) => (error === undefined || error === null ? resolve(result) : reject(error));
    const context = contextOf(arn, Number(timeout) * 1000, done);
    /** @type {api.LambdaCallback} */
    const callback = (error, result) => {
      finish = () => done(error, result);
      if (!context.callbackWaitsForEmptyEventLoop) finish();
    };
    const result = handler(event, context, callback);
    const isPromise = typeof result?.then === 'function';
    if (isPromise) result.then(resolve, reject);
    else if (result !== undefined && handler.length < 3) resolve(result);
    finish ??= () => done(isPromise ? new Error("The handler's promise can never settle.") : null);
  }).finally(() => process.off('beforeExit', onEmptyLoop));
}

load(process.env._HANDLER ?? '').then((handler) => {
  process.on('message', (event) => {
    process.channel?.unref();
    call(handler, event).finally(() => process.channel?.ref())
      .then((result) => reply({ result }))
      .catch((error) => reply({ error: inspect(error) }));
  });
  reply({});
});
