// SPDX-License-Identifier: Apache-2.0
// Reads a table's stream in one Region, through the front door. A position consists of sequence numbers, not of
// iterators, which expire when a test moves the Region's clock.
'use strict';

const { performance } = require('node:perf_hooks');
const { TidemarkError } = require('./error.js');
const { send } = require('./http.js');

/** @import * as api from '../index' */
/**
 * @typedef {object} Position
 * @property {number} resets of the cluster. A reset rewinds a stream and keeps its ARN.
 * @property {string} arn
 * @property {Map<string, string>} after for each shard, the last sequence number that is done
 */
/** @typedef {{id: string, parent: string | undefined, records: api.StreamRecord[]}} Shard */

/**
 * @param {any} record as GetRecords gives it
 * @param {string} arn
 * @returns {api.StreamRecord} as Lambda gives it
 */
function lambdaRecord({ userIdentity: identity, ...record }, arn) {
  const userIdentity = identity && { principalId: identity.PrincipalId, type: identity.Type };
  return { ...record, ...(userIdentity && { userIdentity }), eventSourceARN: arn };
}

/**
 * @param {unknown} error
 * @param {string} type
 */
function isApiError(error, type) {
  return /** @type {TidemarkError} */ (error).answer?.__type?.endsWith(`#${type}`);
}

class Stream {
  #cluster;
  #timeoutMs;
  /** @type {string | undefined} */
  #clusterKey;
  /** @type {Position | undefined} Where the stream ended right after the last `reset()`. */
  baseline;

  /**
   * @param {Pick<api.Cluster, 'endpoint' | 'request'>} cluster
   * @param {string} table
   * @param {string} region
   * @param {number} timeoutMs of one reading
   */
  constructor(cluster, table, region, timeoutMs) {
    this.#cluster = cluster;
    this.table = table;
    this.region = region;
    this.#timeoutMs = timeoutMs;
  }

  /**
   * The cluster takes the Region from the signature's scope. Under --auth its own key stands in for a signature.
   * @param {string} operation
   * @param {object} body
   * @param {number} deadline
   */
  async #call(operation, body, deadline) {
    const what = `${operation} of ${this.table} in ${this.region}`;
    const timeoutMs = Math.ceil(deadline - performance.now());
    if (timeoutMs <= 0) throw new TidemarkError(`${what}: the stream was not read within ${this.#timeoutMs} ms.`);
    this.#clusterKey ??= (await this.#cluster.request('GET', '/v1/endpoint')).cluster_key ?? '';
    const headers = {
      'x-tidemark-cluster-key': `${this.#clusterKey}`,
      'content-type': 'application/x-amz-json-1.0',
      'x-amz-target': `${operation === 'DescribeTable' ? 'DynamoDB' : 'DynamoDBStreams'}_20120810.${operation}`,
      'x-amz-date': '20200101T000000Z',
      authorization: `AWS4-HMAC-SHA256 Credential=tidemark/20200101/${this.region}/dynamodb/aws4_request, ` +
        `SignedHeaders=host, Signature=${'0'.repeat(64)}`,
    };
    const door = this.#cluster.endpoint.replace(/^https/, 'http'); // it always takes plain HTTP
    return send(door, { method: 'POST', what, body, headers, timeoutMs });
  }

  /** @returns {Promise<Position>} the beginning of the table's present stream */
  async beginning() {
    const { resets } = await this.#cluster.request('GET', '/v1/health');
    const answer = await this.#call('DescribeTable', { TableName: this.table }, performance.now() + this.#timeoutMs);
    const arn = answer.Table.LatestStreamArn;
    if (!arn) throw new TidemarkError(`The table ${this.table} has no stream in ${this.region}.`, { answer });
    return { resets, arn, after: new Map() };
  }

  /** @returns {Promise<Position>} */
  async end() {
    const position = await this.beginning();
    for (const { id, records } of await this.read(position)) {
      if (records.length > 0) position.after.set(id, records[records.length - 1].dynamodb.SequenceNumber);
    }
    return position;
  }

  /**
   * Tidemark lists a shard before its children, even if the Region's clock was set back.
   * @param {Position} position
   * @returns {Promise<Shard[]>} all shards, with their records after the position
   */
  async read({ arn, after }) {
    const deadline = performance.now() + this.#timeoutMs;
    const shards = [];
    /** @type {string | undefined} */
    let last;
    do {
      const page = await this.#call('DescribeStream', { StreamArn: arn, ExclusiveStartShardId: last }, deadline);
      for (const { ShardId: id, ParentShardId: parent } of page.StreamDescription.Shards) {
        shards.push({ id, parent, records: await this.#readShard(arn, id, after.get(id), deadline) });
      }
      last = page.StreamDescription.LastEvaluatedShardId;
    } while (last);
    return shards;
  }

  /**
   * Unlike AWS, Tidemark gives an empty page only at a shard's present end.
   * @param {string} arn
   * @param {string} id
   * @param {string | undefined} after
   * @param {number} deadline
   * @returns {Promise<api.StreamRecord[]>}
   */
  async #readShard(arn, id, after, deadline) {
    const type = after ? 'AFTER_SEQUENCE_NUMBER' : 'TRIM_HORIZON';
    const start = { StreamArn: arn, ShardId: id, ShardIteratorType: type, SequenceNumber: after };
    const records = [];
    try {
      let iterator = (await this.#call('GetShardIterator', start, deadline)).ShardIterator;
      while (iterator) {
        const page = await this.#call('GetRecords', { ShardIterator: iterator }, deadline);
        for (const record of page.Records) records.push(lambdaRecord(record, arn));
        iterator = page.Records.length > 0 && page.NextShardIterator;
      }
    } catch (error) {
      if (!isApiError(error, 'TrimmedDataAccessException')) throw error;
      return this.#readShard(arn, id, undefined, deadline);
    }
    return records;
  }

  /** Call it right after a reset. If the baseline lacks the stream, all its later records are new. */
  async noteBaseline() {
    try {
      this.baseline = await this.end();
    } catch (error) {
      const lacksStream = /** @type {TidemarkError} */ (error).answer?.Table;
      if (!lacksStream && !isApiError(error, 'ResourceNotFoundException')) throw error;
    }
  }
}

exports.Stream = Stream;
