/**
 * Decides whether a socket is alive. A machine that loses power closes no socket, so only a ping
 * finds out.
 *
 *   state          event                   next state
 *   off            WELCOME                 alive
 *   alive          a pause, or a wake-up   pinged
 *   pinged         the pong is late        doubted, and `onDoubt`; the socket stays
 *   these two      any frame               alive
 *   these two      the timeout             `onTimeout`
 *   any            the socket is dropped   off
 */

import { isTabVisible } from "./wake.js";

const ACTIVE_MS = 60_000; // a chat is active for this long after a message
// A balancer needs up to 6 s to notice a frozen node, and would send an earlier reconnect there.
const ACTIVE_TIMEOUT_MS = 6000;
const LATE_MS = 1000; // or two round trips
const HEALTHY_PONGS = 2; // prompt ones in a row

export class Liveness {
  #options;
  /** @type {"off" | "alive" | "pinged"} */
  #state = "off";
  #since = 0; // when the state began
  /** @type {number | undefined} */
  #timer;
  /** @type {number | undefined} */
  #lateTimer;
  /** @type {AbortController | undefined} set while "pinged" is doubted */
  #doubt;
  #roundTripMs = 0; // a recent peak, so that a node that is often slow is seldom doubted
  #promptCount = 0; // pongs in a row
  #pingIntervalMs = 0;
  #timeoutMs = 0;
  #messageTime = -Infinity;

  /**
   * @param {object} options
   * @param {() => boolean} options.isWanted whether a person may be following the chat
   * @param {() => void} options.ping
   * @param {(lateMs: number, signal: AbortSignal) => void} options.onDoubt the signal ends it
   * @param {() => void} options.onTimeout
   * @param {() => void} options.onHealthy the last pongs were prompt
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
    this.#roundTripMs = 0;
    this.#promptCount = 0;
    this.#enter("alive");
  }

  stop() {
    this.#enter("off");
  }

  checkNow() {
    if (this.#state === "alive") this.#enter("pinged");
  }

  onFrame() {
    if (this.#state !== "pinged") return;
    const waitMs = performance.now() - this.#since;
    this.#roundTripMs = Math.max(waitMs, this.#roundTripMs / 2);
    this.#promptCount = waitMs < LATE_MS ? this.#promptCount + 1 : 0;
    if (this.#promptCount >= HEALTHY_PONGS) this.#options.onHealthy();
    this.#enter("alive");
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
    clearTimeout(this.#lateTimer);
    this.#doubt?.abort();
    this.#doubt = undefined;
    this.#state = state;
    this.#since = performance.now();
    if (state === "alive") this.#schedulePing();
    if (state === "pinged") this.#ping();
  }

  #schedulePing() {
    const usualRate = isTabVisible() ? 2 : 1;
    const pauseMs = this.#pingIntervalMs / (this.#isActive ? 10 : usualRate);
    const delayMs = Math.max(0, this.#since + pauseMs - performance.now());
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#enter("pinged"), delayMs);
  }

  #ping() {
    const timeoutMs = Math.max(this.#timeoutMs, this.#isActive ? ACTIVE_TIMEOUT_MS : 0);
    this.#timer = setTimeout(this.#options.onTimeout, timeoutMs);
    const lateMs = Math.max(LATE_MS, 2 * this.#roundTripMs);
    this.#lateTimer = setTimeout(() => this.#onLate(lateMs), lateMs);
    this.#options.ping();
  }

  /** @param {number} lateMs */
  #onLate(lateMs) {
    if (!this.#options.isWanted()) return;
    this.#doubt = new AbortController();
    this.#options.onDoubt(lateMs, this.#doubt.signal);
  }
}
