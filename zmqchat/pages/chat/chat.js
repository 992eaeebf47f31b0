/**
 * Controls the open conversation: its stored messages, unsent messages and read marks. The customer
 * page has one conversation; the desk opens whichever is selected. Unsent messages in other
 * conversations are still delivered.
 *
 * A read mark is the seq up to which one side has read. A message is "stored" once a node has saved
 * it, and "unsent" until then.
 *
 * @typedef {import("../net/api.js").Api} Api
 * @typedef {import("./display-names.js").DisplayNames} DisplayNames
 * @typedef {import("../client/protocol.js").Message} Message
 * @typedef {import("../client/protocol.js").Ack} Ack
 * @typedef {import("../client/protocol.js").ErrorData} ErrorData
 * @typedef {import("../client/protocol.js").ResumeResult} ResumeResult
 * @typedef {import("../client/protocol.js").ReadMark} ReadMark
 * @typedef {import("./bubble.js").Entry} Entry
 *
 * @typedef {object} ChatHooks Let the desk show e-mails, and messages of other conversations.
 * @property {(stored: Entry[], state: {isLoaded: boolean, hasOlder: boolean}) => Entry[]} arrange
 * @property {() => boolean} hasOlder
 * @property {() => void} loadOlder
 * @property {(message: Message) => boolean} mayEdit
 * @property {(message: Message) => boolean} isQueued for a channel, so that it can still be withdrawn
 * @property {() => number | undefined} getReplyRoute
 * @property {(seq: number) => import("./actions/message-toolbar.js").MessageAction[]} getActions
 */

import { addReceipts, storedEntry, unsentEntry } from "./bubble.js";
import { Composer } from "../compose/composer.js";
import { watchMidnight } from "./days.js";
import { isFrameShown } from "../ui/browser/visibility.js";
import { byId, coalesce } from "../ui/dom.js";
import { describeErrorCode } from "../net/failures.js";
import { LOADED, showLoadState } from "../net/load-state.js";
import { News } from "./news.js";
import { OpenConversation } from "../client/open-conversation.js";
import { toStoredMessage } from "../client/outbox.js";
import { Outgoing } from "../compose/outgoing.js";
import { scrollToRow, scrollToUnread } from "./positioning.js";
import { ReadReporter } from "./read-reporter.js";
import { ReplyBar } from "./reply-bar.js";
import { announceRows } from "./spoken-rows.js";
import { Thread } from "./thread.js";
import { interleave, buildRows, isBeforeLoaded } from "./timeline.js";
import { AttachmentPreview } from "../compose/attachment-preview.js";
import { unsentActions } from "./actions/unsent-actions.js";
import { ReadMarks } from "../client/read-marks.js";
import { Refused } from "../client/rest.js";
import { t, watchLanguage } from "../ui/i18n.js";
import { hasFormatting } from "./formatting/parse.js";

export class Chat {
  /** @type {ChatHooks | undefined} */
  hooks;
  /** @type {import("./spoken-rows.js").View} */
  view;
  /** @type {ReplyBar} */
  replyBar = new ReplyBar(this);
  #conversationOptions;
  #onError;
  #onWritten;
  /** @type {ReadReporter} */
  #readReporter;
  #getExtraRows;
  #addReceipts;
  #outgoing;
  #attachments;
  #readMarks;
  /** @type {Thread} */
  #thread;
  /** @type {Composer} */
  composer;
  /** @type {OpenConversation | null} */
  #current = null;
  /** @type {News | null} once the open conversation has loaded */
  #news = null;
  #hasReplied = false; // whether the user has written since opening the conversation
  #targetRowKey = ""; // key of the extra row to scroll to once it is loaded
  #scheduleRender = coalesce(() => this.#renderNow());

