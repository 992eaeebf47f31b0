/**
 * The heading of the open conversation: the subject or the customer, and a status line. Also warns, in the composer,
 * that a colleague is writing.
 *
 * @typedef {import("../../client/protocol.js").Case} Case
 */

import { staffName } from "../../shell/staff-name.js";
import { names } from "../../chat/session.js";
import { byId, setText } from "../../ui/dom.js";
import { isolate, t } from "../../ui/i18n.js";
import { currentSubject, directory, lists, roster, team, typingTracker } from "../components.js";
import { labels } from "../state/label-directory.js";
import { isWoken } from "../state/queue.js";
import { describeWait } from "../lists/deadline-text.js";
import { formatDueTime } from "../../shell/relative-time.js";
import { copyText } from "../../ui/browser/clipboard.js";
import { showError, showToast } from "../../ui/toasts.js";
import { deskPath } from "../../shell/address.js";

/**
 * @param {string | null} name the open conversation
 * @param {Case | null} caseState
 * @param {boolean} isLoading whether the display name has yet to arrive
 */
export function showChatHeading(name, caseState, isLoading) {
  const displayName = name === null ? t("desk.none_open") : names.get(name);
  const labelNames = labels.find(caseState?.labels).map((label) => label.name);
  const typists = typingTracker.get(name).filter(({ typing }) => typing);
  const colleague = typists.find(({ user }) => user !== name);
  const subject = currentSubject();
  const texts = {
    selected: subject || (isLoading ? "…" : displayName),
    "selected-account": name && !subject && displayName !== name && lists.namesakes.getDistinction(name),
    "case-customer": subject && !isLoading && isolate(displayName),
    "case-urgency": caseState?.urgent && t("case.urgent"),
    "case-labels": labelNames.join(", "),
    "case-team": caseState && directory?.getName(caseState.team),
    "case-timing": caseState && timingText(name ?? "", caseState),
    "case-whose": caseState && assigneeText(caseState),
    "case-reminder":
      (caseState && reminderText(caseState)) || (name && roster.hasExpired(name) && t("desk.expired")),
    typing: typists.some(({ user }) => user === name) && t("typing.customer"),
    "colleague-typing": colleague && t("composer.colleague_typing", { name: staffName(colleague.displayName) }),
  };
  for (const [id, text] of Object.entries(texts)) setText(byId(id, HTMLElement), text || "");
  byId("selected", HTMLElement).title = subject;
  byId("case-labels", HTMLElement).title = texts["case-labels"]; // the line may cut them off
  byId("case-whose", HTMLElement).classList.toggle("mine", Boolean(team?.isMine(caseState)));
  byId("copy-link", HTMLElement).onclick = () => copyLink(name);
}

/**
 * @param {string} name
 * @param {Case} caseState
 */
function timingText(name, { status, blocked, waitingSince, snoozed, snoozedUntil }) {
  if (blocked) return t("people.blocked");
  if (status === "done") return t("case.is_done");
  if (snoozed) {
    if (!snoozedUntil) return t("case.snoozed_until_reply");
    return t("case.snoozed_until", { time: formatDueTime(new Date(snoozedUntil)) });
  }
  const wait = lists.queue.getWait(name);
  return waitingSince && (wait ? describeWait(wait).long : t("case.waiting"));
}

/** @param {Case} caseState */
function reminderText(caseState) {
  const bot = team?.getWorkingBot(caseState);
  if (team && bot) return t("case.bot_working", { name: team.getName(bot.user) });
  const text = (caseState.snoozed || isWoken(caseState)) && caseState.reminder;
  return text && t("case.reminder", { text });
}

/** @param {Case} caseState */
function assigneeText(caseState) {
  if (team?.isMine(caseState)) return t("case.is_mine");
  const name = team?.assigneeName(caseState);
  return name && t("case.assignee", { name });
}

/** @param {string | null} name */
function copyLink(name) {
  const isCopied = copyText(byId("selected", HTMLElement), location.origin + deskPath(name));
  getSelection()?.removeAllRanges();
  if (isCopied) showToast(t("case.link_copied"), "good");
  else showError(t("case.link_not_copied"));
}
