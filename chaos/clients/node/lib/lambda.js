// SPDX-License-Identifier: Apache-2.0
// One call of a Lambda handler, as the Node.js runtime makes it.
'use strict';

const { randomUUID } = require('node:crypto');
const { performance } = require('node:perf_hooks');
const { clearTimeout, setTimeout } = require('node:timers');

/** @import * as api from '../index' */

const FUNCTION_NAME = 'tidemark-handler';

/** Returns the variables that describe a new process of the function. Its contexts repeat them. */
function functionVariables() {
  const day = new Date().toISOString().slice(0, 10).replaceAll('-', '/');
  return {
    AWS_LAMBDA_FUNCTION_NAME: FUNCTION_NAME,
    AWS_LAMBDA_FUNCTION_VERSION: '$LATEST',
    AWS_LAMBDA_FUNCTION_MEMORY_SIZE: '128',
    AWS_LAMBDA_LOG_GROUP_NAME: `/aws/lambda/${FUNCTION_NAME}`,
    AWS_LAMBDA_LOG_STREAM_NAME: `${day}/[$LATEST]${randomUUID().replaceAll('-', '')}`,
  };
}

/**
 * @param {string} arn any ARN of the function's Region and account
 * @param {number} timeoutMs
 * @param {Record<string, string>} variables
 * @param {api.LambdaCallback} done
 * @returns {api.LambdaContext}
 */
function contextOf(arn, timeoutMs, variables, done) {
  const [, partition, , region, account] = arn.split(':');
  const deadline = performance.now() + timeoutMs;
  return {
    functionName: variables.AWS_LAMBDA_FUNCTION_NAME,
    functionVersion: variables.AWS_LAMBDA_FUNCTION_VERSION,
    invokedFunctionArn: `arn:${partition}:lambda:${region}:${account}:function:${FUNCTION_NAME}`,
    memoryLimitInMB: variables.AWS_LAMBDA_FUNCTION_MEMORY_SIZE,
    awsRequestId: randomUUID(),
    logGroupName: variables.AWS_LAMBDA_LOG_GROUP_NAME,
    logStreamName: variables.AWS_LAMBDA_LOG_STREAM_NAME,
    identity: undefined,
    clientContext: undefined,
    tenantId: undefined,
    xRayTraceId: variables._X_AMZN_TRACE_ID,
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
    const context = contextOf(records[0].eventSourceARN, timeoutMs, functionVariables(), callback);
    /** @type {any} */
    const result = handler(event, context, callback);
    if (typeof result?.then === 'function') result.then(resolve, reject);
    else if (handler.length < 3) resolve(result);
  }).finally(() => clearTimeout(timer));
}

module.exports = { FUNCTION_NAME, contextOf, functionVariables, invoke };
