/**
 * The changes of letters that no node has confirmed, in browser storage. Each version has its own
 * key, so one tab cannot overwrite another's. Only an Undo is rewritten, with what she has done since.
 *
 * @typedef {{id: string, version: string, replaces: string[],
 *   content: {conversation: string | null}}} StoredChange
 */

import { pendingLetterPrefix } from "./pending-keys.js";

/** @template {StoredChange} [Change=StoredChange] */
export class PendingLetters {
  #storage;

  /**
   * @param {string} user
   * @param {import("../client/safe-storage.js").SafeStorage} storage
   */
  constructor(user, storage) {
    this.prefix = pendingLetterPrefix(user);
    this.#storage = storage;
  }

  /** @returns {Change[]} in the same order for all tabs */
  get all() {
    const keys = this.#storage.keys(this.prefix).sort();
    return keys.flatMap((key) => parse(this.#storage.get(key)) ?? []);
  }

  /** @param {{id: string, version: string}} change */
  has(change) {
    return this.#storage.get(this.#getKey(change)) !== "";
  }

  /** @param {Change} change */
  add(change) {
    this.#storage.set(this.#getKey(change), JSON.stringify(change));
  }

  /** @param {Change} change */
  remove(change) {
    this.#storage.set(this.#getKey(change), "");
  }

  /** @param {{id: string, version: string}} change */
  #getKey({ id, version }) {
    return `${this.prefix}${id}/${version}`;
  }
}

/** @param {string} text return null if it is missing or malformed */
function parse(text) {
  try {
    const change = JSON.parse(text);
    return change?.content && change.version && Array.isArray(change.replaces) ? change : null;
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    return null;
  }
}
