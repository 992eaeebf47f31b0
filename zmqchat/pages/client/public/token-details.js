/** Sends the e-mail address and fields in a site's token. Signing in uses only its id and name. */

import { retryDelayMs } from "../backoff.js";
import { ChatApi } from "../chat-api.js";
import { Credentials } from "../credentials.js";
import { RateLimited, Refused, rethrowUnexpected } from "../rest.js";

const BASE64_URL = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

export class TokenDetails {
  #nodes;
  #attempt = 0;
  /** @type {number | undefined} */
  #retryTimer;
  /** @type {import("./storage.js").Identity | null} that of an erased user who has not written yet */
  #deferred = null;

  /** @param {import("../nodes.js").NodeList} nodes */
  constructor(nodes) {
    this.#nodes = nodes;
  }

  /**
   * Retry until a node responds. The chat works without the details, so problems are only logged.
   * @param {import("./storage.js").Identity} identity
   */
  async send(identity, failures = 0) {
    this.cancel();
    // A token without details would delete those that the site's back end has stored.
    if (!identity.siteToken || !hasDetails(identity.siteToken)) return;
    const attempt = this.#attempt;
    // Not the chat's API: it renews a rejected identity, and each renewal would send again.
    const api = new ChatApi(this.#nodes, new Credentials(true));
    api.credentials.setBearerToken(identity.token);
    const path = `/api/customers/${encodeURIComponent(identity.user)}`;
    try {
      const { data } = await api.requestAnyNode({ path, body: { token: identity.siteToken } });
      if (data.deferred && attempt === this.#attempt) this.#deferred = identity;
      if (data.ignored) warn(data.ignored.join("; "));
    } catch (error) {
      rethrowUnexpected(error);
      if (attempt !== this.#attempt) return;
      if (error instanceof Refused) {
        // After "unauthenticated", the chat renews the identity, which sends the details.
        if (error.code !== "unauthenticated") warn(error.message);
        return;
      }
      const minDelayMs = error instanceof RateLimited ? error.retryAfterS * 1000 : 0;
      const retry = () => this.send(identity, failures + 1);
      this.#retryTimer = setTimeout(retry, minDelayMs + retryDelayMs(failures + 1));
    }
  }

  /** Call this once the conversation has a message. */
  sendDeferred() {
    if (this.#deferred) this.send(this.#deferred);
  }

  cancel() {
    this.#deferred = null;
    this.#attempt += 1;
    clearTimeout(this.#retryTimer);
  }
}

/** @param {string} token a JWT */
function hasDetails(token) {
  try {
    const { email = null, fields = null } = JSON.parse(decodeBase64Url(token.split(".")[1]));
    return email !== null || fields !== null;
  } catch {
    return false;
  }
}

/**
 * Return one character per byte, like `atob`, which the client does not require of a runtime.
 * @param {string} text
 */
function decodeBase64Url(text) {
  const digits = [...text.replace(/=/g, "").replace(/\+/g, "-").replace(/\//g, "_")];
  const bits = digits.map((digit) => BASE64_URL.indexOf(digit).toString(2).padStart(6, "0"));
  const bytes = bits.join("").match(/.{8}/g) ?? [];
  return bytes.map((byte) => String.fromCharCode(Number.parseInt(byte, 2))).join("");
}

/** @param {string} reason */
function warn(reason) {
  console.warn(`zmqchat: customer details were not stored: ${reason}`);
}
