// SPDX-License-Identifier: Apache-2.0
// Makes elements, and changes them only where they differ, so that a selection survives. Text always goes in as text.

/** @type {(made: Element, attributes: Record<string, string | number>) => any} */
function withAttributes(made, attributes) {
  for (const [name, value] of Object.entries(attributes)) if (value !== undefined) made.setAttribute(name, `${value}`);
  return made;
}

/** @type {(tag: string, attributes?: Record<string, string | number>, ...children: (Node | string)[]) => any} */
export function make(tag, attributes = {}, ...children) {
  const made = withAttributes(document.createElement(tag), attributes);
  made.append(...children);
  return made;
}

/** @type {(parent: Element, tag: string, attributes?: Record<string, string | number>) => any} */
export function shape(parent, tag, attributes = {}) {
  return parent.appendChild(withAttributes(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes));
}

/** @type {(node: Node, text: string) => void} */
export function say(node, text) {
  if (node.textContent !== text) node.textContent = text;
}

/** @type {(node: Element, name: string, value: string) => void} */
export function mark(node, name, value) {
  if (node.getAttribute(name) !== value) node.setAttribute(name, value);
}
