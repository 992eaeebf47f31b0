/**
 * One value in a storage whose methods return promises. It is read once, and then held in memory.
 *
 * @typedef {object} AsyncStorage
 * @property {(key: string) => Promise<string | null | undefined>} getItem
 * @property {(key: string, text: string) => Promise<unknown>} setItem
 * @property {(key: string) => Promise<unknown>} removeItem
 */

export class AsyncItem {
  loaded;
  #storage;
  #key;
  /** @type {string | undefined} */
  #text;
  #isUnreadable = false;
  /** @type {Promise<unknown>} writes run in order, or a slow one could undo a sign-out */
  #lastWrite = Promise.resolve();

  /**
   * @param {any} storage
   * @param {string} key
   * @returns {AsyncItem | null} null for any other kind of storage
   */
  static open(storage, key) {
    try {
      const result = storage?.getItem(key);
      return result?.then ? new AsyncItem(storage, key, result) : null;
    } catch {
      return null;
    }
  }

  /**
   * @param {AsyncStorage} storage
   * @param {string} key
   * @param {ReturnType<AsyncStorage["getItem"]>} reading
   */
  constructor(storage, key, reading) {
    this.#storage = storage;
    this.#key = key;
    this.loaded = reading.then(
      (text) => {
        this.#text ??= text ?? "";
      },
      () => {
        this.#isUnreadable = true;
      },
    );
  }

  get() {
    return this.#text ?? "";
  }

  /** @param {string} text "" deletes the value */
  set(text) {
    this.#text = text;
    if (text && this.#isUnreadable) return; // the next launch may be able to read the old value
    const storage = this.#storage;
    const write = () => (text ? storage.setItem(this.#key, text) : storage.removeItem(this.#key));
    this.#lastWrite = this.#lastWrite.then(write).catch(() => {}); // as with a full storage
  }
}
