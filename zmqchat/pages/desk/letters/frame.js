/** The frame around the open letter: its layout, its field's name, "Discard", and "Back" on a phone. */

import { names, usesAccounts } from "../../chat/session.js";
import { describeError } from "../../net/failures.js";
import { fromHtml } from "../../shell/replies/pasted-text.js";
import { toMessage } from "../../shell/replies/reply-text.js";
import { putBlock } from "../../shell/writing/field-edits.js";
import { announce } from "../../ui/announcer.js";
import { confirmDialog } from "../../ui/dialog.js";
import { byId, setAttribute, setText } from "../../ui/dom.js";
import { hasTouchKeyboard } from "../../ui/enter-key.js";
import { t } from "../../ui/i18n.js";
import { chat, lists, noteForm, renderers } from "../components.js";
import { joinParts } from "../conversation/channels.js";
import { describeRecipients } from "../mail/headers.js";
import { getKeycaps } from "../shortcuts.js";
import { conversationClosed, conversationOpened, noteChanged } from "../state/signals.js";
import {
  describeProgram,
  expand,
  focusLetter,
  fold,
  getOpenLetter,
  isEditable,
  isSeparate,
  part,
  returnToAnswer,
  updateEditor,
} from "./open-letter.js";
import { nameRecipient } from "./held.js";
import { getSession } from "./sessions.js";
import { letterStore } from "./state/desk-store.js";
import { isDraft } from "./state/store.js";

const DOUBLE_TAP_MS = 500;
const DOUBLE_TAP_PX = 24;

const form = byId("composer", HTMLElement);
const pane = byId("chat", HTMLElement);
const field = byId("text", HTMLTextAreaElement);

let wasFolded = false; // before the last single click
/** @type {MouseEvent | null} the last click, if it was on "Undo" */
let undoClick = null;

let announcedRecipient = "";

export function activateFrame() {
  renderers.unshift(updateEditor);
  renderers.push(nameField, showLiveChats);
  field.addEventListener("paste", pasteTable);
  conversationOpened.subscribe(() => updateEditor()); // at once, or Enter would still send
  conversationClosed.subscribe(() => updateEditor());
  conversationOpened.subscribe(nameField);
  noteChanged.subscribe(nameField);
  field.addEventListener("focus", nameField);
  form.addEventListener("click", ignoreSecondClick, { capture: true });
  addEventListener("mousedown", ignoreSecondUndo, true);
  addEventListener("click", ignoreSecondUndo, true);
  byId("letter-discard", HTMLElement).onclick = discard;
  // On a phone, writing takes the screen, and "Back" returns to the conversation.
  for (const element of [field, byId("letter-head", HTMLElement)]) {
    for (const type of ["click", "input"])
      element.addEventListener(type, () => expand(getOpenLetter() !== null));
  }
  byId("back", HTMLElement).addEventListener("click", onBack, { capture: true });
}

/** @param {MouseEvent} event folding or unfolding puts another button under the pointer */
function ignoreSecondClick(event) {
  const isFolded = form.classList.contains("is-folded");
  if (event.detail <= 1) wasFolded = isFolded;
  else if (isFolded !== wasFolded) event.stopPropagation();
}

/** @param {MouseEvent} event "Undo" puts the editor under the pointer, and the cursor must stay */
function ignoreSecondUndo(event) {
  if (event.detail === 0) return; // from the keyboard
  if (undoClick && (event.detail > 1 || isDoubleTap(undoClick, event))) {
    event.preventDefault();
    event.stopPropagation();
  } else if (event.type === "click" && event.target instanceof Element)
    undoClick = event.target.closest(".undo, .action-result button") ? event : null;
}

/**
 * A touch screen may report two single clicks.
 * @param {MouseEvent} first
 * @param {MouseEvent} second
 */
function isDoubleTap(first, second) {
  const isNear = Math.hypot(second.x - first.x, second.y - first.y) < DOUBLE_TAP_PX;
  const isSoon = second.timeStamp - first.timeStamp < DOUBLE_TAP_MS;
  return isNear && isSoon && hasTouchKeyboard();
}

