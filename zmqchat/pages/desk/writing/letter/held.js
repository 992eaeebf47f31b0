/**
 * "Undo" for the e-mails that the node still holds: on their card, and in a toast elsewhere.
 *
 * @typedef {import("../scheduled-list.js").ScheduledMessage} ScheduledMessage
 * @typedef {(clientId: string) => unknown} Cancel
 */

import { makeText } from "../../../chat/bubble.js";
import { names } from "../../../chat/session.js";
import { button } from "../../../shell/forms/parts.js";
import { serverNow } from "../../../client/clock.js";
import { icon, make, setText } from "../../../ui/dom.js";
import { t } from "../../../ui/i18n.js";
import { showResult } from "../../actions/action-result.js";
import { chat, navigation, noteForm, renderWithThread } from "../../components.js";
import { describeRecipients } from "../../mail/headers.js";
import { changeDraft, readDraft } from "./drafts.js";
import {
  clearLetter,
  expand,
  openDraft,
  returnToAnswer,
  sending,
  showLetter,
} from "./open-letter.js";

const TICK_MS = 1000;

/** @type {Map<string, ReturnType<typeof showResult>>} by client id */
const results = new Map();
let timer = 0;

/**
 * @param {ScheduledMessage[]} held earliest first
 * @param {Cancel} cancel
 */
export function offerUndo(held, cancel) {
  for (const [id, { dismiss }] of results) {
    if (held.some(({ clientId }) => clientId === id)) continue;
    dismiss();
    results.delete(id);
  }
  for (const { clientId, receiver, letter, dueAt } of held) {
    const name = letter?.kind === "answer" ? names.get(receiver) : (letter?.to ?? "");
    const [text, undo] = [t("letter.sending", { name }), () => cancel(clientId)];
    const result =
      results.get(clientId) ??
      showResult(receiver, text, undo, "good", Date.parse(dueAt) - serverNow());
    result.toast.classList.toggle("has-card", receiver === chat.name);
    results.set(clientId, result);
  }
  if (timer || !held.some(({ receiver }) => receiver === chat.name)) return;
  timer = setTimeout(() => {
    timer = 0;
    renderWithThread();
  }, TICK_MS);
}

/**
 * @param {ScheduledMessage} message
 * @param {Cancel} cancel
 * @returns {import("../../../chat/timeline.js").ExtraRow}
 */
export function makeHeldRow(message, cancel) {
  const date = new Date(message.dueAt);
  const decorate = (/** @type {HTMLElement} */ item) => {
    const seconds = Math.ceil((date.getTime() - serverNow()) / 1000);
    const label =
      /** @type {HTMLElement | null} */ (item.querySelector(".countdown")) ??
      addCard(item, message, cancel);
    setText(label, seconds > 0 ? t("letter.leaves", { seconds }) : t("message.sending"));
  };
  return { key: `held ${message.clientId}`, kind: "act", title: "", text: "", date, decorate };
}

/**
 * @param {HTMLElement} item
 * @param {ScheduledMessage} message
 * @param {Cancel} cancel
 */
function addCard(item, message, cancel) {
  const { clientId, msg: text, formatted = false, letter } = message;
  const countdown = Object.assign(make("span", "countdown"), { ariaLive: "off" });
  const people = [
    make("bdi", "author", t("message.you")),
    make("span", "addresses", describeLetter(message)),
  ];
  const files = letter?.files.map(({ name }) =>
    make("span", "file-chip", icon("file"), make("bdi", "name", name)),
  );
  const undo = button(t("case.undo"), () => cancel(clientId), "quiet");
  const card = make("div", "message", make("p", "letter-people", ...people));
  card.classList.add("letter", "own");
  card.append(
    letter?.subject ? make("p", "letter-subject", make("bdi", "", letter.subject)) : "",
    ...makeText({ text, formatted }, Infinity),
    make("div", "mail-tools", ...(files ?? [])),
  );
  card.append(make("p", "held-foot", icon("later"), countdown, undo));
  item.className = "held";
  item.append(card);
  return countdown;
}

/** @param {ScheduledMessage} message */
export function describeLetter({ letter }) {
  return letter ? describeRecipients([letter.to], letter.cc, letter.bcc) : "";
}

/** @param {ScheduledMessage} message a cancelled e-mail, which goes in front of a newer draft */
export async function restoreLetter(message) {
  const { clientId, receiver, msg, letter } = message;
  if (!letter) return;
  const { kind, mailbox, alias, to, cc, subject, quote } = letter;
  const { forwardedText, withoutFiles } = letter;
  const source = { forward: letter.forward ?? 0, forwardSeq: letter.forwardSeq ?? 0 };
  const key = kind === "new" ? clientId : `${kind}/${receiver}`;
  await sending.get(key); // that clears the draft
  if (readDraft(key).attempt.clientId === clientId) clearLetter(key); // its response was lost
  const newer = readDraft(key);
  const bcc = [...new Set([...letter.bcc, ...newer.bcc])];
  changeDraft(key, { alias, bcc, subject, quote, files: [...letter.files, ...newer.files] });
  if (kind !== "new") navigation.goTo(receiver);
  if (kind === "forward") changeDraft(key, { ...source, forwardedText, withoutFiles });
  if (kind !== "answer") {
    changeDraft(key, { mailbox, to, cc, msg: [msg, newer.msg].filter(Boolean).join("\n") });
    return openDraft(key);
  }
  changeDraft(key, { sentTo: [to, ...cc] });
  returnToAnswer();
  noteForm.mode.show(false);
  chat.restoreDraft(receiver, message);
  showLetter();
  expand(true);
}
