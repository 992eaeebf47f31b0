/**
 * Lists the agent's scheduled messages for the open conversation, above the composer. E-mails that
 * are held for "Undo" are scheduled messages too, but appear in the thread.
 *
 * @typedef {import("../letters/state/content.js").LetterContent & {later: boolean}} Letter
 * @typedef {{clientId: string, receiver: string, msg: string, dueAt: string,
 *   replyTo?: number | null, formatted?: boolean, generated?: boolean,
 *   answeredByColleague?: boolean, customerWroteSince?: boolean, letter?: Letter}} ScheduledMessage
 */

import { connectionStatus } from "../status/connection.js";
import { api, desk, observers } from "../../chat/session.js";
import { describeError } from "../../net/failures.js";
import { LOADED, showLoadState } from "../../net/load-state.js";
import { Resource } from "../../net/resource.js";
import { KEY } from "../../client/protocol.js";
import { byId, icon, make, setText } from "../../ui/dom.js";
import { KeyedList } from "../../ui/keyed-list.js";
import { showError } from "../../ui/toasts.js";
import { dateFormatter, t, watchLanguage } from "../../ui/i18n.js";
import { account, chat, delivery, isReadOnly, lists, noteForm, ownMessages, renderers, reportErrors, rowSources } from "../components.js";
import { plainText } from "../../chat/formatting/parse.js";
import { getWindowEnd } from "../conversation/allowance.js";
import { joinParts } from "../conversation/channels.js";
import { describeScheduledRoute } from "../mail/threads.js";
import { describeCountdown, describeLetter, describeUndo, isUndoing, listHeldLetters, listUnconfirmedLetters, makeHeldRow, offerUndo, scheduled, undoLetter } from "../letters/held.js";
import { letterStore } from "../letters/state/desk-store.js";
import { gapReplayed } from "../state/signals.js";
import { ownAnswerWatchers } from "./colleague-answers.js";
import { describeKeptText } from "./kept-text.js";
import { activatePendingList, restoreIfFree } from "./pending-list.js";
import { fetchScheduled } from "./schedule-requests.js";

const RELOAD_DELAY_MS = 100;

const formatTime = dateFormatter({ month: "short", day: "numeric", hour: "numeric", minute: "2-digit" });

/** @param {string} dueAt ISO 8601, of an answer in the open conversation */
export function dueText(dueAt) {
  const isTooLate = Date.parse(dueAt) >= getWindowEnd(delivery.getChannel(chat.name));
  return joinParts(isTooLate && t("allowance.too_late"), t("schedule.due", { time: formatTime(new Date(dueAt)) }));
}

/** @type {ScheduledList | undefined} */
let instance;

export const getScheduled = () => (instance ??= new ScheduledList());

const isHeld = (/** @type {ScheduledMessage} */ { letter }) => letter?.later === false;
const isAnswer = (/** @type {ScheduledMessage} */ { letter }) => !letter || letter.kind === "answer";

/** @param {ScheduledMessage[]} messages */
function listOpenIds(messages) {
  return messages.filter(({ receiver }) => receiver === chat.name).map(({ clientId }) => clientId).join();
}

/** @param {import("../../client/protocol.js").CaseEntry | null} [entry] whether a node has stopped one of her answers */
function reportsOwnAnswer(entry) {
  return ["held", "maybe_sent"].includes(entry?.reason ?? "") && entry?.author === (account?.user ?? desk);
}

