/**
 * Sends the e-mail in the field. It stays a draft until a node has stored it.
 *
 * @typedef {{clientId: string, seq?: number}} SentLetter `seq`, that of its last message, is missing
 *   while it is held
 */

import { hasFormatting } from "../../../chat/formatting/parse.js";
import { api, desk } from "../../../chat/session.js";
import { newClientId } from "../../../client/client-id.js";
import { describeError } from "../../../net/failures.js";
import { toWellFormed } from "../../../client/protocol.js";
import { Refused } from "../../../client/rest.js";
import { addMarks } from "../../../shell/replies/reply-text.js";
import { byId } from "../../../ui/dom.js";
import { t } from "../../../ui/i18n.js";
import { actionPause, chat, ownMessages } from "../../components.js";
import { listMailboxes } from "../../mail/mail-menu.js";
import { getDraftChannel, getEnvelopes, takeReplyRoute } from "../../mail/threads.js";
import { getScheduled } from "../scheduled-list.js";
import { followDefaults } from "./defaults.js";
import { changeDraft, EMPTY, getKind, readDraft } from "./drafts.js";
import { clearLetter, letters, sending, showLetter } from "./open-letter.js";
import { finishUploads } from "./files.js";
import { areCopiesSaved, commitAddresses, resetParts, showFailure, showProblem } from "./parts.js";

const LOAD_WAIT_MS = 10_000;
const POLL_MS = 50;

/** @type {Set<string>} the drafts whose "Send" waits for the conversation to load */
const waiting = new Set();

/** @returns {Promise<SentLetter | null>} null if it was not sent; the agent sees why */
export async function sendLetter() {
  const key = letters.openKey;
  if (!(await checkLetter()) || !chat.composer.hooks.maySend()) {
    byId("letter-sheet", HTMLElement).scrollTop = 0; // most warnings concern the recipients
    return null;
  }
  try {
    return await postLetter();
  } catch (error) {
    const hasExpired = error instanceof Refused && error.code === "no_file";
    showFailure(key, hasExpired ? t("letter.files_expired") : describeError(error));
    return null;
  }
}

/** Return whether the open e-mail is complete, and show what it lacks. */
export async function checkLetter() {
  const key = letters.openKey;
  const { origin } = chat.composer;
  if (key === null || !commitAddresses()) return false;
  if (!(await areCopiesSaved()) || waiting.has(key)) return false;
  waiting.add(key);
  for (let ms = 0; ms < LOAD_WAIT_MS && isMailLoading(key); ms += POLL_MS)
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  waiting.delete(key);
  const [{ to, subject }, kind] = [readDraft(key), getKind(key)];
  // A model's text that has arrived since "Send" is still unread.
  const isReplaced = key !== letters.openKey || origin !== chat.composer.origin;
  if (isReplaced || actionPause.blocksSending || isMailLoading(key))
    showFailure(key, t("route.check"));
  else if (kind !== "answer" && !to) showProblem(t("new_mail.bad_address"), "to");
  else if (kind === "new" && !subject.trim()) showProblem(t("letter.no_subject"), "subject");
  else if (kind === "new" && listMailboxes().length === 0) showProblem(t("new_mail.no_mailbox"));
  else if (kind === "forward" && followDefaults(key).length === 0)
    showProblem(t("letter.not_loaded"));
  else if (hasGainedRecipients(key)) showProblem(t("route.check"));
  else return !sending.has(key);
  return false;
}

/**
 * The mail may name another customer. Recipients that are still unknown are left to the route guard.
 * @param {string} key
 */
function isMailLoading(key) {
  if (key !== letters.openKey || chat.borrower || getDraftChannel() === null) return false;
  return byId("log", HTMLElement).ariaBusy === "true" || getEnvelopes().isLoading;
}

/** @param {string} key compared only once after an Undo */
function hasGainedRecipients(key) {
  const [{ sentTo }, channel] = [readDraft(key), getDraftChannel()];
  if (sentTo === null || channel === null) return false;
  changeDraft(key, { sentTo: null });
  return [channel.to, ...channel.copies].some((one) => !sentTo.includes(one));
}

/**
 * @param {{deliverAt: number, holdIfAnswered: boolean}} [later]
 * @returns {Promise<SentLetter | null>}
 */
export async function postLetter(later) {
  const key = letters.openKey;
  if (key === null || sending.has(key)) return null;
  const msg = addMarks(toWellFormed(chat.composer.text).trimEnd());
  const fields = { ...getFields(key), ...later, msg, formatted: hasFormatting(msg), sender: desk };
  let onEnded = () => {};
  sending.set(key, new Promise((resolve) => (onEnded = resolve)));
  showProblem("");
  showLetter();
  try {
    const files = await finishUploads(key);
    const clientId = getClientId(key, msg);
    ownMessages.onSending({ clientId });
    const { data } = await api.changes.send("/api/letters", {
      body: { ...fields, files, clientId },
      repeat: "never", // a repeat that arrives after "Undo" would send the e-mail
    });
    clearLetter(key);
    if (key === letters.openKey) resetParts();
    return {
      clientId,
      seq: data.message ? data.message.seq + files.length - (msg ? 0 : 1) : undefined,
    };
  } catch (error) {
    if (error instanceof Refused) changeDraft(key, { attempt: EMPTY.attempt });
    throw error;
  } finally {
    getScheduled().reload(); // even a request that timed out may have succeeded
    sending.delete(key);
    onEnded();
    showLetter();
  }
}

/** @param {string} key */
function getFields(key) {
  const { to, cc, bcc, subject, alias, quote, mailbox, forward, withoutFiles } = readDraft(key);
  const [common, conversation] = [
    { cc, bcc, alias, subject: toWellFormed(subject).trim() },
    chat.name,
  ];
  if (getKind(key) === "new") {
    const chosen = listMailboxes().find(({ id }) => id === mailbox) ?? listMailboxes()[0];
    return { ...common, to, mailbox: chosen?.id };
  }
  const forwardedText = toWellFormed(byId("letter-forwarded", HTMLTextAreaElement).value);
  const source = forward ? { forward } : { forwardSeq: readDraft(key).forwardSeq };
  if (getKind(key) === "forward")
    return { ...common, to, conversation, ...source, forwardedText, withoutFiles };
  return {
    ...common,
    conversation,
    cc: getDraftChannel()?.copies,
    quote: quote && followDefaults(key).length > 0, // only a quote that the agent could see
    generated: chat.composer.origin?.generated,
    replyTo: chat.replyBar.seq,
    replyRoute: takeReplyRoute() || undefined,
  };
}

/**
 * @param {string} key
 * @param {string} msg
 */
function getClientId(key, msg) {
  const { attempt, files, ...draft } = readDraft(key);
  const content = JSON.stringify([
    draft,
    msg,
    files.map(({ name, bytes }) => [name, bytes]).sort(),
  ]);
  const clientId = attempt.content === content ? attempt.clientId : newClientId();
  changeDraft(key, { attempt: { clientId, content } });
  return clientId;
}
