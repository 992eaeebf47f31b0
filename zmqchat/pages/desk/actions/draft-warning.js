/**
 * Warns of an unsent draft before an action ends its conversation. Every such action asks here.
 *
 * @typedef {import("../state/case-requests.js").CaseSnapshot} CaseSnapshot
 */

import { names } from "../../chat/session.js";
import { formatList, t } from "../../ui/i18n.js";
import { isSeparate } from "../letters/open-letter.js";
import { letterStore } from "../letters/state/desk-store.js";
import { nameClosing } from "./action-rules.js";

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
   * @param {string} [otherWarning] shown if there is no draft
   */
  mayEnd(target, action, otherWarning = "") {
    const draftWarning = t("composer.done_with_draft", { action: t(nameClosing(action)) });
    const warning = this.#hasDraft(target.conversation) ? draftWarning : otherWarning;
    return this.#passes(target, isSeparate() ? t("letter.unsent_forward") : warning);
  }

  /**
   * Like `mayEnd`, for "Send and done", which leaves only a note unsent.
   * @param {CaseSnapshot} target
   * @param {string} otherWarning
   */
  maySendAndEnd(target, otherWarning) {
    const draftWarning = t("composer.done_with_draft", { action: t("composer.send_done") });
    const warning = this.#noteForm.text.trim() ? draftWarning : otherWarning;
    return warning === "" || this.#passes(target, warning);
  }

  /**
   * Return the warning for an action that asks in a dialog, or "" if there is no draft.
   * @param {string[]} conversations
   */
  describe(conversations) {
    const customers = conversations
      .filter((name) => this.#hasDraft(name))
      .map((name) => names.get(name));
    return customers.length > 0 ? t("composer.draft_for", { names: formatList(customers) }) : "";
  }

  /**
   * @param {CaseSnapshot} target
   * @param {string} warning
   */
  #passes(target, warning) {
    const isAllowed = this.#answerGuard.mayClose(target, warning);
    if (!isAllowed) this.#actionPause.start();
    return isAllowed;
  }

  /** @param {string} name a conversation */
  #hasDraft(name) {
    if (letterStore.findAnswer(name)?.content.msg.trim()) return true;
    if (name !== this.#chat.name) return this.#chat.hasDraft(name) || this.#noteForm.hasDraft(name);
    return this.#chat.composer.hasContent || this.#noteForm.text.trim() !== "";
  }
}
