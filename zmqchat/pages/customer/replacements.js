/**
 * Decides whether a refused identity is replaced. If nodes refuse the replacement too, a further one
 * would not help at once, and the page would create visitors in a loop. So a tab pauses between two
 * replacements, and a page never replaces an identity that it has created and that has not connected.
 */

const REPLACED_KEY = "zmqchat-replaced"; // the time of a replacement, until the tab's next connection
export const PAUSE_MS = 60_000;

export class Replacements {
  #storage;
  #isNew;

  /**
   * @param {Pick<import("../client/safe-storage.js").SafeStorage, "get" | "set">} storage of the tab
   * @param {boolean} isNew whether this page has created the identity; storage may be denied
   */
  constructor(storage, isNew) {
    this.#storage = storage;
    this.#isNew = isNew;
  }

  connected() {
    this.#isNew = false;
    this.#storage.set(REPLACED_KEY, "");
  }

  /**
   * Return whether to replace the identity, and remember that.
   * @param {string} cause why the connection has ended
   */
  claim(cause) {
    // The device's clock may have been set back.
    const isPaused = Math.abs(Date.now() - Number(this.#storage.get(REPLACED_KEY))) < PAUSE_MS;
    if ((this.#isNew || isPaused) && cause !== "erased") return false;
    this.#storage.set(REPLACED_KEY, String(Date.now()));
    return true;
  }
}
