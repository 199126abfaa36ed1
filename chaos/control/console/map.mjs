// SPDX-License-Identifier: Apache-2.0
// The map: regions on a circle, a bent arrow for each direction of each pair. It is drawn anew when the set of
// regions or the room for it changes, and else only told of new states. To a screen reader it is one image with a
// sentence; the table of links says the rest.

import { mark, say, shape } from "./dom.mjs";
import { bend, COMPACT_MAX, LINE, NODE, placeLabel, places } from "./layout.mjs";
import { formatCount, formatMs, plural } from "./model.mjs";

const LABELS_MAX = 12; // with more links, healthy ones are pale and have no label
const ARC_MIN = 3; // percent of a ring: one stray among thousands of writes must be visible
const WIDTH_STEP = 12; // labels count as so much wider at a time, so that a new digit seldom moves them

/** The texts that a link may show, the longest first. @type {(link: any, crowd: boolean) => string[]} */
function linkLabels(link, crowd) {
  if (link.kind === "cut" && crowd) return link.held ? [] : ["cut"];
  if (link.kind === "cut") return link.pending ? [`cut · ${formatCount(link.pending)} waiting`, "cut"] : ["cut"];
  if (link.idle || (crowd && link.kind === "up")) return [];
  const parts = [];
  if (link.pending > 0) parts.push(formatMs(link.lag));
  if (link.delayed) parts.push(`delay ${formatMs(link.delay_ms)}`);
  return parts.length > 1 ? [parts.join(" · "), parts[0]] : parts;
}

/** @type {(writes?: import("./traffic.mjs").Writes) => string} */
function rateText(writes) {
  if (!writes) return "";
  return writes.bad > writes.good ? `${formatCount(writes.bad)} failed/s` : `${formatCount(writes.good)} writes/s`;
}

function regionNote(region) {
  if (region.condition !== "running") return region.condition;
  if (region.away) return `${formatCount(region.away.rate)}/s not at home`;
  return region.leads ? `leads ${plural(region.leads, "partition")}` : "";
}

export class ClusterMap {
  constructor(holder) {
    this.holder = holder;
    this.svg = shape(holder, "svg", { role: "img" });
    this.shape = "";
    new ResizeObserver(() => this.view && this.show(this.view)).observe(holder);
  }

  draw(view, width, height) {
    this.svg.replaceChildren();
    mark(this.svg, "viewBox", `0 0 ${width} ${height}`);
    const defs = shape(this.svg, "defs");
    for (const kind of ["up", "late", "cut"]) {
      const marker = shape(defs, "marker", { id: `tip-${kind}`, viewBox: "0 0 8 8", refX: 6, refY: 4,
        markerWidth: 7, markerHeight: 7, orient: "auto-start-reverse", markerUnits: "userSpaceOnUse" });
      shape(marker, "path", { d: "M0 0.5L7.5 4L0 7.5z", class: `tip ${kind}` });
    }
    const names = [...view.regions.keys()];
    const at = places(names.length, width, height);
    this.links = new Map();
    this.taken = at.flatMap(({ x, y, caption }) => [caption, { x, y, width: 2 * NODE, height: 2 * NODE }]);
    this.regions = new Map();
    for (const [key, link] of view.links) {
      const curve = bend(at[names.indexOf(link.from)], at[names.indexOf(link.to)]);
      this.links.set(key, { curve, line: shape(this.svg, "path", { d: curve.path, fill: "none" }) });
    }
    for (const drawn of this.links.values()) drawn.label = shape(this.svg, "text", { dy: "0.35em" });
    names.forEach((name, i) => this.regions.set(name, this.drawRegion(view.regions.get(name), at[i])));
  }

