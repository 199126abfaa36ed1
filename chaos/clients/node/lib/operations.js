// SPDX-License-Identifier: Apache-2.0
// Records users' operations in the file that TIDEMARK_OPERATIONS names. An operation has one line for its start and
// one for its end, so that Tidemark also sees work that never ends. Each line is a single write in append mode, so
// processes and workers need no lock.
'use strict';

const { randomUUID } = require('node:crypto');
const fs = require('node:fs');

const { TidemarkError, refuseUnknown } = require('./error.js');

const ID_PREFIX = '71de0a2c'; // Tidemark finds an operation's writes by it
const ERROR_LENGTH_MAX = 200;

/**
 * The file stays open, because calls that hang may use up all other descriptors.
 * @type {Map<string, number>}
 */
const descriptors = new Map();

/** @param {object} members */
function append(members) {
  const path = process.env.TIDEMARK_OPERATIONS;
  if (!path) return;
  const line = Buffer.from(`${JSON.stringify(members)}\n`);
  try {
    const descriptor = descriptors.get(path) ?? fs.openSync(path, 'a');
    descriptors.set(path, descriptor);
    if (fs.writeSync(descriptor, line) < line.length) throw new Error('only a part of the line was written');
  } catch (cause) {
    throw new TidemarkError(`Cannot record an operation in ${path}: ${cause}`, { cause });
  }
}

/**
 * Writes the first line of a new operation, and returns its id.
 * @param {string} name
 * @param {number} startMs
 */
function recordStart(name, startMs) {
  const id = ID_PREFIX + randomUUID().slice(ID_PREFIX.length);
  append({ id, name, start: startMs / 1000 });
  return id;
}

/**
 * @param {string} id
 * @param {string} [error]
 */
function recordEnd(id, error) {
  append({ id, end: Date.now() / 1000, ok: error === undefined, error: error?.slice(0, ERROR_LENGTH_MAX) });
}

/**
 * Returns the error's name, which in the SDK is DynamoDB's code. It omits the message, which may hold users' data.
 * @param {any} error
 * @returns {string}
 */
function nameOf(error) {
  if (typeof error?.name === 'string' && error.name !== 'Error') return error.name;
  return error?.constructor?.name || 'Error';
}

/**
 * @template T
 * @param {string} name
 * @param {(id: string) => T} work
 * @param {{start?: Date | number}} [options]
 * @returns {Promise<Awaited<T>>}
 */
async function operation(name, work, { start = Date.now(), ...rest } = {}) {
  refuseUnknown(rest);
  const startMs = Number(start?.valueOf());
  if (!Number.isFinite(startMs)) throw new TidemarkError('The start must be a Date, or a result of Date.now().');
  const id = recordStart(name, startMs);
  let result;
  try {
    result = await work(id);
  } catch (error) {
    recordEnd(id, nameOf(error));
    throw error;
  }
  recordEnd(id);
  return result;
}

module.exports = { operation, recordStart, recordEnd, nameOf };
