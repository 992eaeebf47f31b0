/**
 * API for staff accounts, teams and the read log, which records access to customer data. Uses only
 * the node that served the page, because no other node receives the cookie.
 *
 * @typedef {import("../client/credentials.js").Credentials} Credentials
 * @typedef {import("../client/rest.js").RestRequest} RestRequest
 *
 * @typedef {object} Colleague A team member's account.
 * @property {string} user
 * @property {string} displayName
 * @property {"agent" | "admin" | "bot"} role
 * @property {string | null} [picture] URL
 * @property {string} email "" if there is none
 * @property {boolean} emailConfirmed
 * @property {boolean} hasPassword
 * @property {boolean} [sso] whether the account is linked to the identity provider
 * @property {boolean} hasSecondFactor
 * @property {boolean} disabled
 * @property {boolean} auditor
 * @property {boolean} [imported] created by an import, and not yet invited
 * @property {"here" | "away" | "gone"} presence available, away or offline, respectively
 *
 * @typedef {object} SignInLink
 * @property {string} user
 * @property {string} link single-use sign-in token
 * @property {number} expiresAt milliseconds since 1970
 * @property {string} [emailedTo] the address to which the link is being sent
 * @property {string} [emailProblem] why the first attempt to e-mail it failed
 *
 * @typedef {object} TeamList
 * @property {{id: string, name: string, members: {user: string, lead: boolean}[]}[]} teams
 * @property {boolean} restricted whether agents see only their own teams' conversations
 *
 * @typedef {{user: string, member: boolean, lead?: boolean}} MembershipChange
 * @typedef {{displayName: string, email: string, role: string, auditor: boolean}} AccountDetails
 *
 * @typedef {object} ReadLogEntry
 * @property {number} id
 * @property {string} at ISO 8601
 * @property {string} agent
 * @property {string} displayName
 * @property {"opened" | "searched" | "exported"} kind
 * @property {string | null} conversation
 * @property {string | null} detail the search text or file name
 * @property {string | null} [token] the name of the token that was used
 */

import { showPendingChanges } from "./load-state.js";
import { ownNodeWith, sendFormRequest } from "./own-node.js";

const ACCOUNTS_PATH = "/api/team/accounts";
const LOG_PAGE_SIZE = 30;

export class StaffApi {
  #api;

  /** @param {Credentials} credentials */
  constructor(credentials) {
    this.#api = ownNodeWith(credentials);
    showPendingChanges(this.#api.changes);
  }

  /** @returns {Promise<Colleague[]>} sorted by display name */
  list() {
    return this.#request({ path: ACCOUNTS_PATH });
  }

  /**
   * @param {AccountDetails & {user: string}} colleague
   * @param {string} language of the invitation e-mail
   * @returns {Promise<SignInLink>}
   */
  invite(colleague, language) {
    const body = { ...colleague, sendEmail: true, language };
    return this.#request({ path: ACCOUNTS_PATH, body });
  }

  /**
   * @param {string} user
   * @param {Partial<AccountDetails> & {disabled?: boolean}} changes
   * @returns {Promise<Colleague>}
   */
  update(user, changes) {
    return this.#request({ path: accountPath(user), body: changes });
  }

  /**
   * @param {string} user the account whose password is reset
   * @param {string} [mailLanguage] if given, a colleague who cannot sign in yet is also e-mailed
   * @returns {Promise<SignInLink>}
   */
  createLink(user, mailLanguage) {
    const body = mailLanguage ? { sendEmail: true, language: mailLanguage } : {};
    return this.#request({ path: `${accountPath(user)}/link`, body });
  }

  /** @param {string} user */
  resetFactors(user) {
    return this.#request({ path: `${accountPath(user)}/reset-factors`, body: {} });
  }

  /** @returns {Promise<TeamList>} */
  teams() {
    return this.#request({ path: "/api/teams" });
  }

  /**
   * @param {string} team
   * @param {MembershipChange} change
   * @returns {Promise<TeamList>}
   */
  setMember(team, change) {
    return this.#request({ path: `/api/teams/${team}/members`, body: change });
  }

  /**
   * @param {string} agent "" for all agents
   * @param {number} [before] an entry ID
   * @returns {Promise<{data: ReadLogEntry[], displayNames: Record<string, string>,
   *   hasMore: boolean, enabled: boolean, days: number}>}
   */
  readLog(agent, before) {
    return this.#send({ path: "/api/read-log", query: { agent, before, limit: LOG_PAGE_SIZE } });
  }

  /** @param {RestRequest} request */
  async #request(request) {
    return (await this.#send(request)).data;
  }

  /** @param {RestRequest} request */
  #send(request) {
    return sendFormRequest(this.#api, request);
  }
}

/** @param {string} user */
function accountPath(user) {
  return `${ACCOUNTS_PATH}/${encodeURIComponent(user)}`;
}
