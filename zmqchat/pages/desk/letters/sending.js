/**
 * Sends the open letter as it is on screen.
 *
 * @typedef {import("./state/content.js").LetterContent} LetterContent
 * @typedef {import("./state/entry.js").Letter} Letter
 */

import { hasFormatting } from "../../chat/formatting/parse.js";
import { toWellFormed } from "../../client/protocol.js";
import { addMarks } from "../../shell/replies/reply-text.js";
import { byId } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { forgetResult } from "../actions/action-result.js";
import { actionPause, chat, delivery, ownMessages, render } from "../components.js";
import { areMailboxesLoading, listMailboxes } from "../mail/mail-menu.js";
import { getDraftChannel, getEnvelopes } from "../mail/threads.js";
import { confirmSeen } from "../seen/seen.js";
import { listAnswers } from "./answers.js";
import { areDefaultsLoading, getDefaults, hasNewReader } from "./defaults.js";
import {
  expand,
  field,
  getContent,
  getOpenLetter,
  isEditable,
  updateEditor,
} from "./open-letter.js";
import { finishUploads } from "./files.js";
import { revealQuote } from "./foot.js";
import { isLeaving, rememberSend } from "./held.js";
import { describeRefusal, showFailure } from "./notices.js";
import { commitAddresses, showProblem } from "./parts.js";
import { getSession, isCorrection } from "./sessions.js";
import { isSame } from "./state/content.js";
import { letterStore } from "./state/desk-store.js";

const LOAD_WAIT_MS = 10_000;
const POLL_MS = 50;

/** @type {Set<string>} the letters whose "Send" waits for the conversation to load */
const waiting = new Set();
/** @type {WeakMap<object, symbol>} the last "Send" that had to wait, by session */
const lastAttempts = new WeakMap();

/**
 * Return null if it was not sent; the agent sees why.
 * @param {{done?: boolean}} [options]
 * @param {() => void} [onSending] called when it has passed the page's checks
 */
export async function sendOpenLetter(options = {}, onSending = undefined) {
  const sawDefaults = hasDefaults(); // they may arrive during the check
  if (!(await checkLetter())) return null;
  if (chat.composer.hooks.maySend()) return submitLetter(options, onSending, sawDefaults);
  byId("letter-sheet", HTMLElement).scrollTop = 0; // most warnings concern the recipients
  return null;
}

/** Return whether the agent could see the quote. */
function hasDefaults() {
  return getDefaults(getContent()) !== undefined || isCorrection(getOpenLetter());
}

/** Return whether the open letter is complete, and show what it lacks. */
export async function checkLetter() {
  updateEditor();
  if (chat.composer.isBroken || !commitAddresses()) return false;
  const letter = getOpenLetter();
  if (!letter || !isEditable(letter) || waiting.has(letter.id)) return false;
  const { id } = letter;
  const { kind, to, subject, msg } = letter.content;
  const sawSubject =
    byId("letter-subject", HTMLElement).offsetParent !== null && !areDefaultsLoading();
  const lacksData = () =>
    kind === "answer" ? isMailLoading() : kind === "new" && areMailboxesLoading();
  const isLoading = () => getOpenLetter()?.id === id && lacksData();
  if (isLoading()) forgetResult(null); // meanwhile, "Undo" must not reverse the action before
  waiting.add(id);
  for (let ms = 0; ms < LOAD_WAIT_MS && isLoading(); ms += POLL_MS)
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  waiting.delete(id);
  const current = getOpenLetter();
  if (current?.id !== id || current.content.msg !== msg || isLoading())
    showFailure(id, t("route.loading"));
  else if (actionPause.blocksSending) showProblem(t("route.check"));
  else if (kind !== "answer" && !to) showProblem(t("new_mail.bad_address"), "to");
  else if (kind === "new" && !subject.trim()) showProblem(t("letter.no_subject"), "subject");
  else if (kind === "new" && listMailboxes().length === 0) showProblem(t("new_mail.no_mailbox"));
  else if (kind === "forward" && !getDefaults(current.content)) showProblem(t("letter.not_loaded"));
  else if (kind === "answer" && hasNewReader(current.content) && revealSubjectAndQuote(sawSubject))
    showProblem(t("letter.new_reader"));
  else return true;
  return false;
}

/**
 * Show the subject and the quote. Return whether the agent has missed either.
 * @param {boolean} sawSubject
 */
function revealSubjectAndQuote(sawSubject) {
  expand(true);
  return revealQuote() || !sawSubject;
}

