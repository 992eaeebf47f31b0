/**
 * Runs one load at a time for data that may change while it is loading.
 *
 * Requests made during a load trigger one more load afterwards, since the response in flight may be
 * stale. A load is retried until a node responds.
 */

import { QueryTimeout, rethrowUnexpected, Unreachable } from "./rest.js";

const RETRY_MS = 2000;
const SLOW_RETRY_MS = 20_000; // back off while the database is overloaded

export class CoalescedLoad {
  /** @type {Error | null} why the last load failed */
  error = null;
  #load;
  #onFailed;
  #isRunning = false;
  #isRequested = false;
  #isStopped = false;

  /**
   * @param {() => Promise<void>} load
   * @param {() => void} [onFailed] called after each failed attempt
   */
  constructor(load, onFailed) {
    this.#load = load;
    this.#onFailed = onFailed;
  }

  /**
   * Load now, or again after the current load.
   * @throws {import("./rest.js").Refused} if a node rejects the request; thrown only to the caller
   *   that started the load
   */
  async request() {
    this.#isRequested = true;
    if (this.#isRunning) return;
    this.#isRunning = true;
    try {
      while (this.#isRequested && !this.#isStopped) await this.#loadOnce();
    } finally {
      this.#isRunning = false;
    }
  }

  /**
   * @param {boolean} hasData
   * @returns {{state: "loading" | "loaded" | "failed", error: Error | null}}
   */
  getState(hasData) {
    if (hasData) return { state: "loaded", error: this.error };
    return { state: this.error ? "failed" : "loading", error: this.error };
  }

  /** Prevent further loads and retries. */
  stop() {
    this.#isStopped = true;
  }

  async #loadOnce() {
    this.#isRequested = false;
    try {
      await this.#load();
      this.error = null;
    } catch (error) {
      rethrowUnexpected(error);
      this.error = error;
      this.#onFailed?.();
      if (!(error instanceof Unreachable)) throw error;
      this.#isRequested = true;
      const delayMs = error instanceof QueryTimeout ? SLOW_RETRY_MS : RETRY_MS;
      await new Promise((resolve) => setTimeout(resolve, delayMs));
    }
  }
}
