/**
 * The desk's searches. Their names and rows go to the desk's caches, and their matches to the caller.
 *
 * @typedef {import("./matches.js").MatchPage} MatchPage
 *
 * @typedef {object} SearchArguments
 * @property {string} q
 * @property {string[]} [filters]
 * @property {number} [since]
 * @property {number} [until]
 * @property {string} [before]
 * @property {number} [limit]
 * @property {number} [rows]
 * @property {string} [conversation] lists all matches within this one
 */

import { serverNow } from "../../client/clock.js";
import { nullIfNotFound } from "../../client/rest.js";

const PATH = "/api/conversation-search";

export class SearchRequests {
  #api;
  #roster;
  #names;
  /** @type {Set<Set<string>>} for each running request, the conversations removed since it began */
  #running = new Set();

  /**
   * @param {import("../../net/api.js").Api} api
   * @param {import("./roster.js").Roster} roster
   * @param {import("../../chat/display-names.js").DisplayNames} names
   */
  constructor(api, roster, names) {
    this.#api = api;
    this.#roster = roster;
    this.#names = names;
  }

  /** @param {string} conversation one whose row a late response must not bring back */
  forget(conversation) {
    for (const removed of this.#running) removed.add(conversation);
  }

  /**
   * @param {SearchArguments} search
   * @returns {Promise<MatchPage>}
   */
  async findConversations(search) {
    const removed = new Set();
    this.#running.add(removed);
    const { rows, ...page } = await this.#send(search).finally(() => this.#running.delete(removed));
    for (const row of rows) if (!removed.has(row.conversation)) this.#roster.merge(row);
    return page;
  }

  /**
   * Find the list's first rows, for the palette. They stay out of the roster, which would drop
   * them again, since no list shows them.
   * @param {string} q
   * @param {number} limit
   * @returns {Promise<MatchPage>}
   */
  async preview(q, limit) {
    const { rows, ...page } = await this.#send({ q, limit, rows: limit });
    const byName = new Map(rows.map((row) => [row.conversation, row]));
    const matches = page.matches.map((one) => ({
      ...one,
      subject: byName.get(one.conversation)?.subject,
      ...(byName.get(one.conversation)?.case?.blocked && { isBlocked: true }),
    }));
    return { ...page, matches };
  }

  /**
   * @param {SearchArguments} search
   * @returns {Promise<MatchPage & {rows: Parameters<import("./roster.js").Roster["merge"]>[0][]}>}
   */
  async #send(search) {
    const response = await nullIfNotFound(this.#api.search(PATH, search));
    if (response === null) {
      // The node runs without search.
      return {
        matches: [],
        rows: [],
        next: null,
        complete: true,
        words: search.q,
        time: serverNow(),
      };
    }
    const { displayNames, ...page } = response.data;
    this.#names.update(displayNames);
    return page;
  }
}
