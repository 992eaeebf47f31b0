/**
 * Gives a stuck chat message back to its author if she has since answered from another browser.
 *
 * @typedef {import("../../client/unsent-storage.js").SavedMessage} SavedMessage
 *
 * @typedef {object} Parts
 * @property {import("../../net/api.js").Api} api
 * @property {import("../../chat/chat.js").Chat} chat
 * @property {import("../../chat/display-names.js").DisplayNames} names
 * @property {import("../conversation/own-messages.js").OwnMessages} ownMessages
 * @property {import("../navigation.js").Navigation} navigation
 * @property {() => void} render
 */

import { button } from "../../shell/forms/parts.js";
import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { showToast } from "../../ui/toasts.js";
import { conversationErased, conversationUnlisted } from "../state/signals.js";
import { isReplaced } from "./replaced.js";

/** @type {Map<string, HTMLElement>} by conversation */
const toasts = new Map();

/** @param {Parts} parts */
export function watchStuckAnswers(parts) {
  const { api, chat, ownMessages, render } = parts;
  chat.outbox.setStuckCheck({
    isReplaced: (message) => isReplaced(api, message, (id) => ownMessages.isFromThisBrowser(id)),
    onReplaced: (message) => {
      restoreIfFree(chat, message);
      report(message.conversation, parts);
      render();
    },
  });
  conversationErased.subscribe(dismiss);
  conversationUnlisted.subscribe(dismiss);
  document.addEventListener("keydown", ({ key, defaultPrevented }) => {
    if (key !== "Escape" || defaultPrevented) return;
    for (const conversation of toasts.keys()) dismiss(conversation);
  });
}

/**
 * Otherwise the message stays in the thread, as not sent.
 * @param {Parts["chat"]} chat
 * @param {SavedMessage} message
 */
function restoreIfFree(chat, message) {
  const { conversation, clientId, file } = message;
  // Filling the open field moves the focus there.
  const isTypingElsewhere = document.activeElement?.matches(":read-write:not(#text)");
  const isBusy = chat.composer.hasContent || chat.composer.letter || isTypingElsewhere;
  if (file || chat.hasDraft(conversation) || (conversation === chat.name && isBusy)) return;
  chat.outbox.drop(clientId);
  chat.restoreDraft(conversation, message);
}

/**
 * @param {string} conversation
 * @param {Parts} parts
 */
function report(conversation, { names, navigation }) {
  dismiss(conversation);
  const text = `${t("refused.own_answer")} ${t("composer.send_anyway")}`;
  const name = names.get(conversation);
  const line = names.has(conversation) ? t("people.preview", { name, text }) : text;
  const open = () => {
    dismiss(conversation);
    navigation.openForReply(conversation);
  };
  const buttons = [
    button(t("others.open"), open, "quiet"),
    button(t("files.close"), () => dismiss(conversation), "quiet"),
  ];
  for (const one of buttons) one.tabIndex = -1; // toasts are hidden from screen readers
  const toast = showToast(line, "bad", Infinity, conversation);
  toast.classList.add("letter-failure");
  toast.append(make("span", "", ...buttons));
  toasts.set(conversation, toast);
}

/** @param {string} conversation */
function dismiss(conversation) {
  toasts.get(conversation)?.remove();
  toasts.delete(conversation);
}
