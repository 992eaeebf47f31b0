/**
 * Controls the open conversation: its stored messages, unsent messages and read marks. The customer
 * page has one conversation; the desk switches with each selection. Unsent messages of other
 * conversations are still delivered.
 *
 * @typedef {import("../net/api.js").Api} Api
 * @typedef {import("../ui/display-names.js").DisplayNames} DisplayNames
 * @typedef {import("../net/protocol.js").Message} Message
 * @typedef {import("../net/protocol.js").Ack} Ack
 * @typedef {import("../net/protocol.js").Failure} Failure
 * @typedef {import("../net/protocol.js").Resumed} Resumed
 * @typedef {import("../net/protocol.js").ReadMark} ReadMark
 * @typedef {import("../net/rest.js").Refused} Refused
 */

import { markOwn, storedEntry, unsentEntry } from "./bubble.js";
import { Composer } from "../compose/composer.js";
import { watchDays } from "./days.js";
import { byId, gathered } from "../ui/dom.js";
import { refusalWords } from "../net/failures.js";
import { OpenConversation } from "./open-conversation.js";
import { Outgoing } from "../compose/outgoing.js";
import { KEY } from "../net/protocol.js";
import { isAttended, isInSight, watchActs } from "../ui/visibility.js";
import { Thread } from "./thread.js";
import { firstOf, merged, timeline } from "./timeline.js";
import { Tray } from "../compose/attachment-preview.js";
import { Watermarks } from "./watermarks.js";
import { say, watchLanguage } from "../i18n.js";

const MOST_NEW = 500; // loading more to reach the first unread would take too long

export class Chat {
  #view;
  #parts;
  #send;
  #onProblem;
  #onRead;
  #asides;
  #outgoing;
  #tray;
  #watermarks;
  #thread;
  /** @type {Composer} */
  composer;
  /** @type {OpenConversation | null} */
  #open = null;
  #answered = false; // whether the user has written since opening the conversation
  #readUpTo = 0; // the last read mark sent for the open conversation
  #render = gathered(() => this.#show());

