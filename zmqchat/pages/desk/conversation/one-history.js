/**
 * Shows the open conversation with its e-mails, and between its messages those of its duplicates, of
 * the chat that it continues, and of linked conversations. An e-mail thread is never mixed with
 * linked conversations.
 *
 * @typedef {import("../../chat/bubble.js").Entry} Entry
 */

import { names, observers } from "../../chat/session.js";
import { isSameGroup } from "../../chat/timeline.js";
import { t } from "../../ui/i18n.js";
import { chat, currentSubject, delivery, entries as caseEntries, person, renderers, renderWithThread, reportErrors } from "../components.js";
import { translations } from "../assist/translations.js";
import { AbsenceNotes } from "../mail/absence-notes.js";
import { combineMails, planReading } from "../mail/cards.js";
import { listMailActions } from "../mail/other-customer.js";
import { getEnvelopes, markThreads, takeReplyRoute } from "../mail/threads.js";
import { LinkedHistory } from "../persons/history.js";
import { followThread } from "../seen/seen.js";
import { describeVia } from "../../shell/channel-kinds.js";
import { getCustomerChannel, isUnproven, joinParts, usesMail } from "./channels.js";
import { References } from "./references.js";

const renderThread = () => chat.extraRowsChanged();
/** @type {Map<string, LinkedHistory>} */
const histories = new Map();
/** @type {string | null} */
let conversation = null;
/** @type {ReturnType<typeof planReading> | null} made once, so that nothing folds while it is read */
let plan = null;
let references = new References("", followLinks);
let absenceNotes = new AbsenceNotes("", renderThread);

export function activateOneHistory() {
  Object.assign(chat.view, { noticeRemark: "notice.no_answer" });
  chat.hooks = {
    arrange,
    getReplyRoute: takeReplyRoute,
    getActions: listMailActions,
    hasOlder: () => [...histories.values()].some(({ hasOlder }) => hasOlder),
    loadOlder: () => histories.forEach((history) => history.loadOlder()),
    mayEdit: ({ conversation, seq }) => delivery.allowsEdit(conversation, seq),
    isQueued: ({ conversation, seq }) => delivery.isQueued(conversation, seq),
  };
  caseEntries.extendRows = (rows) => {
    followConversation();
    references.follow();
    absenceNotes.follow();
    return [...references.extend(rows), ...absenceNotes.rows];
  };
  observers.push({ onEvent: (event) => [references, absenceNotes, ...histories.values()].forEach((one) => one.onEvent(event)) });
  person.onChange(followLinks);
  renderers.push(followConversation);
}

/** @param {string} since list who was in copy of the duplicates that were closed after this time */
export function listDuplicateCopies(since) {
  return references.all
    .filter(({ entry }) => caseEntries.all.some(({ id, createTime }) => id === entry && createTime > since))
    .flatMap(({ conversation: name, messages }) => messages.flatMap(({ seq }) => histories.get(name)?.listCopies(seq) ?? []));
}

function followConversation() {
  if (conversation === chat.name) return;
  conversation = chat.name;
  plan = null;
  references.close();
  absenceNotes.close();
  references = new References(conversation ?? "", followLinks);
  absenceNotes = new AbsenceNotes(conversation ?? "", renderThread);
  followLinks();
}

/** @returns {Map<string, {seqs?: number[], isDoubtful?: boolean}>} the other conversations to show */
function listSources() {
  const sources = new Map();
  for (const { conversation: name, reason, messages } of references.all) {
    if (reason === "continues") sources.set(name, { isDoubtful: true });
    else if (messages.length > 0) sources.set(name, { seqs: messages.map(({ seq }) => seq) });
  }
  for (const other of person.linked) {
    if (person.subject || other.subject) continue;
    sources.set(other.conversation, { isDoubtful: isUnproven(other, delivery.getChannel(conversation)) });
  }
  return sources;
}

