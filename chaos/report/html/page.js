/* SPDX-License-Identifier: Apache-2.0 */
/* Shows the values of a lane's curves under the pointer. It also unfolds sections for links and for printing, in
 * browsers that need it. Outside comments there is no < and no &, so that the page stays XML. The build leaves out
 * block comments. */

/** @typedef {[from: number, to: number, y: number]} Step In units of PAGE_X_MAX and PAGE_Y_MAX. */
/** @typedef {SVGPathElement & {steps?: Step[]}} Curve */

(function () {
  "use strict";
  var /** @type {NodeListOf<HTMLElement>} */ lanes = document.querySelectorAll('.lane'),
    out = document.getElementById('readout');

  /** Parses the path once. @param {Curve} path @returns {Step[]} */
  function steps(path) {
    if (path.steps) return path.steps;
    var x = 0, y = 0, /** @type {Step[]} */ list = [];
    path.getAttribute('d').replace(/([MHV])([0-9]+)(?: ([0-9]+))?/g, function (all, verb, a, b) {
      if (verb === 'M') { x = +a; y = +b }
      if (verb === 'V') y = +a;
      if (verb === 'H') { list.push([x, +a, y]); x = +a }
      return all;
    });
    path.steps = list;
    return list;
  }

  /** @param {number} value @param {string} unit @returns {string} */
  function shown(value, unit) {
    var size = Math.abs(value);
    return (size >= 100 ? value.toFixed(0) : size >= 1 ? value.toFixed(1) : value.toFixed(2)) + ' ' + unit;
  }

  /** "p99 12.5 ms"; empty in a gap of the curve. @param {Curve} path @param {number} x @returns {string} */
  function reading(path, x) {
    var data = path.dataset, text = '';
    steps(path).forEach(function (step) {
      if (step[0] > x) return;
      if (x > step[1]) return;
      var part = 1 - step[2] / 1000, low = +data.low, high = +data.high;
      var value = data.log ? low * Math.pow(high / low, part) : low + (high - low) * part;
      text = data.name + ' ' + shown(value, data.unit);
    });
    return text;
  }

  /** @param {Element} plot @param {string} at A percentage. */
  function cursor(plot, at) {
    var line = plot.querySelector('.cursor');
    if (!line) {
      line = document.createElementNS(plot.namespaceURI, 'line');
      line.setAttribute('class', 'cursor');
      line.setAttribute('y1', '0');
      line.setAttribute('y2', '100%');
      plot.appendChild(line);
    }
    line.setAttribute('x1', at);
    line.setAttribute('x2', at);
  }

  /** @param {HTMLElement} lane @param {PointerEvent} event */
  function moved(lane, event) {
    var plot = /** @type {Element} */ (event.target).closest('svg.plot');
    if (!plot) return;
    var box = plot.getBoundingClientRect(), part = (event.clientX - box.left) / box.width;
    part = Math.max(0, Math.min(1, part));
    document.querySelectorAll('.lane svg.plot').forEach(function (one) {
      cursor(one, part * 100 + '%');
    });
    var parts = ['+' + (part * +lane.dataset.seconds).toFixed(2) + ' s', lane.dataset.name];
    lane.querySelectorAll('path[data-name]').forEach(function (/** @type {Curve} */ path) {
      var text = reading(path, part * 10000);
      if (text) parts.push(text);
    });
    out.textContent = parts.join('  \u00b7  ');
  }

  lanes.forEach(function (lane) {
    lane.addEventListener('pointermove', function (event) { moved(lane, event) });
    lane.addEventListener('pointerleave', function () { out.textContent = '' });
  });
  document.querySelectorAll('nav a').forEach(function (/** @type {HTMLAnchorElement} */ link) {
    var fold = document.querySelector(link.hash).closest('details');
    if (fold) link.addEventListener('click', function () { fold.open = true });
  });
  addEventListener('beforeprint', function () {
    document.querySelectorAll('details:not([open])').forEach(function (/** @type {HTMLDetailsElement} */ fold) {
      fold.open = true;
      addEventListener('afterprint', function () { fold.open = false }, { once: true });
    });
  });
})();
