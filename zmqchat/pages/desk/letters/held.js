/**
 * "Undo" for the e-mails that have not left yet: on their card, and in a toast elsewhere.
 *
 * @typedef {import("../writing/scheduled-list.js").ScheduledMessage} ScheduledMessage
 */

import { makeText } from "../../chat/bubble.js";
import { names } from "../../chat/session.js";
import { button } from "../../shell/forms/parts.js";
import { serverNow } from "../../client/clock.js";
import { tabStorage } from "../../ui/browser/storage.js";
import { icon, make, setText } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { showToast } from "../../ui/toasts.js";
import { forgetResult, showResult } from "../actions/action-result.js";
import { chat, renderWithThread } from "../components.js";
import { describeRecipients } from "../mail/headers.js";
import { field, getOpenLetter, isEditable, openLetter } from "./open-letter.js";
import { getSession } from "./sessions.js";
import { letterStore } from "./state/desk-store.js";

const TICK_MS = 1000;
const LATEST_KEY = "zmqchat-latest-send";

/** @type {(ReturnType<typeof showResult> & {id: string, text: string}) | null} the only "Undo" toast */
let offer = null;
let timer = 0;

/** Kept current by the list of scheduled messages. */
export const scheduled = {
  /** @type {ScheduledMessage[]} */
  all: [],
  /** @type {ScheduledMessage[]} the letters that answer a customer's last message, and can be undone */
  heldAnswers: [],
};

/** @param {import("./state/content.js").LetterContent} content */
export function nameRecipient({ kind, conversation, to }) {
  if (kind !== "answer" || !conversation) return to;
  // After a reload, a Send can be refused before the names have loaded.
  return names.has(conversation) || !to ? names.get(conversation) : to;
}

/** @param {string} id from now on, "Undo" means this letter, whichever response arrives last */
export function rememberSend(id) {
  tabStorage.set(LATEST_KEY, id);
  forgetResult(null);
  offer = null;
}

/** Return the id of the letter that was last sent in this tab, or "". */
export function getLatestSend() {
  return tabStorage.get(LATEST_KEY);
}

/** @param {import("./state/entry.js").Letter} letter */
export function isLeaving(letter) {
  return field.isLeaving(letter);
}

/** @param {string} conversation return its newest answer that is about to leave */
export function findLeavingAnswer(conversation) {
  const leaving = letterStore
    .list()
    .filter(({ content }) => content.kind === "answer" && content.conversation === conversation)
    .filter((one) => !one.isLater && (isLeaving(one) || one.status === "held"));
  return leaving.find(({ id }) => id === getLatestSend()) ?? leaving.at(-1);
}

/**
 * @param {ScheduledMessage[]} letters the held ones, earliest first
 */
export function offerUndo(letters) {
  const held = letters.filter(({ clientId }) => !isUndoing(clientId));
  const leaving = [...held, ...listUnconfirmedLetters()];
  const id = getLatestSend() || leaving.at(-1)?.clientId;
  showOffer(leaving.find(({ clientId }) => clientId === id && !isUndoing(id)));
  if (timer || !held.some(({ receiver }) => chat.name === null || receiver === chat.name)) return;
  timer = setTimeout(() => {
    timer = 0;
    renderWithThread();
  }, TICK_MS);
}

/** @param {ScheduledMessage} [message] */
function showOffer(message) {
  if (!message?.letter) {
    offer?.dismiss();
    offer = null;
    return;
  }
  const { clientId: id, receiver, letter, dueAt } = message;
  const text = t("letter.sending", { name: nameRecipient({ ...letter, conversation: receiver }) });
  // The name may load late, but must not bring back a toast that a later action has replaced.
  if (offer?.id !== id || (offer.text !== text && offer.toast.isConnected))
    offer = { id, text, ...showResult(receiver, text, () => undoLetter(id), "good", Infinity) };
  offer.toast.classList.toggle("has-card", receiver === chat.name);
  if (Date.parse(dueAt) < serverNow()) offer.toast.remove();
}

/**
 * @param {ScheduledMessage} message
 * @returns {import("../../chat/timeline.js").ExtraRow}
 */
export function makeHeldRow(message) {
  const date = new Date(message.dueAt || serverNow());
  const decorate = (/** @type {HTMLElement} */ item) => {
    const label =
      /** @type {HTMLElement | null} */ (item.querySelector(".countdown")) ??
      addCard(item, message);
    const progress = describeCountdown(message.dueAt);
    setText(label, describeUndo(message.clientId) || progress);
    label.classList.toggle("may-leave", describeUndo(message.clientId) !== "");
  };
  return {
    key: `held ${message.clientId} ${message.dueAt} ${isUndoing(message.clientId)}`,
    kind: "act",
    title: "",
    text: "",
    date,
    decorate,
  };
}

