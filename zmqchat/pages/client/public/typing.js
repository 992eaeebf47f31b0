/** The typing indicators of a customer's chat, in both directions. */

import { KEY, TYPING_EXPIRY_MS, TYPING_REPEAT_MS } from "../protocol.js";

export class Typing {
  isDeskTyping = false;
  #send;
  #onChanged;
  #reportedAt = -Infinity;
  /** @type {number | undefined} */
  #expiryTimer;

  /**
   * @param {(event: object) => boolean} send
   * @param {() => void} onChanged
   */
  constructor(send, onChanged) {
    this.#send = send;
    this.#onChanged = onChanged;
  }

  report() {
    const now = performance.now();
    if (now - this.#reportedAt < TYPING_REPEAT_MS) return;
    if (this.#send({ key: KEY.TYPING, data: { typing: true } })) this.#reportedAt = now;
  }

  /** A message ends the indicator at the desk, so the next keystroke must be reported at once. */
  onMessageWritten() {
    this.#reportedAt = -Infinity;
  }

  /** @param {boolean} isTyping */
  setDeskTyping(isTyping) {
    clearTimeout(this.#expiryTimer);
    if (isTyping) this.#expiryTimer = setTimeout(() => this.setDeskTyping(false), TYPING_EXPIRY_MS);
    this.isDeskTyping = isTyping;
    this.#onChanged();
  }
}
