/**
 * Tracks a pending RESUME request and its timeout. RESUME asks a node to replay missed messages.
 *
 * A disconnect cancels the request. Each replayed message extends the timeout, because the
 * replay runs only as fast as the page can receive it.
 */

const RESPONSE_TIMEOUT_MS = 10_000;

export class PendingResume {
  #send;
  #onTimeout;
  /** @type {number | undefined} */
  #timer;

  /**
   * @param {(event: object) => boolean} send returns false if disconnected
   * @param {() => void} onTimeout
   */
  constructor(send, onTimeout) {
    this.#send = send;
    this.#onTimeout = onTimeout;
  }

  /** Whether a reply is outstanding. */
  get isPending() {
    return this.#timer !== undefined;
  }

  /**
   * @param {object} event
   * @returns {boolean} false if there is no connection
   */
  send(event) {
    this.stop();
    const isSent = this.#send(event);
    if (isSent) this.#startTimer();
    return isSent;
  }

  /** Restart the timeout after receiving part of the reply. */
  extendTimeout() {
    if (this.isPending) this.#startTimer();
  }

  /** Stop waiting for the reply. */
  stop() {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  #startTimer() {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      this.stop();
      this.#onTimeout();
    }, RESPONSE_TIMEOUT_MS);
  }
}
