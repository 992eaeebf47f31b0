/**
 * Tracks the read marks in the open conversation: one for the customer, and one for the desk (all
 * agents). A read mark is the seq, or sequence number, of the last message read. An event
 * only increases a mark, so late and duplicate ones are harmless. The node lowers the customer's
 * mark if a stranger has set it, so a lower one is loaded again.
 *
 * The unread range is fixed when the conversation is opened and does not change as messages are
 * marked as read.
 *
 * @typedef {import("./chat-api.js").ChatApi} Api
 * @typedef {import("./protocol.js").ReadMark} ReadMark
 *
 * @typedef {{afterSeq: number, lastSeq: number}} UnreadRange A range of seqs, possibly empty.
 */

import { CoalescedLoad } from "./coalesced-load.js";
import { Refused } from "./rest.js";

export class ReadMarks {
  /** @type {UnreadRange | null} the unread range at the time of opening; null until loaded */
  unread = null;
  #api;
  #desk;
  #isDeskSide;
  #onChanged;
  #conversation = "";
  #customerReadSeq = 0;
  #deskReadSeq = 0;
  #reportedSeq = 0; // the customer's highest mark in the events since the last load began
  #loader = new CoalescedLoad(() => this.#load());

  /**
   * @param {object} options
   * @param {Api} options.api
   * @param {string} options.desk the desk's account
   * @param {boolean} options.isDeskSide whether the user is an agent
   * @param {() => void} options.onChanged
   */
  constructor({ api, desk, isDeskSide, onChanged }) {
    this.#api = api;
    this.#desk = desk;
    this.#isDeskSide = isDeskSide;
    this.#onChanged = onChanged;
  }

  /** @param {string} conversation */
  open(conversation) {
    this.unread = null;
    this.#conversation = conversation;
    this.#customerReadSeq = 0;
    this.#deskReadSeq = 0;
    this.refresh();
  }

  /** Reload the marks, which may have changed while disconnected. */
  refresh() {
    return this.#loader.request();
  }

  close() {
    this.#loader.stop();
  }

  get customerReadSeq() {
    return this.#customerReadSeq;
  }

  /** The other side's read mark. */
  get otherReadSeq() {
    return this.#isDeskSide ? this.#customerReadSeq : this.#deskReadSeq;
  }

  /** @param {ReadMark} mark */
  onRead({ conversation, seq, reader }) {
    if (conversation !== this.#conversation) return;
    if (reader === this.#desk) this.#advance(0, seq);
    else this.#onCustomerRead(seq, 0);
  }

  /** @param {import("./protocol.js").ResumeResult} result */
  onResumed({ customerRead, deskRead }) {
    if (customerRead === undefined || deskRead === undefined) this.refresh();
    else this.#onCustomerRead(customerRead, deskRead);
  }

  /**
   * @param {number} customerRead
   * @param {number} deskRead
   */
  #onCustomerRead(customerRead, deskRead) {
    this.#reportedSeq = Math.max(this.#reportedSeq, customerRead);
    if (customerRead < this.#customerReadSeq) this.refresh();
    this.#advance(customerRead, deskRead);
  }

  async #load() {
    const conversation = this.#conversation;
    this.#reportedSeq = 0;
    const readState = await this.#fetchReadState(conversation);
    if (conversation !== this.#conversation) return; // another conversation was opened meanwhile
    const { lastSeq, customerReadSeq, deskReadSeq } = readState;
    this.unread ??= { afterSeq: this.#isDeskSide ? deskReadSeq : customerReadSeq, lastSeq };
    this.#customerReadSeq = this.#reportedSeq;
    this.#advance(customerReadSeq, deskReadSeq);
  }

  /** @param {string} conversation */
  async #fetchReadState(conversation) {
    try {
      return await this.#api.getReadState(conversation);
    } catch (error) {
      if (!(error instanceof Refused)) throw error;
      // The history request fails too, and reports the reason.
      return { lastSeq: 0, customerReadSeq: 0, deskReadSeq: 0 };
    }
  }

  /**
   * @param {number} customerRead
   * @param {number} deskRead
   */
  #advance(customerRead, deskRead) {
    this.#customerReadSeq = Math.max(this.#customerReadSeq, customerRead);
    this.#deskReadSeq = Math.max(this.#deskReadSeq, deskRead);
    this.#onChanged();
  }
}
