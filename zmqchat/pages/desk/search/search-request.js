/** The server's results for one query, loaded page by page. */

import { describeError } from "../../net/failures.js";
import { nullIfNotFound } from "../../client/rest.js";
import { makeMatcher, tokenize } from "../../ui/search-text.js";
import { fetchEntries } from "../set-aside/entries.js";

export class SearchRequest {
  /** @type {import("../../client/protocol.js").FoundCustomer[]} */
  customers = [];
  /** @type {import("../../client/protocol.js").Hit[]} */
  hits = [];
  /** @type {import("../../client/protocol.js").FoundNote[]} */
  notes = [];
  /** @type {import("../set-aside/entries.js").EntryPage | null} */
  setAside = null;
  /** @type {Map<string, string>} of e-mail conversations */
  subjects = new Map();
  hasMoreNotes = false;
  isComplete = true; // false while some messages are not indexed yet
  /** @type {string | null} the cursor of the next page of messages */
  next = null;
  /** @type {unknown} */
  error = null;
  /** @type {Map<string, import("../../client/protocol.js").Message>} edits, which may overtake a response */
  #edits = new Map();
  /** @type {Promise<void> | null} */
  #loading = null;

  /**
   * @param {string} query
   * @param {SearchRequest} [previous] the previous search. Those of its results that still match
   *   are shown until the response arrives.
   */
  constructor(query, previous) {
    this.query = query;
    /** Whether the server accepts the query: a single ASCII character matches too much. */
    this.isSpecific = tokenize(query).some((word) => !/^\w$/.test(word));
    this.isPending = this.isSpecific;
    if (!previous || !this.isSpecific) return;
    const matches = makeMatcher(query);
    this.subjects = previous.subjects;
    this.customers = previous.customers.filter(({ email }) => matches(email));
    this.hits = previous.hits.filter(({ message }) => matches(message.msg));
    this.notes = previous.notes.filter(({ msg }) => matches(msg));
  }

  /** @param {import("../../client/protocol.js").Message} edited an edited or withdrawn message */
  onEdit(edited) {
    this.#edits.set(edited.id, edited);
    this.#applyEdits();
  }

  #applyEdits() {
    this.hits = this.hits.flatMap((hit) => {
      const edited = this.#edits.get(hit.message.id);
      if (!edited || (edited.version ?? 0) <= (hit.message.version ?? 0)) return [hit];
      return edited.withdrawn ? [] : [{ ...hit, message: edited }];
    });
  }

  /**
   * Load the next page, or record the error. A second caller shares the running request.
   * @param {import("./search-groups.js").SearchSources} sources
   */
  load(sources) {
    return (this.#loading ??= this.#load(sources).finally(() => (this.#loading = null)));
  }

  /** @param {import("./search-groups.js").SearchSources} sources */
  async #load(sources) {
    const results = await Promise.allSettled([this.#loadMessages(sources), this.#loadSetAside(sources)]);
    const errors = results.flatMap((result) => (result.status === "rejected" ? [result.reason] : []));
    this.isPending = false;
    for (const error of errors) describeError(error); // rethrows anything but a request error
    this.error = errors[0] ?? null;
  }

  /** @param {import("./search-groups.js").SearchSources} sources */
  async #loadSetAside({ api, openSetAside }) {
    if (openSetAside) this.setAside ??= await nullIfNotFound(fetchEntries(api, this.query));
  }

  /** @param {import("./search-groups.js").SearchSources} sources */
  async #loadMessages({ api, names }) {
    const page = await nullIfNotFound(api.search(this.query, this.next ?? undefined));
    if (page === null) return; // the node runs without search
    names.update(page.displayNames);
    this.subjects = new Map([...this.subjects, ...Object.entries(page.subjects ?? {})]);
    if (this.next === null) {
      this.customers = page.customers;
      this.notes = page.notes;
      this.hasMoreNotes = page.hasMoreNotes;
      this.hits = [];
    }
    // Remove duplicates: a message can match on its text alone, and again in combination with the
    // customer's name.
    this.hits = [...new Map([...this.hits, ...page.hits].map((hit) => [hit.cursor, hit])).values()];
    this.#applyEdits();
    this.next = page.next;
    this.isComplete = page.complete;
  }
}