  /**
   * @param {object} options
   * @param {string} options.user the current user's account
   * @param {string | null} options.agent display name of the signed-in agent
   * @param {string} options.side the account that the user sends from: the customer's or the desk's
   * @param {string} options.desk the desk's account
   * @param {DisplayNames} options.names
   * @param {Api} options.api
   * @param {(event: object) => boolean} options.send
   * @param {() => void} [options.onWritten] called when the user has sent a message
   * @param {(error: Refused, conversation: string) => void} options.onRefused called if a node
   *   rejects a history request
   * @param {(text: string) => void} options.onError
   * @param {() => void} [options.onContradicted] called when the open conversation is read again,
   *   because the database has lost some of its messages
   * @param {(conversation: string, seq: number) => void} [options.onRead] called after a read mark
   *   is sent
   * @param {() => import("./timeline.js").ExtraRow[]} [options.extraRows] rows that are not
   *   messages
   * @param {import("./quote.js").Authorship["isOwn"]} [options.isOwn]
   * @param {import("./spoken-rows.js").View["loadOwn"]} [options.loadOwn]
   * @param {typeof addReceipts} [options.addReceipts] labels the user's own messages
   */
  constructor(options) {
    const { user, agent, side, desk, names, api, send, onRefused, onError } = options;
    const files = {
      stored: api.downloadFile.bind(api),
      playbackUrl: api.getPlaybackUrl.bind(api),
      unsent: (/** @type {string} */ clientId) => this.#outgoing.getUpload(clientId),
    };
    const findQuoted = (/** @type {number} */ seq) => this.#current?.findQuoted(seq);
    this.view = { agent, side, desk, names, files, findQuoted, isOwn: options.isOwn, loadOwn: options.loadOwn };
    this.#conversationOptions = {
      api,
      send,
      onPage: (/** @type {Message[]} */ messages) => this.#onHistoryPage(messages),
      onChanged: this.#scheduleRender,
      onRefused: (/** @type {Refused} */ error, /** @type {string} */ conversation) => {
        this.#cancelPendingScroll(); // older messages are unavailable
        onRefused(error, conversation);
      },
      onUnreachable: () => {
        this.#cancelPendingScroll();
        onError(t("chat.older_failed"));
      },
      onContradicted: () => {
        this.reopen();
        options.onContradicted?.();
      },
    };
    this.#onError = onError;
    this.#onWritten = options.onWritten;
    this.#getExtraRows = options.extraRows ?? (() => []);
    this.#addReceipts = options.addReceipts ?? addReceipts;
    this.#outgoing = new Outgoing({
      user,
      api,
      send,
      onChanged: this.#scheduleRender,
      onDraft: (conversation, oldText, newText) => {
        if (conversation === this.name && !this.composer.letter && this.composer.text === oldText) {
          this.showDraft(newText);
          this.replyBar.show(this.#outgoing.getDraftReplyTo(conversation));
        }
      },
    });
    const isDeskSide = side === desk;
    this.#readMarks = new ReadMarks({ api, desk, isDeskSide, onChanged: this.#scheduleRender });
    this.#attachments = new AttachmentPreview({
      zone: byId("chat", HTMLElement),
      onChanged: () => this.composer.onFilesChanged(),
      getLetter: () => this.composer.letter,
    });
    this.#thread = new Thread({
      log: byId("log", HTMLElement),
      newest: byId("newest", HTMLButtonElement),
      onReachedEnd: () => this.#readReporter.report(),
      onLoadOlder: () => {
        this.#current?.loadOlder();
        this.hooks?.loadOlder();
      },
      actions: unsentActions(this, this.#outgoing, this.#attachments),
    });
    this.composer = new Composer({
      files: () => this.#attachments.files,
      form: byId("composer", HTMLFormElement),
      field: byId("text", HTMLTextAreaElement),
      byteCounter: byId("text-left", HTMLElement),
      errorLabel: byId("text-problem", HTMLElement),
      onSend: (text, files) => this.#sendMessage(text, files),
      onDraft: (text) => {
        if (this.name !== null) this.#outgoing.saveDraft(this.name, text, this.replyBar.seq, this.composer.origin);
      },
    });
    names.watch(this.#scheduleRender);
    watchLanguage(this.#scheduleRender);
    watchMidnight(this.#scheduleRender);
    this.#readReporter = new ReadReporter({
      send,
      isAgent: agent !== null,
      position: () => this.#getReadPosition(),
      isAtEnd: () => this.#thread.isAtEnd,
      onSent: options.onRead,
    });
  }

  /** @returns {string | null} the open conversation */
  get name() {
    return this.#current?.name ?? null;
  }

  /** The open conversation's loaded messages. */
  get messages() {
    return this.#current?.state.messages ?? [];
  }

  /** @returns {string} the other side's latest text, "" if none is loaded */
  get lastReceivedText() {
    const texts = this.messages.filter(({ sender, msg, file, withdrawn }) => {
      if (withdrawn) return false;
      return sender !== this.view.side && msg !== file?.name; // skip files without a caption
    });
    return texts[texts.length - 1]?.msg ?? "";
  }

  /** The open conversation's unacknowledged messages. */
  get unsent() {
    return this.#outgoing.messagesIn(this.name ?? "");
  }

  /** The unacknowledged messages of all conversations. */
  get outbox() {
    return this.#outgoing;
  }

  /** Whether there are drafts, unsent messages or selected files. */
  get hasUnsent() {
    return !this.#outgoing.isEmpty || this.#attachments.hasFiles;
  }

  /**
   * Show another conversation.
   * @param {string} name
   * @param {number} [startSeq] seq of the message to start at instead of the newest
   */
  open(name, startSeq = 0) {
    const isOther = name !== this.name;
    if (isOther) this.close();
    else this.#closeThread();
    this.#thread.setBusy(true);
    this.#current = new OpenConversation(name, { ...this.#conversationOptions, readMarks: this.#readMarks }, startSeq);
    if (startSeq) this.#thread.seek(startSeq);
    if (isOther) {
      this.#attachments.open(name);
      this.showDraft();
      if (this.composer.text) this.replyBar.show(this.#outgoing.getDraftReplyTo(name));
    }
    this.#readMarks.open(name);
    this.#scheduleRender();
  }

  /** @param {number} seq a message in the open conversation to scroll to */
  goTo(seq) {
    if (this.#current === null) return;
    const { name, isLoaded, oldestSeq, contiguousSeq } = this.#current.state;
    if (!isLoaded || seq < oldestSeq || seq > contiguousSeq) return this.open(name, seq);
    this.#thread.seek(seq);
    this.#scheduleRender();
  }

  /** @param {string} key an extra row to scroll to; older messages are loaded as needed */
  goToRow(key) {
    this.#targetRowKey = key;
    this.#scheduleRender();
  }

  #cancelPendingScroll() {
    this.#targetRowKey = "";
    this.#thread.initPosition();
  }

  /** Close the open conversation. */
  close() {
    this.#closeThread();
    this.#thread.setBusy(false);
    this.#attachments.open(null);
    this.composer.setLetter(null, { text: "" });
    this.replyBar.render();
  }

  #closeThread() {
    this.#current?.close();
    this.#current = null;
    this.#news = null;
    this.#readReporter.reset();
    this.#hasReplied = false;
    this.#targetRowKey = "";
    this.#thread.clear();
    this.#showLoadState();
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
    this.#attachments.forget(conversation);
    this.replyBar.show(undefined, conversation);
  }

  /** Send queued messages and request missed ones. */
  connected() {
    this.#readReporter.reset(); // the last read mark may have been lost
    this.#outgoing.connected();
    // The outbox has adopted other tabs' messages, which this tab may have received already.
    for (const message of this.messages) this.#markStoredIfOwn(message);
    this.#current?.connected();
  }

  disconnected() {
    this.#current?.disconnected();
    this.#outgoing.disconnected();
  }

  /** @param {Message} message */
  onMessage(message) {
    this.#current?.extendTimeout();
    this.#markStoredIfOwn(message);
    this.#current?.merge(message);
  }

  /** @param {Message} message */
  onEdit(message) {
    this.#current?.onEdit(message);
  }

  /** @param {ResumeResult} result */
  onResumed(result) {
    this.#current?.onResumed(result);
  }

  /** @param {ReadMark} mark */
  onRead(mark) {
    this.#readMarks.onRead(mark);
  }

  /** @param {Ack} ack */
  onAck(ack) {
    const unsent = this.#markStored(ack.clientId, ack.seq, ack.msg);
    if (unsent) this.#current?.merge(toStoredMessage(unsent, ack, this.view.agent));
  }

  /** @param {ErrorData} error */
  onError(error) {
    if (this.#outgoing.handleError(error)) return;
    this.#onError(describeErrorCode(error.code, error.msg));
  }

  /** @param {Message[]} messages a history page, already merged */
  #onHistoryPage(messages) {
    for (const message of messages) this.#markStoredIfOwn(message);
    this.#scheduleRender();
  }

  /**
   * If this is one of our own messages, treat it as acknowledged. Its ACK may have been lost.
   * @param {Message} message
   */
  #markStoredIfOwn({ sender, clientId, seq, msg }) {
    if (sender === this.view.side && clientId !== null) this.#markStored(clientId, seq, msg);
  }

  /**
   * @param {string} clientId
   * @param {number} seq
   * @param {string} [msg] the stored text. If it was masked, the row is replaced.
   */
  #markStored(clientId, seq, msg = "") {
    const unsent = this.#outgoing.drop(clientId, seq);
    const isMasked = [msg, unsent?.file?.name].some((text) => text?.includes("••••"));
    if (unsent?.conversation === this.name && !isMasked) this.#thread.markStored(clientId, seq);
    return unsent;
  }

  /**
   * @param {string} text
   * @param {File[]} files
   * @returns {boolean} whether the message was queued and displayed
   */
  #sendMessage(text, files) {
    if (this.name === null) return false;
    const { side, desk } = this.view;
    this.#hasReplied = true;
    const receiver = side === desk ? this.name : desk;
    this.#cancelPendingScroll();
    this.#thread.scrollToEnd();
    const replyTo = this.replyBar.seq;
    const formatted = (side === desk && hasFormatting(text)) || undefined;
    const envelope = { conversation: this.name, sender: side, receiver, replyTo, formatted };
    const generated = this.composer.origin?.generated;
    this.#outgoing.send({ ...envelope, generated, replyRoute: this.hooks?.getReplyRoute() }, text, files);
    this.#onWritten?.();
    this.replyBar.show(undefined);
    this.#renderNow();
    this.#attachments.clear();
    return true;
  }

  /**
   * Send a button's label as the customer's message. The draft, its quote and its files stay.
   * @param {string} label
   * @param {boolean} [wantsPerson] whether only a person's answer ends the wait
   */
  sendChoice(label, wantsPerson) {
    const { side, desk } = this.view;
    this.#hasReplied = true;
    this.#cancelPendingScroll();
    this.#thread.scrollToEnd();
    this.#outgoing.sendChoice({ conversation: side, sender: side, receiver: desk, wantsPerson }, label);
    this.#renderNow();
  }

  /** @param {string} conversation */
  hasDraft(conversation) {
    return this.#outgoing.getDraft(conversation) !== "";
  }

  /** Render again after the extra rows have changed. */
  extraRowsChanged() {
    this.#scheduleRender();
  }

  /** Save the composer's text and its quote. */
  saveDraft() {
    this.composer.save();
  }

  /** Show the open conversation's draft in the composer. */
  showDraft(text = this.#outgoing.getDraft(this.name ?? "")) {
    this.composer.setLetter(null, { text, origin: this.#outgoing.getDraftOrigin(this.name ?? "") });
  }

  /** Delete the open conversation's stored draft and its files, which have moved elsewhere. */
  deleteDraft() {
    this.#outgoing.saveDraft(this.name ?? "", "");
    this.#attachments.clear();
  }

  /** @param {File[]} files */
  addFiles(files) {
    this.#attachments.add(files);
  }

  scrollToEnd() {
    this.#thread.scrollToEnd();
  }

  /**
   * Put a message that was not sent in front of a conversation's draft.
   * @param {string} conversation
   * @param {{msg: string, replyTo?: number | null, generated?: boolean}} message
   */
  restoreDraft(conversation, { msg: text, replyTo, generated }) {
    const current = this.#outgoing.getDraftOrigin(conversation);
    const origin = generated ? { ...current, generated, isRestored: true } : current;
    if (conversation === this.name) {
      if (this.composer.letter) this.showDraft();
      if (replyTo) this.replyBar.show(replyTo);
      this.composer.origin = origin;
      return this.composer.prepend(text);
    }
    const joined = [text, this.#outgoing.getDraft(conversation)].filter(Boolean).join("\n");
    const quoted = replyTo ?? this.#outgoing.getDraftReplyTo(conversation);
    this.#outgoing.saveDraft(conversation, joined, quoted, origin);
  }

  #showLoadState() {
    const load = this.#current?.loadState ?? LOADED;
    // The customer page explains a block itself.
    const isBlocked = load.error instanceof Refused && load.error.code === "disabled";
    showLoadState(byId("log", HTMLElement), isBlocked ? LOADED : load, t("chat.log"));
  }

  #renderNow() {
    this.#showLoadState();
    this.replyBar.render();
    if (this.#current === null) return;
    const { name, messages, isLoaded, hasOlder, newestSeq } = this.#current.state;
    const view = { ...this.view, otherReadSeq: this.#readMarks.otherReadSeq };
    const stored = messages.map((message) => storedEntry(message, view));
    this.#addReceipts(stored);
    if (isLoaded) this.#outgoing.pinStalled(name, newestSeq);
    const [first] = hasOlder ? stored : [];
    const unsent = this.#outgoing
      .messagesIn(name)
      .filter(({ after }) => !first || typeof after !== "number" || after >= first.seq - 1)
      .map((message) => unsentEntry(message, view));
    const { unread } = this.#readMarks;
    scrollToUnread(this.#thread, this.#current, unread, stored);
    const extraRows = isLoaded ? this.#getExtraRows() : [];
    const inRange = extraRows.filter((row) => !first || !isBeforeLoaded(row, first));
    const target = extraRows.find(({ key }) => key === this.#targetRowKey);
    if (target && scrollToRow(this.#thread, this.#current, target)) this.#targetRowKey = "";
    const shown = this.hooks?.arrange(stored, this.#current.state) ?? stored;
    const rows = buildRows(interleave(shown, unsent), this.#hasReplied ? null : unread, inRange);
    const paging = { isLoaded, hasOlder: hasOlder || Boolean(this.hooks?.hasOlder()) };
    this.#thread.show(rows, paging, unread?.afterSeq ?? Infinity);
    this.#readReporter.report();
    if (isLoaded) this.#announceNews(name, extraRows);
  }

  /**
   * @param {string} name
   * @param {import("./timeline.js").ExtraRow[]} extraRows
   */
  #announceNews(name, extraRows) {
    // If the user has written while the history loaded, it may already have a bot's answer.
    this.#news ??= new News(this.#hasReplied ? [] : this.messages, extraRows);
    const news = this.#news;
    const items = news.take(this.messages, extraRows);
    // For a hidden thread, the desk's alert rule speaks, or the page around the closed widget.
    if (items.length === 0 || !isFrameShown() || byId("log", HTMLElement).clientHeight === 0) return;
    announceRows(items, name, this.view, (item) => news === this.#news && news.isCurrent(item));
  }

  /** Return the newest message that can be marked as read, or null while loading. */
  #getReadPosition() {
    const { name, isLoaded, contiguousSeq } = this.#current?.state ?? {};
    if (!name || !isLoaded || !contiguousSeq) return null;
    // Wait for the initial scroll position, or opening a conversation would mark it all as read.
    if (this.#readMarks.unread === null || !this.#thread.isPositioned) return null;
    return { conversation: name, seq: contiguousSeq };
  }
}