function followLinks() {
  const sources = listSources();
  for (const [name, history] of histories) {
    if (sources.has(name)) continue;
    history.close();
    histories.delete(name);
    // They may show a part of a conversation that is now erased or hidden.
    for (const dialog of document.querySelectorAll("dialog")) {
      if (dialog.matches(".mail-original,.large")) dialog.close();
    }
  }
  for (const { conversation: name, displayName } of person.linked) {
    if (!names.has(name)) names.update({ [name]: displayName });
  }
  for (const name of sources.keys()) {
    if (!histories.has(name)) histories.set(name, new LinkedHistory(name, renderWithThread));
  }
  renderWithThread();
}

/**
 * @param {Entry[]} stored the open conversation's entries
 * @param {{isLoaded: boolean, hasOlder: boolean}} state
 */
function arrange(stored, { isLoaded, hasOlder }) {
  followConversation();
  const envelopes = getEnvelopes();
  reportErrors(envelopes.loadFor(chat.messages));
  const channel = delivery.getChannel(conversation);
  const own = combineMails(stored, {
    envelopes,
    isMail: ({ seq }) => usesMail(conversation) || (channel?.kind === "email" && channel.seqs.includes(seq)),
    findSent: (seq) => (channel ? delivery.findSent(seq) : undefined),
    heading: currentSubject(),
  });
  markThreads(own);
  if (isLoaded && usesMail(conversation)) foldEarlier(own);
  followThread(own, plan !== null || (isLoaded && !usesMail(conversation)));
  if (!isLoaded || (histories.size === 0 && envelopes.isEmpty)) {
    translations.follow(own);
    return own;
  }
  const fromDuplicates = new Map();
  const via = describeVia(getCustomerChannel(conversation));
  const labels = new Map(own.map((entry) => [entry, entry.isOwn ? "" : via])); // answers have receipts
  const linked = [...listSources()].flatMap(([name, { seqs, isDoubtful }]) => {
    const history = histories.get(name);
    if (own.length > 0) history?.fillBackTo(own[0].date);
    const entries = history?.getEntries(chat.view, seqs) ?? [];
    const otherVia = describeVia(getCustomerChannel(name));
    for (const entry of entries) {
      labels.set(entry, joinParts(otherVia, !entry.isOwn && isDoubtful && t("route.not_proved")));
      if (!seqs) continue;
      entry.status = joinParts(t("email.from_duplicate"), entry.status);
      fromDuplicates.set(entry, entry.messages);
    }
    return entries;
  });
  const merged = mergeByTime(own, linked.filter(({ date }) => !hasOlder || date >= own[0].date));
  markChannels(merged, labels);
  translations.follow(merged, fromDuplicates);
  return merged;
}

/** @param {Entry[]} cards changed in place */
function foldEarlier(cards) {
  if (plan === null && delivery.isLoaded(conversation) && !getEnvelopes().isLoading) {
    const threads = delivery.getChannel(conversation)?.threads ?? [];
    const noAnswers = chat.messages.filter(({ interim, withdrawn }) => interim || withdrawn);
    plan = planReading(
      cards,
      (seq) => threads.length > 1 && threads.find(({ seqs }) => seqs.includes(seq)),
      (seq) => !delivery.isUndelivered(seq) && !noAnswers.some((message) => message.seq === seq),
    );
  }
  for (const card of cards) {
    card.isFolded = plan?.folded.has(card.seq);
    card.isStart = card.seq === plan?.firstUnanswered;
  }
}

/**
 * Name the channel below the last message of each group. A card needs no such line.
 * @param {Entry[]} entries changed in place
 * @param {Map<Entry, string>} labels
 */
function markChannels(entries, labels) {
  for (const [index, entry] of entries.entries()) {
    const isLast = index === entries.length - 1 || !isSameGroup(entry, entries[index + 1]);
    if (isLast && !entry.draw) entry.status ||= labels.get(entry) ?? "";
  }
}

/**
 * @param {Entry[]} own these keep their order, even if the clock was set back
 * @param {Entry[]} linked
 */
function mergeByTime(own, linked) {
  linked.sort((left, right) => +left.date - +right.date);
  const merged = [];
  let next = 0; // index into `linked`
  for (const entry of own) {
    while (next < linked.length && linked[next].date <= entry.date) merged.push(linked[next++]);
    merged.push(entry);
  }
  return [...merged, ...linked.slice(next)];
}
