// SPDX-License-Identifier: Apache-2.0
// Translates between HTTP and API Gateway's payloads: 1.0 as a REST API does, and 2.0 as an HTTP API does.
'use strict';

const { createHash, randomBytes, randomUUID } = require('node:crypto');
const { validateHeaderName, validateHeaderValue } = require('node:http');
const querystring = require('node:querystring');

/**
 * @typedef {'1.0' | '2.0'} Payload
 * @typedef {{method: string, path: string, query: string, headers: string[][], body: Buffer}} Request
 * @typedef {{status: number, headers: Record<string, string[]>, body: Buffer}} Response
 * @typedef {{root: string, isSampled: boolean}} Trace
 */

const ACCOUNT = '000000000000';
const PATH = String.raw`/|(?=/)(?:/[^/{}\s]+|/{[\w-]+})*(?:/{[\w-]+\+})?`;
const HANDLER = String.raw`[^=]+\.[^=./\s]+`;
const ROUTE = RegExp(String.raw`^(\$default|(ANY|GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS) (${PATH}))=(${HANDLER})$`);
const TEXT_TYPE = /^(text\/|application\/([\w.-]+\+)?(json|xml|javascript))/i;
const TRACE_ROOT = /(?:^|;) *Root=(1-[0-9a-fA-F]{8}-[0-9a-fA-F]{24}) *(?:;|$)/;
const TRACE_SAMPLED = /(?:^|;) *Sampled=1 *(?:;|$)/;
const SOURCE_IP = '127.0.0.1';
const ANONYMOUS = {
  accessKey: null, accountId: null, caller: null, cognitoAuthenticationProvider: null, cognitoAuthenticationType: null,
  cognitoIdentityId: null, cognitoIdentityPoolId: null, principalOrgId: null, user: null, userArn: null,
};
const RESULT_MEMBERS = ['statusCode', 'headers', 'multiValueHeaders', 'body', 'isBase64Encoded'];
const FRAMING_HEADERS = ['connection', 'content-length', 'transfer-encoding'];
const ERRORS = {
  'no route': { '1.0': [403, 'Missing Authentication Token'], '2.0': [404, 'Not Found'] },
  'too large': { '1.0': [413, 'Request Too Long'], '2.0': [413, 'Request Entity Too Large'] },
  failed: { '1.0': [502, 'Internal server error'], '2.0': [500, 'Internal Server Error'] },
};

class Route {
  #names;
  #pattern;

  /** @param {string} text */
  constructor(text) {
    const [, key, method = 'ANY', path, handler] = ROUTE.exec(text) ?? [];
    if (!key) {
      throw new Error(`${JSON.stringify(text)} is no route: expected one such as 'POST /orders/{id}=app.create'.`);
    }
    this.key = key;
    this.method = method;
    this.path = path;
    this.handler = handler;
    const segments = path?.split('/') ?? [];
    const kinds = segments.map((part) => +part.endsWith('}') + +part.endsWith('+}')); // text, {one}, {many+}
    this.rank = [+!path, +kinds.includes(2), ...kinds, +(method === 'ANY')].join(''); // the lowest matching route wins
    this.#names = segments.filter((_, i) => kinds[i]).map((part) => part.replace(/[{+}]/g, ''));
    const patterns = segments.map((part, i) => [part.replace(/\W/g, '\\$&'), '([^/]+)', '(.+)'][kinds[i]]);
    this.#pattern = RegExp(`^${patterns.join('/') || '.*'}$`);
  }

  /**
   * Returns the path's parameters, if the request is for this route.
   * @param {Request} request
   */
  match({ method, path }) {
    const found = ['ANY', method].includes(this.method) && this.#pattern.exec(path);
    return found ? this.#names.map((name, i) => [name, found[i + 1]]) : undefined;
  }
}

/**
 * Makes an object with the combined values of each name. Returns undefined if there is no pair.
 * @template T
 * @param {string[][]} pairs
 * @param {(values: string[]) => T} combine
 * @returns {Record<string, T> | undefined}
 */
function grouped(pairs, combine) {
  const groups = new Map(pairs.map(([name]) => [name, /** @type {string[]} */ ([])]));
  for (const [name, value] of pairs) groups.get(name)?.push(value);
  return groups.size ? Object.fromEntries([...groups].map(([name, values]) => [name, combine(values)])) : undefined;
}

const all = (/** @type {string[]} */ values) => values;
const last = (/** @type {string[]} */ values) => values.at(-1);
const joined = (/** @type {string[]} */ values) => values.join(',');
const textOf = (/** @type {unknown} */ value) => (typeof value === 'string' ? value : JSON.stringify(value));

/**
 * Adds API Gateway's headers to a request. The request keeps its user's trace, or begins a new one.
 * @param {Request} request
 * @returns {[Request, Trace]}
 */