/** The mail may name another customer. Recipients that are still unknown are left to the route guard. */
function isMailLoading() {
  if (getDraftChannel() === null || isCorrection(getOpenLetter())) return false;
  return (
    byId("log", HTMLElement).getAttribute("aria-busy") === "true" ||
    getEnvelopes().isLoading ||
    areDefaultsLoading()
  );
}

/**
 * Send the open letter, which has passed `checkLetter`.
 * @param {{done?: boolean, deliverAt?: number, holdIfAnswered?: boolean}} options
 * @param {() => void} [onSending]
 * @param {boolean} [sawDefaults] whether the quote had loaded at "Send"
 */
export async function submitLetter(options, onSending, sawDefaults = hasDefaults()) {
  const letter = getOpenLetter();
  if (!letter || !isEditable(letter)) return null;
  const { id, content } = letter;
  showProblem(content.to ? "" : t("route.loading"));
  if (!content.to) return null;
  const isAnswer = content.kind === "answer";
  const seen = isAnswer ? findSeen(letter) : undefined;
  if (seen === null) return null; // the agent must first see a new row
  const fields = getShownFields(content);
  if (!sawDefaults && isAnswer) fields.quote = false;
  if (isAnswer) delivery.keepThread(content.replyTo ?? 0);
  if (isAnswer) chat.scrollToEnd(); // to its card
  const earlier = isAnswer ? listAnswers(content.conversation).filter(isLeaving) : [];
  const mustWait = getSession(id).uploads.length > 0 || earlier.some(isPreparing);
  getSession(id).lastSend = { content: { ...content, ...fields }, seen };
  rememberSend(id);
  field.onSend(letter);
  if (mustWait && !(await prepare(id, content, earlier))) return null;
  ownMessages.onSending({ clientId: id });
  onSending?.();
  const { outcome } = await letterStore.send(id, { ...options, seen }, fields);
  if (outcome !== "held" && outcome !== "sent") return null;
  return { id, outcome, seen };
}

/** @param {Letter} answer while the thread loads again, she has seen as much as at its last Send */
function findSeen({ id }) {
  const isLoading =
    byId("log", HTMLElement).getAttribute("aria-busy") === "true" || chat.messages.length === 0;
  return (isLoading && getSession(id).lastSend?.seen) || confirmSeen();
}

/** @param {{id: string}} letter */
function isPreparing({ id }) {
  return getSession(id).isPreparing;
}

/**
 * The store orders only answers that have their files. Wait for that, and return false if one
 * has become a draft again.
 * @param {{id: string}[]} sessions
 */
async function waitForFiles(sessions) {
  const listRemaining = () => sessions.flatMap(({ id }) => letterStore.get(id) ?? []);
  const hasReturned = () => listRemaining().some((one) => one.status !== "held" && !isLeaving(one));
  while (listRemaining().some(isPreparing) && !hasReturned())
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  return !hasReturned();
}

/**
 * Return whether the letter has its files now, is next in order, and is otherwise unchanged.
 * @param {string} id
 * @param {LetterContent} content
 * @param {Letter[]} earlier the conversation's unconfirmed answers
 */
async function prepare(id, content, earlier) {
  const session = getSession(id);
  const count = content.files.length + session.uploads.length;
  const attempt = Symbol();
  lastAttempts.set(session, attempt);
  session.isPreparing = true;
  updateEditor();
  const earlierSessions = earlier.map((one) => getSession(one.id)); // these follow a change of id
  const error = await finishUploads(session);
  const isNext = await waitForFiles(earlierSessions);
  if (!session.isPreparing || lastAttempts.get(session) !== attempt) return false; // undone
  session.isPreparing = false;
  const current = letterStore.get(id)?.content;
  const hasFiles = current?.files.length === count;
  if (isNext && hasFiles && isSame({ ...current, files: content.files }, content)) return true;
  updateEditor();
  render();
  showFailure(session.id, error ? describeRefusal(error) : t("composer.send_anyway"));
  return false;
}

/**
 * Return the fields as the editor shows them, with the defaults that the draft does not store.
 * @param {LetterContent} content
 * @returns {Partial<LetterContent>}
 */
function getShownFields(content) {
  const defaults = getDefaults(content);
  const msg = addMarks(content.msg.trimEnd());
  const fields = { msg, formatted: hasFormatting(msg), subject: content.subject.trim() };
  if (content.kind === "answer") return fields;
  if (content.kind === "new")
    return { ...fields, mailbox: defaults?.mailbox ?? (content.mailbox || listMailboxes()[0]?.id) };
  return {
    ...fields,
    forwardedText: toWellFormed(byId("letter-forwarded", HTMLTextAreaElement).value),
  };
}
