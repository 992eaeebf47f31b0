/**
 * The rows that are picked for a bulk action. Each holds its conversation as it was when picked, so
 * that the node can skip it if it has changed since.
 *
 * @typedef {import("../state/roster.js").Summary} Summary
 */

export class RowSelection {
  /** @type {Map<string, Summary>} */
  picked = new Map();
  /** @type {string[]} the live chats that "Select all" has left out */
  omitted = [];
  #anchor = "";
  /** @type {string[]} the rows that the latest range has added */
  #range = [];
  #getSummary;

  /** @param {(name: string) => Summary} getSummary */
  constructor(getSummary) {
    this.#getSummary = getSummary;
  }

  get isActive() {
    return this.picked.size > 0;
  }

  /** @param {string[]} names customers who have not written are left out */
  add(names) {
    if (!this.isActive) this.omitted = [];
    for (const name of names) {
      const summary = this.#getSummary(name);
      if (summary.case && !this.picked.has(name)) this.picked.set(name, summary);
    }
  }

  /** @param {string} name */
  toggle(name) {
    if (!this.picked.delete(name)) this.add([name]);
    this.#anchor = name;
    this.#range = [];
  }

  /**
   * Pick the rows from the last toggled one to `name`, in place of the previous such range.
   * @param {string} name
   * @param {string[]} rows in display order
   */
  extend(name, rows) {
    const [from, to] = [rows.indexOf(this.#anchor), rows.indexOf(name)];
    if (to < 0) return;
    if (from < 0 || !this.isActive) return this.toggle(name);
    for (const other of this.#range) {
      const index = rows.indexOf(other);
      if ((index - from) * (index - to) > 0) this.picked.delete(other);
    }
    const range = rows.slice(Math.min(from, to), Math.max(from, to) + 1);
    this.#range = range.filter((row) => !this.picked.has(row) || this.#range.includes(row));
    this.add(range);
  }

  /** @param {(name: string) => boolean} isGone */
  remove(isGone) {
    for (const name of this.picked.keys()) if (isGone(name)) this.picked.delete(name);
  }
}
