/**
 * Admin API for team accounts. Uses only the node that served the page, which receives the cookie.
 *
 * @typedef {import("./credentials.js").Credentials} Credentials
 * @typedef {import("./rest.js").RestRequest} RestRequest
 *
 * @typedef {object} Colleague A team member's account.
 * @property {string} user
 * @property {string} displayName
 * @property {"agent" | "admin" | "bot"} role
 * @property {string | null} [picture] URL
 * @property {string} email "" if there is none
 * @property {boolean} hasPassword
 * @property {boolean} disabled
 * @property {"here" | "away" | "gone"} presence
 *
 * @typedef {object} SignInLink
 * @property {string} user
 * @property {string} link single-use sign-in token
 * @property {number} expiresAt milliseconds since 1970
 */

import { sendRequest, NO_AUTH } from "./rest.js";

const ACCOUNTS = "/api/team/accounts";

export class Staff {
  #credentials;

  /** @param {Credentials} credentials */
  constructor(credentials) {
    this.#credentials = credentials;
  }

  /** @returns {Promise<Colleague[]>} sorted by display name */
  read() {
    return this.#request({ path: ACCOUNTS });
  }

  /**
   * @param {{user: string, displayName: string, email: string, role: string}} colleague
   * @returns {Promise<SignInLink>}
   */
  invite(colleague) {
    return this.#request({ path: ACCOUNTS, body: colleague });
  }

  /**
   * @param {string} user
   * @param {{displayName?: string, email?: string, role?: string, disabled?: boolean}} changes
   * @returns {Promise<Colleague>}
   */
  change(user, changes) {
    return this.#request({ path: pathOf(user), body: changes });
  }

  /**
   * @param {string} user the account, whose password is reset
   * @returns {Promise<SignInLink>}
   */
  newLink(user) {
    return this.#request({ path: `${pathOf(user)}/link`, body: {} });
  }

  /** @param {RestRequest} request */
  async #request(request) {
    const auth = this.#credentials.for(location.origin) ?? NO_AUTH;
    return (await sendRequest(location.origin, request, auth)).data;
  }
}

/** @param {string} user */
function pathOf(user) {
  return `${ACCOUNTS}/${encodeURIComponent(user)}`;
}
