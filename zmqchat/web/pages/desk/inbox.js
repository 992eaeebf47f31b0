/**
 * Loads the conversation list into the roster, newest first, up to the requested depth.
 *
 * Changes during a load arrive as events, which the roster merges. A full load replaces the
 * roster's contents; loading older rows or only the newest ones adds to them.
 *
 * @typedef {import("../net/api.js").Api} Api
 * @typedef {import("./roster.js").Roster} Roster
 * @typedef {import("../ui/display-names.js").DisplayNames} DisplayNames
 */

import { CoalescedLoad } from "../net/coalesced-load.js";

const BATCH_SIZE = 2000; // conversations per batch
const PAGE_SIZE = 500;
const CATCH_UP_PAGE_SIZE = 50; // rows likely to contain the missing data
const MAX_CATCH_UP_ROWS = 1000; // the same limit as for RESUME

export class Inbox {
  #api;
  #roster;
  #names;
  #changed;
  #onRemoved;
  #depth = BATCH_SIZE; // number of conversations to load
  #count = 0;
  /** @type {string | undefined} where the next page begins */
  #cursor;
  #atEnd = false; // no older conversations exist
  #fromStart = true;
  /** @type {("waiting" | "mine")[]} lists to load completely before the rest */
  #priorityLists = [];
  #isFullLoad = false; // a full load is in progress
  #discardOld = false;
  #reading = new CoalescedLoad(() => this.#read());
  #catchingUp = new CoalescedLoad(() => this.#catchUp());

  /**
   * @param {Api} api
   * @param {Roster} roster
   * @param {DisplayNames} names
   * @param {() => void} changed
   * @param {(conversations: string[]) => void} [onRemoved] called if a full load removes rows
   */
  constructor(api, roster, names, changed, onRemoved) {
    this.#api = api;
    this.#roster = roster;
    this.#names = names;
    this.#changed = changed;
    this.#onRemoved = onRemoved;
  }

  /**
   * Start a full load.
   * @param {boolean} [discardOld] whether to discard the data loaded earlier
   */
  readAll(discardOld = false) {
    this.#fromStart = true;
    this.#discardOld ||= discardOld;
    return this.#reading.request();
  }

  /** Whether older conversations remain to be loaded. */
  get hasMore() {
    return !this.#atEnd && !this.#isFullLoad;
  }

  /** Whether the list has been loaded at least once. */
  get isLoaded() {
    return this.#count > 0 || this.#atEnd;
  }

  /** Load older conversations. */
  readMore() {
    this.#depth = this.#count + BATCH_SIZE;
    return this.#reading.request();
  }

  /** Load the newest rows, to complete conversations known only from events. */
  catchUp() {
    return this.#catchingUp.request();
  }

  async #read() {
    if (this.#fromStart) this.#startFullLoad();
    while (this.#priorityLists.length > 0) {
      await this.#readAllPages(this.#priorityLists[0]);
      if (this.#fromStart) return; // a new full load follows
      this.#priorityLists.shift();
    }
    while (!this.#atEnd && this.#count < this.#depth) {
      const page = await this.#api.conversations(this.#cursor, PAGE_SIZE);
      if (this.#fromStart) return; // a new full load follows
      this.#merge(page);
      this.#count += page.heads.length;
      this.#cursor = page.heads[page.heads.length - 1]?.cursor;
      this.#atEnd = !page.hasMore;
    }
    if (this.#isFullLoad) this.#finishFullLoad();
    this.#changed();
  }

  /**
   * Load every page of a list, so that waiting customers appear however old their conversation is.
   * @param {"waiting" | "mine"} list
   */
  async #readAllPages(list) {
    /** @type {string | undefined} */
    let cursor;
    for (;;) {
      /** @type {import("../net/api.js").HeadPage} */
      const page = await this.#api.conversations(cursor, PAGE_SIZE, list);
      this.#merge(page);
      if (!page.hasMore) return;
      cursor = page.heads[page.heads.length - 1].cursor;
    }
  }

  #startFullLoad() {
    this.#roster.startFullLoad(this.#discardOld);
    this.#fromStart = this.#atEnd = false;
    this.#isFullLoad = true;
    this.#priorityLists = ["waiting", "mine"];
    this.#cursor = undefined;
    this.#count = 0;
  }

  #finishFullLoad() {
    const removed = this.#roster.finishFullLoad();
    if (this.#discardOld) for (const name of removed) this.#names.forget(name);
    if (removed.length > 0) this.#onRemoved?.(removed);
    this.#isFullLoad = this.#discardOld = false;
  }

  async #catchUp() {
    /** @type {string | undefined} */
    let cursor;
    for (let count = 0; count < MAX_CATCH_UP_ROWS; count += CATCH_UP_PAGE_SIZE) {
      /** @type {import("../net/api.js").HeadPage} */
      const page = await this.#api.conversations(cursor, CATCH_UP_PAGE_SIZE);
      this.#merge(page);
      if (!page.hasMore || !this.#roster.hasGaps) return;
      cursor = page.heads[page.heads.length - 1].cursor;
    }
  }

  /** @param {import("../net/api.js").HeadPage} page */
  #merge({ heads, displayNames }) {
    for (const head of heads) this.#roster.merge(head);
    this.#names.update(displayNames);
    this.#changed();
  }
}
