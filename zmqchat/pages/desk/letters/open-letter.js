/**
 * Which letter the editor shows, and the ways to open, change and leave one.
 *
 * @typedef {import("./state/entry.js").Letter} Letter
 * @typedef {import("./state/content.js").LetterContent} LetterContent
 */

import { tabStorage } from "../../ui/browser/storage.js";
import { byId, setText } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { chat, closeConversation, navigation, noteForm, panes, render } from "../components.js";
import { getSession } from "./sessions.js";
import { EMPTY } from "./state/content.js";
import { letterStore } from "./state/desk-store.js";
import { Field } from "./state/field.js";

export const NEW_MAIL_KEY = "zmqchat-open-letter"; // the id of this tab's new e-mail, for a reload

export const field = new Field(letterStore, getSession);

export const part = (/** @type {string} */ name) => byId(`letter-${name}`, HTMLElement);
export const getContent = () => getOpenLetter()?.content ?? EMPTY;

/** @param {string} [id] the letter to show; by default the open one, and "" for the answer */
export function updateEditor(id) {
  field.update(id);
}

/** @param {boolean} isExpanded whether writing takes a phone's screen */
export function expand(isExpanded) {
  byId("chat", HTMLElement).classList.toggle("is-writing", isExpanded);
  if (isExpanded) fold(false);
}

/** @param {boolean} isFolded whether the editor is a single line */
export function fold(isFolded) {
  byId("composer", HTMLElement).classList.toggle("is-folded", isFolded);
}

/** Return null while the text box belongs to the chat. */
export function getOpenLetter() {
  return letterStore.get(chat.composer.letter?.id ?? "");
}

/** Return whether a forward or a new e-mail is open. */
export function isSeparate() {
  return (getOpenLetter()?.content.kind ?? "answer") !== "answer";
}

/** @param {Letter} letter */
export function isEditable(letter) {
  return field.isEditable(letter);
}

/** @param {Letter | null} letter */
export function describeProgram(letter) {
  const { program, msg } = letter?.content ?? EMPTY;
  return program && msg && t("letter.by_program", { name: program });
}

export function focusLetter() {
  chat.composer.focus();
}

/** @param {Partial<LetterContent>} fields */
export function changeLetter(fields) {
  const letter = getOpenLetter();
  if (letter && isEditable(letter)) {
    if (!fields.msg) setText(part("problem"), ""); // she may type on without having seen "Not sent"
    getSession(letter.id).isTouched = true;
    letterStore.change(letter.id, fields);
  }
  updateEditor();
}

/** @param {{to: string, msg: string}} [fields] */
export function writeMail(fields) {
  openLetter(letterStore.begin({ ...fields, kind: "new" }).id);
}

/** After a reload, return to this tab's new e-mail. */
export async function resumeMail() {
  const id = tabStorage.get(NEW_MAIL_KEY);
  if (!letterStore.get(id)) await letterStore.refresh();
  if (chat.name !== null || getOpenLetter() || panes.setAside !== null) return;
  if (letterStore.get(id)) openLetter(id);
  else writeMail();
}

/** @param {{seq: number, id?: number, foldedSeqs?: number[]}} mail a sent one has no id */
export function forwardMail({ seq, id, foldedSeqs = [] }) {
  const folded = chat.messages.filter((message) => foldedSeqs.includes(message.seq));
  const withoutFiles = folded.flatMap(({ file }) => file?.id ?? []);
  const source = id ? { forward: id } : { forwardSeq: seq };
  openLetter(
    letterStore.begin({ ...source, kind: "forward", conversation: chat.name, withoutFiles }).id,
  );
}

/** @param {string} id */
export function openLetter(id) {
  const content = letterStore.get(id)?.content;
  if (!content) return;
  // On a phone, writing would hide an e-mail that the agent has not seen on this device.
  const isThreadShown =
    content.conversation === chat.name && byId("chat", HTMLElement).clientHeight > 0;
  if (content.kind === "new" || content.conversation === null) closeConversation();
  else if (content.conversation !== chat.name) navigation.goTo(content.conversation);
  noteForm.mode.show(false);
  chat.composer.setVisible(true);
  panes.showChat();
  updateEditor(id);
  expand(getOpenLetter() !== null && (isThreadShown || content.kind !== "answer"));
  byId(content.to || content.kind === "answer" ? "text" : "letter-to", HTMLElement).focus();
  render();
}

/** Leave a forward or a new e-mail. Its draft stays. */
export function returnToAnswer() {
  if (isSeparate()) updateEditor("");
}
