/**
 * Decides when a blocked page asks whether its block has ended.
 *
 * An agent undoes a mistake within seconds, while most blocks last for ever. So the pause grows
 * with the age of the block, but stays short while the customer can see the chat. It has jitter,
 * since hundreds of pages can be blocked at once.
 */

import { RateLimited, rethrowUnexpected } from "../client/rest.js";

const MIN_PAUSE_MS = 4000;
const MAX_PAUSE_MS = 300_000;
const MAX_VISIBLE_PAUSE_MS = 20_000; // 30 s with the most jitter
const AGE_DIVISOR = 3; // the pause is this fraction of the block's age
const RELAPSE_MS = 10_000; // a block that returns this soon had not really ended

export class BlockChecks {
  #check;
  #isVisible;
  #isActive = false;
  #isAsking = false;
  #startedAt = 0;
  #stoppedAt = -Infinity;
  #notBefore = 0;
  /** @type {number | undefined} */
  #timer;

  /**
   * @param {() => Promise<unknown>} check is repeated until `stop`, also if its request fails
   * @param {() => boolean} isVisible whether the chat is on the screen
   */
  constructor(check, isVisible) {
    this.#check = check;
    this.#isVisible = isVisible;
  }

  get isActive() {
    return this.#isActive;
  }

  start() {
    if (this.#isActive) return;
    this.#isActive = true;
    if (Date.now() - this.#stoppedAt >= RELAPSE_MS) this.#startedAt = Date.now();
    this.#schedule(0);
  }

  stop() {
    if (this.#isActive) this.#stoppedAt = Date.now();
    this.#isActive = false;
    clearTimeout(this.#timer);
  }

  /** Check as soon as allowed. Call when the customer returns to the page or touches it. */
  checkNow() {
    if (this.#isActive && !this.#isAsking) this.#askIn(this.#notBefore - Date.now());
  }

  async #ask() {
    this.#isAsking = true;
    let retryAfterMs = 0;
    try {
      await this.#check();
    } catch (error) {
      rethrowUnexpected(error);
      if (error instanceof RateLimited) retryAfterMs = error.retryAfterS * 1000;
    } finally {
      this.#isAsking = false;
    }
    if (this.#isActive) this.#schedule(retryAfterMs);
  }

  /** @param {number} retryAfterMs */
  #schedule(retryAfterMs) {
    const ageMs = Date.now() - this.#startedAt;
    const maxPauseMs = this.#isVisible() ? MAX_VISIBLE_PAUSE_MS : MAX_PAUSE_MS;
    const pauseMs = Math.min(maxPauseMs, Math.max(MIN_PAUSE_MS, ageMs / AGE_DIVISOR));
    this.#notBefore = Date.now() + retryAfterMs + MIN_PAUSE_MS / 2;
    this.#askIn(retryAfterMs + pauseMs * (0.5 + Math.random()));
  }

  /** @param {number} delayMs */
  #askIn(delayMs) {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#ask(), Math.max(0, delayMs));
  }
}
