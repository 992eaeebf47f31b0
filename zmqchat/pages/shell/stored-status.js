/**
 * Follows the status that the agent's account stores. A page writes it only when the agent acts, and
 * never because it has reconnected.
 *
 * A team event is only a hint. It also lacks an agent whose status its node has yet to read, and
 * it may predate a change. So while the last event contradicts the page, the page asks.
 */

import { retryDelayMs } from "../client/backoff.js";
import { rethrowUnexpected } from "../client/rest.js";

// A new connection's first event often lacks the agent, and hundreds of desks may reconnect at once.
export const SETTLE_MS = 3000;
const MIN_RETRY_MS = 1000;

export class StoredStatus {
  isAway = false;
  #read;
  #onAdopted;
  /** @type {boolean | null} whether the last team event of this connection had her as available */
  #isListed = null;
  #runningChanges = 0;
  #version = 0; // a response from before it rose is outdated
  #timer = 0;

  /**
   * @param {() => Promise<boolean | null>} read whether she is away; null if the node cannot say yet
   * @param {() => void} onAdopted called when `isAway` has changed without this page
   */
  constructor(read, onAdopted) {
    this.#read = read;
    this.#onAdopted = onAdopted;
  }

  disconnected() {
    this.#isListed = null;
    this.#askAfter(0);
  }

  /** @param {boolean} isListed */
  onTeamEvent(isListed) {
    if (isListed === this.#isListed) return;
    const delayMs = this.#isListed === null && !isListed ? SETTLE_MS : 0;
    this.#isListed = isListed;
    this.#askAfter(delayMs);
  }

  /**
   * Show a status at once, and adopt nothing until its request has ended.
   * @param {boolean} isAway
   * @param {() => Promise<unknown>} write repeats itself for a minute
   * @returns {Promise<boolean>} whether a node has confirmed it
   */
  async change(isAway, write) {
    this.isAway = isAway;
    this.#runningChanges += 1;
    this.#askAfter(0);
    let isConfirmed = false;
    try {
      await write();
      isConfirmed = true;
    } catch (error) {
      rethrowUnexpected(error);
    } finally {
      this.#runningChanges -= 1;
      this.#askAfter(isConfirmed ? SETTLE_MS * 2 : 0); // other nodes poll for the change
    }
    return isConfirmed;
  }

  /**
   * @param {number} delayMs
   * @param {number} [attempts]
   */
  #askAfter(delayMs, attempts = 0) {
    this.#version += 1;
    clearTimeout(this.#timer);
    if (this.#isInDoubt) this.#timer = setTimeout(() => this.#ask(attempts), delayMs);
  }

  get #isInDoubt() {
    return this.#runningChanges === 0 && this.#isListed === this.isAway;
  }

  /** @param {number} attempts */
  async #ask(attempts) {
    if (!this.#isInDoubt) return;
    const version = this.#version;
    const isAway = await this.#read().catch(rethrowUnexpected);
    if (version !== this.#version) return;
    if (typeof isAway === "boolean" && isAway !== this.isAway) {
      this.isAway = isAway;
      this.#onAdopted();
    }
    this.#askAfter(MIN_RETRY_MS + retryDelayMs(attempts), attempts + 1);
  }
}
