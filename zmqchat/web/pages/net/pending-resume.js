/**
 * Tracks a pending RESUME request and its timeout.
 *
 * The request ends with its connection. Each replayed message extends the timeout, because the
 * replay runs only as fast as the page can receive it.
 */

const ANSWER_DEADLINE_MS = 10_000;

export class Asking {
  #send;
  #onSilence;
  /** @type {number | undefined} */
  #timer;

  /**
   * @param {(event: object) => boolean} send false if there is no connection
   * @param {() => void} onSilence
   */
  constructor(send, onSilence) {
    this.#send = send;
    this.#onSilence = onSilence;
  }

  /** Whether a reply is outstanding. */
  get waits() {
    return this.#timer !== undefined;
  }

  /**
   * @param {object} event
   * @returns {boolean} false if there is no connection
   */
  ask(event) {
    this.stop();
    const sent = this.#send(event);
    if (sent) this.#wait();
    return sent;
  }

  /** Restart the timeout after receiving part of the reply. */
  heard() {
    if (this.waits) this.#wait();
  }

  /** Stop waiting for the reply. */
  stop() {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  #wait() {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      this.stop();
      this.#onSilence();
    }, ANSWER_DEADLINE_MS);
  }
}
