// SPDX-License-Identifier: Apache-2.0
// Clients' writes in the last minute: a strip of bars for each Region. All strips have one scale, so a failover shows
// as bars that leave one strip and appear in another. Failed writes hang below the line.

import { make, mark, say, shape } from "./dom.mjs";
import { formatCount } from "./model.mjs";

export const TRAFFIC_SECONDS = 60;
const [ABOVE, BELOW] = [30, 14]; // the strip's height on each side of the line
const BAR_MIN = 2; // one failure among thousands of writes must be visible

/** @typedef {{good: number, bad: number}} Writes */
/** @typedef {{regions: Record<string, {good_writes: number, bad_writes: number, direct_writes: number}>}} Second */

/** One Region's writes in each second of /v1/traffic. @type {(seconds: Second[], name: string) => Writes[]} */
export const writesOf = (seconds, name) => seconds.map(({ regions }) => ({
  good: (regions[name]?.good_writes ?? 0) + (regions[name]?.direct_writes ?? 0),
  bad: regions[name]?.bad_writes ?? 0,
}));

/** The newest bar is at the right edge. @type {(counts: number[], peak: number, height: number) => string} */
function bars(counts, peak, height) {
  return counts.map((count, i) => {
    const size = Math.sign(height) * Math.max(BAR_MIN, (Math.abs(height) * count) / peak);
    return count ? `M${TRAFFIC_SECONDS - counts.length + i} 0v${size.toFixed(1)}h.8V0z` : "";
  }).join("");
}

export class TrafficChart {
  /** @param {Element} holder @param {Element} note @param {string} noun */
  constructor(holder, note, noun) {
    this.noun = noun;
    this.holder = holder;
    this.note = note;
    /** @type {Map<string, Record<string, Element>>} */
    this.strips = new Map();
  }

  /** @param {string} name */
  addStrip(name) {
    const [rate, failed] = [make("span"), make("span", { class: "failed" })];
    const row = make("li", { "data-region": name }, make("b", {}, name), make("p", {}, rate, " ", failed));
    const svg = shape(row, "svg", { viewBox: `0 ${-ABOVE} ${TRAFFIC_SECONDS} ${ABOVE + BELOW}`, role: "img",
      preserveAspectRatio: "none" });
    shape(svg, "path", { class: "zero", d: `M0 0H${TRAFFIC_SECONDS}` });
    const [good, bad] = ["good", "bad"].map((kind) => shape(svg, "path", { class: kind }));
    this.holder.append(row);
    this.strips.set(name, { row, rate, failed, svg, good, bad });
  }

  /** @param {{name: string, writes: Writes[]}[]} regions */
  show(regions) {
    const peak = Math.max(0, ...regions.flatMap(({ writes }) => writes.flatMap(({ good, bad }) => [good, bad])));
    for (const { name, writes } of regions) {
      if (!this.strips.has(name)) this.addStrip(name);
      const strip = this.strips.get(name);
      const [good, bad] = [writes.map((second) => second.good), writes.map((second) => second.bad)];
      say(strip.rate, `${formatCount(good.at(-1))}/s`);
      say(strip.failed, bad.at(-1) ? `${formatCount(bad.at(-1))} failed` : "");
      mark(strip.good, "d", bars(good, peak, -ABOVE));
      mark(strip.bad, "d", bars(bad, peak, BELOW));
      const [done, failed] = [good, bad].map((counts) => counts.reduce((sum, count) => sum + count, 0));
      mark(strip.svg, "aria-label", `${this.noun}s to ${name} in the last minute: ${done} succeeded, ${failed} failed`);
    }
    say(this.note, peak ? `The last minute. Tallest bar: ${formatCount(peak)}/s.`
      : `No ${this.noun.toLowerCase()} in the last minute.`);
  }
}
