// SPDX-License-Identifier: Apache-2.0
// The users of the service: each Region's requests as a strip of bars, with the state of its copy and its buttons.

import { make, mark, say } from "./dom.mjs";
import { extend, TrafficChart } from "./traffic.mjs";

/**
 * @typedef {{name: string, state: string, health: string, route: string, users_percent: number, failure: string?,
 *   seconds: import("./traffic.mjs").Writes[]}} Copy
 * @typedef {(button: Element, what: string, path: string) => void} Act
 */

/** The label and the route of each button. @type {((copy: Copy) => [string, string])[]} */
const ACTIONS = [
  (copy) => (copy.route === "on" ? ["Switch off", "route-off"] : ["Switch on", "route-on"]),
  (copy) => (copy.state === "dead" ? ["Restart service", "service-restart"] : ["Kill service", "service-kill"]),
];

export class UsersPanel {
  /** @param {(id: string) => any} find @param {Act} act */
  constructor(find, act) {
    this.find = find;
    this.act = act;
    this.chart = new TrafficChart(find("users"), find("users-note"), "Request");
    /** @type {Map<string, Copy["seconds"]>} */
    this.history = new Map();
  }

  /** @param {Copy} copy */
  showCopy(copy) {
    const { controls } = this.chart.strip(copy.name);
    const line = controls.querySelector(".buttons") ?? controls.appendChild(make("div", { class: "buttons" },
      ...ACTIONS.map(() => make("button", { type: "button" })), make("span", { class: "soft" })));
    say(line.lastChild, [`${Number(copy.users_percent.toFixed(1))} % of new users`, copy.failure ?? copy.state,
      `${copy.health} by its checks`, `routing control ${copy.route}`].join(" · "));
    ACTIONS.forEach((choose, at) => {
      const [button, [label, verb]] = [line.children[at], choose(copy)];
      say(button, label);
      mark(button, "aria-label", `${label} in ${copy.name}`);
      button.onclick = () => this.act(button, `"${label}" in ${copy.name}`, `/v1/regions/${copy.name}/${verb}`);
    });
  }

  /**
   * @param {{url: string, policy: string, regions: Copy[]} | undefined} service
   * @param {import("./traffic.mjs").Period} period
   */
  show(service, period) {
    this.find("users-panel").hidden = !service;
    if (!service) return;
    say(this.find("users-switch"), `The load balancer is at ${service.url}, with the policy ${service.policy}.`);
    for (const { name, seconds } of service.regions)
      this.history.set(name, extend(this.history.get(name) ?? [], seconds));
    this.chart.show([...this.history].map(([name, writes]) => ({ name, writes })), period);
    for (const copy of service.regions) this.showCopy(copy);
  }
}
