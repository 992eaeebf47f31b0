/**
 * Blocks the first attempt at an action and shows a warning; the second attempt succeeds. "Send" is
 * blocked if a colleague has just answered, or is typing. "Send and done" is blocked if the customer
 * has written in the meantime. Closing is blocked if there is a draft, or no answer.
 * For sending a letter, see seen/seen.js.
 *
 * @typedef {import("../../client/protocol.js").Message} Message
 */

import { byId, make, truncate } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { staffName } from "../../shell/staff-name.js";
import { plainText } from "../../chat/formatting/parse.js";
import { conversationClosed, conversationOpened, conversationUnlisted, messageEdited } from "../state/signals.js";

const MAX_QUOTE_CHARS = 200;
const UNNOTICED_MS = 15_000; // an agent may overlook a message that is this recent

export class AnswerGuard {
  #hasDraft;
  #notice = byId("answered-first", HTMLElement);
  /** @type {Message[]} colleagues' answers and customers' messages that the agent may have missed */
  #unseen = [];
  /** @type {{title: string, message: Message} | null} the message in the notice */
  #shown = null;
  #knowsOfTypist = false; // whether this draft was blocked while a colleague was typing
  #warnedAbout = ""; // the conversation, its newest message and the warning, when closing was last blocked
  /** @type {(() => boolean) | null} whether the shown warning about closing is still true */
  #stillApplies = null;

  /** @param {(conversation: string) => boolean} hasDraft */
  constructor(hasDraft) {
    this.#hasDraft = hasDraft;
    conversationOpened.subscribe(() => this.hideNotice());
    conversationClosed.subscribe(() => this.hideNotice());
    conversationUnlisted.subscribe((name) => this.forget(name));
    messageEdited.subscribe((message) => this.onEdit(message));
  }

  /**
   * @param {Message} message a message that was not sent from this page
   * @param {boolean} answersOpenChat whether it answers the customer in the open conversation
   * @returns {boolean} whether the message will cause a warning
   */
  onMessage(message, answersOpenChat) {
    const { conversation, seq, withdrawn } = message;
    const expire = () => this.#hasDraft(conversation) || this.#take(conversation, isAnswer);
    if (withdrawn) return false;
    if (!this.#hasDraft(conversation) && !answersOpenChat) {
      if (!isAnswer(message)) expire(); // the answer predates this new question
      return false;
    }
    this.#unseen.push(message);
    const isLatestAnswer = () => this.#find(conversation, isAnswer).at(-1)?.seq === seq;
    setTimeout(() => isLatestAnswer() && expire(), UNNOTICED_MS);
    return true;
  }

  /**
   * @param {string} conversation
   * @param {number[]} seqs answers that this agent wrote on another device
   */
  onOwnAnswers(conversation, seqs) {
    this.#take(conversation, ({ seq }) => seqs.includes(seq));
  }

  /** @param {Message[]} thread it may have edits whose events this page has missed */
  followEdits(thread) {
    for (const { id, version = 0 } of this.#unseen) {
      const current = thread.find((message) => message.id === id);
      if (current && (current.version ?? 0) > version) this.onEdit(current);
    }
  }

  /** @param {Message} edited an edited or withdrawn message */
  onEdit(edited) {
    const isSame = (/** @type {Message} */ { id }) => id === edited.id;
    this.#unseen = this.#unseen
      .map((message) => (isSame(message) ? edited : message))
      .filter(({ withdrawn }) => !withdrawn);
    const isNewQuestion = !isAnswer(edited) && !edited.withdrawn && !this.#unseen.some(isSame);
    if (isNewQuestion && this.#hasDraft(edited.conversation)) this.#unseen.push(edited);
    if (this.#shown === null || !isSame(this.#shown.message)) return;
    if (edited.withdrawn) this.#setNotice();
    else this.#showMessage(this.#shown.title, edited);
  }

  /**
   * @param {string | null} conversation
   * @param {string} [typist] the display name of a colleague who is typing an answer
   */
  maySend(conversation, typist) {
    const answer = this.#take(conversation, isAnswer);
    const isNews = typist !== undefined && !this.#knowsOfTypist;
    this.#knowsOfTypist ||= isNews;
    const title = isNews ? t("composer.colleague_typing", { name: staffName(typist) }) : "";
    this.#setNotice(isNews ? [make("b", "", title), t("composer.send_anyway")] : []);
    if (answer === undefined) return !isNews;
    const { agent, sender } = answer;
    const name = agent && agent !== sender ? agent : t("composer.colleague");
    this.#showMessage(t("composer.answered_first", { name }), answer);
    return false;
  }

  /**
   * @param {string} conversation
   * @param {string} name the customer's display name
   */
  maySendAndClose(conversation, name) {
    const question = this.#take(conversation, (message) => !isAnswer(message));
    if (question) this.#showMessage(t("composer.wrote_meanwhile", { name }), question);
    return !question;
  }

  /**
   * Show each warning once, and again after each new message.
   * @param {import("../state/case-requests.js").CaseSnapshot} target
   * @param {() => string} getWarning returns "" if there is no reason to warn
   */
  mayClose({ conversation, seq }, getWarning) {
    const warning = getWarning();
    const state = `${conversation} ${seq} ${warning}`;
    const isAllowed = warning === "" || this.#warnedAbout === state;
    if (!isAllowed) this.#warnedAbout = state;
    this.#setNotice(isAllowed ? [] : [warning]);
    if (!isAllowed) this.#stillApplies = () => getWarning() === warning;
    return isAllowed;
  }

  /** Remove a warning about closing whose reason is gone. */
  dropOutdated() {
    if (this.#stillApplies === null || this.#stillApplies()) return;
    this.#warnedAbout = "";
    this.#setNotice();
  }

  /** @param {string | null} conversation a conversation whose warnings no longer apply */
  reset(conversation) {
    this.forget(conversation);
    this.hideNotice();
  }

  /** @param {string | null} conversation */
  forget(conversation) {
    this.#take(conversation, () => true);
  }

  hideNotice() {
    this.#warnedAbout = "";
    this.#knowsOfTypist = false;
    this.#setNotice();
  }

  /**
   * @param {string | null} conversation
   * @param {(message: Message) => boolean} matches
   */
  #find(conversation, matches) {
    return this.#unseen.filter((message) => message.conversation === conversation && matches(message));
  }

  /**
   * Remove the matching messages, and return the newest of them.
   * @param {string | null} conversation
   * @param {(message: Message) => boolean} matches
   */
  #take(conversation, matches) {
    const taken = new Set(this.#find(conversation, matches));
    this.#unseen = this.#unseen.filter((message) => !taken.has(message));
    return [...taken].at(-1);
  }

  /** @param {(Node | string)[]} content */
  #setNotice(content = []) {
    this.#shown = null;
    this.#stillApplies = null;
    this.#notice.replaceChildren(...content);
  }

  /**
   * @param {string} title
   * @param {Message} message
   */
  #showMessage(title, message) {
    const text = plainText(message);
    const quote = truncate(text, MAX_QUOTE_CHARS);
    this.#setNotice([
      make("b", "", title),
      make("bdi", "", quote === text ? quote : `${quote}…`),
      t("composer.send_anyway"),
    ]);
    this.#shown = { title, message };
  }
}

/** @param {Message} message */
function isAnswer({ receiver, conversation }) {
  return receiver === conversation;
}
