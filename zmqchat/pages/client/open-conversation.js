/**
 * Keeps the open conversation free of gaps. It merges live messages by seq, requests missed
 * messages with a RESUME event after each reconnect, and fills remaining gaps from the history.
 *
 * Live messages are accepted before the history is loaded, so none is lost during loading.
 *
 * @typedef {import("./chat-api.js").ChatApi} Api
 * @typedef {import("./protocol.js").Message} Message
 * @typedef {import("./protocol.js").ResumeResult} ResumeResult
 */

import { PendingResume } from "./pending-resume.js";
import { Conversation } from "./conversation.js";
import { History } from "./history.js";
import { KEY } from "./protocol.js";
import { Refused, Unreachable } from "./rest.js";

export class OpenConversation {
  #conversation;
  #history;
  #pendingResume;
  #readMarks;
  #onChanged;
  #onRefused;
  #onUnreachable;
  #onContradicted;
  /** @type {Message | undefined} the newest one before a disconnect, until a node has compared it */
  #unconfirmed;
  /** @type {Set<number>} */
  #requestedQuotes = new Set();

  /**
   * @param {string} name
   * @param {object} options
   * @param {Api} options.api
   * @param {(event: object) => boolean} options.send
   * @param {(messages: Message[]) => void} options.onPage called with each merged history page
   * @param {() => void} options.onChanged
   * @param {(refused: Refused, conversation: string) => void} options.onRefused called if a node
   *   rejects a history request
   * @param {() => void} options.onUnreachable called if a load fails because no node responds
   * @param {() => void} options.onContradicted called if the database has lost loaded messages;
   *   must close this conversation and open it again
   * @param {import("./read-marks.js").ReadMarks} [options.readMarks] to update after a reconnect
   * @param {number} [startSeq] seq of the message to start at instead of the newest
   */
  constructor(name, { api, send, onPage, onChanged, onRefused, onUnreachable, onContradicted, readMarks }, startSeq = 0) {
    this.#readMarks = readMarks;
    this.#conversation = new Conversation(name);
    const onMerged = (/** @type {Message[]} */ messages) => {
      if (this.#conversation.isContradicted) onContradicted();
      else onPage(messages);
    };
    this.#history = new History(api, this.#conversation, onMerged, startSeq, onChanged);
    this.#pendingResume = new PendingResume(send, () => this.#reload());
    this.#onChanged = onChanged;
    this.#onRefused = onRefused;
    this.#onUnreachable = onUnreachable;
    this.#onContradicted = onContradicted;
    this.#loadNewer();
  }

  get name() {
    return this.#conversation.name;
  }

  /** The loaded messages and their paging state. */
  get state() {
    return this.#conversation;
  }

  get loadState() {
    return this.#history.loadState;
  }

  /** Stop loading and resuming. */
  close() {
    this.#history.close();
    this.#pendingResume.stop();
  }

  connected() {
    const { name, isLoaded, contiguousSeq } = this.#conversation;
    const marks = this.#readMarks && { marks: true };
    const message = this.#noteUnconfirmed();
    const newest = message && { seq: message.seq, id: message.id };
    const resume = { key: KEY.RESUME, data: { conversation: name, after: contiguousSeq, newest, ...marks } };
    if (!isLoaded || !this.#pendingResume.send(resume)) this.#reload();
  }

  disconnected() {
    this.#pendingResume.stop();
    this.#noteUnconfirmed();
  }

  /** A later message may come from a restored database, and would hide what that has lost. */
  #noteUnconfirmed() {
    this.#unconfirmed ??= this.#conversation.get(this.#conversation.newestSeq);
    return this.#unconfirmed;
  }

  /** Extend the RESUME timeout, because a message has arrived that may be part of the replay. */
  extendTimeout() {
    this.#pendingResume.extendTimeout();
  }

  /** @param {ResumeResult} result its `upTo` field is the seq at which the replay ended */
  onResumed(result) {
    const { conversation, upTo, complete } = result;
    if (!this.#pendingResume.isPending || conversation !== this.name) return;
    this.#pendingResume.stop();
    if (result.contradicted) return this.#onContradicted();
    this.#unconfirmed = undefined;
    this.#readMarks?.onResumed(result);
    this.#requestedQuotes.clear(); // retry quotes that failed to load while offline
    if (complete) this.#conversation.markResumed(upTo);
    else this.#conversation.invalidate();
    if (!complete || this.#conversation.hasGap) this.#loadNewer();
    this.#onChanged();
  }

  /** @param {Message} message ignored if it belongs to another conversation */
  merge(message) {
    if (message.conversation !== this.name) return;
    this.#conversation.add(message);
    const { isLoaded, hasGap, isContradicted } = this.#conversation;
    if (isContradicted) return this.#onContradicted();
    if (isLoaded && hasGap && !this.#pendingResume.isPending) this.#loadNewer();
    this.#onChanged();
  }

  /** @param {Message} message ignored if it belongs to another conversation */
  onEdit(message) {
    if (message.conversation !== this.name) return;
    this.#conversation.update(message);
    if (this.#conversation.isContradicted) return this.#onContradicted();
    this.#onChanged();
  }

  /**
   * Return a quoted message, or start loading it if it precedes the loaded ones.
   * @param {number} seq
   */
  findQuoted(seq) {
    const message = this.#conversation.get(seq);
    const { hasOlder, oldestSeq } = this.#conversation;
    if (!message && hasOlder && seq < oldestSeq && !this.#requestedQuotes.has(seq)) {
      this.#requestedQuotes.add(seq);
      this.#reportErrors(this.#history.loadOne(seq));
    }
    return message;
  }

  loadOlder() {
    this.#reportErrors(this.#history.loadOlder());
  }

  #loadNewer() {
    this.#reportErrors(this.#history.loadNewer());
  }

  /** Fetch old and new messages. Without RESUME, this is the only way to get missed edits. */
  #reload() {
    this.#unconfirmed = undefined; // the history is compared instead
    this.#readMarks?.refresh();
    this.#reportErrors(this.#history.reload());
  }

  /** @param {Promise<void>} load */
  async #reportErrors(load) {
    try {
      await load;
    } catch (error) {
      if (error instanceof Refused) this.#onRefused(error, this.name);
      else if (error instanceof Unreachable) this.#onUnreachable();
      else throw error;
      this.#onChanged();
    }
  }
}
