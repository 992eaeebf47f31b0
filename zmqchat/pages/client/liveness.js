/**
 * Decides whether a socket is alive. A machine that loses power closes no socket, so only a ping
 * finds out.
 *
 *   state    event                 next state
 *   off      WELCOME               alive
 *   alive    a pause, a wake-up    pinged
 *   pinged   any frame             alive
 *   pinged   the timeout           off, and `onTimeout`
 */

import { isTabVisible } from "./wake.js";

const ACTIVE_MS = 60_000; // a chat is active for this long after a message
// A balancer needs up to 6 s to notice a frozen node, and would send an earlier reconnect there.
const ACTIVE_TIMEOUT_MS = 6000;

export class Liveness {
  #options;
  /** @type {"off" | "alive" | "pinged"} */
  #state = "off";
  #since = 0; // when the state began
  /** @type {number | undefined} */
  #timer;
  #pingIntervalMs = 0;
  #timeoutMs = 0;
  #messageTime = -Infinity;

  /**
   * @param {object} options
   * @param {() => boolean} options.isWanted whether a person may be following the chat
   * @param {() => void} options.ping
   * @param {() => void} options.onTimeout
   */
  constructor(options) {
    this.#options = options;
  }

  /**
   * @param {number} pingIntervalMs
   * @param {number} timeoutMs
   */
  start(pingIntervalMs, timeoutMs) {
    this.#pingIntervalMs = pingIntervalMs;
    this.#timeoutMs = timeoutMs;
    this.#enter("alive");
  }

  stop() {
    this.#enter("off");
  }

  checkNow() {
    if (this.#state === "alive") this.#enter("pinged");
  }

  onFrame() {
    if (this.#state === "pinged") this.#enter("alive");
  }

  /** Call when a chat message was sent or received. */
  onMessage() {
    this.#messageTime = performance.now();
    if (this.#state === "alive") this.#schedulePing();
  }

  get #isActive() {
    const isRecent = performance.now() - this.#messageTime < ACTIVE_MS;
    return isRecent && isTabVisible() && this.#options.isWanted();
  }

  /** @param {"off" | "alive" | "pinged"} state */
  #enter(state) {
    clearTimeout(this.#timer);
    this.#state = state;
    this.#since = performance.now();
    if (state === "alive") this.#schedulePing();
    if (state === "pinged") this.#ping();
  }

  #schedulePing() {
    const usualRate = isTabVisible() ? 2 : 1;
    const pauseMs = this.#pingIntervalMs / (this.#isActive ? 5 : usualRate);
    const delayMs = Math.max(0, this.#since + pauseMs - performance.now());
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#enter("pinged"), delayMs);
  }

  #ping() {
    const timeoutMs = Math.max(this.#timeoutMs, this.#isActive ? ACTIVE_TIMEOUT_MS : 0);
    this.#timer = setTimeout(this.#options.onTimeout, timeoutMs);
    this.#options.ping();
  }
}
