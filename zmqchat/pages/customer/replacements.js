/**
 * Decides whether a refused identity is replaced. If nodes refuse the replacement too, a further one
 * would not help, and the page would create visitors in a loop.
 */

const REPLACED_KEY = "zmqchat-replaced"; // set from a replacement until the tab's next connection

export class Replacements {
  #storage;
  #isAllowed;

  /**
   * @param {Pick<import("../client/safe-storage.js").SafeStorage, "get" | "set">} storage of the tab
   * @param {boolean} isNew whether this page has created the identity; storage may be denied
   */
  constructor(storage, isNew) {
    this.#storage = storage;
    this.#isAllowed = !isNew && !storage.get(REPLACED_KEY);
  }

  connected() {
    this.#isAllowed = true;
    this.#storage.set(REPLACED_KEY, "");
  }

  /**
   * Return whether to replace the identity, and remember that.
   * @param {string} cause why the connection has ended
   */
  claim(cause) {
    if (!this.#isAllowed && cause !== "erased") return false;
    this.#storage.set(REPLACED_KEY, "yes");
    return true;
  }
}
