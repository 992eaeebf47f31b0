/** The frame around the open letter: its layout, its progress, "Discard", and "Back" on a phone. */

import { describeError } from "../../net/failures.js";
import { fromHtml } from "../../shell/replies/pasted-text.js";
import { toMessage } from "../../shell/replies/reply-text.js";
import { putBlock } from "../../shell/writing/field-edits.js";
import { confirmDialog } from "../../ui/dialog.js";
import { byId, setText } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { chat, lists, noteForm, renderers } from "../components.js";
import { getKeycaps } from "../shortcuts.js";
import { conversationClosed, conversationOpened } from "../state/signals.js";
import {
  expand,
  focusLetter,
  getOpenLetter,
  isEditable,
  isSeparate,
  part,
  returnToAnswer,
  updateEditor,
} from "./open-letter.js";
import { isLeaving, offerEarlyUndo, undoLetter } from "./held.js";
import { getSession } from "./sessions.js";
import { letterStore } from "./state/desk-store.js";

const form = byId("composer", HTMLElement);
const pane = byId("chat", HTMLElement);
const field = byId("text", HTMLTextAreaElement);

export function activateFrame() {
  renderers.unshift(updateEditor);
  renderers.push(showLiveChats, offerEarlyUndo);
  field.addEventListener("paste", pasteTable);
  conversationOpened.subscribe(() => updateEditor()); // at once, or Enter would still send
  conversationClosed.subscribe(() => updateEditor());
  part("undo").onclick = () => undoLetter(getOpenLetter()?.id ?? "");
  byId("letter-discard", HTMLElement).onclick = discard;
  // On a phone, writing takes the screen, and "Back" returns to the conversation.
  for (const element of [field, byId("letter-head", HTMLElement)]) {
    for (const type of ["click", "input"])
      element.addEventListener(type, () => expand(getOpenLetter() !== null));
  }
  byId("back", HTMLElement).addEventListener("click", onBack, { capture: true });
}

/** @param {ClipboardEvent} event anything without a table is pasted as plain text */
function pasteTable(event) {
  if (getOpenLetter() === null || field.readOnly) return;
  const text = fromHtml(event.clipboardData?.getData("text/html") ?? "");
  if (!text.includes("\n| --- |")) return;
  event.preventDefault();
  putBlock(field, field.selectionStart, field.selectionEnd, toMessage(text));
}

/** On a phone, an e-mail hides the lists for minutes, so "Back" counts the waiting live chats. */
function showLiveChats() {
  const back = byId("back", HTMLElement);
  const waiting = getOpenLetter() === null ? [] : lists.waiting;
  const count = waiting.filter((name) => name !== chat.name && lists.waits.get(name)?.here).length;
  back.ariaDescription = count > 0 ? t("queue.here_count", { count }) : null;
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
  const hint = letter ? "letter.hint" : "composer.hint";
  const isBusy = letter !== null && !isEditable(letter);
  field.dataset.i18nPlaceholder = hint;
  field.placeholder = t(hint);
  field.readOnly = isBusy;
  for (const input of part("head").querySelectorAll("input")) input.readOnly = isBusy;
  form.classList.toggle("is-letter", letter !== null);
  form.classList.toggle("is-sending", isBusy);
  pane.dataset.letter = letter?.content.kind ?? "";
  byId("note-mode", HTMLElement).hidden = isSeparate();
  part("discard").hidden = !letter || (letter.status === "blank" && !isSeparate());
  part("undo").hidden = !letter || !isLeaving(letter);
  const progress = t(letter?.status === "undoing" ? "pending.cancelling" : "message.sending");
  setText(part("keys"), isBusy ? progress : getKeycaps("Control+Enter").join("+"));
  // A refused "Send" has its own line.
  const error = letter?.status === "local" && !part("problem").textContent ? letter.error : null;
  setText(
    part("status"),
    error && error.code !== "unseen" ? `${t("drafts.local")} · ${describeError(error)}` : "",
  );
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
