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

import { Reading } from "../net/coalesced-load.js";

const PART = 2000; // conversations
const PAGE = 500;
const NEWEST = 50; // rows likely to contain the missing data
const MOST_CATCHING_UP = 1000; // rows; the same limit as RESUME

export class Inbox {
  #api;
  #roster;
  #names;
  #changed;
  #depth = PART; // number of conversations to load
  #count = 0;
  /** @type {string | undefined} where the next page begins */
  #cursor;
  #atEnd = false; // no older conversations exist
  #fromStart = true;
  /** @type {("waiting" | "mine")[]} lists to load completely before the rest */
  #first = [];
  #isWhole = false; // a full load is in progress
  #anew = false;
  #reading = new Reading(() => this.#read());
  #catchingUp = new Reading(() => this.#catchUp());

  /**
   * @param {Api} api
   * @param {Roster} roster
   * @param {DisplayNames} names
   * @param {() => void} changed
   */
  constructor(api, roster, names, changed) {
    this.#api = api;
    this.#roster = roster;
    this.#names = names;
    this.#changed = changed;
  }

  /**
   * Start a full load.
   * @param {boolean} [anew] whether to discard the data loaded earlier
   */
  readAll(anew = false) {
    this.#fromStart = true;
    this.#anew ||= anew;
    return this.#reading.want();
  }

  /** Whether older conversations remain to be loaded. */
  get hasMore() {
    return !this.#atEnd && !this.#isWhole;
  }

  /** Whether the list has been loaded at least once. */
  get isRead() {
    return this.#count > 0 || this.#atEnd;
  }

  /** Load older conversations. */
  readMore() {
    this.#depth = this.#count + PART;
    return this.#reading.want();
  }

  /** Load the newest rows, to complete conversations known only from events. */
  catchUp() {
    return this.#catchingUp.want();
  }

  async #read() {
    if (this.#fromStart) this.#begin();
    while (this.#first.length > 0) {
      await this.#readWhole(this.#first[0]);
      if (this.#fromStart) return; // a new full load follows
      this.#first.shift();
    }
    while (!this.#atEnd && this.#count < this.#depth) {
      const page = await this.#api.conversations(this.#cursor, PAGE);
      if (this.#fromStart) return; // a new full load follows
      this.#merge(page);
      this.#count += page.heads.length;
      this.#cursor = page.heads[page.heads.length - 1]?.cursor;
      this.#atEnd = !page.hasMore;
    }
    if (this.#isWhole) this.#end();
    this.#changed();
  }

  /**
   * Load every page of a list: no waiting customer may be missing, however old the conversation.
   * @param {"waiting" | "mine"} list
   */
  async #readWhole(list) {
    /** @type {string | undefined} */
    let cursor;
    for (;;) {
      /** @type {import("../net/api.js").HeadPage} */
      const page = await this.#api.conversations(cursor, PAGE, list);
      this.#merge(page);
      if (!page.hasMore) return;
      cursor = page.heads[page.heads.length - 1].cursor;
    }
  }

  #begin() {
    this.#roster.beginReading(this.#anew);
    this.#fromStart = this.#atEnd = false;
    this.#isWhole = true;
    this.#first = ["waiting", "mine"];
    this.#cursor = undefined;
    this.#count = 0;
  }

  #end() {
    const gone = this.#roster.endReading();
    if (this.#anew) for (const name of gone) this.#names.forget(name);
    this.#isWhole = this.#anew = false;
  }

  async #catchUp() {
    /** @type {string | undefined} */
    let cursor;
    for (let count = 0; count < MOST_CATCHING_UP; count += NEWEST) {
      /** @type {import("../net/api.js").HeadPage} */
      const page = await this.#api.conversations(cursor, NEWEST);
      this.#merge(page);
      if (!page.hasMore || !this.#roster.hasGaps) return;
      cursor = page.heads[page.heads.length - 1].cursor;
    }
  }

  /** @param {import("../net/api.js").HeadPage} page */
  #merge({ heads, displayNames }) {
    for (const head of heads) this.#roster.merge(head);
    this.#names.learn(displayNames);
    this.#changed();
  }
}
