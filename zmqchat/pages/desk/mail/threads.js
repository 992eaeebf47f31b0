/** The e-mail threads of the open conversation: which one the draft answers, and which still wait. */

import { observers } from "../../chat/session.js";
import { formatList, isolate, t } from "../../ui/i18n.js";
import { chat, currentSubject, delivery, isReadOnly, renderWithThread } from "../components.js";
import { getCustomerChannel, joinParts, usesMessenger } from "../conversation/channels.js";
import { listHeldAnswers } from "../letters/held.js";
import { Envelopes } from "./envelopes.js";
import { hasMailbox } from "./mail-menu.js";

/** @type {{name: string | null, envelopes: Envelopes} | undefined} */
let loaded;

observers.push({
  onEvent: () => {},
  onContradicted: () => {
    loaded?.envelopes.close();
    loaded = undefined;
  },
});

export function getEnvelopes() {
  if (loaded?.name !== chat.name) {
    loaded?.envelopes.close();
    loaded = { name: chat.name, envelopes: new Envelopes(chat.name ?? "", renderWithThread) };
  }
  return loaded.envelopes;
}

/** Return the envelope of the mail that the draft answers. */
export function getDraftMail() {
  const [channel, envelopes] = [getDraftChannel(), getEnvelopes()];
  const parts = channel?.active ? channel.threads.flatMap((thread) => thread.parts) : [];
  const seqs = parts.find(({ replyRoute }) => replyRoute === channel?.replyRoute)?.seqs ?? [];
  return seqs.map((seq) => envelopes.find(seq)).find(Boolean);
}

export function lacksRecipient() {
  return getDraftChannel()?.obstacle === "no_recipient";
}

/** Return the channel, with the recipients and the subject of the draft's thread. */
export function getDraftChannel() {
  return delivery.getChannel(chat.name, chat.replyBar.seq);
}

/** Return the route that the composer shows. An answer names it, however late it is stored. */
function getReplyRoute() {
  if (usesMessenger(chat.name)) return undefined; // it has only one
  const channel = getDraftChannel();
  if (channel?.active) return channel.replyRoute ?? 0;
  return channel || hasMailbox() || getCustomerChannel(chat.name) ? 0 : undefined;
}

/** Return the route of an answer that is being sent, and keep the composer in its thread. */
export function takeReplyRoute() {
  delivery.keepThread(chat.replyBar.seq);
  return getReplyRoute();
}

/** @param {string} clientId that of a scheduled answer; one that stays in the chat gets "" */
export function describeScheduledRoute(clientId) {
  const reply = delivery.getChannel(chat.name)?.scheduled.find((one) => one.clientId === clientId);
  if (reply === undefined) return "";
  const { to, copies, subject } = reply;
  const copied = copies.length > 0 && t("delivery.copied", { copies: formatList(copies) });
  return joinParts(isolate(to), copied, subject && t("email.subject", { subject }));
}

/** List the threads without an answer, oldest first. For a single one, "Waiting" says enough. */
function listUnanswered() {
  const channel = delivery.getChannel(chat.name);
  const threads = channel?.active ? channel.threads : [];
  const lastSeq = Math.max(...threads.flatMap(({ seqs }) => seqs));
  const open = threads.filter(({ unansweredSeq }) => unansweredSeq !== null).reverse();
  if (threads.length === 1 || open.every((one) => one === threads[0] && one.unansweredSeq === lastSeq)) return [];
  return open.map(({ parts, unansweredSeq, subject }) => {
    return { parts, seq: unansweredSeq ?? 0, subject: subject || t("email.no_subject") };
  });
}

/** Return a thread that neither the draft nor an unsent message answers. */
export function findForgotten(hasDraft = chat.composer.hasContent) {
  const answered = chat.unsent.filter(({ refusal }) => !refusal).map(({ replyRoute }) => replyRoute);
  answered.push(...listHeldAnswers(chat.name).map(({ letter }) => letter?.replyRoute ?? undefined));
  if (hasDraft || chat.replyBar.seq) answered.push(getReplyRoute());
  return listUnanswered().find(({ parts }) => !parts.some(({ replyRoute }) => answered.includes(replyRoute)));
}

/**
 * Among several threads, mark the mail that the draft answers. Name the subject of an answer that
 * starts or changes the thread.
 * @param {import("../../chat/bubble.js").Entry[]} entries changed in place
 */
export function markThreads(entries) {
  const threads = delivery.getChannel(chat.name)?.threads ?? [];
  const bySeq = new Map(threads.flatMap((thread) => thread.seqs.map((seq) => [seq, thread])));
  const answered = threads.length > 1 && !isReadOnly ? getDraftMail()?.seq : undefined;
  for (const entry of entries) {
    const thread = bySeq.get(entry.seq);
    if (entry.seq === answered) {
      Object.assign(entry, { status: joinParts(t("email.being_answered"), entry.status), tone: "warning" });
    } else if (entry.isOwn && !currentSubject() && thread?.subject && thread !== bySeq.get(entry.seq - 1)) {
      entry.status = joinParts(t("email.subject", { subject: thread.subject }), entry.status);
    }
  }
}
