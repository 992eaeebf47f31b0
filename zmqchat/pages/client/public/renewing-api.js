/** The requests of one customer. If a node rejects the token, it is renewed and the request repeated. */

import { ChatApi } from "../chat-api.js";
import { Credentials } from "../credentials.js";
import { Refused } from "../rest.js";

export class RenewingApi extends ChatApi {
  #token;
  #renew;
  #rejectedToken = "";
  /** @type {Promise<string> | null} shared by all requests that wait for it */
  #renewal = null;

  /**
   * @param {import("../nodes.js").NodeList} nodes
   * @param {string} token
   * @param {(rejectedToken: string) => Promise<string>} renew returns a token of the same user
   */
  constructor(nodes, token, renew) {
    super(nodes, new Credentials(true));
    this.#token = token;
    this.#renew = renew;
    this.credentials.setBearerToken(token);
  }

  /** Renew the token before the next request. */
  markRejected(token = this.#token) {
    if (token === this.#token) this.#rejectedToken = token;
  }

  /** @type {ChatApi["withCredentials"]} */
  async withCredentials(attempt, signal) {
    await this.#renewIfRejected();
    const token = this.#token;
    try {
      return await super.withCredentials(attempt, signal);
    } catch (error) {
      if (!isUnauthenticated(error)) throw error;
      this.markRejected(token);
      await this.#renewIfRejected();
      return super.withCredentials(attempt, signal);
    }
  }

  async #renewIfRejected() {
    if (!this.#rejectedToken) return;
    this.#renewal ??= this.#renew(this.#rejectedToken).finally(() => {
      this.#renewal = null;
    });
    this.#token = await this.#renewal;
    this.#rejectedToken = "";
    this.credentials.setBearerToken(this.#token);
  }
}

/**
 * @param {unknown} error
 * @returns {error is Refused}
 */
export function isUnauthenticated(error) {
  return error instanceof Refused && error.code === "unauthenticated";
}
