/**
 * Reads the list of conversations into the roster: so much of it as was asked for, the newest first.
 *
 * What changes while it is read is told by events, which the roster merges. A reading from the
 * beginning replaces what was there; a further part, or the newest rows alone, only add to it.
 *
 * @typedef {import("../net/api.js").Api} Api
 * @typedef {import("./roster.js").Roster} Roster
 * @typedef {import("../ui/display-names.js").DisplayNames} DisplayNames
 */

import { Reading } from "../net/coalesced-load.js";

const PART = 2000; // conversations
const PAGE = 500;
const NEWEST = 50; // rows that are likely to have what is missing
const MOST_CATCHING_UP = 1000; // rows; as many as RESUME would tell of

export class Inbox {
  #api;
  #roster;
  #names;
  #changed;
  #depth = PART; // how many conversations are wanted
  #count = 0;
  /** @type {string | undefined} where the next page begins */
  #cursor;
  #atEnd = false; // whether there are none that are older
  #fromStart = true;
  /** @type {("waiting" | "mine")[]} lists that are to be read whole before the rest */
  #first = [];
  #isWhole = false; // whether what is read began at the beginning, and has not ended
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
   * Read from the beginning.
   * @param {boolean} [anew] if what was read before is not to be trusted
   */
  readAll(anew = false) {
    this.#fromStart = true;
    this.#anew ||= anew;
    return this.#reading.want();
  }

  /** Whether there are older conversations than those that were read. */
  get hasMore() {
    return !this.#atEnd && !this.#isWhole;
  }

  /** Whether the list was read to where it was wanted, once at least. */
  get isRead() {
    return this.#count > 0 || this.#atEnd;
  }

  /** Read older conversations as well. */
  readMore() {
    this.#depth = this.#count + PART;
    return this.#reading.want();
  }

  /** Somebody was heard of who is not known well enough: read the newest rows. */
  catchUp() {
    return this.#catchingUp.want();
  }

  async #read() {
    if (this.#fromStart) this.#begin();
    while (this.#first.length > 0) {
      await this.#readWhole(this.#first[0]);
      if (this.#fromStart) return; // it is read once more
      this.#first.shift();
    }
    while (!this.#atEnd && this.#count < this.#depth) {
      const page = await this.#api.conversations(this.#cursor, PAGE);
      if (this.#fromStart) return; // it is read once more
      this.#merge(page);
      this.#count += page.heads.length;
      this.#cursor = page.heads[page.heads.length - 1]?.cursor;
      this.#atEnd = !page.hasMore;
    }
    if (this.#isWhole) this.#end();
    this.#changed();
  }

  /**
   * Nobody who waits may be missing, however old the conversation is.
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
