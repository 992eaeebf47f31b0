/** One request at a time over the WebSocket, for which the caller has another way if it fails. */

export const RESPONSE_TIMEOUT_MS = 20_000;

/** @template Response */
export class SocketRequest {
  #key;
  #send;
  #isUsable = false;
  /** @type {(response: Response | null) => void} */
  #resolve = () => {};

  /**
   * @param {number} key
   * @param {(event: object) => boolean} send returns false if disconnected
   */
  constructor(key, send) {
    this.#key = key;
    this.#send = send;
  }

  /** The page has connected. */
  open() {
    this.#isUsable = true;
  }

  /** Fail the pending request, and all others until `open`. */
  close() {
    this.#isUsable = false;
    this.#resolve(null);
  }

  /**
   * @param {object} data
   * @returns {Promise<Response | null>} null if there is no response
   */
  async ask(data) {
    if (!this.#isUsable || !this.#send({ key: this.#key, data })) return null;
    // A late response must not be taken for that of the next request.
    const timer = setTimeout(() => this.close(), RESPONSE_TIMEOUT_MS);
    const response = await new Promise((resolve) => {
      this.#resolve = resolve;
    });
    clearTimeout(timer);
    return response;
  }

  /** @param {Response | null} response */
  onResponse(response) {
    this.#resolve(response);
  }
}
