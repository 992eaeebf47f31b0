/**
 * Wraps a browser's key-value storage so that it never fails.
 *
 * If storage is full or denied (as in cross-origin frames), values are held in memory and lost on
 * reload. A frame can delegate storage to its host page.
 */

export class SafeStorage {
  #getStorage;
  /** @type {Map<string, string>} values that are not in the browser's storage */
  #memory = new Map();
  /** @type {((key: string, text: string) => void) | null} receives all writes if set */
  #delegate = null;

  /** @param {() => Storage | null} getStorage returns the storage, or throws if it is denied */
  constructor(getStorage) {
    this.#getStorage = getStorage;
  }

  /**
   * Stop using the browser's storage and pass all writes to a delegate.
   * @param {Record<string, string>} stored the delegate's current values
   * @param {(key: string, text: string) => void} delegate called on each change, with "" for a
   *   deletion
   */
  delegateTo(stored, delegate) {
    this.#memory = new Map(Object.entries(stored));
    this.#delegate = delegate;
  }

  /** Whether storage is delegated. If so, writes made while the page unloads are lost. */
  get isDelegated() {
    return this.#delegate !== null;
  }

  /**
   * Update the in-memory copy after another page wrote to the delegate.
   * @param {string} key
   * @param {string} text "" if the key was deleted
   */
  cache(key, text) {
    this.#memory.delete(key);
    if (text !== "") this.#memory.set(key, text);
  }

  /**
   * @param {string} key
   * @returns {string} "" if nothing is stored
   */
  get(key) {
    return this.#memory.get(key) ?? this.#tryStorage((storage) => storage.getItem(key)) ?? "";
  }

  /**
   * @param {string} key
   * @param {string} text "" deletes the key
   */
  set(key, text) {
    if (this.#delegate !== null) {
      this.cache(key, text);
      this.#delegate(key, text);
      return;
    }
    this.#memory.delete(key);
    // Overwrite without removing first: other tabs would see a deletion.
    const write = (/** @type {Storage} */ storage) => {
      storage.setItem(key, text);
      return true;
    };
    if (text && this.#tryStorage(write)) return;
    // Delete the key. If the write above failed, this removes the outdated value.
    this.#tryStorage((storage) => storage.removeItem(key));
    if (text) this.#memory.set(key, text);
  }

  /**
   * @param {string} prefix
   * @returns {string[]} the keys with that prefix
   */
  keys(prefix) {
    const stored = this.#tryStorage(listKeys) ?? [];
    const keys = new Set([...stored, ...this.#memory.keys()]);
    return [...keys].filter((key) => key.startsWith(prefix));
  }

  /** @param {string} prefix the prefix of the keys to delete */
  removeAll(prefix) {
    for (const key of this.keys(prefix)) this.set(key, "");
  }

  /**
   * @template T
   * @param {(storage: Storage) => T} action
   * @returns {T | null} null if storage is unavailable
   */
  #tryStorage(action) {
    if (this.#delegate !== null) return null;
    try {
      const storage = this.#getStorage();
      return storage ? action(storage) : null;
    } catch {
      // Not only a DOMException: an app's own storage can throw anything.
      return null;
    }
  }
}

/** @param {Storage} storage */
function listKeys(storage) {
  return Array.from({ length: storage.length }, (_, index) => storage.key(index) ?? "");
}