  /**
   * @param {object} parts
   * @param {string} parts.user the current user's account
   * @param {string | null} parts.agent display name of the signed-in agent
   * @param {string} parts.side the account that this side of the conversation writes as
   * @param {string} parts.desk the desk's account
   * @param {DisplayNames} parts.names
   * @param {Api} parts.api
   * @param {(event: object) => boolean} parts.send
   * @param {(refused: Refused, conversation: string) => void} parts.onRefused loading history
   *   failed
   * @param {(text: string) => void} parts.onProblem
   * @param {(conversation: string, seq: number) => void} [parts.onRead] a read mark was sent
   * @param {() => import("./timeline.js").Aside[]} [parts.asides] extra rows for the thread
   */
  constructor(parts) {
    const { user, agent, side, desk, names, api, send, onRefused, onProblem } = parts;
    const files = {
      stored: api.file.bind(api),
      unsent: (/** @type {string} */ clientId) => this.#outgoing.uploadOf(clientId),
    };
    this.#view = { agent, side, desk, names, files };
    this.#parts = {
      api,
      send,
      onPage: (/** @type {Message[]} */ messages) => this.#onPage(messages),
      onChanged: this.#render,
      onRefused: (/** @type {Refused} */ refused, /** @type {string} */ conversation) => {
        this.#thread.begin(); // older messages are unavailable
        onRefused(refused, conversation);
      },
      onUnreachable: () => {
        this.#thread.begin();
        onProblem(say("chat.older_failed"));
      },
    };
    this.#send = send;
    this.#onProblem = onProblem;
    this.#onRead = parts.onRead ?? (() => {});
    this.#asides = parts.asides ?? (() => []);
    this.#outgoing = new Outgoing({
      user,
      api,
      send,
      changed: this.#render,
      onDraft: (conversation, before, now) => {
        if (conversation === this.name && this.composer.text === before) this.composer.text = now;
      },
    });
    const byDesk = side === desk;
    this.#watermarks = new Watermarks({ api, desk, byDesk, changed: this.#render });
    this.#thread = new Thread({
      log: byId("log", HTMLElement),
      newest: byId("newest", HTMLButtonElement),
      onRead: () => this.#markRead(),
      onOlder: () => this.#open?.readBack(),
      actions: {
        retry: (clientId) => this.#outgoing.retry(clientId),
        edit: (clientId) => this.#edit(clientId),
        cancel: (clientId) => this.#takeBack(clientId),
        discard: (clientId) => this.#discard(clientId),
      },
    });
    this.#tray = new Tray({
      zone: byId("chat", HTMLElement),
      onChanged: () => this.composer.filesChanged(),
    });
    this.composer = new Composer({
      files: () => this.#tray.files,
      form: byId("composer", HTMLFormElement),
      field: byId("text", HTMLTextAreaElement),
      left: byId("text-left", HTMLElement),
      problem: byId("text-problem", HTMLElement),
      onSend: (text, files) => this.#write(text, files),
      onDraft: (text) => this.#keepDraft(text),
    });
    names.watch(this.#render);
    watchLanguage(this.#render);
    watchDays(this.#render);
    document.addEventListener("visibilitychange", () => this.#markRead());
    if (agent !== null) watchActs(() => this.#markRead());
  }

  /** @returns {string | null} the conversation that is open */
  get name() {
    return this.#open?.name ?? null;
  }

  /** @returns {string} the other side's latest text, "" if none is loaded */
  get heardLast() {
    const messages = this.#open?.known.messages ?? [];
    const texts = messages.filter(({ sender, msg, file }) => {
      return sender !== this.#view.side && msg !== file?.name; // skip files without a caption
    });
    return texts[texts.length - 1]?.msg ?? "";
  }

  /** Whether there are drafts, unsent messages or selected files. */
  get hasUnsent() {
    return !this.#outgoing.isEmpty || this.#tray.holdsAny;
  }

  /**
   * Show another conversation.
   * @param {string} name
   * @param {number} [from] seq of the message to start at instead of the newest
   */
  open(name, from = 0) {
    this.close();
    this.#open = new OpenConversation(name, this.#parts, from);
    if (from) this.#thread.seek(from);
    this.#tray.open(name);
    this.composer.text = this.#outgoing.draftOf(name);
    this.#watermarks.open(name);
    this.#render();
  }

  /**
   * Show a message of the conversation that is open.
   * @param {number} seq
   */
  goTo(seq) {
    if (this.#open === null) return;
    const { name, loaded, oldest, upTo } = this.#open.known;
    if (!loaded || seq < oldest || seq > upTo) return this.open(name, seq);
    this.#thread.seek(seq);
    this.#render();
  }

  /** Close the open conversation. */
  close() {
    this.#open?.close();
    this.#open = null;
    this.#readUpTo = 0;
    this.#answered = false;
    this.#thread.clear();
    this.#tray.open(null);
    this.composer.text = "";
  }

  /** Reload the open conversation. */
  reopen() {
    if (this.name !== null) this.open(this.name);
  }

  /**
   * Discard drafts, unsent messages and files for an erased customer.
   * @param {string} conversation
   */
  forget(conversation) {
    if (this.name === conversation) this.close();
    this.#outgoing.forget(conversation);
    this.#tray.forget(conversation);
  }

  /** Send queued messages and request missed ones. */
  connected() {
    this.#readUpTo = 0; // the last read mark may have been lost
    if (this.name !== null) this.#watermarks.refresh();
    this.#outgoing.connected();
    this.#open?.connected();
  }

  disconnected() {
    this.#open?.disconnected();
    this.#outgoing.disconnected();
  }

  /** @param {Message} message */
  onMessage(message) {
    this.#open?.heard();
    this.#settleOwn(message);
    this.#open?.merge(message);
  }

  /** @param {Resumed} resumed */
  onResumed(resumed) {
    this.#open?.resumed(resumed);
  }

  /** @param {ReadMark} mark */
  onRead(mark) {
    this.#watermarks.onRead(mark);
  }

  /** @param {Ack} ack */
  onAck({ clientId, id, seq, createTime }) {
    const unsent = this.#settle(clientId, seq);
    if (unsent === undefined) return;
    const { conversation, sender, receiver, file } = unsent;
    const what = file ? { kind: "file", msg: unsent.msg || file.name, file } : textOf(unsent);
    const who = { conversation, sender, receiver, agent: this.#view.agent };
    this.#open?.merge({ id, seq, createTime, clientId, ...who, ...what });
  }

  /** @param {Failure} failure */
  onError(failure) {
    if (this.#outgoing.failed(failure)) return;
    this.#onProblem(refusalWords(failure.code, failure.msg));
  }

  /** @param {Message[]} messages a history page, already merged */
  #onPage(messages) {
    for (const message of messages) this.#settleOwn(message);
    this.#render();
  }

  /**
   * Treat a stored message as acknowledged, since its ACK may have been lost.
   * @param {Message} message
   */
  #settleOwn({ sender, clientId, seq }) {
    if (sender === this.#view.side && clientId !== null) this.#settle(clientId, seq);
  }

  /**
   * @param {string} clientId
   * @param {number} seq
   */
  #settle(clientId, seq) {
    const unsent = this.#outgoing.drop(clientId, seq);
    if (unsent?.conversation === this.name) this.#thread.stored(clientId, seq);
    return unsent;
  }

  /**
   * Discard an unsent message at the user's request.
   * @param {string} clientId
   */
  #discard(clientId) {
    this.#outgoing.drop(clientId);
    this.composer.focus();
  }

  /**
   * Move an unsent message back into the composer. If its file was lost in a reload, the message
   * stays until the user has selected the file again.
   * @param {string} clientId
   */
  #edit(clientId) {
    const { file } = this.#outgoing.uploadOf(clientId);
    const unsent = this.#outgoing.of(this.name ?? "").find((one) => one.clientId === clientId);
    if (unsent?.file && !file) return this.#tray.choose(() => this.#takeBack(clientId));
    this.#takeBack(clientId);
    if (file) this.#tray.add([file]);
  }

  /**
   * Move the text of an unsent message back into the composer.
   * @param {string} clientId
   */
  #takeBack(clientId) {
    const unsent = this.#outgoing.drop(clientId);
    if (unsent) this.composer.putBack(unsent.msg);
  }

  /**
   * @param {string} text
   * @param {File[]} files
   * @returns {boolean} whether the message was queued and displayed
   */
  #write(text, files) {
    if (this.name === null) return false;
    const { side, desk } = this.#view;
    this.#answered = true;
    const receiver = side === desk ? this.name : desk;
    this.#thread.begin();
    this.#thread.toEnd();
    this.#outgoing.write({ conversation: this.name, sender: side, receiver }, text, files);
    this.#show();
    this.#tray.clear();
    return true;
  }

  /** @param {string} conversation */
  hasDraft(conversation) {
    return this.#outgoing.draftOf(conversation) !== "";
  }

  /** Render again after the asides have changed. */
  asidesChanged() {
    this.#render();
  }

  /** @param {string} text */
  #keepDraft(text) {
    if (this.name !== null) this.#outgoing.keepDraft(this.name, text);
  }

  #show() {
    if (this.#open === null) return;
    const { name, messages, loaded, hasOlder, newest } = this.#open.known;
    const view = { ...this.#view, otherRead: this.#watermarks.otherRead };
    const stored = messages.map((message) => storedEntry(message, view));
    markOwn(stored);
    if (loaded) this.#outgoing.settle(name, newest);
    const [oldest] = hasOlder ? stored : [];
    const unsent = this.#outgoing
      .of(name)
      .filter(({ after }) => !oldest || typeof after !== "number" || after >= oldest.seq - 1)
      .map((one) => unsentEntry(one, view));
    const { news } = this.#watermarks;
    if (news !== null && !this.#thread.hasBegun) this.#begin(news, stored);
    const asides = loaded ? this.#asides() : [];
    const beside = asides.filter(({ moment }) => !oldest || moment >= oldest.moment);
    const rows = timeline(merged(stored, unsent), this.#answered ? null : news, beside);
    this.#thread.show(rows, this.#open.known, news?.after ?? Infinity);
    this.#markRead();
  }

  /**
   * Scroll to the first unread message, loading older pages if necessary.
   * @param {import("./watermarks.js").News} news
   * @param {import("./bubble.js").Entry[]} stored
   */
  #begin(news, stored) {
    const { loaded, hasOlder, oldest } = /** @type {OpenConversation} */ (this.#open).known;
    if (!loaded) return;
    const isHere = !hasOlder || oldest <= news.after + 1;
    const isNear = news.after > 0 && news.upTo - news.after <= MOST_NEW;
    if (isHere) this.#thread.begin(firstOf(news, stored)?.seq);
    else if (isNear) this.#open?.readBack();
    else this.#thread.begin();
  }

  /** Send a read mark, but only for messages that the user can have seen. */
  #markRead() {
    const { name, loaded, upTo } = this.#open?.known ?? {};
    if (!name || !loaded || !upTo || upTo <= this.#readUpTo) return;
    // Otherwise opening a conversation would mark all of it as read.
    if (this.#watermarks.news === null || !this.#thread.hasBegun) return;
    if (!isInSight() || !this.#thread.atEnd) return;
    // A desk may be left open and unattended all day.
    if (this.#view.agent !== null && !isAttended()) return;
    if (!this.#send({ key: KEY.READ, data: { conversation: name, seq: upTo } })) return;
    this.#readUpTo = upTo;
    this.#onRead(name, upTo);
  }
}

/** @param {import("../compose/unsent.js").Unsent} unsent */
function textOf({ msg }) {
  return { kind: "text", msg };
}
