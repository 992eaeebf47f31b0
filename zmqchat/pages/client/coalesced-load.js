/**
 * Runs one load at a time for data that may change while it is loading.
 *
 * Requests made during a load trigger one more load afterwards, since the response in flight may be
 * stale. A load is retried until a node responds.
 */

import { QueryTimeout, rethrowUnexpected, TimedOut, Unreachable } from "./rest.js";

const RETRY_MS = 2000;
const SLOW_RETRY_MS = 20_000; // back off while the database is overloaded
const MAX_TURN_MS = 15_000; // a load may itself wait for another one

let lastTurn = Promise.resolve();

/**
 * A page repeats one timed-out load at a time. A desk has over a dozen, and the repeats of many
 * desks would keep a node too busy to finish any.
 * @param {() => Promise<void>} load
 */
async function runInTurn(load) {
  const previous = lastTurn;
  let endTurn = () => {};
  lastTurn = new Promise((resolve) => {
    endTurn = resolve;
  });
  await previous;
  const timer = setTimeout(endTurn, MAX_TURN_MS);
  try {
    await load();
  } finally {
    clearTimeout(timer);
    endTurn();
  }
}

export class CoalescedLoad {
  /** @type {Error | null} why the last load failed */
  error = null;
  #load;
  #onFailed;
  #isUrgent;
  #isRunning = false;
  #isRequested = false;
  #isStopped = false;

  /**
   * @param {() => Promise<void>} load
   * @param {() => void} [onFailed] called after each failed attempt
   * @param {{isUrgent?: boolean}} [options] whether a chat waits for it, so it takes no turns
   */
  constructor(load, onFailed, { isUrgent = false } = {}) {
    this.#isUrgent = isUrgent;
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
    const load = () => {
      this.#isRequested = false;
      return this.#isStopped ? Promise.resolve() : this.#load();
    };
    const needsTurn = this.error instanceof TimedOut && !this.#isUrgent;
    try {
      await (needsTurn ? runInTurn(load) : load());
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
