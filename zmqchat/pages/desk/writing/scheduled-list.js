/**
 * Lists the agent's scheduled messages for the open conversation, above the composer. E-mails that
 * are held for "Undo" are scheduled messages too, but appear in the thread.
 *
 * @typedef {import("./letter/drafts.js").LetterDraft & {kind: string, later: boolean, replyRoute?: number}} Letter
 * @typedef {{clientId: string, receiver: string, msg: string, dueAt: string,
 *   replyTo?: number | null, formatted?: boolean, generated?: boolean,
 *   answeredByColleague?: boolean, letter?: Letter}} ScheduledMessage
 */

import { api, desk, observers } from "../../chat/session.js";
import { CoalescedLoad } from "../../client/coalesced-load.js";
import { describeError } from "../../net/failures.js";
import { KEY } from "../../client/protocol.js";
import { Refused } from "../../client/rest.js";
import { byId, make, setText } from "../../ui/dom.js";
import { KeyedList } from "../../ui/keyed-list.js";
import { showError } from "../../ui/toasts.js";
import { dateFormatter, t, watchLanguage } from "../../ui/i18n.js";
import { chat, delivery, isReadOnly, lists, ownMessages, renderers, reportErrors, rowSources } from "../components.js";
import { plainText } from "../../chat/formatting/parse.js";
import { getWindowEnd } from "../conversation/allowance.js";
import { joinParts } from "../conversation/channels.js";
import { describeScheduledRoute } from "../mail/threads.js";
import { describeLetter, makeHeldRow, offerUndo, restoreLetter } from "./letter/held.js";
import { letters } from "./letter/open-letter.js";

const PATH = "/api/messages/scheduled";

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

