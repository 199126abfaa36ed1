// SPDX-License-Identifier: Apache-2.0
// Makes elements, and changes them only where they differ, so that a selection survives. Text always goes in as text.

const VALUE_SHOWN_MAX = 200; // characters; a longer value is folded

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

/** Shows a user's value, which opens on a click if it is long. Control characters are escaped, since some would reverse
 * the text after them. @type {(value: string) => HTMLElement} */
export function folded(value) {
  const text = value
    .replace(/[\p{Cc}\p{Bidi_Control}]/gu, (found) => `\\u${found.charCodeAt(0).toString(16).padStart(4, "0")}`);
  if (text.length <= VALUE_SHOWN_MAX) return make("code", {}, text);
  const start = make("code", {}, `${text.slice(0, VALUE_SHOWN_MAX / 2)}…`);
  return make("details", {}, make("summary", {}, start), make("code", {}, text));
}

/** Keeps the unchanged children, and a selection in them. @type {(list: Element, wanted: Element[]) => void} */
export function fill(list, wanted) {
  wanted.forEach((node, i) => {
    const shown = list.children[i];
    if (!shown) list.append(node);
    else if (!shown.isEqualNode(node)) shown.replaceWith(node);
  });
  while (list.children.length > wanted.length) list.lastChild.remove();
}

/** Sets the commands that the server quotes in backticks as code. @type {(text: string) => (Node | string)[]} */
export const prose = (text) =>
  text.split(/\B`([^`]+)`\B/).map((part, i) => (i % 2 ? make("code", {}, part) : part));

/**
 * Links a key to its item's history. `key` is DynamoDB JSON, or "null" if the key is unknown.
 * @type {(table: string, key: string, label: Node | string) => Node | string}
 */
export const itemLink = (table, key, label) =>
  (key === "null" ? label : make("a", { href: `#item?${new URLSearchParams({ table, key })}` }, label));

/** @type {(node: Node, text: string) => void} */
export function say(node, text) {
  if (node.textContent !== text) node.textContent = text;
}

/** @type {(node: Element, name: string, value: string) => void} */
export function mark(node, name, value) {
  if (node.getAttribute(name) !== value) node.setAttribute(name, value);
}
