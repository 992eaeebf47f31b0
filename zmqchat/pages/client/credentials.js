/**
 * Chooses the credentials for a request: a visitor's identity or an agent's sign-in. Open mode (no
 * authentication) needs neither.
 *
 * The cookie is valid only on the node that served the page. Other nodes get a bearer token, which
 * an agent's page receives in the WELCOME event (as the "renewal" token) and holds in memory only.
 *
 * @typedef {import("./rest.js").Auth} Auth
 */

import { NO_AUTH } from "./rest.js";

export class Credentials {
  #isRequired;
  #bearerToken = "";
  #xsrfToken = "";

  /** @param {boolean} isRequired false in open mode */
  constructor(isRequired) {
    this.#isRequired = isRequired;
  }

  /** @param {string} token an identity token or an agent's renewal token */
  setBearerToken(token) {
    this.#bearerToken = token;
  }

  /**
   * Use the sign-in cookie for requests to the node that served the page.
   * @param {string} xsrf the matching XSRF token
   */
  useCookie(xsrf) {
    this.#xsrfToken = xsrf;
  }

  /**
   * @param {string} origin the node's origin
   * @returns {Auth | null} null if there are no credentials for this node
   */
  authFor(origin) {
    if (!this.#isRequired) return NO_AUTH;
    if (this.#xsrfToken && origin === location.origin) {
      return { credentials: "same-origin", headers: { "X-XSRF-Token": this.#xsrfToken } };
    }
    if (!this.#bearerToken) return null;
    return { credentials: "omit", headers: { Authorization: `Bearer ${this.#bearerToken}` } };
  }

  /**
   * Drop a bearer token that a node rejected, if the cookie can be used instead.
   * @param {string} origin
   * @returns {boolean} whether to retry with the cookie, which may outlive the renewal token
   */
  fallBackToCookie(origin) {
    if (!this.#xsrfToken || origin === location.origin) return false;
    this.#bearerToken = "";
    return true;
  }
}
