// SPDX-License-Identifier: Apache-2.0
// A cluster as a test sees it: each method is a route of the control API. index.d.ts documents the methods.
'use strict';

const { execFile } = require('node:child_process');
const { readFileSync } = require('node:fs');
const https = require('node:https');
const { TidemarkError, refuseUnknown } = require('./error.js');
const { route, send } = require('./http.js');
const { record } = require('./operations.js');
const { findProgram } = require('./programs.js');
const { Report } = require('./report.js');
const { Search, underCommand } = require('./search.js');
const { Stream } = require('./stream.js');
const { Trigger } = require('./trigger.js');
const { cleanEnvironment, entriesOf, pathsOf, tableArguments, tableBody } = require('./up.js');

/** @import * as api from '../index' */
/** @import { Up } from './up.js' */
/**
 * @typedef {{endpoint: string, control: string, regions: string[], ca_file: string | null, access_key_id: string,
 *   secret_access_key: string, variables: Record<string, string>}} Environment The answer of /v1/environment.
 */

const WAIT_MS = 30_000;

class Cluster {
  #up;
  #programs;
  #timeoutMs;
  #caFile;
  #credentials;
  /** @type {Set<Stream>} Triggers that start at LATEST must skip the baseline's records of these after a reset. */
  #latestStreams = new Set();
  /** @type {Search | undefined} */
  #search;
  /** @type {Map<string, boolean>} For each table of setHomes(): whether a reset has followed. */
  #resetSinceHomes = new Map();

  /**
   * @param {Environment} found
   * @param {{up?: Up, programs?: string, timeoutMs: number}} settings
   */
  constructor(found, { up, programs, timeoutMs }) {
    this.#up = up;
    this.#programs = programs;
    this.#timeoutMs = timeoutMs;
    this.#caFile = found.ca_file;
    this.#credentials = { accessKeyId: found.access_key_id, secretAccessKey: found.secret_access_key };
    this.endpoint = found.endpoint;
    this.control = found.control;
    this.pid = up?.pid;
    this.regions = found.regions;
    this.env = found.variables;
  }