/**
 * @param {HTMLElement} item
 * @param {ScheduledMessage} message
 */
function addCard(item, message) {
  const { clientId, msg: text, formatted = false, letter } = message;
  const countdown = make("span", "countdown");
  const isForward = letter?.kind === "forward";
  const people = [
    make("bdi", "author", t(isForward ? "letter.kind_forward" : "message.you")),
    make("span", "addresses", describeLetter(message)),
  ];
  const files = letter?.files.map(({ name }) =>
    make("span", "file-chip", icon("file"), make("bdi", "name", name)),
  );
  const undo = button(t("case.undo"), () => undoLetter(clientId), "quiet");
  const card = make("div", "message", make("p", "letter-people", ...people));
  card.classList.add("letter", "own");
  card.append(
    letter?.subject ? make("p", "letter-subject", make("bdi", "", letter.subject)) : "",
    ...makeText({ text, formatted }, Infinity),
    make("div", "mail-tools", ...(files ?? [])),
  );
  card.append(make("p", "held-foot", icon(isForward ? "forward" : "later"), countdown, undo));
  undo.classList.add("undo");
  undo.hidden = isUndoing(clientId);
  item.className = "held";
  item.classList.toggle("is-sending", !message.dueAt || isUndoing(clientId));
  item.append(card);
  return countdown;
}

/** @param {string} id return "" unless its Undo is unconfirmed */
export function describeUndo(id) {
  if (isUndoing(id)) return t("letter.undoing");
  const isCorrected = letterStore.isQueued(id) || letterStore.get(id)?.status === "undoing";
  return isCorrected ? t("letter.correction_waits") : "";
}

/** @param {string} dueAt "" until the node has the letter */
export function describeCountdown(dueAt) {
  const seconds = Math.ceil((Date.parse(dueAt) - serverNow()) / 1000);
  return seconds > 0 ? t("letter.leaves", { seconds }) : t("message.sending");
}

/** @param {ScheduledMessage} message */
export function describeLetter({ letter }) {
  return letter ? describeRecipients([letter.to], letter.cc, letter.bcc) : "";
}

/** @param {string} id */
export function isUndoing(id) {
  return letterStore.get(id)?.status === "undoing" && !getSession(id).isPreparing;
}

/** @param {string | null} conversation list its answers that can still be undone */
export function listHeldAnswers(conversation) {
  return scheduled.heldAnswers.filter(({ receiver }) => receiver === conversation);
}

/**
 * List the store's held letters as scheduled messages, so that they appear without a request.
 * @returns {ScheduledMessage[]}
 */
export function listHeldLetters() {
  return letterStore.list().flatMap(({ id, content, status, dueAt, isLater }) => {
    if (!dueAt || isLater || (status !== "held" && status !== "undoing")) return [];
    return toScheduled(id, content, new Date(dueAt).toISOString());
  });
}

/** List the letters whose "Send" no node has confirmed. They have no due time. */
export function listUnconfirmedLetters() {
  return letterStore
    .list()
    .filter((one) => isLeaving(one) || (one.status === "undoing" && !one.dueAt))
    .filter(({ id }) => !chat.messages.some(({ clientId }) => clientId === id)) // it has left
    .map(({ id, content }) => {
      const uploads = getSession(id).uploads.map(({ key, file }) => ({
        id: key,
        name: file.name,
        bytes: file.size,
      }));
      return toScheduled(id, { ...content, files: [...content.files, ...uploads] }, "");
    });
}

/**
 * @param {string} clientId
 * @param {import("./state/content.js").LetterContent} content
 * @param {string} dueAt
 * @returns {ScheduledMessage}
 */
function toScheduled(clientId, content, dueAt) {
  const { conversation, msg, formatted } = content;
  const letter = { ...content, later: false };
  return { clientId, receiver: conversation ?? "", msg, formatted, dueAt, letter };
}

/** @param {string} id take a letter back, and open it at once; the response opens nothing */
export async function undoLetter(id) {
  if (isUndoing(id)) return null;
  if (!getLatestSend()) rememberSend(id); // a second press must not reach an earlier letter
  if (getSession(id).isPreparing) {
    getSession(id).isPreparing = false; // its Send has not been submitted
    openLetter(id);
    return letterStore.get(id);
  }
  const row = scheduled.all.find(({ clientId }) => clientId === id);
  const undone = letterStore.undo(id, row);
  if (isUndoing(id)) openLetter(id);
  const draft = await undone;
  if (draft && isEditable(draft) && getOpenLetter()?.id !== draft.id)
    showToast(t("letter.undone"), "good");
  return draft;
}
