/**
 * Decides how long a connection waits before each attempt of an outage.
 *
 * People at a desk or in an open chat come back first, and soon after the node does. The long
 * delays of the backoff are for crowds, and for a node that is overloaded.
 *
 * @typedef {"watched" | "unwatched" | "idle"} Urgency "idle" is a closed widget without a conversation
 */

import { retryDelayMs } from "./backoff.js";

const QUICK_PERIOD_MS = 60_000;
const QUICK_DELAY_MS = 2000;
const QUICK_FAILURES = 3; // from this count on, the backoff would exceed the quick delay
const IDLE_DELAY_MS = 2000; // up to twice this, and a connection, must fit into the grace period of presence

export class ReconnectDelays {
  /** Whether the last attempt met a timeout or a limit, so that hurrying would add to the load. */
  isBackingOff = false;
  #failureCount = 0;
  #startTime = 0;

  /** Call this when the next failure begins a new outage. */
  reset() {
    this.#failureCount = 0;
  }

  /**
   * @param {Urgency} urgency
   * @param {boolean} isOverloaded whether the attempt timed out, or was refused by a limit
   * @returns {number} the delay in milliseconds
   */
  next(urgency, isOverloaded) {
    const failures = this.#failureCount;
    if (failures === 0) this.#startTime = performance.now();
    this.isBackingOff = isOverloaded && failures > 0; // the first failure is the lost connection
    const isEarly = performance.now() - this.#startTime < QUICK_PERIOD_MS;
    if (urgency === "watched" && isEarly && !isOverloaded && failures >= QUICK_FAILURES) {
      return QUICK_DELAY_MS * (0.9 + Math.random() / 10);
    }
    this.#failureCount += 1;
    return urgency === "idle" && failures === 0
      ? IDLE_DELAY_MS * (1 + Math.random())
      : retryDelayMs(failures);
  }
}
