/**
 * Loads the conversation list into the roster (the desk's summary of each conversation), newest
 * first, up to the requested number of rows.
 *
 * Changes during a load arrive as events, which the roster merges. A full load replaces the
 * roster's contents. Partial loads (`loadMore` and `catchUp`) are merged into the roster. In the
 * API, a row of the list is called a "head".
 *
 * @typedef {import("../../net/api.js").Api} Api
 * @typedef {import("./roster.js").Roster} Roster
 * @typedef {import("../../chat/display-names.js").DisplayNames} DisplayNames
 */

import { CoalescedLoad } from "../../client/coalesced-load.js";

const BATCH_SIZE = 2000; // conversations per batch
const PAGE_SIZE = 500;
const CATCH_UP_ROWS = 50; // the most conversations that a request may name

export class Inbox {
  hasQueue = false; // before that, only events add rows
  #api;
  #roster;
  #names;
  #onChanged;
  #onLoaded;
  #onQueue;
  #targetCount = BATCH_SIZE; // number of conversations to load
  #count = 0;
  /** @type {string | undefined} where the next page begins */
  #cursor;
  #isAtEnd = false; // no older conversations exist
  #needsRestart = true;
  /** @type {("waiting" | "mine")[]} lists to load completely before the rest */
  #priorityLists = [];
  #isFullLoad = false; // a full load is in progress
  #discardOld = false;
  /** @type {Set<string>} the rows that `catchUp` has yet to request */
  #wanted = new Set();
  #loader = new CoalescedLoad(() => this.#load(), () => this.#onChanged());
  #catchUpLoader = new CoalescedLoad(() => this.#catchUp());

  /**
   * @param {Api} api
   * @param {Roster} roster
   * @param {DisplayNames} names
   * @param {() => void} onChanged
   * @param {(conversations: string[]) => void} [onLoaded] called after a full load, with the rows
   *   that it removed
   * @param {(page: import("../../net/api.js").HeadPage) => void} [onQueue] gets the top of the queue
   */
  constructor(api, roster, names, onChanged, onLoaded, onQueue) {
    this.#onQueue = onQueue;
    this.#api = api;
    this.#roster = roster;
    this.#names = names;
    this.#onChanged = onChanged;
    this.#onLoaded = onLoaded;
  }

  /**
   * Start a full load.
   * @param {boolean} [discardOld] whether to discard the data loaded earlier
   */
  reload(discardOld = false) {
    this.#needsRestart = true;
    this.#discardOld ||= discardOld;
    return this.#loader.request();
  }

  /** Whether older conversations remain to be loaded. */
  get hasMore() {
    return !this.#isAtEnd && !this.#isFullLoad;
  }

  /** Whether the list has been loaded at least once. */
  get isLoaded() {
    return this.#count > 0 || this.#isAtEnd;
  }

  /** @returns {import("../../net/load-state.js").LoadState} */
  get loadState() {
    return this.#loader.getState(this.isLoaded);
  }

  /** Load older conversations. */
  loadMore() {
    this.#targetCount = this.#count + BATCH_SIZE;
    return this.#loader.request();
  }

  /** @param {string[]} conversations rows to load, for the data that events do not include */
  async catchUp(conversations) {
    for (const name of conversations) this.#wanted.add(name);
    if (conversations.length > 0) await this.#catchUpLoader.request();
  }

  /**
   * @param {number} label a label id; the newest page of conversations with this label is loaded
   */
  loadLabelled(label) {
    const load = async () => this.#merge(await this.#api.conversations(undefined, PAGE_SIZE, undefined, label));
    return new CoalescedLoad(load).request();
  }

  async #load() {
    if (this.#needsRestart) this.#startFullLoad();
    while (this.#priorityLists.length > 0) {
      await this.#loadAllPages(this.#priorityLists[0]);
      if (this.#needsRestart) return; // a new full load follows
      this.#priorityLists.shift();
    }
    while (!this.#isAtEnd && this.#count < this.#targetCount) {
      const page = await this.#api.conversations(this.#cursor, PAGE_SIZE);
      if (this.#needsRestart) return; // a new full load follows
      this.#merge(page);
      this.#count += page.heads.length;
      this.#cursor = page.heads[page.heads.length - 1]?.cursor;
      this.#isAtEnd = !page.hasMore;
    }
    // Snoozed conversations can be older than the loaded rows.
    if (this.#isFullLoad && !this.#isAtEnd) await this.#loadAllPages("snoozed");
    if (this.#needsRestart) return;
    if (this.#isFullLoad) this.#finishFullLoad();
    this.#onChanged();
  }

  /**
   * Load every page of a list, so that even very old conversations are included.
   * @param {"waiting" | "mine" | "snoozed"} list
   */
  async #loadAllPages(list) {
    if (list === "waiting") {
      // The top of the queue comes first. The rest is paged by time, because a row that rises in
      // the queue between two pages would be missed.
      const top = await this.#api.queue(PAGE_SIZE);
      this.hasQueue = true;
      this.#onQueue?.(top);
      this.#merge(top);
      if (!top.hasMore) return;
    }
    /** @type {string | undefined} */
    let cursor;
    for (;;) {
      /** @type {import("../../net/api.js").HeadPage} */
      const page = await this.#api.conversations(cursor, PAGE_SIZE, list);
      this.#merge(page);
      if (!page.hasMore) return;
      cursor = page.heads[page.heads.length - 1].cursor;
    }
  }

  #startFullLoad() {
    this.#roster.startFullLoad(this.#discardOld);
    this.#needsRestart = this.#isAtEnd = false;
    this.#isFullLoad = true;
    this.#priorityLists = ["waiting", "mine"];
    this.#cursor = undefined;
    this.#count = 0;
  }

  #finishFullLoad() {
    const removed = this.#roster.finishFullLoad();
    if (this.#discardOld) for (const name of removed) this.#names.forget(name);
    this.#onLoaded?.(removed);
    this.#isFullLoad = this.#discardOld = false;
  }

  async #catchUp() {
    while (this.#wanted.size > 0) {
      const only = [...this.#wanted].slice(0, CATCH_UP_ROWS);
      for (const name of only) this.#wanted.delete(name); // an event during the request adds it again
      try {
        this.#merge(await this.#api.conversations(undefined, CATCH_UP_ROWS, undefined, undefined, only));
      } catch (error) {
        for (const name of only) this.#wanted.add(name);
        throw error;
      }
    }
  }

  /** @param {import("../../net/api.js").HeadPage} page */
  #merge({ heads, displayNames }) {
    for (const head of heads) {
      this.#roster.merge(head);
      if (!displayNames?.[head.conversation]) this.#names.forget(head.conversation); // it has expired
    }
    this.#names.update(displayNames);
    this.#onChanged();
  }
}
