/** Tells the agent what became of a letter, also if its request was resumed after a reload. */

import { Refused } from "../../client/rest.js";
import { describeError } from "../../net/failures.js";
import { button } from "../../shell/forms/parts.js";
import { byId, make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { showToast } from "../../ui/toasts.js";
import { chat, renderers } from "../components.js";
import { describeUnsent } from "../seen/seen.js";
import { conversationErased } from "../state/signals.js";
import { nameRecipient } from "./held.js";
import { openLetter } from "./open-letter.js";
import { showProblem } from "./parts.js";
import { letterStore } from "./state/desk-store.js";
import { isDraft } from "./state/store.js";

/** @type {Map<string, {toast: HTMLElement, conversation?: string | null}>} by letter */
const toasts = new Map();
/** @type {Map<string, string>} the line that each unsent letter gets when it is opened */
const problems = new Map();
let correction = ""; // the id of the draft that the current response has returned

export function activateNotices() {
  letterStore.onNotice(onNotice);
  renderers.push(followUnsent);
  conversationErased.subscribe((erased) => {
    for (const [id, { conversation }] of toasts) if (conversation === erased) dismiss(id);
  });
  document.addEventListener("keydown", ({ key, defaultPrevented }) => {
    if (key !== "Escape" || defaultPrevented || document.querySelector("dialog[open]")) return;
    for (const id of toasts.keys()) dismiss(id);
  });
}

/** @param {import("./state/store.js").Notice} notice */
function onNotice({ kind, id, newId, error, content, count = 1 }) {
  if (kind === "copied") showToast(t("letter.copied"), "bad");
  else if (kind === "undone") dismiss(id);
  else if (kind === "too-late") reportUndo(id, t("letter.too_late"), content);
  else if (kind === "undo-failed")
    reportUndo(id, `${t("letter.undo_failed")} ${error ? describeError(error) : ""}`, content);
  else if (kind === "unqueued") reportCorrection(id);
  else if (kind === "stopped" && newId)
    showFailure(isShown(id) ? id : newId, t("message.refused", { reason: t("letter.copied") }));
  else if (kind === "stopped") showFailure(id, t("composer.send_anyway"));
  else if (kind === "refused" && error?.code !== "unseen" && count > 1)
    showFailure(id, `${describeRefusal(error)} ${describeUnsent(count)}`);
  else if (kind === "refused" && error?.code !== "unseen") showFailure(id, describeRefusal(error));
  // In the open conversation, the thread shows the unseen row itself.
  else if (kind === "refused" && !isShown(id)) reportUnsent(id, describeUnseen(count, error));
}

/** @param {string} id the notice about its Undo follows at once, and completes this warning */
function reportCorrection(id) {
  showFailure(id, t("letter.correction_unsent"));
  correction = id;
  queueMicrotask(() => {
    correction = "";
  });
}

/** @type {typeof showLasting} */
function reportUndo(id, text, content) {
  if (correction) showFailure(correction, `${text} ${t("letter.correction_unsent")}`);
  else showLasting(id, text, content);
}

/**
 * @param {number} count
 * @param {Refused} [error]
 */
function describeUnseen(count, error) {
  const advice = describeUnsent(count);
  return error?.reason === "own_answer" ? `${t("refused.own_answer")} ${advice}` : advice;
}

/** @param {unknown} error */
export function describeRefusal(error) {
  if (error instanceof Refused && error.code === "no_file") return t("letter.files_expired");
  return t("message.refused", { reason: describeError(error) });
}

/**
 * @param {string} id a letter that the agent may have left
 * @param {string} text
 */
export function showFailure(id, text) {
  if (isShown(id)) showProblem(text);
  else reportUnsent(id, text, text);
}

/**
 * @param {string} id a letter that is not on screen
 * @param {string} text
 * @param {string} [problem] for the editor, once the letter is open
 */
function reportUnsent(id, text, problem = "") {
  problems.set(id, problem);
  showLasting(id, text);
}

/**
 * The agent is working on something else, so this toast stays until she reacts.
 * @param {string} id
 * @param {string} text
 */
function showLasting(id, text, content = letterStore.get(id)?.content) {
  dismiss(id);
  const line = content ? t("people.preview", { name: nameRecipient(content), text }) : text;
  const buttons = [button(t("files.close"), () => dismiss(id), "quiet")];
  if (problems.has(id)) buttons.unshift(button(t("others.open"), () => openLetter(id), "quiet"));
  for (const one of buttons) one.tabIndex = -1; // toasts are hidden from screen readers
  const toast = showToast(line, "bad", Infinity, content?.conversation ?? "");
  toast.classList.add("letter-failure");
  toast.append(make("span", "", ...buttons));
  toasts.set(id, { toast, conversation: content?.conversation });
}

function followUnsent() {
  for (const [id, problem] of problems) {
    const isUnsent = isDraft(letterStore.get(id));
    if (isUnsent && !isShown(id)) continue;
    if (isUnsent) showProblem(problem);
    problems.delete(id);
    dismiss(id);
  }
}

/** @param {string} id */
function dismiss(id) {
  toasts.get(id)?.toast.remove();
  toasts.delete(id);
}

/** @param {string} id a phone may show the lists instead of the open letter */
function isShown(id) {
  return id === chat.composer.letter?.id && byId("chat", HTMLElement).clientHeight > 0;
}
