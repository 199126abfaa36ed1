// SPDX-License-Identifier: Apache-2.0
// The package's one kind of error, and the check of options that callers without types need.
'use strict';

class TidemarkError extends Error {
  /**
   * @param {string} message
   * @param {{status?: number, answer?: any, cause?: unknown}} [details]
   */
  constructor(message, { status, answer, cause } = {}) {
    super(message, cause === undefined ? undefined : { cause });
    this.name = 'TidemarkError';
    this.status = status;
    this.answer = answer;
  }
}

/**
 * Takes what is left after the known options were destructured. A misspelt filter must not make a test pass.
 * @param {object} rest
 */
function refuseUnknown(rest) {
  const [name] = Object.keys(rest);
  if (name !== undefined) throw new TidemarkError(`There is no option '${name}'.`);
}

exports.TidemarkError = TidemarkError;
exports.refuseUnknown = refuseUnknown;
