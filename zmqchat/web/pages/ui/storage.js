/**
 * Key-value storage that survives a reload, per tab or per browser.
 *
 * If storage is full or denied (as in cross-origin frames), values are held in memory and lost on
 * reload. A frame can delegate storage to its host page.
 */

class Memory {
  #open;
  /** @type {Map<string, string>} values that are not in the browser's storage */
  #here = new Map();
  /** @type {((key: string, text: string) => void) | null} replaces the browser's storage */
  #keeper = null;

  /** @param {() => Storage} open may throw */
  constructor(open) {
    this.#open = open;
  }

  /**
   * Stop using the browser's storage and pass all writes to a delegate.
   * @param {Record<string, string>} kept the delegate's current values
   * @param {(key: string, text: string) => void} keeper called on each change; "" deletes
   */
  handTo(kept, keeper) {
    this.#here = new Map(Object.entries(kept));
    this.#keeper = keeper;
  }

  /** Whether storage is delegated. An unloading page can no longer reach the delegate. */
  get isElsewhere() {
    return this.#keeper !== null;
  }

  /**
   * Update the in-memory copy after another page wrote to the delegate.
   * @param {string} key
   * @param {string} text "" if it was deleted
   */
  learn(key, text) {
    this.#here.delete(key);
    if (text !== "") this.#here.set(key, text);
  }

  /**
   * @param {string} key
   * @returns {string} "" if nothing is stored
   */
  recall(key) {
    return this.#here.get(key) ?? this.#tried((storage) => storage.getItem(key)) ?? "";
  }

  /**
   * @param {string} key
   * @param {string} text "" deletes the key
   */
  remember(key, text) {
    if (this.#keeper !== null) {
      this.learn(key, text);
      this.#keeper(key, text);
      return;
    }
    this.#here.delete(key);
    // Overwrite without removing first: other tabs would see a deletion.
    if (text && this.#tried((storage) => (storage.setItem(key, text), true))) return;
    this.#tried((storage) => storage.removeItem(key)); // also if the new value did not fit
    if (text) this.#here.set(key, text);
  }

  /**
   * @param {string} prefix
   * @returns {string[]} the keys with that prefix
   */
  keys(prefix) {
    const kept = this.#tried((storage) => Object.keys(storage)) ?? [];
    return [...new Set([...kept, ...this.#here.keys()])].filter((key) => key.startsWith(prefix));
  }

  /** @param {string} prefix of the keys to delete */
  forgetAll(prefix) {
    for (const key of this.keys(prefix)) this.remember(key, "");
  }

  /**
   * @template T
   * @param {(storage: Storage) => T} action
   * @returns {T | null} null if storage is unavailable
   */
  #tried(action) {
    if (this.#keeper !== null) return null;
    try {
      return action(this.#open());
    } catch (error) {
      if (!(error instanceof DOMException)) throw error;
      return null;
    }
  }
}

export const ofTab = new Memory(() => sessionStorage);
export const ofBrowser = new Memory(() => localStorage);
