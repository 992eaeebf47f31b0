/**
 * The letter editor. It shows one draft of the store, and writes every change back to it. Which
 * one is decided here: a chosen letter, or else the open conversation's answer.
 *
 * Only the agent's own act changes what the field under her cursor is for, and it does so at once.
 * If the field changes its purpose in any other way, the cursor leaves it.
 *
 * @typedef {import("./state/entry.js").Letter} Letter
 */

import { toWellFormed } from "../../client/protocol.js";
import { tabStorage } from "../../ui/browser/storage.js";
import { byId } from "../../ui/dom.js";
import {
  actionPause,
  chat,
  closeConversation,
  isReadOnly,
  listLetterDrafts,
  noteForm,
  render,
  renderWithThread,
} from "../components.js";
import { usesMail } from "../conversation/channels.js";
import { getDraftChannel } from "../mail/threads.js";
import {
  answerChanged,
  conversationOpened,
  letterChanged,
  letterWanted,
} from "../state/signals.js";
import { acceptQuote, forgetRoute } from "../writing/route-guard.js";
import { UndoHistory } from "../writing/undo-history.js";
import { beginAnswer, findAnswer, followRoute, rememberAnswer } from "./answers.js";
import { moveToChat, takeFromChat } from "./carry.js";
import { followDefaults } from "./defaults.js";
import { addFiles } from "./files.js";
import { activateFrame, showFrame } from "./frame.js";
import { isLeaving } from "./held.js";
import { activateNotices } from "./notices.js";
import {
  changeLetter,
  expand,
  focusLetter,
  fold,
  getOpenLetter,
  isEditable,
  NEW_MAIL_KEY,
  openLetter,
  releaseCursor,
  returnToAnswer,
  updateEditor,
} from "./open-letter.js";
import { activateParts, resetParts, showParts } from "./parts.js";
import { sendOpenLetter } from "./sending.js";
import { activateSessions, getOrigin, getSession, moveSession, saveOrigin } from "./sessions.js";
import { letterStore } from "./state/desk-store.js";

const undoHistory = new UndoHistory(byId("composer", HTMLElement));

/** @type {Letter | null} as it was last drawn */
let shown = null;
let isUpdating = false;
let justLeft = ""; // the id of the last forward or new e-mail, until the agent does something else
let isOpening = false; // until the drafts have loaded, or the agent does something

export function activateEditor() {
  activateSessions();
  activateParts();
  activateFrame();
  letterStore.onNotice(reopenRefused); // first, so that the reason appears in the editor
  activateNotices();
  document.addEventListener("input", () => {
    justLeft = "";
  });
  for (const type of ["keydown", "pointerdown"]) addEventListener(type, endOpening, true);
  conversationOpened.subscribe(() => {
    justLeft = "";
    undoHistory.clear();
    isOpening = true;
    resumeForward();
  });
  letterWanted.subscribe(update);
  chat.replyBar.onChanged = onQuoteChanged;
  letterStore.onNotice(followNewId);
  letterStore.onChange(() => {
    updateEditor();
    resumeForward();
    render();
  });
  // The chat has put a text into the box, which may have to become a letter.
  answerChanged.subscribe(() => {
    if (!chat.composer.letter && isAnsweredByMail()) queueMicrotask(updateEditor);
  });
}

function endOpening() {
  isOpening = false;
}

/** A conversation opens with its unfinished forward, unless it has another draft. */
function resumeForward() {
  if (!isOpening || isUpdating || letterStore.resource.state !== "loaded") return;
  endOpening();
  if (chat.composer.hasContent || noteForm.mode.isOn) return;
  const drafts = listLetterDrafts(chat.name ?? "").filter(isEditable);
  if (drafts.length === 1 && drafts[0].content.kind === "forward") updateEditor(drafts[0].id);
}

/** @param {import("./state/store.js").Notice} notice nothing on screen changes with a letter's id */
function followNewId({ id, newId }) {
  if (!newId) return;
  moveSession(id, newId);
  if (!shown || chat.composer.letter?.id !== id) return;
  shown = { ...shown, id: newId };
  update(newId);
}

/** @param {import("./state/store.js").Notice} notice a refused letter takes only an unused field */
function reopenRefused({ kind, id }) {
  if (kind !== "refused" && kind !== "unqueued") return;
  if (id === justLeft && !document.activeElement?.matches("input, textarea")) openLetter(id);
  else updateEditor();
}

/** Let the answer follow "Reply" on a mail, or the removal of that choice. */
function onQuoteChanged() {
  if (getDraftChannel()) renderWithThread();
  if (isUpdating) return;
  const replyTo = chat.replyBar.seq ?? null;
  if (replyTo) returnToAnswer();
  if (getOpenLetter()?.content.kind === "answer") changeLetter({ replyTo });
  // A removal is not accepted like this, since it easily happens by mistake.
  if (replyTo && getDraftChannel()) acceptQuote(replyTo);
}

