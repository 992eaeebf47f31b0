/**
 * Runs one load at a time for data that may change while it is loading.
 *
 * Requests made during a load trigger one more load afterwards, since the response in flight may be
 * stale. A load is retried until a node responds.
 */

import { QueryTimeout, Unreachable } from "./rest.js";

const RETRY_MS = 2000;
const SLOW_RETRY_MS = 20_000; // back off while the database is overloaded

export class CoalescedLoad {
  #load;
  #running = false;
  #requested = false;
  #stopped = false;

  /** @param {() => Promise<void>} load */
  constructor(load) {
    this.#load = load;
  }

  /**
   * Load now, or again after the current load.
   * @throws {import("./rest.js").Refused} if a node rejects the request; thrown only to the caller
   *   that started the load
   */
  async request() {
    this.#requested = true;
    if (this.#running) return;
    this.#running = true;
    try {
      while (this.#requested && !this.#stopped) await this.#loadOnce();
    } finally {
      this.#running = false;
    }
  }

  /** Prevent further loads and retries. */
  stop() {
    this.#stopped = true;
  }

  async #loadOnce() {
    this.#requested = false;
    try {
      await this.#load();
    } catch (error) {
      if (!(error instanceof Unreachable)) throw error;
      this.#requested = true;
      const pauseMs = error instanceof QueryTimeout ? SLOW_RETRY_MS : RETRY_MS;
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
    }
  }
}
