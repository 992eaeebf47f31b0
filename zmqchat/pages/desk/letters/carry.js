/** Moves an answer between a letter and the chat, or to another conversation. */

import { api } from "../../chat/session.js";
import { toWellFormed } from "../../client/protocol.js";
import { nullIfNotFound, rethrowUnexpected } from "../../client/rest.js";
import { describeError } from "../../net/failures.js";
import { t } from "../../ui/i18n.js";
import { showError } from "../../ui/toasts.js";
import { chat, navigation } from "../components.js";
import { getDraftChannel } from "../mail/threads.js";
import { beginAnswer } from "./answers.js";
import { getOpenLetter, returnToAnswer, updateEditor } from "./open-letter.js";
import { addFiles } from "./files.js";
import { getSession, saveOrigin } from "./sessions.js";
import { letterStore } from "./state/desk-store.js";
import { isDraft } from "./state/store.js";

/** Return the files of the open answer. An upload belongs to one conversation, so they are downloaded. */
export async function fetchFiles() {
  returnToAnswer();
  const letter = getOpenLetter();
  if (!letter) return [];
  const local = getSession(letter.id).uploads.map(({ file }) => file);
  const stored = letter.content.files.map(async ({ id, name }) => {
    const blob = await nullIfNotFound(api.downloadFile(letter.content.conversation ?? "", id));
    if (!blob) showError(`${name} · ${t("letter.files_expired")}`);
    return blob ? [new File([blob], name, { type: blob.type })] : [];
  });
  return [...(await Promise.all(stored)).flat(), ...local];
}

/** Make a letter of the chat's draft. */
export function takeFromChat() {
  const letter = toLetter(chat.composer, { replyTo: chat.replyBar.seq });
  chat.deleteDraft();
  return letter;
}

/**
 * @param {{text: string, files: File[], origin?: import("../../compose/drafts.js").Origin}} draft
 * @param {Partial<import("./state/content.js").LetterContent>} fields
 */
function toLetter({ text, files, origin }, fields) {
  const letter = beginAnswer({ ...fields, msg: toWellFormed(text), generated: origin?.generated });
  getSession(letter.id).isTouched = true;
  saveOrigin(letter, origin);
  if (files.length > 0) addFiles(letter.id, files);
  return letter;
}

/** @param {string} id the open answer, in a conversation that now uses the chat */
export async function moveToChat(id) {
  const session = getSession(id);
  if (!isDraft(letterStore.get(id))) return;
  if (session.isMovingToChat || chat.hasDraft(chat.name ?? "")) return;
  session.isMovingToChat = true;
  try {
    const files = await fetchFiles();
    session.isMovingToChat = false;
    const letter = getOpenLetter();
    if (letter?.id !== id || !isDraft(letter) || getDraftChannel()?.active) return;
    chat.composer.setLetter(null);
    chat.saveDraft();
    chat.addFiles(files);
    letterStore.discard(id);
  } catch (error) {
    rethrowUnexpected(error);
    showError(describeError(error)); // it stays a letter, with its files
  }
}

/**
 * @param {string} conversation
 * @param {File[]} letterFiles from `fetchFiles`
 */
export function carryAnswer(conversation, letterFiles) {
  const source = getOpenLetter();
  if (source && !isDraft(source)) return navigation.openForReply(conversation);
  const { text, origin } = chat.composer;
  const files = source ? letterFiles : chat.composer.files;
  const { bcc, subject, quote, signature } = source?.content ?? {};
  const isWritten = chat.composer.hasContent || Boolean(subject || bcc?.length);
  if (source) letterStore.discard(source.id);
  else {
    chat.replyBar.show(undefined);
    chat.deleteDraft();
  }
  navigation.openForReply(conversation);
  if (!isWritten) return;
  if (getOpenLetter())
    return updateEditor(toLetter({ text, files, origin }, { bcc, subject, quote, signature }).id);
  const other = chat.composer.origin;
  if (origin)
    chat.composer.origin = other?.generated
      ? { ...origin, generated: true, isRestored: true }
      : origin;
  chat.composer.prepend(text);
  chat.addFiles(files);
}