  drawRegion(region, { x, y, caption }) {
    const group = shape(this.svg, "g", { transform: `translate(${x.toFixed(1)} ${y.toFixed(1)})` });
    const witness = region.kind === "witness";
    shape(group, "circle", { r: NODE + 6, class: "halo" });
    if (witness) shape(group, "rect", { x: -22, y: -22, width: 44, height: 44, rx: 10, class: "body" });
    else shape(group, "circle", { r: NODE, class: "body" });
    const away = shape(group, "circle", { r: NODE, class: "away", pathLength: 100, transform: "rotate(-90)" });
    const inside = shape(group, "text", { dy: "0.35em", class: "inside" });
    const rows = caption.y < y ? [0, 1, -1] : [-1, 0, 1]; // the note is often empty, so it is the outermost
    const [name, rate, note] = ["name", "rate", "doing"].map((kind, i) =>
      shape(group, "text", { x: caption.x - x, y: caption.y - y + rows[i] * LINE, dy: "0.35em", class: kind }));
    say(name, region.name);
    return { group, away, inside, rate, note };
  }

  /**
   * Links in trouble choose first. A label without a free place is left to the table of links.
   * @param {any[]} links @param {number} width @param {boolean} crowd
   */
  showLabels(links, width, crowd) {
    const room = { curves: [...this.links.values()].map(({ curve }) => curve), taken: [...this.taken], width };
    for (const link of ["cut", "late", "up"].flatMap((kind) => links.filter((each) => each.kind === kind))) {
      const { curve, label } = this.links.get(link.key);
      let box = null;
      mark(label, "class", `lag ${link.kind}`);
      for (const text of linkLabels(link, crowd)) {
        say(label, text);
        box = placeLabel(curve, Math.ceil(label.getComputedTextLength() / WIDTH_STEP) * WIDTH_STEP, room);
        if (box) break;
      }
      if (!box) {
        say(label, "");
        continue;
      }
      room.taken.push(box);
      mark(label, "x", box.x.toFixed(1));
      mark(label, "y", box.y.toFixed(1));
    }
  }

  show(view) {
    this.view = view;
    this.holder.classList.toggle("row", view.regions.size <= 2);
    this.holder.classList.toggle("large", view.regions.size > COMPACT_MAX);
    const [width, height] = [this.svg.clientWidth, this.svg.clientHeight];
    if (!width || !height) return;
    const wanted = [width, height, ...[...view.regions.values()].map((each) => each.name + each.kind)].join();
    if (wanted !== this.shape) this.draw(view, width, height);
    this.shape = wanted;
    const crowd = view.links.size > LABELS_MAX;
    mark(this.svg, "class", crowd ? "crowd" : "");
    for (const [key, link] of view.links) {
      const { line } = this.links.get(key);
      mark(line, "class", `link ${link.kind}${link.idle ? " idle" : ""}`);
      mark(line, "marker-end", `url(#tip-${link.kind})`);
    }
    this.showLabels([...view.links.values()], width, crowd);
    for (const [name, region] of view.regions) {
      const node = this.regions.get(name);
      mark(node.group, "class", `region ${region.tone} ${region.state}${region.isolated ? " isolated" : ""}`);
      say(node.inside, region.kind === "witness" ? "W" : shortCount(region.onlyHere));
      say(node.rate, region.kind === "witness" ? "witness" : rateText(region.writes?.at(-1)));
      say(node.note, regionNote(region));
      mark(node.away, "stroke-dasharray", `${region.away ? Math.max(ARC_MIN, 100 * region.away.share) : 0} 100`);
    }
    mark(this.svg, "aria-label", sentence(view));
  }
}

function shortCount(count) {
  if (count === undefined || count === null) return "–";
  if (count < 10000) return String(count);
  return count < 1e6 ? `${Math.floor(count / 1000)}k` : `${Math.floor(count / 1e6)}M`;
}

function sentence(view) {
  const regions = [...view.regions.values()].map((region) => `${region.name} ${region.condition}`).join(", ");
  const cut = [...view.links.values()].filter((link) => link.kind === "cut").map((link) => link.key);
  return `Map of the cluster: ${regions}. ${cut.length ? `Cut: ${cut.join(", ")}.` : "No link is cut."}`;
}