function nameField() {
  const content = getOpenLetter()?.content;
  const name = content ? nameRecipient(content) : chat.name && names.get(chat.name);
  const label = name ? t("composer.label_to", { name }) : t("composer.label");
  const hint = content ? describeField(content) : t("composer.hint");
  if (field.getAttribute("aria-label") !== label) field.setAttribute("aria-label", label);
  if (field.placeholder !== hint) field.placeholder = hint;
  const isNamed = content
    ? Boolean(name)
    : chat.name !== null && (!usesAccounts || names.has(chat.name));
  if (!isNamed || form.hidden) announcedRecipient = "";
  else announceRecipient(noteForm.mode.isOn ? t("note.label") : label);
}

/** @param {string} text names who gets the agent's next words */
function announceRecipient(text) {
  const conversation = chat.name ?? "";
  const recipient = `${conversation} ${text}`; // two customers may have the same name
  if (recipient === announcedRecipient || part("head").contains(document.activeElement)) return;
  announcedRecipient = recipient;
  announce(text, { key: "recipient", conversation });
}

/** @param {import("./state/content.js").LetterContent} content */
function describeField({ kind, to, cc }) {
  if (kind !== "answer" || !to) return t("letter.hint");
  return joinParts(t("letter.reply_to", { address: to }), describeRecipients([], cc));
}

/** @param {ClipboardEvent} event anything without a table is pasted as plain text */
function pasteTable(event) {
  if (getOpenLetter() === null) return;
  const text = fromHtml(event.clipboardData?.getData("text/html") ?? "");
  if (!text.includes("\n| --- |")) return;
  event.preventDefault();
  putBlock(field, field.selectionStart, field.selectionEnd, toMessage(text));
}

/** On a phone, an e-mail hides the lists for minutes, so "Back" counts the waiting live chats. */
function showLiveChats() {
  const back = byId("back", HTMLElement);
  const waiting = getOpenLetter() === null ? [] : lists.queue.connected;
  const count = waiting.filter((name) => name !== chat.name).length;
  setAttribute(back, "aria-description", count > 0 ? t("queue.here_count", { count }) : null);
  if (count > 0) back.dataset.here = String(count);
  else delete back.dataset.here;
}

/** @param {Event} event */
function onBack(event) {
  if (chat.name === null || !pane.classList.contains("is-writing") || noteForm.mode.isOn) return;
  event.stopImmediatePropagation();
  returnToAnswer();
  expand(false);
}

/** @param {import("./state/entry.js").Letter | null} letter */
export function showFrame(letter) {
  nameField();
  form.classList.toggle("is-letter", letter !== null);
  if (letter?.status !== "blank" || getSession(letter.id).isTouched) fold(false);
  pane.dataset.letter = letter?.content.kind ?? "";
  byId("note-mode", HTMLElement).hidden = isSeparate();
  part("discard").hidden = !isDraft(letter) || (letter?.status === "blank" && !isSeparate());
  setText(part("keys"), getKeycaps("Control+Enter").join("+"));
  setText(part("program"), describeProgram(letter));
  // A refused "Send" has its own line.
  const error = letter?.status === "local" && !part("problem").textContent ? letter.error : null;
  const unsaved =
    error && error.code !== "unseen" ? `${t("drafts.local")} · ${describeError(error)}` : "";
  const isUndoing = letter?.status === "undoing";
  setText(part("status"), isUndoing ? t("letter.undoing") : unsaved);
  // While its card is visible, only screen readers need this line.
  const hasCard = isUndoing && document.querySelector(".held, #scheduled li")?.clientHeight;
  part("status").classList.toggle("unseen", Boolean(hasCard));
}

async function discard() {
  const letter = getOpenLetter();
  if (!letter || !isEditable(letter)) return;
  const session = getSession(letter.id);
  const answers = { yes: t("new_mail.discard"), no: t("message.cancel"), isDestructive: true };
  if (letter.content.msg && !(await confirmDialog(t("new_mail.discard_question"), answers))) return;
  letterStore.discard(session.id);
  focusLetter();
}
