/**
 * "Undo" for the e-mails that have not left yet: on their card, and in a toast elsewhere.
 *
 * @typedef {import("../writing/scheduled-list.js").ScheduledMessage} ScheduledMessage
 */

import { makeText } from "../../chat/bubble.js";
import { names } from "../../chat/session.js";
import { button } from "../../shell/forms/parts.js";
import { serverNow } from "../../client/clock.js";
import { icon, make, setText } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { showToast } from "../../ui/toasts.js";
import { showResult } from "../actions/action-result.js";
import { chat, renderWithThread } from "../components.js";
import { describeRecipients } from "../mail/headers.js";
import { getOpenLetter, openLetter } from "./open-letter.js";
import { getSession } from "./sessions.js";
import { letterStore } from "./state/desk-store.js";

const TICK_MS = 1000;

/** @type {Map<string, ReturnType<typeof showResult>>} by client id */
const results = new Map();
/** @type {typeof results} the same for letters whose Send has no response yet */
const earlyResults = new Map();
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

/** From "Send" on, "Undo" means this letter, even if the agent moves on before the response. */
export function offerEarlyUndo() {
  const sending = letterStore.list().filter(isLeaving);
  for (const [id, { dismiss }] of earlyResults) {
    if (sending.some((letter) => letter.id === id)) continue;
    dismiss();
    earlyResults.delete(id);
  }
  for (const { id, content } of sending) {
    const text = t("letter.sending", { name: nameRecipient(content) });
    const result =
      earlyResults.get(id) ??
      showResult(content.conversation ?? "", text, () => undoLetter(id), "good", Infinity);
    result.toast.classList.toggle(
      "has-card",
      content.kind !== "new" && content.conversation === chat.name,
    );
    earlyResults.set(id, result);
  }
}

/** @param {import("./state/entry.js").Letter} letter */
export function isLeaving({ id, status }) {
  return status === "sending" || getSession(id).isPreparing;
}

/** @param {string} conversation return its newest answer that is about to leave */
export function findLeavingAnswer(conversation) {
  return letterStore
    .list()
    .filter(({ content }) => content.kind === "answer" && content.conversation === conversation)
    .filter((one) => !one.isLater && (isLeaving(one) || one.status === "held"))
    .at(-1);
}

/**
 * @param {ScheduledMessage[]} letters the held ones, earliest first
 */
export function offerUndo(letters) {
  const held = letters.filter(({ clientId }) => !isUndoing(clientId));
  for (const [id, { dismiss }] of results) {
    if (held.some(({ clientId }) => clientId === id)) continue;
    dismiss();
    results.delete(id);
  }
  for (const { clientId, receiver, letter, dueAt } of held) {
    const name = letter ? nameRecipient({ ...letter, conversation: receiver }) : "";
    const [text, undo] = [t("letter.sending", { name }), () => undoLetter(clientId)];
    const result =
      results.get(clientId) ??
      showResult(receiver, text, undo, "good", Date.parse(dueAt) - serverNow());
    result.toast.classList.toggle("has-card", receiver === chat.name);
    results.set(clientId, result);
  }
  if (timer || !held.some(({ receiver }) => chat.name === null || receiver === chat.name)) return;
  timer = setTimeout(() => {
    timer = 0;
    renderWithThread();
  }, TICK_MS);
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
    setText(label, isUndoing(message.clientId) ? t("letter.undoing") : progress);
  };
  return {
    key: `held ${message.clientId} ${message.dueAt}`,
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
  const countdown = Object.assign(make("span", "countdown"), { ariaLive: "off" });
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
  item.className = "held";
  item.classList.toggle("is-sending", !message.dueAt);
  item.append(card);
  return countdown;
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
  return letterStore.get(id)?.status === "undoing";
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
  if (getSession(id).isPreparing) {
    getSession(id).isPreparing = false; // its Send has not been submitted
    openLetter(id);
    return letterStore.get(id);
  }
  const row = scheduled.all.find(({ clientId }) => clientId === id);
  const undone = letterStore.undo(id, row);
  if (isUndoing(id)) openLetter(id);
  const draft = await undone;
  if (draft && getOpenLetter()?.id !== draft.id) showToast(t("letter.undone"), "good");
  return draft;
}
