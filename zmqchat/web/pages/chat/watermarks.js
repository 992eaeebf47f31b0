/**
 * How far both sides of the open conversation have read, merged by max: whatever comes late or twice
 * changes nothing.
 *
 * What this side had not read when the conversation was opened is new to the person, however soon
 * it counts as read.
 *
 * @typedef {import("../net/api.js").Api} Api
 * @typedef {import("../net/protocol.js").ReadMark} ReadMark
 *
 * @typedef {{after: number, upTo: number}} News seqs, none where `upTo` is not above `after`
 */

import { Reading } from "../net/coalesced-load.js";
import { Refused } from "../net/rest.js";

export class Watermarks {
  /** @type {News | null} what was new at opening; null while no node has told */
  news = null;
  #api;
  #desk;
  #byDesk;
  #changed;
  #conversation = "";
  #customerRead = 0;
  #deskRead = 0;
  #asking = new Reading(() => this.#ask());

  /**
   * @param {object} parts
   * @param {Api} parts.api
   * @param {string} parts.desk the desk's account
   * @param {boolean} parts.byDesk whether this side is the desk
   * @param {() => void} parts.changed
   */
  constructor({ api, desk, byDesk, changed }) {
    this.#api = api;
    this.#desk = desk;
    this.#byDesk = byDesk;
    this.#changed = changed;
  }

  /** @param {string} conversation */
  open(conversation) {
    this.news = null;
    this.#conversation = conversation;
    this.#customerRead = 0;
    this.#deskRead = 0;
    this.refresh();
  }

  /** Marks may have been missed: there was no connection. */
  refresh() {
    return this.#asking.want();
  }

  /** How far the other side has read. */
  get otherRead() {
    return this.#byDesk ? this.#customerRead : this.#deskRead;
  }

  /** @param {ReadMark} mark */
  onRead({ conversation, seq, reader }) {
    if (conversation !== this.#conversation) return;
    if (reader === this.#desk) this.#raise(0, seq);
    else this.#raise(seq, 0);
  }

  async #ask() {
    const conversation = this.#conversation;
    const standing = await this.#standing(conversation);
    if (conversation !== this.#conversation) return; // it was closed meanwhile
    const { lastSeq, customerReadSeq, deskReadSeq } = standing;
    this.news ??= { after: this.#byDesk ? deskReadSeq : customerReadSeq, upTo: lastSeq };
    this.#raise(customerReadSeq, deskReadSeq);
  }

  /** @param {string} conversation */
  async #standing(conversation) {
    try {
      return await this.#api.standing(conversation);
    } catch (error) {
      if (!(error instanceof Refused)) throw error;
      return { lastSeq: 0, customerReadSeq: 0, deskReadSeq: 0 }; // the history is refused too, and says why
    }
  }

  /**
   * @param {number} customerRead
   * @param {number} deskRead
   */
  #raise(customerRead, deskRead) {
    this.#customerRead = Math.max(this.#customerRead, customerRead);
    this.#deskRead = Math.max(this.#deskRead, deskRead);
    this.#changed();
  }
}
