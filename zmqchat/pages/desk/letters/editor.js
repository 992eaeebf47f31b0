/**
 * The letter editor. It shows one draft of the store, and writes every change back to it. Which
 * one is decided in state/field.js.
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
  noteForm,
  render,
  renderWithThread,
} from "../components.js";
import { usesMail } from "../conversation/channels.js";
import { getDraftChannel } from "../mail/threads.js";
import { answerChanged, conversationOpened, letterChanged } from "../state/signals.js";
import { releaseCursor, watchStrayTyping } from "../writing/cursor.js";
import { acceptQuote, forgetRoute } from "../writing/route-guard.js";
import { UndoHistory } from "../writing/undo-history.js";
import { beginAnswer, followRoute } from "./answers.js";
import { moveToChat, takeFromChat } from "./carry.js";
import { followDefaults } from "./defaults.js";
import { addFiles } from "./files.js";
import { activateFrame, showFrame } from "./frame.js";
import { activateNotices } from "./notices.js";
import {
  changeLetter,
  expand,
  field,
  focusLetter,
  fold,
  getOpenLetter,
  NEW_MAIL_KEY,
  openLetter,
  returnToAnswer,
  updateEditor,
} from "./open-letter.js";
import { activateParts, clearParts, resetParts, showParts } from "./parts.js";
import { sendOpenLetter } from "./sending.js";
import { activateSessions, getOrigin, getSession, moveSession, saveOrigin } from "./sessions.js";
import { letterStore } from "./state/desk-store.js";

const undoHistory = new UndoHistory(byId("composer", HTMLElement));

/** @type {import("./state/field.js").Editor} */
const editor = {
  read: () => ({
    conversation: chat.name,
    letterId: chat.composer.letter?.id ?? "",
    isMail: isAnsweredByMail(),
    isNote: noteForm.mode.isOn,
    hasContent: chat.composer.hasContent,
    hasCursor: Boolean(document.activeElement?.matches("input, textarea")),
  }),
  beginAnswer,
  takeFromChat,
  draw,
  close,
  openLetter,
  focus: focusLetter,
  release,
  onLeft,
  onBroken,
};

export function activateEditor() {
  activateSessions();
  activateParts();
  activateFrame();
  watchStrayTyping();
  // First, so that the reason appears in the editor.
  letterStore.onNotice((notice) => field.reopenRefused(notice));
  activateNotices();
  document.addEventListener("input", () => field.onTyped());
  for (const type of ["keydown", "beforeinput", "pointerdown"])
    addEventListener(type, () => field.onPressed(), true);
  conversationOpened.subscribe(() => {
    undoHistory.clear();
    field.onOpened();
  });
  if (!isReadOnly) field.attach(editor);
  chat.replyBar.onChanged = onQuoteChanged;
  letterStore.onNotice((notice) => {
    if (notice.newId) moveSession(notice.id, notice.newId);
    field.followNewId(notice);
  });
  letterStore.onChange(() => {
    field.onStoreChanged();
    render();
  });
  // The chat has put a text into the box, which may have to become a letter.
  answerChanged.subscribe(() => {
    if (!chat.composer.letter && isAnsweredByMail()) queueMicrotask(updateEditor);
  });
}

/** Let the answer follow "Reply" on a mail, or the removal of that choice. */
function onQuoteChanged() {
  if (getDraftChannel()) renderWithThread();
  if (field.isUpdating) return;
  const replyTo = chat.replyBar.seq ?? null;
  if (replyTo) returnToAnswer();
  if (getOpenLetter()?.content.kind === "answer") changeLetter({ replyTo });
  // A removal is not accepted like this, since it easily happens by mistake.
  if (replyTo && getDraftChannel()) acceptQuote(replyTo);
}

/** @param {unknown} error */
function onBroken(error) {
  chat.composer.isBroken = true;
  // Outside the caller, which may be the store.
  queueMicrotask(() => {
    throw error;
  });
}

function isAnsweredByMail() {
  const channel = getDraftChannel();
  return channel ? channel.active && channel.kind === "email" : usesMail(chat.name);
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
  if (kind === "answer") followChannel(chosen);
  const defaults = followDefaults(letterStore.get(id));
  const shown = letterStore.get(id) ?? chosen;
  if (isOther) {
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
  if (chat.composer.letter) chat.showDraft();
  followDefaults(null);
  showFrame(null);
  clearParts();
  expand(false);
  undoHistory.clear();
  letterChanged.emit();
}

/** @param {Letter} letter one that was sent, discarded or put aside */
function onLeft({ status }) {
  if (chat.name === null) {
    closeConversation();
    byId("mail-new", HTMLElement).focus();
  }
  if (status !== "blank" && chat.composer.hasContent) {
    actionPause.start(true); // a double press must not send the next draft
  }
  renderWithThread();
}

function release() {
  if (!noteForm.mode.isOn && document.activeElement?.matches("body, #composer *")) releaseCursor();
}