/** @param {string} id the letter to show, if it can be */
function update(id) {
  if (isUpdating || isReadOnly) return;
  isUpdating = true; // filling in defaults changes the store, which calls this again
  try {
    const previous = chat.composer.letter ? shown : null;
    const letter = choose(letterStore.get(id));
    if (letter) draw(letter, previous);
    else if (shown) close();
    if (previous && previous.id !== letter?.id && id !== letter?.id) onLeft(previous);
  } catch (error) {
    chat.composer.isBroken = true;
    throw error;
  } finally {
    isUpdating = false;
  }
}

function isAnsweredByMail() {
  const channel = getDraftChannel();
  return channel ? channel.active && channel.kind === "email" : usesMail(chat.name);
}

/** @param {Letter | null} wanted */
function choose(wanted) {
  const current = wanted && isEditable(wanted) ? wanted : null;
  if (current && current.content.kind !== "answer") return current;
  if (chat.name === null) return null;
  const isMail = isAnsweredByMail();
  if (current && (current.status !== "blank" || getSession(current.id).isTouched)) return current;
  if (!chat.composer.letter && chat.composer.hasContent) return isMail ? takeFromChat() : null;
  return findAnswer(chat.name, isMail) ?? (isMail ? beginAnswer() : null);
}

/**
 * @param {Letter} chosen
 * @param {Letter | null} previous
 */
function draw(chosen, previous) {
  const { id } = chosen;
  const { kind, replyTo } = chosen.content;
  const isOther = id !== previous?.id;
  if (kind === "new" && id !== chat.composer.letter?.id) tabStorage.set(NEW_MAIL_KEY, id);
  if (kind === "answer" && (chat.replyBar.seq ?? null) !== replyTo)
    chat.replyBar.show(replyTo ?? undefined);
  const replacesAnswer = isOther && kind === "answer" && previous?.content.kind === "answer";
  if (replacesAnswer) forgetRoute(chosen.content.cc);
  drawText(chosen, isOther ? null : previous);
  if (kind === "answer") {
    rememberAnswer(chosen);
    followChannel(chosen);
  }
  const defaults = followDefaults(letterStore.get(id));
  shown = letterStore.get(id) ?? chosen;
  if (isOther) {
    justLeft = "";
    getSession(id).isPutAside = false;
    resetParts(id);
    fold(kind === "answer");
    expand(kind !== "answer");
  }
  showFrame(shown);
  showParts(shown, defaults);
  // A chat's draft that becomes an answer is still the same text, and she may be typing in it.
  if (isOther && (previous || kind !== "answer")) undoHistory.clear();
  letterChanged.emit();
}

/** @param {Letter} answer */
function followChannel(answer) {
  const channel = getDraftChannel();
  if (channel?.active) followRoute(answer, channel);
  // A chat's draft stays in one browser, so only the tab in use may take the text.
  else if (channel && document.hasFocus()) moveToChat(answer.id);
}

/**
 * @param {Letter} letter
 * @param {Letter | null} previous the same letter, as it was last drawn
 */
function drawText(letter, previous) {
  const { id, content } = letter;
  const { composer } = chat;
  const hasFiles = content.files.length + getSession(id).uploads.length > 0;
  const owner = {
    id,
    hasContent: hasFiles || content.kind === "forward",
    send: sendOpenLetter,
    save: saveText,
    addFiles: (/** @type {File[]} */ files) => addFiles(id, files),
  };
  const isCurrent =
    previous && [previous.content.msg, toWellFormed(composer.text)].includes(content.msg);
  composer.setLetter(
    owner,
    isCurrent ? undefined : { text: content.msg, origin: getOrigin(letter) },
  );
}

function saveText() {
  const letter = getOpenLetter();
  if (!letter) return;
  const { text, origin } = chat.composer;
  changeLetter({ msg: toWellFormed(text), generated: Boolean(origin?.generated) });
  saveOrigin(getOpenLetter() ?? letter, origin);
}

function close() {
  shown = null;
  if (chat.composer.letter) chat.showDraft();
  followDefaults(null);
  showFrame(null);
  expand(false);
  undoHistory.clear();
  letterChanged.emit();
}

/** @param {Letter} letter one that was sent, discarded or put aside */
function onLeft({ id, content, status }) {
  const current = letterStore.get(id);
  const hasUndoFailed = status === "undoing" && !(current && isLeaving(current));
  if (chat.name === null) {
    closeConversation();
    byId("mail-new", HTMLElement).focus();
  } else if (content.kind !== "answer" || hasUndoFailed) placeCursor(id);
  if (content.kind !== "answer") justLeft = id;
  if (status !== "blank" && chat.composer.hasContent) {
    actionPause.start(true); // a double press must not send the next draft
  }
  renderWithThread();
}

/** @param {string} id the letter that has left the field, which now writes to the customer */
function placeCursor(id) {
  const letter = letterStore.get(id);
  const isPutAside = letter !== null && isEditable(letter);
  if (isPutAside) focusLetter();
  else if (!noteForm.mode.isOn && document.activeElement?.matches("body, #composer *"))
    releaseCursor();
}
