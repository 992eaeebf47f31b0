/** Warns of an unsent draft before an action ends its conversation. Every such action asks here. */

import { names } from "../../chat/session.js";
import { formatList, t } from "../../ui/i18n.js";
import { actionPause, answerGuard, chat, noteForm } from "../components.js";
import { isSeparate } from "../letters/open-letter.js";
import { letterStore } from "../letters/state/desk-store.js";
import { nameClosing } from "./action-rules.js";

/**
 * Refuse the first attempt to end the open conversation if there is a reason to warn.
 * @param {import("../state/case-requests.js").CaseSnapshot} target
 * @param {import("../state/case-requests.js").Action} action
 * @param {string} [otherWarning] shown if there is no draft
 */
export function mayEnd(target, action, otherWarning = "") {
  const draftWarning = t("composer.done_with_draft", { action: t(nameClosing(action)) });
  const warning = hasDraft(target.conversation) ? draftWarning : otherWarning;
  return passes(target, isSeparate() ? t("letter.unsent_forward") : warning);
}

/**
 * Like `mayEnd`, for "Send and done", which leaves only a note unsent.
 * @param {import("../state/case-requests.js").CaseSnapshot} target
 * @param {string} otherWarning
 */
export function maySendAndEnd(target, otherWarning) {
  const draftWarning = t("composer.done_with_draft", { action: t("composer.send_done") });
  const warning = noteForm.text.trim() ? draftWarning : otherWarning;
  return warning === "" || passes(target, warning);
}

/**
 * Return the warning for an action that asks in a dialog, or "" if there is no draft.
 * @param {string[]} conversations
 */
export function describeDrafts(conversations) {
  const customers = conversations.filter(hasDraft).map((name) => names.get(name));
  return customers.length > 0 ? t("composer.draft_for", { names: formatList(customers) }) : "";
}

/**
 * @param {import("../state/case-requests.js").CaseSnapshot} target
 * @param {string} warning
 */
function passes(target, warning) {
  const isAllowed = answerGuard.mayClose(target, warning);
  if (!isAllowed) actionPause.start();
  return isAllowed;
}

/** @param {string} name a conversation */
function hasDraft(name) {
  if (letterStore.findAnswer(name)?.content.msg.trim()) return true;
  if (name !== chat.name) return chat.hasDraft(name) || noteForm.hasDraft(name);
  return chat.composer.hasContent || noteForm.text.trim() !== "";
}
