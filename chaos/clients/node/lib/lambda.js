// SPDX-License-Identifier: Apache-2.0
// One call of a Lambda handler, as the Node.js runtime makes it.
'use strict';

const { randomUUID } = require('node:crypto');
const { performance } = require('node:perf_hooks');
const { clearTimeout, setTimeout } = require('node:timers');

/** @import * as api from '../index' */

const FUNCTION_NAME = 'tidemark-handler';

/**
 * @param {string} arn any ARN of the function's Region and account
 * @param {number} timeoutMs
 * @param {api.LambdaCallback} done
 * @returns {api.LambdaContext}
 */
function contextOf(arn, timeoutMs, done) {
  const [, partition, , region, account] = arn.split(':');
  const day = new Date().toISOString().slice(0, 10).replaceAll('-', '/');
  const deadline = performance.now() + timeoutMs;
  return {
    functionName: FUNCTION_NAME,
    functionVersion: '$LATEST',
    invokedFunctionArn: `arn:${partition}:lambda:${region}:${account}:function:${FUNCTION_NAME}`,
    memoryLimitInMB: '128',
    awsRequestId: randomUUID(),
    logGroupName: `/aws/lambda/${FUNCTION_NAME}`,
    logStreamName: `${day}/[$LATEST]${randomUUID().replaceAll('-', '')}`,
    identity: undefined,
    clientContext: undefined,
    tenantId: undefined,
    xRayTraceId: undefined,
    callbackWaitsForEmptyEventLoop: true,
    getRemainingTimeInMillis: () => Math.max(0, Math.floor(deadline - performance.now())),
    done,
    succeed: (result) => done(null, result),
    fail: (error) => done(error ?? new Error('The handler called context.fail().')),
  };
}

/**
 * Gives the handler's result, or rejects with its error. The handler gets a copy of the records.
 * @param {api.StreamHandler} handler
 * @param {api.StreamRecord[]} records
 * @param {number} timeoutMs
 * @returns {Promise<any>}
 */
function invoke(handler, records, timeoutMs) {
  /** @type {NodeJS.Timeout} */
  let timer;
  return new Promise((resolve, reject) => {
    timer = setTimeout(() => reject(new Error(`The handler timed out after ${timeoutMs} ms.`)), timeoutMs);
    /** @type {api.LambdaCallback} */
    const callback = (error, result) => (error === undefined || error === null ? resolve(result) : reject(error));
    const event = JSON.parse(JSON.stringify({ Records: records }));
    const context = contextOf(records[0].eventSourceARN, timeoutMs, callback);
    /** @type {any} */
    const result = handler(event, context, callback);
    if (typeof result?.then === 'function') result.then(resolve, reject);
    else if (handler.length < 3) resolve(result);
  }).finally(() => clearTimeout(timer));
}

module.exports = { invoke };
