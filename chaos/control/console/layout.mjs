// SPDX-License-Identifier: Apache-2.0
// The map's geometry. Regions stand on a ring with their captions outside of it, where no link runs. A link's label
// takes the first place on or beside its own line that touches nothing else.

/** @typedef {{x: number, y: number}} Point */
/** @typedef {Point & {width: number, height: number}} Box x and y are its centre */
/** @typedef {{path: string, points: Point[], left: Point}} Curve left is the unit vector to the side it bends to */

export const NODE = 27;
export const LINE = 17; // of text
const CAPTION = { width: 128, height: 3 * LINE };
const GAP = 8;
const RADIUS_MIN = 220; // horizontal, so that the links of a low map have room for their labels
const STEP = 3; // between the points of a curve, and the least distance from them to a label
export const COMPACT_MAX = 4; // Regions; a larger ring needs room for captions at its sides

/** @type {(count: number, width: number, height: number) => (Point & {caption: Box})[]} */
export function places(count, width, height) {
  const first = -Math.PI / 2 - (count % 2 ? 0 : Math.PI / count);
  const ring = Array.from({ length: count }, (_, i) => first + (2 * Math.PI * i) / count)
    .map((angle) => ({ x: Math.cos(angle), y: Math.sin(angle) }));
  /** From -1 to 1, so that the ring fills its room. @type {(point: Point, axis: "x" | "y") => number} */
  const stretched = (point, axis) => {
    const all = ring.map((each) => each[axis]);
    const [low, high] = [Math.min(...all), Math.max(...all)];
    return high - low < 0.01 ? 0 : (2 * (point[axis] - low)) / (high - low) - 1;
  };
  const wide = count > COMPACT_MAX;
  const rx = Math.min(width / 2 - (wide ? CAPTION.width + NODE + GAP : CAPTION.width / 2),
    Math.max(height * 0.6, RADIUS_MIN));
  const ry = height / 2 - NODE - GAP - CAPTION.height;
  return ring.map((point) => {
    const [x, y] = [width / 2 + rx * stretched(point, "x"), height / 2 + ry * stretched(point, "y")];
    const caption = { ...CAPTION, x, y };
    if (wide && Math.abs(point.x) > 0.6) caption.x += Math.sign(point.x) * (NODE + GAP + CAPTION.width / 2);
    else caption.y += (point.y < -0.01 ? -1 : 1) * (NODE + GAP + CAPTION.height / 2);
    return { x, y, caption };
  });
}

/**
 * From rim to rim along a curve that leans to the left of its direction, so that the two ways never meet.
 * @type {(a: Point, b: Point) => Curve}
 */
export function bend(a, b) {
  const length = Math.hypot(b.x - a.x, b.y - a.y);
  const left = { x: (b.y - a.y) / length, y: (a.x - b.x) / length };
  const lean = Math.min(30, length / 6);
  const control = { x: (a.x + b.x) / 2 + left.x * lean, y: (a.y + b.y) / 2 + left.y * lean };
  /** @type {(from: Point, to: Point, part: number) => Point} */
  const between = (from, to, part) => ({ x: from.x + (to.x - from.x) * part, y: from.y + (to.y - from.y) * part });
  const far = Math.hypot(length / 2, lean);
  const [start, end] = [between(a, control, (NODE + 5) / far), between(b, control, (NODE + 9) / far)];
  const count = Math.ceil(length / STEP);
  const points = Array.from({ length: count + 1 }, (_, i) =>
    between(between(start, control, i / count), between(control, end, i / count), i / count));
  const [from, over, to] = [start, control, end].map(({ x, y }) => `${x.toFixed(1)} ${y.toFixed(1)}`);
  return { path: `M${from}Q${over} ${to}`, points, left };
}

/** @type {(box: Box, other: Point & Partial<Box>) => boolean} */
const touches = (box, { x, y, width = 0, height = 0 }) =>
  Math.abs(box.x - x) < (box.width + width) / 2 + STEP && Math.abs(box.y - y) < (box.height + height) / 2 + STEP;

/**
 * A place for a label of this width, or null. `taken` holds the Regions and the labels that have a place.
 * @type {(own: Curve, width: number, room: {curves: Curve[], taken: Box[], width: number}) => Box | null}
 */
export function placeLabel(own, width, room) {
  const beside = (Math.abs(own.left.x) * width + Math.abs(own.left.y) * LINE) / 2;
  for (const away of [0, beside / 2, beside]) {
    for (const part of [0.5, 0.42, 0.58, 0.34, 0.66, 0.26, 0.74, 0.18, 0.82]) {
      const { x, y } = own.points[Math.floor(part * own.points.length)];
      const box = { x: x + own.left.x * away, y: y + own.left.y * away, width, height: LINE };
      if (box.x < width / 2 || box.x > room.width - width / 2 || touches(box, own.points.at(-1))) continue;
      if (room.taken.some((other) => touches(box, other))) continue;
      if (!room.curves.some((curve) => curve !== own && curve.points.some((point) => touches(box, point)))) return box;
    }
  }
  return null;
}
