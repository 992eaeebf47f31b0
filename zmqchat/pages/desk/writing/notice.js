/**
 * The notice above the message field. Only the first one that applies is shown.
 *
 * @typedef {{text: string, isWarning?: boolean, label?: string, run?: () => unknown}} Notice
 */

import { names } from "../../chat/session.js";
import { kindName } from "../../shell/channel-kinds.js";
import { serverNow } from "../../client/clock.js";
import { byId, setText, truncate } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import {
  actionPause,
  chat,
  currentCase,
  isReadOnly,
  listLetterDrafts,
  navigation,
  person,
  roster,
} from "../components.js";
import { getObstacle } from "../conversation/allowance.js";
import { usesMail } from "../conversation/channels.js";
import { answerSomebodyElse, canRedirect } from "../mail/other-customer.js";
import { findForgotten, getDraftChannel, getDraftMail, lacksRecipient } from "../mail/threads.js";
import { listOthers } from "../persons/others.js";
import { isUnanswered } from "../state/queue.js";
import { getOpenLetter, isEditable, isSeparate, openLetter } from "../letters/open-letter.js";

const JUST_SENT_MS = 60 * 60_000;
const MAX_SUBJECT_CHARS = 80;

/** @type {import("../mail/envelopes.js").MailEnvelope | undefined} */
let warnedAbout;

/** Block the first answer to a mail that seems to be from another person than its recipient. */
export function maySendToSender() {
  if (suggestCustomer() === null || warnedAbout?.id === getDraftMail()?.id) return true;
  warnedAbout = getDraftMail();
  actionPause.start(true);
  showNotice();
  return false;
}

export function showNotice() {
  if (warnedAbout?.id !== getDraftMail()?.id) warnedAbout = undefined;
  const notice = findNotice();
  const [line, button] = ["field-notice", "field-notice-action"].map((id) => byId(id, HTMLElement));
  line.hidden = notice === null;
  line.classList.toggle("is-warning", Boolean(notice?.isWarning));
  setText(byId("field-notice-text", HTMLElement), notice?.text ?? "");
  setText(button, notice?.label ?? "");
  button.hidden = !notice?.run;
  // After "Open", the second click of a double click would lead back.
  button.onclick = ({ detail }) => void (detail > 1 || notice?.run?.());
}

/** @returns {Notice | null} */
function findNotice() {
  if (chat.name === null || isReadOnly) return null;
  if (isSeparate()) return { text: t("letter.separate", { name: names.get(chat.name) }) };
  if (getObstacle(getDraftChannel()) && !lacksRecipient()) return null; // the composer explains it
  const email = person.unprovenAddress;
  if (email) return { text: t("route.unproven", { email }), isWarning: true };
  return (
    (warnedAbout && suggestCustomer()) ??
    nameForward() ??
    suggestCustomer() ??
    (lacksRecipient() ? { text: t("route.no_recipient"), isWarning: true } : null) ??
    nameOtherDraft() ??
    nameWaitingThread() ??
    nameOtherMail() ??
    nameNewerMessage()
  );
}

function suggestCustomer() {
  const mail = getDraftMail();
  const address = mail?.customerForward ? "" : mail?.suggested?.address;
  if (!canRedirect() || !(lacksRecipient() || (address && currentCase()?.waitingSince)))
    return null;
  const text = address ? t("other_customer.suggested", { address }) : t("other_customer.needed");
  const isWarning = warnedAbout !== undefined;
  return {
    text: isWarning ? `${text} ${t("route.check")}` : text,
    isWarning: isWarning || lacksRecipient(),
    label: t("other_customer.open"),
    run: () => answerSomebodyElse(),
  };
}

export function nameForward() {
  const forward = listLetterDrafts(chat.name ?? "").find(
    (one) => one.content.kind === "forward" && isEditable(one),
  );
  if (!forward) return null;
  const text = t("letter.unsent_forward");
  return { text, isWarning: true, label: t("others.open"), run: () => openLetter(forward.id) };
}

/** "Open" leads through the conversation's drafts in turn. */
function nameOtherDraft() {
  const ids = listLetterDrafts(chat.name ?? "")
    .filter(isEditable)
    .map(({ id }) => id);
  const openId = getOpenLetter()?.id ?? "";
  const next = ids[ids.indexOf(openId) + 1] ?? ids[0];
  if (!next || next === openId) return null;
  return { text: t("letter.other_draft"), label: t("others.open"), run: () => openLetter(next) };
}

/** Explain why a conversation with several threads will still wait after this answer. */
function nameWaitingThread() {
  const mail = findForgotten(true);
  if (!mail) return null;
  const run = () => {
    chat.replyBar.set(mail.seq);
    chat.composer.focus();
  };
  return {
    text: describeMail("others.also_waiting", mail.subject),
    label: t("message.reply"),
    run,
  };
}

function nameOtherMail() {
  const other = listOthers().find(
    ({ conversation, case: state }) =>
      usesMail(conversation) && state?.waitingSince && isUnanswered(roster.summary(conversation)),
  );
  if (!other || (other.linked && !other.linked.subject)) return null;
  const isNew = isNewer(other.time) && serverNow() - Date.parse(other.time) < JUST_SENT_MS;
  return leadTo(
    other.conversation,
    describeMail(isNew ? "others.just_sent" : "others.also_waiting", other.title),
  );
}

function nameNewerMessage() {
  const other = listOthers().find(
    ({ conversation, linked, time, case: state }) =>
      linked &&
      state?.status === "open" &&
      isNewer(time) &&
      roster.summary(conversation).newest?.sender === conversation,
  )?.linked;
  if (!other) return null;
  return leadTo(
    other.conversation,
    t("route.wrote_elsewhere", { channel: kindName(other.channel) }),
  );
}

/** @param {string} time */
function isNewer(time) {
  return time > roster.summary(chat.name ?? "").lastTime;
}

/**
 * @param {import("../../ui/i18n.js").Key} key
 * @param {string} subject
 */
function describeMail(key, subject) {
  return t(key, {
    name: names.get(chat.name ?? ""),
    subject: truncate(subject, MAX_SUBJECT_CHARS),
  });
}

/**
 * @param {string} conversation
 * @param {string} text
 */
function leadTo(conversation, text) {
  return { text, label: t("others.open"), run: () => navigation.openForReply(conversation) };
}
