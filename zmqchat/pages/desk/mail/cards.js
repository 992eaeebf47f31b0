/**
 * Combines the messages of each e-mail into one entry, and decides which cards start folded.
 *
 * @typedef {import("../../chat/bubble.js").Entry} Entry
 * @typedef {import("./envelopes.js").Envelopes} Envelopes
 *
 * @typedef {object} MailCard
 * @property {Entry[]} parts its messages
 * @property {import("./envelopes.js").MailEnvelope} [mail] if it was read from a mailbox
 * @property {import("../conversation/delivery.js").SentAnswers} [sent] if it was sent from here
 * @property {string} path the REST path of `mail`
 * @property {string} subject "" unless it has changed
 * @property {string} text
 * @property {string} storedText ends with `text`, and may name the sender and the subject first
 * @property {boolean} awaitsEnvelope
 *
 * @typedef {object} CardSource
 * @property {Envelopes} envelopes
 * @property {(entry: Entry) => boolean} isMail for a message without an envelope
 * @property {(seq: number) => MailCard["sent"]} [findSent]
 * @property {string} [heading] the subject above the conversation
 */

import { t } from "../../ui/i18n.js";
import { bareSubject, withoutSubject } from "./headers.js";
import { drawCard } from "./card-view.js";
import { describeProblem } from "./original.js";

const MAX_HEADING_CHARS = 60; // a longer one may be cut off
const SAME_MAIL_MS = 1000;

/**
 * @param {Entry[]} entries of one conversation, in order
 * @param {CardSource} source
 * @returns {Entry[]}
 */
export function combineMails(entries, { envelopes, isMail, findSent, heading = "" }) {
  /** @type {(Entry | MailCard)[]} */
  const items = [];
  for (const entry of entries) {
    const [mail, sent, last] = [envelopes.find(entry.seq), findSent?.(entry.seq), items.at(-1)];
    const path = mail ? `${envelopes.path}/${mail.id}` : "";
    const awaitsEnvelope = envelopes.isAwaited(entry.seq);
    const card = {
      parts: [entry],
      mail,
      sent,
      path,
      subject: "",
      text: "",
      storedText: "",
      awaitsEnvelope,
    };
    if (!mail && !isMail(entry)) items.push(entry);
    else if (last && "parts" in last && continues(last, card)) last.parts.push(entry);
    else items.push(card);
  }
  let shown = heading.length <= MAX_HEADING_CHARS ? heading : "";
  return items.map((item) => {
    if (!("parts" in item)) return item;
    const subject = item.mail?.subject ?? (item.sent?.subject || shown);
    item.storedText = joinTexts(item);
    item.text = readText(item, item.parts[0].isOwn && !item.mail ? "" : subject);
    if (bareSubject(subject) !== bareSubject(shown) && item.text !== subject)
      item.subject = subject;
    shown = subject;
    return toEntry(item);
  });
}

/**
 * An edited or withdrawn message has its own card, and so has one with another delivery status.
 * The parts of an erased mail share one.
 * @param {MailCard} card
 * @param {MailCard} next
 */
function continues({ parts, mail, sent }, next) {
  const [last, [entry]] = [parts[parts.length - 1], next.parts];
  if (last.isErased && entry.isErased) return last.isOwn === entry.isOwn;
  if (last.version > 0 || entry.version > 0) return false;
  if (mail || next.mail) return mail?.id === next.mail?.id;
  if (last.status || last.author !== entry.author || last.isOwn !== entry.isOwn) return false;
  if (sent || next.sent) return sent === next.sent;
  return Math.abs(+entry.date - +last.date) <= (entry.attachment ? SAME_MAIL_MS : 0);
}

/**
 * @param {MailCard} card
 * @param {string} subject
 */
function readText({ mail, storedText }, subject) {
  if (mail?.problem) return describeProblem(mail.problem);
  const text = mail && !mail.fromCustomer ? storedText.replace(/^\[from .*\]\n\n/, "") : storedText;
  return withoutSubject(text, subject) || text;
}

/** @param {MailCard} card */
function joinTexts({ parts, mail }) {
  if (parts[0].isErased) return parts[0].text;
  const written = parts.filter(
    ({ seq, text, withdrawn }) =>
      withdrawn || (text && !mail?.refusedFiles.some((file) => file.seq === seq)),
  );
  // One line break, so that a table continues in the next message of a long mail.
  return written.map((part) => part.text.trimEnd()).join(mail ? "\n" : "\n\n");
}

/**
 * @param {MailCard} card
 * @returns {Entry}
 */
function toEntry(card) {
  const { parts, mail } = card;
  const { seq, date } = parts[0];
  const key = `letter ${seq}`;
  const entry = { ...parts[parts.length - 1], key, group: key, seq, date };
  // The sender chooses the name, so only the address distinguishes another person.
  if (mail?.sender && (entry.isOwn || !mail.fromCustomer)) entry.author = mail.sender.address;
  if (mail && entry.isOwn)
    Object.assign(entry, { status: t("email.from_program"), icon: "mailed" });
  return {
    ...entry,
    seqs: parts.map((part) => part.seq),
    draw: (item, shown) => drawCard(item, shown, card),
  };
}

/**
 * A card is folded once its thread has moved on: to an answer, and then to another question.
 * @param {Entry[]} cards in order
 * @param {(seq: number) => unknown} getThread
 * @param {(seq: number) => boolean} isAnswer false for an automatic or undelivered one
 * @returns {{folded: Set<number>, firstUnanswered: number}} seqs
 */
export function planReading(cards, getThread, isAnswer) {
  const [asked, answered, past] = [new Set(), new Set(), new Set()];
  const plan = { folded: new Set(), firstUnanswered: 0 };
  for (const { seq, isOwn } of [...cards].reverse()) {
    const thread = getThread(seq);
    if (!isOwn) {
      asked.add(thread);
      if (!answered.has(thread)) plan.firstUnanswered = seq;
    } else if (isAnswer(seq)) {
      answered.add(thread);
      if (asked.has(thread)) past.add(thread);
    }
    if (past.has(thread)) plan.folded.add(seq);
  }
  return plan;
}
