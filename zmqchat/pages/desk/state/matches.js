/**
 * The matches of one search. They are a snapshot: an event can remove one or change its text, but
 * never causes a request. A node runs one search at a time, so a request waits for the previous one.
 *
 * @typedef {object} Match
 * @property {string} conversation
 * @property {string} kind "message", "note", or "conversation" for a name, address, subject or date
 * @property {string} time
 * @property {string} excerpt
 * @property {string | null} [messageId]
 * @property {number | null} [seq]
 * @property {number | null} [noteId]
 * @property {boolean} [unverified] whether an address that is not proven has matched
 * @property {string} [subject]
 * @property {string | null} [author] the agent who wrote it
 * @property {boolean} [isFile]
 * @property {boolean} [isBlocked] whether its customer is blocked
 * @property {boolean} [byName] whether it comes first, because the query names its customer
 * @property {string} [email] of such a customer
 * @property {{name: string, value: string, unverified: boolean} | null} [field] whose value is the query
 *
 * @typedef {object} MatchPage
 * @property {Match[]} matches
 * @property {string | null} next null unless older conversations remain to be searched
 * @property {boolean} complete false while some messages or fields are not indexed yet
 * @property {string} words the text without its address
 * @property {number} time
 */

import { QueryTimeout, RateLimited, rethrowUnexpected, Unreachable } from "../../client/rest.js";

export const RETRY_MS = 5000;

/** @param {unknown} error whether a search that failed with it is repeated automatically */
export function isLost(error) {
  const isOverloaded = error instanceof QueryTimeout || error instanceof RateLimited;
  return error instanceof Unreachable && !isOverloaded;
}

/** @template {MatchPage} [Page=MatchPage] */
export class Matches {
  /** @type {Match[]} a conversation may have several */
  all = [];
  /** @type {Page | null} the latest response */
  page = null;
  /** @type {Error | null} */
  error = null;
  isPending = false;
  /** @type {{fetchPage: (before?: string) => Promise<Page>} | null} a new object for each search */
  #search = null;
  /** @type {((match: Match) => Match | [])[] | null} the events since the running request began */
  #missed = null;
  #timer = 0;
  #onChanged;

  /** @param {() => void} onChanged */
  constructor(onChanged) {
    this.#onChanged = onChanged;
  }

  /**
   * @param {((before?: string) => Promise<Page>) | null} fetchPage null ends the search
   * @param {object} [options]
   * @param {number} [options.delayMs] waits for a pause in typing
   * @param {Match[]} [options.meanwhile] shown until the response arrives
   */
  find(fetchPage, { delayMs = 0, meanwhile = [] } = {}) {
    this.#search = fetchPage && { fetchPage };
    this.all = meanwhile;
    this.page = null;
    this.loadMore(delayMs);
  }

  /** Discard the matches, and search again. */
  refresh() {
    this.find(this.#search?.fetchPage ?? null);
  }

  /** Search older conversations, or repeat a failed request. */
  loadMore(delayMs = 0) {
    clearTimeout(this.#timer);
    this.error = null;
    this.isPending = this.#search !== null && this.page?.next !== null;
    if (delayMs > 0) this.#timer = setTimeout(() => this.#load(), delayMs);
    else this.#load();
    this.#onChanged();
  }

  /** @param {string} conversation an erased or hidden one */
  forget(conversation) {
    this.#apply((match) => (match.conversation === conversation ? [] : match));
  }

  /**
   * @param {string} messageId
   * @param {string | null} excerpt null if the message was withdrawn
   */
  edit(messageId, excerpt) {
    this.#apply((match) => {
      if (match.messageId !== messageId) return match;
      return excerpt === null ? [] : { ...match, excerpt };
    });
  }

  /** @param {(match: Match) => Match | []} change */
  #apply(change) {
    this.#missed?.push(change);
    this.all = this.all.flatMap(change);
    this.#onChanged();
  }

  /** @returns {Promise<void>} */
  async #load() {
    const search = this.#search;
    if (!search || !this.isPending || this.#missed) return;
    this.#missed = [];
    try {
      const page = await search.fetchPage(this.page?.next ?? undefined);
      if (search === this.#search) this.#add(page);
    } catch (error) {
      rethrowUnexpected(error);
      if (search === this.#search) this.error = error;
    } finally {
      this.#missed = null;
    }
    if (search !== this.#search) return this.#load();
    this.isPending = false;
    if (isLost(this.error)) this.#timer = setTimeout(() => this.loadMore(), RETRY_MS);
    this.#onChanged();
  }

  /** @param {Page} page */
  #add(page) {
    this.all = this.page ? [...this.all, ...page.matches] : page.matches;
    for (const change of this.#missed ?? []) this.all = this.all.flatMap(change);
    this.page = page;
  }
}