class ScheduledList {
  #messages = new Resource(() => this.#fetch(), () => this.#onLoaded());
  #loadState = make("div");
  #reloadTimer = 0;
  #unconfirmedIds = "";
  /**
   * @type {Set<string>} ids of delivered or cancelled messages, which a late response must not
   *   restore
   */
  #finished = new Set();
  /** @type {Set<string>} ids of cancelled messages, which a late request can schedule again */
  #cancelled = new Set();
  /** @type {Set<string>} ids of messages whose receiver has written again since */
  #overtaken = new Set();
  /** @type {Set<string>} customers who have written since the last load began */
  #recentWriters = new Set();
  /** @type {KeyedList<ScheduledMessage>} */
  #rows = new KeyedList(byId("scheduled", HTMLElement), {
    getKey: ({ clientId }) => clientId,
    make: (message) => this.#makeRow(message),
    update: updateRow,
  });

  constructor() {
    if (isReadOnly) return;
    byId("scheduled", HTMLElement).before(this.#loadState);
    activatePendingList();
    this.#followPendingTexts();
    this.#followLetters();
    rowSources.push(() => {
      const held = this.#listed.filter((one) => isHeld(one) && one.receiver === chat.name);
      return held.map(makeHeldRow);
    });
    renderers.push(() => this.#render());
    watchLanguage(() => this.#render());
    observers.push({
      onEvent: ({ key, data }) => {
        if ((key === KEY.WELCOME && this.#messages.key === null) || key === KEY.ERASED) this.reload();
        else if (key === KEY.CASE && reportsOwnAnswer(data.entry)) this.reload();
        else if (key === KEY.CASE && this.#pending.some((one) => one.letter && one.receiver === data.conversation)) this.#reloadSoon();
        else if (key === KEY.LISTS && data.isOwn) this.#reloadSoon(); // perhaps on another device
        else if (key === KEY.MESSAGE) this.#onMessage(data);
      },
    });
    gapReplayed.subscribe(({ hasOwnScheduled }) => {
      if (hasOwnScheduled || this.#messages.data?.length !== 0) this.reload();
    });
    // LISTS can be 15 s late.
    document.addEventListener("visibilitychange", () => document.hidden || this.reload());
    ownAnswerWatchers.add((conversation, clientIds) => this.#reloadIfOutdated(conversation, clientIds));
  }

  /**
   * @param {string} conversation
   * @param {string[]} clientIds of the agent's scheduled answers there, as a node has just listed them
   */
  #reloadIfOutdated(conversation, clientIds) {
    const known = this.#listed.filter((one) => one.receiver === conversation && isAnswer(one));
    const hasNew = clientIds.some((id) => !known.some(({ clientId }) => clientId === id));
    const hasCancelled = known.some((one) => one.dueAt && !isHeld(one) && !clientIds.includes(one.clientId));
    if (hasNew || hasCancelled) this.#reloadSoon();
  }

  /** Reload when any tab has finished scheduling or cancelling a message. */
  #followPendingTexts() {
    const { pending } = noteForm;
    const listRunning = () =>
      pending.all.filter(({ kind, isReturned }) => kind !== "note" && !isReturned).map(({ message }) => message.clientId);
    let running = listRunning();
    pending.watchers.add(() => {
      const before = running;
      running = listRunning();
      if (before.some((clientId) => !running.includes(clientId))) this.reload();
      this.#render();
    });
  }

  /** Reload when a letter is held, taken back, or has left. */
  #followLetters() {
    letterStore.onNotice(({ kind, id }) => (kind === "undone" || kind === "moved") && this.#remove(id));
    let known = "";
    letterStore.onChange(() => {
      const held = letterStore.list().filter(({ status }) => status === "held" || status === "undoing");
      const current = held.map(({ id, status }) => `${id} ${status}`).join();
      if (current === known) return;
      known = current;
      this.#reloadSoon();
      this.#onChanged();
    });
  }

  /** @param {string} clientId of a letter that is a draft again, and may return under the same id */
  #remove(clientId) {
    this.#overtaken.delete(clientId);
    const others = this.#messages.data?.filter((one) => one.clientId !== clientId);
    if (others && others.length !== this.#messages.data?.length) this.#messages.set("", others);
  }

  /** One change of a letter is reported by a response and by events, which share a request. */
  #reloadSoon() {
    this.#reloadTimer ||= setTimeout(() => this.reload(), RELOAD_DELAY_MS);
  }

  reload() {
    clearTimeout(this.#reloadTimer);
    this.#reloadTimer = 0;
    if (!isReadOnly) this.#messages.open("");
  }

  /** Load once, for a caller that cannot wait for retries. */
  async load() {
    this.#messages.set("", await this.#fetch());
  }

  /** @returns {Promise<ScheduledMessage[]>} */
  async #fetch() {
    const cancelled = new Set(this.#cancelled);
    this.#recentWriters.clear();
    const messages = await noteForm.pending.reconcile(() => fetchScheduled(api, desk));
    for (const { clientId } of messages) {
      if (cancelled.has(clientId)) this.#finished.delete(clientId);
    }
    // The response may be older than such a customer's message.
    if (messages.some(({ receiver }) => this.#recentWriters.has(receiver))) this.reload();
    return messages;
  }

  /** @param {Omit<ScheduledMessage, "dueAt"> & {deliverAt: number}} message */
  async add(message) {
    const { clientId, receiver } = message;
    ownMessages.onSending({ clientId });
    const { response, refusal } = await noteForm.pending.submit({ kind: "schedule", conversation: receiver, message });
    if (refusal) showError(describeKeptText(refusal));
    restoreIfFree(clientId);
    const dueAt = response?.data.dueAt;
    const others = this.#messages.data?.filter((one) => one.clientId !== clientId);
    if (dueAt && others) this.#messages.set("", [...others, { ...message, dueAt }]);
  }

  /** @param {string} clientId return whether its author has the text back */
  async cancel(clientId) {
    const message = this.#listed.find((one) => one.clientId === clientId);
    if (!message) return false;
    if (message.letter) return (await undoLetter(clientId)) !== null;
    const { response, refusal } = await noteForm.pending.submit({ kind: "cancel", conversation: message.receiver, message });
    if (refusal) showError(describeError(refusal));
    if (!response) return false;
    this.#cancelled.add(clientId);
    this.#markFinished(clientId);
    restoreIfFree(clientId);
    return true;
  }

  #onLoaded() {
    // Register the messages as our own, so that their delivery does not trigger a warning.
    for (const { clientId, letter, customerWroteSince } of this.#messages.data ?? []) {
      if (customerWroteSince) this.#overtaken.add(clientId);
      ownMessages.onSending({ clientId });
      letter?.files.forEach((_file, index) => ownMessages.onSending({ clientId: `${clientId}.${index + 1}` }));
    }
    this.#onChanged();
  }

  /** @param {import("../../client/protocol.js").Message & {clientId: string}} stored */
  #onMessage(stored) {
    const { clientId, sender } = stored;
    if (noteForm.pending.stored.find(clientId)?.isReturned) noteForm.pending.remove(clientId);
    if (ownMessages.isFromThisPage(stored)) this.#finished.add(clientId); // it may still be loading
    this.#markFinished(clientId);
    this.#recentWriters.add(sender);
    const overtaken = this.#pending.filter(({ receiver }) => receiver === sender);
    for (const message of overtaken) this.#overtaken.add(message.clientId);
    if (overtaken.length > 0) this.#onChanged();
  }

  /** @param {string} clientId */
  #markFinished(clientId) {
    if (!this.#messages.data?.some((message) => message.clientId === clientId)) return;
    this.#finished.add(clientId);
    this.#onChanged();
  }

  get #pending() {
    // The store learns of a letter's state first.
    const isCurrent = (/** @type {ScheduledMessage} */ { clientId }) =>
      ["held", "undoing", undefined].includes(letterStore.get(clientId)?.status);
    const all = [...listHeldLetters(), ...(this.#messages.data ?? []).filter(isCurrent)];
    return [...new Map(all.map((one) => [one.clientId, one])).values()]
      .filter(({ clientId }) => !this.#finished.has(clientId))
      .filter(({ dueAt, answeredByColleague }) => dueAt || answeredByColleague) // not those that programs hold
      .sort((left, right) => (Date.parse(left.dueAt) || 0) - (Date.parse(right.dueAt) || 0));
  }

  /** Unconfirmed letters are shown too, but count as no answer. */
  get #listed() {
    const unconfirmed = listUnconfirmedLetters();
    return [...this.#pending.filter(({ clientId }) => !unconfirmed.some((one) => one.clientId === clientId)), ...unconfirmed];
  }

  #onChanged() {
    const answers = this.#pending.filter(isAnswer).filter(({ clientId, dueAt }) => dueAt && !this.#overtaken.has(clientId) && !isUndoing(clientId));
    const hasChangedHere = listOpenIds(scheduled.all) !== listOpenIds(this.#pending);
    scheduled.all = this.#pending;
    scheduled.heldAnswers = answers.filter(isHeld);
    answers.reverse(); // the map keeps each customer's earliest time
    lists.setScheduled(new Map(answers.map(({ receiver, dueAt }) => [receiver, dueAt])));
    if (hasChangedHere && delivery.getChannel(chat.name)) reportErrors(delivery.reload(chat.name));
    chat.extraRowsChanged();
    this.#render();
  }

  #render() {
    const unconfirmedIds = listOpenIds(listUnconfirmedLetters());
    if (unconfirmedIds !== this.#unconfirmedIds) chat.extraRowsChanged();
    this.#unconfirmedIds = unconfirmedIds;
    // A new e-mail has no conversation yet, so it is listed while none is open.
    const here = this.#listed.filter(({ receiver, letter }) => chat.name === (letter?.kind === "new" ? null : receiver));
    const settled = here.filter(({ clientId }) => !noteForm.pending.stored.find(clientId));
    this.#rows.show(settled.filter((one) => !isHeld(one) || chat.name === null));
    const hasFailed = this.#messages.error && connectionStatus.isOnline;
    showLoadState(this.#loadState, hasFailed ? this.#messages : LOADED, t("schedule.list"));
    offerUndo(this.#pending.filter(isHeld));
  }

  /** @param {ScheduledMessage} message */
  #makeRow(message) {
    const text = make("bdi", "", plainText(message));
    text.title = plainText(message, true);
    const buttons = [() => this.#deliver(message), () => this.cancel(message.clientId)].map((run) => {
      const button = make("button", "quiet");
      // The second click of a double click could hit the next row.
      button.addEventListener("click", ({ detail }) => detail > 1 || run());
      return button;
    });
    const files = message.letter?.files.map(({ name }) => make("small", "", icon("attach"), " ", make("bdi", "", name))) ?? [];
    return make("li", "", make("span", "quote", make("strong"), text, ...files), ...buttons);
  }

  /** @param {ScheduledMessage} message */
  async #deliver({ clientId, receiver }) {
    try {
      await api.changes.send("/api/messages/scheduled/{clientId}", {
        params: { clientId },
        body: { act: "deliver", sender: desk },
        repeat: "safe",
      });
    } catch (error) {
      showError(describeError(error));
      return this.reload();
    }
    this.#markFinished(clientId);
    if (chat.name === receiver) chat.composer.focus();
  }
}

/**
 * @param {HTMLElement} row
 * @param {ScheduledMessage} message
 */
function updateRow(row, message) {
  const { clientId, dueAt, letter } = message;
  const route = (!letter?.bcc.length && describeScheduledRoute(clientId)) || describeLetter(message);
  const [time, deliver, cancel] = /** @type {HTMLElement[]} */ ([...row.querySelectorAll("strong, button")]);
  const describeDue = isHeld(message) ? describeCountdown : dueText;
  const isUnconfirmed = isHeld(message) && !dueAt;
  const due = dueAt || isUnconfirmed ? describeDue(dueAt) : t("schedule.held");
  row.classList.toggle("is-sending", isUnconfirmed);
  deliver.hidden = isUnconfirmed || isUndoing(clientId);
  cancel.hidden = isUndoing(clientId);
  cancel.classList.add("undo");
  setText(time, joinParts(describeUndo(clientId) || due, route));
  row.dataset.spoken = isHeld(message) ? "" : joinParts(due, route); // neither a countdown nor her own words
  time.classList.toggle("may-leave", describeUndo(clientId) !== "");
  setText(deliver, t("schedule.send_now"));
  setText(cancel, t("message.cancel"));
}