function forward(request) {
  const sent = grouped(request.headers.map(([name, value]) => [name.toLowerCase(), value]), all) ?? {};
  let header = sent['x-amzn-trace-id']?.at(-1) ?? '', root = TRACE_ROOT.exec(header)?.[1];
  if (!root) {
    root = `1-${Math.floor(Date.now() / 1000).toString(16).padStart(8, '0')}-${randomBytes(12).toString('hex')}`;
    header = `Root=${root}`;
  }
  const chain = (sent['x-forwarded-for'] ?? []).flatMap((value) => value.split(', '));
  if (chain.at(-1) !== SOURCE_IP) chain.push(SOURCE_IP); // else the load balancer has added it
  const added = [
    ['X-Amzn-Trace-Id', header], ['X-Forwarded-For', chain.join(', ')],
    ['X-Forwarded-Port', '443'], ['X-Forwarded-Proto', 'https'],
  ];
  const kept = request.headers.filter(([name]) => !added.some(([ours]) => ours.toLowerCase() === name.toLowerCase()));
  return [{ ...request, headers: [...kept, ...added] }, { root, isSampled: TRACE_SAMPLED.test(header) }];
}

/**
 * @param {Payload} payload
 * @param {Route} route
 * @param {Request} request
 */
function eventOf(payload, route, request) {
  const { method, path } = request;
  const parameters = route.match(request) ?? [], query = [...new URLSearchParams(request.query)];
  const lower = request.headers.map(([name, value]) => [name.toLowerCase(), value]);
  const cookies = grouped(lower, all)?.cookie?.flatMap((line) => line.split(/; */));
  const headers = grouped(lower.filter(([name]) => name !== 'cookie'), joined) ?? {};
  const text = request.body.toString();
  const isText = request.body.equals(Buffer.from(text)) &&
    (payload === '1.0' || TEXT_TYPE.test(headers['content-type'] ?? ''));
  const body = isText ? text : request.body.toString('base64');
  const shared = { version: payload, isBase64Encoded: Boolean(body && !isText) };
  const { host = '' } = headers;
  const context = {
    accountId: ACCOUNT, apiId: 'tidemark', domainName: host, domainPrefix: host.split('.')[0], stage: '$default',
    requestId: randomUUID(),
  };
  const caller = { sourceIp: SOURCE_IP, userAgent: headers['user-agent'] ?? '' };
  const line = { path, protocol: 'HTTP/1.1' };
  const timeEpoch = Date.now();
  const time = new Date(timeEpoch).toUTCString().replace(/.*, (.+) (.+) (.+) (.+) GMT/, '$1/$2/$3:$4 +0000');
  if (payload === '1.0') {
    const resource = route.path ?? route.key;
    return {
      ...shared, resource, path, httpMethod: method, stageVariables: null, body: body || null,
      headers: grouped(request.headers, last), multiValueHeaders: grouped(request.headers, all),
      queryStringParameters: grouped(query, last) ?? null, multiValueQueryStringParameters: grouped(query, all) ?? null,
      pathParameters: grouped(parameters, last) ?? null,
      requestContext: {
        ...context, ...line, httpMethod: method, resourcePath: resource, identity: { ...ANONYMOUS, ...caller },
        resourceId: createHash('sha256').update(resource).digest('hex').slice(0, 6),
        extendedRequestId: randomBytes(11).toString('base64'), requestTime: time, requestTimeEpoch: timeEpoch,
      },
    };
  }
  return {
    ...shared, routeKey: route.key, rawPath: path, rawQueryString: request.query, headers, cookies,
    body: body || undefined, queryStringParameters: grouped(query, joined),
    pathParameters: grouped(parameters, ([value]) => querystring.unescape(value)),
    requestContext: { ...context, routeKey: route.key, time, timeEpoch, http: { method, ...line, ...caller } },
  };
}

/**
 * Throws if API Gateway would refuse the handler's result.
 * @param {Payload} payload
 * @param {any} result
 * @returns {Response}
 */
function responseOf(payload, result) {
  if (result?.statusCode === undefined) {
    if (payload === '1.0') throw new Error('The result has no statusCode.');
    result = { statusCode: 200, body: textOf(result) };
  }
  if (payload === '1.0' && Object.keys(result).some((name) => !RESULT_MEMBERS.includes(name))) {
    throw new Error('The result has a member that payload 1.0 does not know.');
  }
  const body = result.body ?? '';
  if (!/^[2-5]\d\d$/.test(textOf(result.statusCode)) || typeof body !== 'string') {
    throw new Error('The result needs a statusCode from 200 to 599, and a string as its body.');
  }
  /** @type {Record<string, string[]>} */
  const lists = payload === '1.0' ? result.multiValueHeaders ?? {} : { 'set-cookie': result.cookies ?? [] };
  const pairs = Object.entries(lists).flatMap(([name, values]) => values.map((value) => [name, value]))
    .concat(Object.entries(result.headers ?? {}).filter(([name, value]) => !lists[name]?.includes(value)))
    .map(([name, value]) => [name.toLowerCase(), textOf(value)])
    .filter(([name]) => !FRAMING_HEADERS.includes(name));
  for (const [name, value] of pairs) {
    validateHeaderName(name);
    validateHeaderValue(name, value);
  }
  return {
    status: Number(result.statusCode),
    headers: { 'content-type': ['application/json'], ...grouped(pairs, all) },
    body: Buffer.from(body, result.isBase64Encoded ? 'base64' : 'utf8'),
  };
}

/**
 * @param {Payload} payload
 * @param {keyof ERRORS} error
 */
function errorResponse(payload, error) {
  const [statusCode, message] = ERRORS[error][payload];
  return responseOf(payload, { statusCode, body: JSON.stringify({ message }) });
}

module.exports = { ACCOUNT, Route, errorResponse, eventOf, forward, responseOf };
