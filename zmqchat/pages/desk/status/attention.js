/**
 * Reports to the node whether the agent is looking at this page, meaning that the page is visible
 * and has had recent input.
 */

import { KEY } from "../../client/protocol.js";
import { isPageVisible } from "../../ui/browser/visibility.js";

const IDLE_MS = 5 * 60_000;
const INPUT_EVENTS = Object.freeze(["keydown", "input", "pointerdown", "pointermove", "wheel"]);

export class AttentionReporter {
  #send;
  #isSupported = false; // whether this session may send the event
  #isIdle = false;
  #lastSent = false;
  #idleTimer = 0;

  /** @param {(event: object) => boolean} send */
  constructor(send) {
    this.#send = send;
    for (const type of [...INPUT_EVENTS, "visibilitychange"]) {
      document.addEventListener(type, () => this.#onActivity(), { passive: true, capture: true });
    }
    this.#onActivity();
  }

  /** @param {import("../../client/protocol.js").Welcome} welcome */
  connected({ acceptsLooking }) {
    this.#isSupported = acceptsLooking;
    this.#lastSent = false;
    this.#report();
  }

  #onActivity() {
    clearTimeout(this.#idleTimer);
    this.#idleTimer = setTimeout(() => {
      this.#isIdle = true;
      this.#report();
    }, IDLE_MS);
    this.#isIdle = false;
    this.#report();
  }

  #report() {
    const looking = isPageVisible() && !this.#isIdle;
    if (!this.#isSupported || looking === this.#lastSent) return;
    if (this.#send({ key: KEY.LOOKING, data: { looking } })) this.#lastSent = looking;
  }
}
