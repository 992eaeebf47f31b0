/**
 * The team, label and channel that the agent has chosen for "Waiting". They outlast searches, other
 * lists and reloads, until the agent clears them.
 *
 * @typedef {import("./query.js").Query} Query
 */

import { isNarrowed, parseFragment, toFragment } from "./query.js";

export class LastingFilter {
  /** @type {Query} read only once, so that two windows can work on different queues */
  query;
  #storage;
  #key;

  /**
   * @param {{get: (key: string) => string, set: (key: string, value: string) => unknown}} storage
   * @param {string} user
   */
  constructor(storage, user) {
    this.#storage = storage;
    this.#key = `zmqchat-filter/${user}`;
    this.query = parseFragment(storage.get(this.#key));
  }

  get isSet() {
    return isNarrowed(this.query);
  }

  /** @param {Query} query the agent's choice; that of another list is ignored */
  remember({ tab, filter: { team, label, channel } }) {
    if (tab !== "waiting") return;
    this.query = { tab, filter: { team, label, channel } };
    this.#storage.set(this.#key, toFragment(this.query));
  }

  /**
   * Return the query that a tab leads to. One list's filter never reaches another.
   * @param {Query} current
   * @param {import("./query.js").Tab} tab
   * @returns {Query}
   */
  switchTab(current, tab) {
    if (tab === current.tab) return current;
    return tab === "waiting" ? this.query : { tab, filter: {} };
  }
}
