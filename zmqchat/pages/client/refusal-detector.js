/**
 * Decides when a proxy has refused an upload or a message for good.
 *
 * A browser reports a refusal as a network failure if it comes from another origin, or cuts off
 * the request. So an item also counts as refused if it keeps failing while its node responds.
 *
 * @typedef {import("./rest.js").Auth} Auth
 */

import { isAccepting, PROXY_REFUSED, ProxyRefused, Refused, Unreachable } from "./rest.js";

const MIN_FAILURES = 4;
const MIN_DURATION_MS = 20_000;
const MAX_STREAKS = 500; // a cancelled item never ends its streak

/** Consecutive failures of one request while its node responds to others. */
export class FailureStreak {
  #count = 0;
  #since = 0;

  /**
   * Count a failure. A few prove nothing, since an outage may end between a request and its check.
   * @param {number} now
   * @returns {Refused | null} the refusal, once the streak is long enough
   */
  add(now) {
    if (this.#count === 0) this.#since = now;
    this.#count += 1;
    if (this.#count < MIN_FAILURES || now - this.#since < MIN_DURATION_MS) return null;
    return new Refused(
      "this request keeps failing while others work; check the proxy",
      PROXY_REFUSED,
    );
  }
}

export class RefusalDetector {
  #api;
  /** @type {Map<string, FailureStreak>} by item */
  #streaks = new Map();

  /** @param {Pick<import("./chat-api.js").ChatApi, "withCredentials">} api */
  constructor(api) {
    this.#api = api;
  }

  /**
   * Like `withCredentials`, but a proxy's lasting refusal throws `Refused`.
   * @template T
   * @param {string} item the same for each repeat
   * @param {(node: string, auth: Auth) => Promise<T>} attempt
   * @param {AbortSignal} [signal]
   */
  async send(item, attempt, signal) {
    const streak = this.#streaks.get(item) ?? new FailureStreak();
    this.#streaks.delete(item);
    /** @type {Set<string>} */
    const suspectNodes = new Set();
    /** @type {typeof attempt} */
    const watchedAttempt = (node, auth) =>
      attempt(node, auth).catch((error) => {
        if (error instanceof Unreachable && error.isAmbiguous) suspectNodes.add(node);
        throw error;
      });
    try {
      return await this.#api.withCredentials(watchedAttempt, signal);
    } catch (error) {
      if (!(error instanceof Unreachable) || signal?.aborted) throw error;
      if (error instanceof ProxyRefused) throw error.toRefusal();
      const responses = await Promise.all([...suspectNodes].map((node) => isAccepting(node)));
      if (!responses.includes(true)) throw error;
      const refusal = streak.add(Date.now());
      if (refusal) throw refusal;
      this.#streaks.set(item, streak);
      const [oldest] = this.#streaks.keys();
      if (this.#streaks.size > MAX_STREAKS) this.#streaks.delete(oldest);
      throw error;
    }
  }
}
