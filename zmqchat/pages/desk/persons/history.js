/**
 * The history of a linked or referenced conversation, for reading only. Nothing in it is marked as read.
 *
 * @typedef {import("../../chat/bubble.js").Entry} Entry
 * @typedef {import("../../client/protocol.js").Message} Message
 */

import { storedEntry } from "../../chat/bubble.js";
import { OpenConversation } from "../../client/open-conversation.js";
import { api } from "../../chat/session.js";
import { KEY } from "../../client/protocol.js";
import { rethrowUnexpected } from "../../client/rest.js";
import { Resource } from "../../net/resource.js";
import { usesMail } from "../conversation/channels.js";
import { describeTrouble } from "../conversation/delivery-failures.js";
import { loadOverview } from "../conversation/delivery.js";
import { Envelopes } from "../mail/envelopes.js";
import { combineMails } from "../mail/cards.js";

const MAX_LOADED_UNASKED = 500; // messages

export class LinkedHistory {
  #conversation;
  #envelopes;
  #delivery;
  #isRefused = false;
  #filledFromSeq = 0;

  /**
   * @param {string} name
   * @param {() => void} onChanged
   */
  constructor(name, onChanged) {
    this.#envelopes = new Envelopes(name, onChanged);
    this.#conversation = this.#open(name, onChanged);
    this.#delivery = new Resource(() => loadOverview(api, name), onChanged);
    this.#delivery.open(name);
  }

  /**
   * @param {string} name
   * @param {() => void} onChanged
   * @returns {OpenConversation}
   */
  #open(name, onChanged) {
    return new OpenConversation(name, {
      api,
      send: () => false, // RESUME is for the open conversation; this one reloads its history
      onPage: onChanged,
      onChanged,
      onRefused: () => (this.#isRefused = true),
      onUnreachable: () => {}, // the button for older messages stays
      onContradicted: () => {
        this.#conversation.close();
        this.#envelopes.close();
        this.#envelopes = new Envelopes(name, onChanged);
        this.#conversation = this.#open(name, onChanged);
        this.#filledFromSeq = 0;
        this.#delivery.refresh();
        onChanged();
      },
    });
  }

  get hasOlder() {
    return !this.#isRefused && this.#conversation.state.hasOlder;
  }

  /** @param {{key: number, data?: any}} event */
  onEvent({ key, data }) {
    if (key === KEY.MESSAGE) this.#conversation.merge(data);
    if (key === KEY.EDIT) this.#conversation.onEdit(data);
    if (key === KEY.WELCOME) this.#conversation.connected();
    if (key === KEY.DELIVERY && data.conversation === this.#conversation.name) this.#delivery.refresh();
  }

  loadOlder() {
    this.#conversation.loadOlder();
  }

  /** @param {Date} date load the next older page, unless the history already reaches this time */
  fillBackTo(date) {
    const { messages, oldestSeq } = this.#conversation.state;
    const isShort = this.hasOlder && new Date(messages[0]?.createTime) > date;
    if (!isShort || messages.length >= MAX_LOADED_UNASKED || this.#filledFromSeq === oldestSeq) return;
    this.#filledFromSeq = oldestSeq;
    this.loadOlder();
  }

  /**
   * @param {import("../../chat/quote.js").QuoteView} openView that of the open conversation
   * @param {number[]} [seqs] only these messages
   * @returns {(Entry & {messages: Message[]})[]} without seqs, which would refer to the open conversation
   */
  getEntries(openView, seqs) {
    if (this.#isRefused) return [];
    const { name, messages } = this.#conversation.state;
    const findQuoted = (/** @type {number} */ seq) => this.#conversation.findQuoted(seq);
    const view = { ...openView, findQuoted, isOwn: () => false, otherReadSeq: 0 };
    const entries = messages.filter(({ seq }) => seqs?.includes(seq) ?? true).map((message) => storedEntry(message, view));
    const troubles = new Map(this.#delivery.data?.states.map((report) => [report.seq, describeTrouble(report)]));
    const bySeq = new Map(messages.map((message) => [message.seq, message]));
    this.#envelopes.loadFor(messages).catch(rethrowUnexpected);
    for (const entry of entries) Object.assign(entry, troubles.get(entry.seq));
    return combineMails(entries, { envelopes: this.#envelopes, isMail: () => usesMail(name) }).map((entry) => ({
      ...entry,
      key: `${name} ${entry.key}`,
      group: entry.group ?? name,
      seq: 0,
      seqs: [],
      messages: (entry.seqs ?? [entry.seq]).flatMap((seq) => bySeq.get(seq) ?? []),
      hasHistory: false,
      quote: entry.quote && { ...entry.quote, seq: 0 },
    }));
  }

  /** @param {number} seq */
  listCopies(seq) {
    const mail = this.#envelopes.find(seq);
    return mail && !mail.via ? [...mail.to, ...mail.cc] : [];
  }

  close() {
    this.#conversation.close();
    this.#envelopes.close();
    this.#delivery.close();
  }
}
