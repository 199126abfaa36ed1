// SPDX-License-Identifier: Apache-2.0
// A Lambda handler that shows what it was given, or does what the header x-do says. probe.py is its twin.
const { readFileSync } = require('node:fs');

exports.handler = async (event, context) => {
  const action = event.headers['x-do'];
  if (action === 'return') return JSON.parse(event.body);
  if (action === 'pad') return 'x'.repeat(Number(event.body));
  if (action === 'measure') return Buffer.byteLength(JSON.stringify(event));
  if (action === 'raise') throw new Error('planned');
  if (action === 'exit') process.exit();
  if (action === 'block') readFileSync(event.body);
  const seen = {
    event, pid: process.pid, arn: context.invokedFunctionArn, left_ms: context.getRemainingTimeInMillis(),
    variables: process.env, trace: context.xRayTraceId,
    absent: ['clientContext', 'tenantId'].map((name) => (name in context ? context[name] : name)),
    function: [context.functionName, context.functionVersion, context.memoryLimitInMB, context.logGroupName,
      context.logStreamName],
  };
  return { statusCode: 200, body: JSON.stringify(seen) };
};

exports.withCallback = (event, context, callback) => {
  const result = { waited: false };
  if (event.rawPath === '/now') context.callbackWaitsForEmptyEventLoop = false;
  setTimeout(() => { result.waited = true; }, 10);
  callback(null, result);
};

exports.twice = async (event, context, callback) => {
  if (event.rawPath === '/error') setInterval(() => {}, 1000);
  callback(event.rawPath === '/error' ? new Error('planned') : null, 'first');
  callback(null, 'second');
  return 'third';
};

exports.synchronous = (event, context) => (
  event.rawPath === '/later' ? setTimeout(() => context.succeed('succeeded')) : 'returned');
