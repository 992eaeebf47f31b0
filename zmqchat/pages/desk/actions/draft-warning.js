/**
 * Warns of an unsent answer or note before an action leaves its conversation. Every such action
 * asks here.
 *
 * @typedef {import("../state/case-requests.js").CaseSnapshot} CaseSnapshot
 * @typedef {import("../../ui/i18n.js").Key} Key
 */

import { names } from "../../chat/session.js";
import { formatList, t } from "../../ui/i18n.js";
import { isSeparate } from "../letters/open-letter.js";
import { letterStore } from "../letters/state/desk-store.js";
import { nameClosing, nameUnsent } from "./action-rules.js";

export class DraftWarning {
  #chat;
  #noteForm;
  #answerGuard;
  #actionPause;

  /**
   * @param {object} parts
   * @param {import("../../chat/chat.js").Chat} parts.chat
   * @param {import("../writing/note-form.js").NoteForm} parts.noteForm
   * @param {import("../writing/answer-guard.js").AnswerGuard} parts.answerGuard
   * @param {import("./action-pause.js").ActionPause} parts.actionPause
   */
  constructor({ chat, noteForm, answerGuard, actionPause }) {
    this.#chat = chat;
    this.#noteForm = noteForm;
    this.#answerGuard = answerGuard;
    this.#actionPause = actionPause;
  }

  /**
   * Refuse the first attempt to end the open conversation if there is a reason to warn.
   * @param {CaseSnapshot} target
   * @param {import("../state/case-requests.js").Action} action
   * @param {() => string} [getOtherWarning] shown if nothing is unsent
   */
  mayEnd(target, action, getOtherWarning = () => "") {
    return this.#passes(target, () => {
      if (isSeparate()) return t("letter.unsent_forward");
      const keys = nameUnsent(this.#findUnsent(target.conversation), "closing");
      return translate(keys, { action: t(nameClosing(action)) }) || getOtherWarning();
    });
  }

  /**
   * Like `mayEnd`, for "Send and done", which leaves only a note unsent.
   * @param {CaseSnapshot} target
   * @param {() => string} getOtherWarning
   */
  maySendAndEnd(target, getOtherWarning) {
    const getWarning = () => {
      const keys = nameUnsent(this.#findUnsent(target.conversation, true), "closing");
      return translate(keys, { action: t("composer.send_done") }) || getOtherWarning();
    };
    return getWarning() === "" || this.#passes(target, getWarning);
  }

  /**
   * Return the warning for a panel or a command of the open conversation, or "".
   * @param {boolean} [sendsAnswer] whether the action sends the answer
   */
  describeOpen(sendsAnswer) {
    return translate(nameUnsent(this.#findUnsent(this.#chat.name ?? "", sendsAnswer), "leaving"));
  }

  /**
   * Return the warning for an action that names its conversations, or "".
   * @param {string[]} conversations
   */
  describe(conversations) {
    /** @type {(kind: "answer" | "note", key: Key) => string} */
    const describeKind = (kind, key) => {
      const found = conversations.filter((name) => this.#findUnsent(name)[kind]);
      const customers = found.map((name) => names.get(name));
      return found.length > 0 ? t(key, { names: formatList(customers) }) : "";
    };
    const answers = describeKind("answer", "composer.draft_for");
    return [answers, describeKind("note", "composer.note_for")].filter(Boolean).join(" ");
  }

  /**
   * @param {CaseSnapshot} target
   * @param {() => string} getWarning
   */
  #passes(target, getWarning) {
    const isAllowed = this.#answerGuard.mayClose(target, getWarning);
    if (!isAllowed) this.#actionPause.start();
    return isAllowed;
  }

  /**
   * @param {string} name a conversation
   * @param {boolean} [sendsAnswer]
   */
  #findUnsent(name, sendsAnswer = false) {
    return { answer: !sendsAnswer && this.#hasAnswer(name), note: this.#noteForm.hasUnsent(name) };
  }

  /** @param {string} name a conversation */
  #hasAnswer(name) {
    if (letterStore.findAnswer(name)?.content.msg.trim()) return true;
    if (name === this.#chat.name) return this.#chat.composer.hasContent;
    const isReturned = this.#noteForm.pending.all.some(
      (one) => one.kind !== "note" && one.isReturned && one.conversation === name,
    );
    return isReturned || this.#chat.hasDraft(name);
  }
}

/**
 * @param {Key[]} keys
 * @param {Record<string, string>} [values]
 */
function translate(keys, values) {
  return keys.map((key) => t(key, values)).join(" ");
}