  /** @type {api.Cluster['clientConfig']} */
  clientConfig(region = this.regions[0], { regionEndpoint, ...rest } = {}) {
    refuseUnknown(rest);
    const variable = `TIDEMARK_ENDPOINT_${region.toUpperCase().replaceAll('-', '_')}`;
    const endpoint = regionEndpoint ? this.env[variable] : this.endpoint;
    if (!endpoint) throw new TidemarkError(`No endpoint of ${region} is known. Start the cluster with that Region.`);
    const config = { region, endpoint, credentials: { ...this.#credentials } };
    if (!this.#caFile) return config;
    // Node reads NODE_EXTRA_CA_CERTS only when it starts, so clients in this process need an agent.
    const httpsAgent = new https.Agent({ keepAlive: true, ca: readFileSync(this.#caFile) });
    return { ...config, requestHandler: { httpsAgent } };
  }

  /**
   * @param {string} method
   * @param {string} path
   * @param {unknown} [body]
   * @param {number} [waitMs] how long the route itself may wait
   */
  async #send(method, path, body, waitMs = 0) {
    const what = `${method} ${path}`;
    const ending = this.#up?.ending;
    if (ending) throw new TidemarkError(`${what}: the cluster has ended (${ending}).\n${this.log()}`);
    const headers = { 'content-type': 'application/json' };
    return send(this.control + path, { method, what, body, headers, timeoutMs: this.#timeoutMs + waitMs });
  }

  /**
   * Gives a route's JSON. Unless `partial`, it rejects with the cluster's text if the route's assertion fails.
   * @param {string} method
   * @param {string} path
   * @param {{body?: unknown, waitMs?: number, partial?: boolean, advice?: () => Promise<string>}} options
   */
  async #assert(method, path, { body, waitMs, partial, advice }) {
    const query = partial ? '' : `${path.includes('?') ? '&' : '?'}assert=true`;
    try {
      return await this.#send(method, path + query, body, waitMs);
    } catch (error) {
      if (!(error instanceof TidemarkError) || error.status !== 417) throw error;
      throw new TidemarkError(error.answer.error + (await advice?.() ?? ''), { answer: error.answer.answer });
    }
  }

  /** @type {api.Cluster['request']} */
  async request(method, path, body) {
    if (!path.startsWith('/')) throw new TidemarkError(`'${path}' is no path: expected one such as /v1/status.`);
    return this.#send(method, path, body);
  }

  // ---- Faults of any kind

  /** @type {api.Cluster['fault']} */
  async fault(verb, keys = {}) {
    const { id } = await this.request('POST', route(['faults']), { ...keys, do: verb });
    const end = async () => {
      await this.request('DELETE', route(['faults', id]));
    };
    return { id, end, [Symbol.asyncDispose]: end };
  }

  /** @type {api.Cluster['requestFault']} */
  async requestFault(kind, { region, operations, table, nth, every, unreplicated, ...rest } = {}) {
    refuseUnknown(rest);
    const fault = await this.fault('request', { kind, region, operations, table, nth, every, unreplicated });
    const hits = async () => {
      const answer = await this.request('GET', route(['faults']));
      const held = answer.faults.find((/** @type {{id: string}} */ { id }) => id === fault.id);
      if (!held) throw new TidemarkError(`The fault ${fault.id} has ended, so its hits are unknown.`, { answer });
      return held.hits;
    };
    return { ...fault, hits };
  }

  // ---- The search for failures

  /** @type {api.Cluster['explore']} */
  async explore(test, options = {}) {
    const search = new Search({
      call: (...request) => this.#send(...request),
      afterReset: () => this.#afterReset(),
      endpoint: this.endpoint,
    }, test, options);
    if (underCommand() || this.#search?.isCaller) {
      await search.runOnce((check) => this.withoutFaults(check));
      return undefined;
    }
    while (this.#search) await this.#endSearch('explore');
    this.#search = search;
    try {
      return await search.run();
    } finally {
      if (this.#search === search) this.#search = undefined;
    }
  }

  /**
   * A runner that has given a test up goes on with the next one, under which the search would reset the cluster.
   * @param {string} method the caller
   */
  async #endSearch(method) {
    const search = this.#search;
    if (!search || search.isCaller) return;
    await search.interrupt(`${method}() was called from outside the search, which needs the cluster for itself.`);
    if (this.#search === search) this.#search = undefined;
  }

  /** @type {api.Cluster['withoutFaults']} */
  async withoutFaults(part) {
    await this.request('POST', route(['explore', 'pause']));
    try {
      return await part();
    } finally {
      await this.request('POST', route(['explore', 'resume']));
    }
  }

  // ---- Links

  /**
   * @param {string} verb
   * @param {string} from
   * @param {string} to
   * @param {api.LinkOptions} options
   * @param {object} [body]
   */
  async #link(verb, from, to, { both, ...rest }, body) {
    refuseUnknown(rest);
    await this.request('POST', route(['links', from, to, verb]), { ...body, both: Boolean(both) });
  }

  /** @type {api.Cluster['cut']} */
  cut(from, to, options = {}) {
    return this.#link('cut', from, to, options);
  }

  /** @type {api.Cluster['heal']} */
  heal(from, to, options = {}) {
    return this.#link('heal', from, to, options);
  }

  /** @type {api.Cluster['delay']} */
  delay(from, to, ms, { jitterMs, ...options } = {}) {
    return this.#link('delay', from, to, options, { delay_ms: ms, jitter_ms: jitterMs });
  }

  // ---- Regions

  /**
   * @param {string} verb
   * @param {string} region
   * @param {object} [body]
   * @param {object} [unknownOptions]
   */
  async #region(verb, region, body, unknownOptions = {}) {
    refuseUnknown(unknownOptions);
    return this.request('POST', route(['regions', region, verb]), body);
  }

  /** @type {api.Cluster['isolate']} */
  isolate(region) {
    return this.#region('isolate', region);
  }

  /** @type {api.Cluster['rejoin']} */
  rejoin(region) {
    return this.#region('rejoin', region);
  }

  /** @type {api.Cluster['kill']} */
  kill(region) {
    return this.#region('kill', region);
  }

  /** @type {api.Cluster['wipe']} */
  wipe(region) {
    return this.#region('wipe', region);
  }

  /** @type {api.Cluster['restart']} */
  restart(region) {
    return this.#region('restart', region);
  }

  /** @type {api.Cluster['pause']} */
  pause(region) {
    return this.#region('pause', region);
  }

  /** @type {api.Cluster['resume']} */
  resume(region) {
    return this.#region('resume', region);
  }

  /** @type {api.Cluster['throttle']} */
  throttle(region, { error, operations, table, percent, reason, index, key, ...rest } = {}) {
    return this.#region('api-throttle', region, { error, operations, table, percent, reason, index, key }, rest);
  }

  /** @type {api.Cluster['failApi']} */
  failApi(region, { error, operations, table, percent, ...rest } = {}) {
    return this.#region('api-fail', region, { error, operations, table, percent }, rest);
  }

  /** @type {api.Cluster['delayApi']} */
  delayApi(region, ms, { jitterMs, operations, table, percent, ...rest } = {}) {
    return this.#region('api-delay', region, { delay_ms: ms, jitter_ms: jitterMs, operations, table, percent }, rest);
  }

  /** @type {api.Cluster['healApi']} */
  healApi(region, { error, operations, table, reason, index, key, ...rest } = {}) {
    return this.#region('api-heal', region, { error, operations, table, reason, index, key }, rest);
  }

  /** @type {api.Cluster['setClock']} */
  setClock(region, { offsetMs, ratePpm, ...rest }) {
    return this.#region('clock', region, { offset_ms: offsetMs, rate_ppm: ratePpm }, rest);
  }

  /** @type {api.Cluster['holdTtl']} */
  holdTtl(region) {
    return this.#region('ttl-hold', region);
  }

  /** @type {api.Cluster['releaseTtl']} */
  releaseTtl(region) {
    return this.#region('ttl-release', region);
  }

  /** @type {api.Cluster['sweepTtl']} */
  async sweepTtl(region, { table, ...rest } = {}) {
    refuseUnknown(rest);
    return (await this.#assert('POST', route(['regions', region, 'ttl-sweep']), { body: { table } })).deleted;
  }

  // ---- Home Regions

  /** @type {api.Cluster['setHomes']} */
  async setHomes(table, rules, { mode, settleMs, map = {}, ...rest } = {}) {
    refuseUnknown(rest);
    const maps = entriesOf('map', map)
      .flatMap(([attribute, file]) => pathsOf('map', file).map((path) => `--map=${attribute}=${path}`));
    if (maps.length === 0) {
      await this.request('PUT', route(['homes', table]), { rules, mode, settle_ms: settleMs });
    } else {
      await this.#run(findProgram(this.#programs), ['home'], [...maps, ...(mode ? [`--mode=${mode}`] : []),
        ...(settleMs === undefined ? [] : [`--settle=${settleMs}ms`]), '--', table, ...[rules].flat()]);
    }
    this.#resetSinceHomes.set(table, false);
  }

  /**
   * Returns the sentences that an error gets if a reset has dropped rules, and else ''.
   * @param {string | string[] | undefined} only these tables
   */
  async #droppedHomes(only) {
    const before = [...this.#resetSinceHomes].filter(([name, reset]) => reset && [only ?? name].flat().includes(name));
    if (before.length === 0) return '';
    /** @type {{tables: {table: string}[]}} */
    const { tables } = await this.request('GET', route(['homes']));
    const names = before.map(([name]) => name).filter((name) => !tables.some(({ table }) => table === name)).join(', ');
    return names &&
      `\nreset() has dropped the rules of ${names}. Give them to start() as \`homes\`, which resets keep.`;
  }

  /** @type {api.Cluster['moveHome']} */
  async moveHome(table, to, { from, only, now, timeoutMs = WAIT_MS, ...rest } = {}) {
    refuseUnknown(rest);
    return this.#assert('POST', route(['homes', table, 'move']), {
      body: { to, from, only, now, wait_ms: timeoutMs }, waitMs: timeoutMs, advice: () => this.#droppedHomes(table),
    });
  }

  /** @type {api.Cluster['homeCounts']} */
  async homeCounts(table, { partial, ...rest } = {}) {
    refuseUnknown(rest);
    return this.#assert('GET', route(['homes', table]), { partial });
  }

  /** @type {api.Cluster['strays']} */
  async strays({ table, sinceMs, partial, ...rest } = {}) {
    refuseUnknown(rest);
    const query = { table, since_ms: sinceMs }, advice = () => this.#droppedHomes(table);
    let answer = await this.#assert('GET', route(['strays'], query), { partial, advice });
    // Warn through the process, because some suites fail a test that calls console.warn.
    for (const text of answer.warnings ?? []) process.emitWarning(text, 'TidemarkWarning');
    const strays = answer.strays;
    while (answer.next !== null) {
      answer = await this.request('GET', route(['strays'], { ...query, after: answer.next }));
      strays.push(...answer.strays);
    }
    return strays;
  }

  /** @type {api.Cluster['assertRouted']} */
  async assertRouted({ table, ...rest } = {}) {
    refuseUnknown(rest);
    const tables = table === undefined ? [] : [table].flat();
    const path = route(['live-report'], { format: 'json', routed: 'true' }) +
      tables.map((name) => `&table=${encodeURIComponent(name)}`).join('');
    await this.#assert('GET', path, { advice: () => this.#droppedHomes(table) });
  }

  // ---- Users' operations

  /** @type {api.Cluster['operation']} */
  operation(name, work, options) {
    /** @param {object} line */
    const write = (line) => this.request('POST', route(['operations'], { now_ms: Date.now() }), line);
    return record(write, name, work, options);
  }

  // ---- What happened

  /** @type {api.Cluster['waitConverged']} */
  async waitConverged({ table, regions, timeoutMs = WAIT_MS, ...rest } = {}) {
    refuseUnknown(rest);
    const path = route(['converged'], { table, regions: regions?.join(','), timeout_ms: timeoutMs });
    await this.#assert('GET', path, { waitMs: timeoutMs });
  }

  /** @type {api.Cluster['lost']} */
  async lost({ table, sinceMs, partial, ...rest } = {}) {
    refuseUnknown(rest);
    return (await this.#assert('GET', route(['lost'], { table, since_ms: sinceMs }), { partial })).lost ?? [];
  }

  /** @type {api.Cluster['conflicts']} */
  async conflicts({ partial, ...rest } = {}) {
    refuseUnknown(rest);
    return this.#assert('GET', route(['conflicts']), { partial });
  }

  /** @type {api.Cluster['keys']} */
  async keys(table, { limit, ...rest } = {}) {
    refuseUnknown(rest);
    return this.#send('GET', route(['keys'], { table, limit }));
  }

  /** @type {api.Cluster['report']} */
  async report({ sinceMs, units, ...rest } = {}) {
    refuseUnknown(rest);
    return new Report(await this.request('GET', route(['live-report'], { format: 'json', since_ms: sinceMs, units })));
  }

  /** @type {api.Cluster['status']} */
  status() {
    return this.request('GET', route(['status']));
  }

  /** @type {api.Cluster['log']} */
  log() {
    return this.#up?.log() ?? '';
  }

  // ---- Streams

  /** @type {api.Cluster['trigger']} */
  async trigger(table, handler, { region = this.regions[0], ...options } = {}) {
    const known = [...this.#latestStreams].find((stream) => stream.table === table && stream.region === region);
    const stream = known ?? new Stream(this, table, region, this.#timeoutMs);
    const trigger = new Trigger(stream, handler, options);
    await trigger.open();
    if (trigger.latest) this.#latestStreams.add(stream);
    return trigger;
  }

  // ---- Life

  /** @type {api.Cluster['loadTables']} */
  async loadTables(files, tableOptions = {}) {
    const args = [`--endpoint=${this.endpoint.split('://')[1]}`,
      ...tableArguments(tableOptions), ...pathsOf('files', files)];
    let program;
    try {
      program = findProgram(this.#programs);
    } catch {
      await this.request('POST', route(['tables']), tableBody(files, tableOptions));
      return;
    }
    await this.#run(program, ['tables', 'load'], args);
  }

  /**
   * Runs a command of `tidemark` on this cluster.
   * @param {string} program
   * @param {string[]} command
   * @param {string[]} args
   */
  async #run(program, command, args) {
    const options = { env: cleanEnvironment(), timeout: this.#timeoutMs };
    await new Promise((resolve, reject) => {
      execFile(program, [...command, `--control=${this.control}`, ...args], options, (cause, _stdout, stderr) => {
        if (!cause) return resolve(undefined);
        const reason = cause.killed ? `timed out after ${options.timeout} ms` : stderr || cause.message;
        return reject(new TidemarkError(`tidemark ${command.join(' ')}: ${reason}`, { cause }));
      });
    });
  }

  /** @type {api.Cluster['reset']} */
  async reset() {
    await this.#endSearch('reset');
    await this.request('POST', route(['reset']));
    await this.#afterReset();
  }

  async #afterReset() {
    for (const table of this.#resetSinceHomes.keys()) this.#resetSinceHomes.set(table, true);
    for (const stream of this.#latestStreams) await stream.noteBaseline();
  }

  /** @type {api.Cluster['stop']} */
  async stop() {
    await this.#endSearch('stop');
    await this.#up?.stop();
  }

  [Symbol.asyncDispose]() {
    return this.stop();
  }
}

module.exports = { Cluster };