class ScheduledList {
  /** @type {ScheduledMessage[]} the messages of all conversations, earliest first */
  #messages = [];
  /**
   * @type {Set<string>} ids of delivered or cancelled messages, which a late response must not
   *   restore
   */
  #finished = new Set();
  /** @type {Set<string>} ids of messages whose receiver has written again since */
  #overtaken = new Set();
  #loader = new CoalescedLoad(() => this.load());
  /** @type {KeyedList<ScheduledMessage>} */
  #rows = new KeyedList(byId("scheduled", HTMLElement), {
    getKey: ({ clientId }) => clientId,
    make: (message) => this.#makeRow(message),
    update: updateRow,
  });

  constructor() {
    if (isReadOnly) return;
    rowSources.push(() => {
      const held = this.#pending.filter((one) => isHeld(one) && one.receiver === chat.name);
      return held.map((one) => makeHeldRow(one, (id) => this.cancel(id)));
    });
    renderers.push(() => this.#render());
    watchLanguage(() => this.#render());
    observers.push({
      onEvent: ({ key, data }) => {
        if (key === KEY.WELCOME || key === KEY.ERASED) this.reload();
        else if (key === KEY.CASE && data.entry?.reason === "held") this.reload();
        else if (key === KEY.CASE && this.#pending.some((one) => one.letter && one.receiver === data.conversation)) this.reload();
        else if (key === KEY.MESSAGE) this.#onMessage(data);
      },
    });
    // No event reports messages that were scheduled in another tab or on another device.
    document.addEventListener("visibilitychange", () => document.hidden || this.reload());
  }

  reload() {
    reportErrors(this.#loader.request());
  }

  /** @param {string} clientId an e-mail to undo; return whether it is a draft again */
  async cancel(clientId) {
    const message = this.#pending.find((one) => one.clientId === clientId);
    if (!message) showError(t("letter.too_late"));
    return message !== undefined && this.#runAction(message, "cancel");
  }

  async load() {
    /** @type {ScheduledMessage[]} */
    const messages = [];
    for (let hasMore = true; hasMore; ) {
      const after = messages[messages.length - 1]?.clientId;
      const page = await api.request({ path: PATH, query: { sender: desk, after } });
      messages.push(...page.data);
      hasMore = page.hasMore;
    }
    // Register the messages as our own, so that their delivery does not trigger a warning.
    for (const { clientId, letter } of messages) {
      ownMessages.onSending({ clientId });
      letter?.files.forEach((_file, index) => ownMessages.onSending({ clientId: `${clientId}.${index + 1}` }));
    }
    this.#messages = messages
      .filter(({ dueAt, answeredByColleague }) => dueAt || answeredByColleague) // not those that programs hold
      .sort((left, right) => (Date.parse(left.dueAt) || 0) - (Date.parse(right.dueAt) || 0));
    this.#onChanged();
  }

  /** @param {import("../../client/protocol.js").Message & {clientId: string}} stored */
  #onMessage(stored) {
    const { clientId, sender } = stored;
    if (ownMessages.isFromThisPage(stored)) this.#finished.add(clientId); // it may still be loading
    this.#markFinished(clientId);
    const overtaken = this.#pending.filter(({ receiver }) => receiver === sender);
    for (const message of overtaken) this.#overtaken.add(message.clientId);
    if (overtaken.length > 0) this.#onChanged();
  }

  /** @param {string} clientId */
  #markFinished(clientId) {
    if (!this.#messages.some((message) => message.clientId === clientId)) return;
    this.#finished.add(clientId);
    this.#onChanged();
  }

  get #pending() {
    return this.#messages.filter(({ clientId }) => !this.#finished.has(clientId));
  }

  #onChanged() {
    const answers = this.#pending.filter(isAnswer).filter(({ clientId, dueAt }) => dueAt && !this.#overtaken.has(clientId));
    letters.heldAnswers = answers.filter(isHeld);
    answers.reverse(); // the map keeps each customer's earliest time
    lists.setScheduled(new Map(answers.map(({ receiver, dueAt }) => [receiver, dueAt])));
    if (delivery.getChannel(chat.name)) reportErrors(delivery.reload(chat.name));
    chat.extraRowsChanged();
    this.#render();
  }

  #render() {
    // A new e-mail has no conversation yet, so it is listed while none is open.
    const here = this.#pending.filter(({ receiver, letter }) => chat.name === (letter?.kind === "new" ? null : receiver));
    this.#rows.show(here.filter((one) => !isHeld(one) || chat.name === null));
    offerUndo(this.#pending.filter(isHeld), (id) => this.cancel(id));
  }

  /** @param {ScheduledMessage} message */
  #makeRow(message) {
    const text = make("bdi", "", plainText(message));
    text.title = plainText(message, true);
    const buttons = ["deliver", "cancel"].map((act) => {
      const button = make("button", "quiet");
      // The second click of a double click could hit the next row.
      button.addEventListener("click", ({ detail }) => detail > 1 || this.#runAction(message, act));
      return button;
    });
    return make("li", "", make("span", "quote", make("strong"), text), ...buttons);
  }

  /**
   * Deliver a message now, or cancel it and return its text and quote to the draft.
   * @param {ScheduledMessage} message
   * @param {string} act "deliver" or "cancel"
   */
  async #runAction(message, act) {
    const { clientId, receiver, letter } = message;
    try {
      const path = `${PATH}/${encodeURIComponent(clientId)}`;
      await api.request({ path, body: { act, sender: desk } });
    } catch (error) {
      const hasLeft = letter && error instanceof Refused && error.code === "delivered";
      showError(hasLeft ? t("letter.too_late") : describeError(error));
      this.reload();
      return false;
    }
    const shouldRestore = act === "cancel" && !this.#finished.has(clientId);
    this.#finished.add(clientId);
    this.#onChanged();
    if (shouldRestore && letter) restoreLetter(message);
    else if (shouldRestore) chat.restoreDraft(receiver, message);
    else if (chat.name === receiver) chat.composer.focus();
    return true;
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
  setText(time, joinParts(dueAt ? dueText(dueAt) : t("schedule.held"), route));
  setText(deliver, t("schedule.send_now"));
  setText(cancel, t("message.cancel"));
}
