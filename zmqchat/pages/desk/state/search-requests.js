/**
 * The desk's searches. Their names and rows go to the desk's caches, and their matches to the caller.
 *
 * @typedef {import("./matches.js").Match} Match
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

import { plainText } from "../../chat/formatting/parse.js";
import { serverNow } from "../../client/clock.js";
import { nullIfNotFound } from "../../client/rest.js";

const TEXT_PAGE_SIZE = 30;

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
    const request = nullIfNotFound(this.#api.search("/api/conversation-search", search));
    const response = await request.finally(() => this.#running.delete(removed));
    if (response === null) return makeEmptyPage(search.q); // the node runs without search
    const { rows, displayNames, ...page } = response.data;
    this.#names.update(displayNames);
    for (const row of rows) if (!removed.has(row.conversation)) this.#roster.merge(row);
    return page;
  }

  /**
   * Find texts for the palette. If they are too few to lead to the list, add the list's matches,
   * since only its search reads "acme refund" as part of an address and a text.
   * @param {string} q
   * @param {number} limit
   */
  async suggest(q, limit) {
    const page = await this.#findTexts(q);
    if (page.matches.length > 1 || !/\s/.test(q)) return page;
    const { matches, next } = await this.findConversations({ q, limit });
    const others = matches.filter((one) => one.conversation !== page.matches[0]?.conversation);
    return { ...page, matches: [...page.matches, ...others], next: page.next ?? next };
  }

  /**
   * Find customers, however long ago they wrote, and the newest messages and notes.
   * @param {string} q
   * @returns {Promise<MatchPage>}
   */
  async #findTexts(q) {
    const search = { q, limit: TEXT_PAGE_SIZE, named: TEXT_PAGE_SIZE };
    const response = await nullIfNotFound(this.#api.search("/api/search", search));
    const page = makeEmptyPage(q);
    if (response === null) return page; // the node runs without search
    this.#names.update(response.displayNames);
    return {
      ...page,
      matches: toMatches(response),
      next: response.next,
      complete: response.complete,
    };
  }
}

/**
 * @param {string} words
 * @returns {MatchPage}
 */
function makeEmptyPage(words) {
  return { matches: [], next: null, complete: true, words, time: serverNow() };
}

/**
 * @param {import("../../client/protocol.js").SearchPage} page
 * @returns {Match[]}
 */
function toMatches({ customers = [], named = [], data, notes = [], subjects = {} }) {
  // A message can match by its text alone, and again together with its customer's name.
  const messages = new Map([...named, ...data].map(({ message }) => [message.id, message]));
  return [
    ...customers.map(({ user, email }) => ({
      kind: "conversation",
      conversation: user,
      time: "",
      excerpt: email,
    })),
    ...[...messages.values()].map((message) => ({
      kind: "message",
      conversation: message.conversation,
      time: message.createTime,
      excerpt: plainText(message, true),
      messageId: message.id,
      seq: message.seq,
      author: message.agent ?? undefined,
      isFile: Boolean(message.file),
    })),
    ...notes.map(({ id, conversation, agent, msg, createTime }) => ({
      kind: "note",
      conversation,
      time: createTime,
      excerpt: msg,
      noteId: id,
      author: agent,
    })),
  ].map((match) => ({ ...match, subject: subjects[match.conversation] }));
}
