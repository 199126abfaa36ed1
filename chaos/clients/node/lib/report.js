// SPDX-License-Identifier: Apache-2.0
// The measurements of /v1/live-report. The route gives null for an unknown measurement, and in JavaScript `null <= 5`
// is true. So reading an unknown measurement throws.
'use strict';

const { TidemarkError } = require('./error.js');

/** Measurements that count missing writes. They are only lower bounds unless the report is complete. */
const OF_MISSING_WRITES = /^(rpo_|lost_|missing|resurrected|torn_transactions|granted_twice)/;

class Report {
  /** @param {import('../index').ReportAnswer} answer */
  constructor(answer) {
    this.answer = answer;
    this.summary = answer.summary.join('\n');
  }

  get headline() {
    return this.answer.headline;
  }

  get missing() {
    return this.figure('missing');
  }

  get rpoCount() {
    return this.figure('rpo_count');
  }

  get rpoSeconds() {
    return this.figure('rpo_seconds');
  }

  get failoverSeconds() {
    const most = this.answer.bounds.failover?.at_most;
    return typeof most === 'number' ? most : this.figure('failover');
  }

  get lostTables() {
    return this.answer.findings.lost_tables;
  }

  /** @type {import('../index').Report['findings']} */
  findings(name) {
    this.figure(name); // throws if the list is not known
    return /** @type {any} */ (this.answer.findings[name]);
  }

  /**
   * @param {string} name
   * @param {string} [region]
   * @returns {number}
   */
  figure(name, region) {
    const { answer } = this;
    const what = region === undefined ? name : `${name} of ${region}`;
    const value = (region === undefined ? answer.figures : answer.regions[region])?.[name];
    if (value === undefined) throw new TidemarkError(`The report has no measurement ${what}.`, { answer });
    const unknown = (/** @type {string} */ why) => new TidemarkError(`${what} is unknown: ${why}`, { answer });
    if (OF_MISSING_WRITES.test(name)) {
      if (!answer.complete) throw unknown(`${answer.why_incomplete}`);
      if (answer.judged_writes === 0) throw unknown('the front door acknowledged no write');
    }
    if (value === null) {
      const bounds = region === undefined && answer.bounds[name];
      throw unknown(bounds ? `its bounds are ${JSON.stringify(bounds)}` : 'the cluster did not measure it');
    }
    return value === 'never' ? Infinity : Number(value);
  }
}

module.exports = { Report };
