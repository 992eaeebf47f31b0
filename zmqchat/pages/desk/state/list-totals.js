/** Asks the node for the length of lists that are only partly loaded. */

import { rethrowUnexpected } from "../../client/rest.js";

export const RECOUNT_MS = 3000;

/**
 * @typedef {import("./list-ranges.js").ListQuery} ListQuery
 * @typedef {{total?: number, state?: string, isPaused?: boolean}} Count
 */

export class ListTotals {
  /** @type {Map<string, Count>} */
  #counts = new Map();
  #fetchTotal;
  #onChanged;

  /**
   * @param {(query: ListQuery) => Promise<number | undefined>} fetchTotal
   * @param {() => void} onChanged must lead to new calls of `get`
   */
  constructor(fetchTotal, onChanged) {
    this.#fetchTotal = fetchTotal;
    this.#onChanged = onChanged;
  }

  /**
   * Return the last known total, if any.
   * @param {ListQuery} query
   * @param {string} state the node counts again after this has changed
   */
  get(query, state) {
    const key = JSON.stringify(query);
    const count = this.#counts.get(key) ?? {};
    this.#counts.set(key, count);
    if (count.state !== state && !count.isPaused) this.#load(query, state, count);
    return count.total;
  }

  /**
   * @param {ListQuery} query
   * @param {string} state
   * @param {Count} count
   */
  async #load(query, state, count) {
    count.isPaused = true;
    try {
      count.total = await this.#fetchTotal(query);
      count.state = state;
      this.#onChanged();
    } catch (error) {
      rethrowUnexpected(error); // it is repeated after the pause
    }
    setTimeout(() => {
      count.isPaused = false;
      this.#onChanged();
    }, RECOUNT_MS);
  }
}
