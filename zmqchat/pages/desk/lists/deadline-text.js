/** Describes a wait in a row and in the conversation's heading. */

import { formatDueTime, formatWaitTime, relativeTime } from "../../shell/relative-time.js";
import { serverNow } from "../../client/clock.js";
import { t } from "../../ui/i18n.js";
import { isClosing } from "../state/queue-order.js";

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;

/**
 * @param {import("../state/queue-order.js").Wait} wait
 * @returns {{short: string, long: string, tone: "" | "overdue" | "ending"}}
 */
export function describeWait(wait, now = serverNow()) {
  const { deadline, windowEndsAt = Infinity } = wait;
  const tone = now > deadline ? "overdue" : "";
  const both = (/** @type {string} */ text) => ({ short: text, long: text });
  // A handover of an answered conversation has no deadline of its own.
  const hasDeadline = deadline !== wait.since;
  if (now >= windowEndsAt) return { ...both(t("allowance.too_late")), tone };
  if (isClosing(wait, now)) {
    const { time, isNear } = describeFuture(windowEndsAt, now);
    return { ...both(t(isNear ? "queue.closes_in" : "queue.closes", { time })), tone: "ending" };
  }
  if (wait.here || !hasDeadline) {
    const since = new Date(wait.since);
    const long = formatWaitTime(since, t("case.waiting"));
    return { short: relativeTime(since, now), long, tone: hasDeadline ? tone : "" };
  }
  if (tone) return { ...both(t("queue.late", { time: formatSpan(now - deadline) })), tone };
  const { time, isNear } = describeFuture(deadline, now);
  const long = t(isNear ? "queue.due_in" : "queue.due", { time });
  return { short: isNear ? t("queue.in", { time }) : long, long, tone };
}

/**
 * @param {number} at
 * @param {number} now
 */
function describeFuture(at, now) {
  const date = new Date(at);
  const isNear = at - now < HOUR_MS || date.toDateString() === new Date(now).toDateString();
  const leftMs = Math.ceil((at - now) / MINUTE_MS) * MINUTE_MS;
  return { isNear, time: isNear ? formatSpan(leftMs) : formatDueTime(date) };
}

/** @param {number} ms */
function formatSpan(ms) {
  if (ms >= DAY_MS) return t("ago.days", { count: Math.floor(ms / DAY_MS) });
  if (ms >= HOUR_MS) return t("ago.hours", { count: Math.floor(ms / HOUR_MS) });
  return t("ago.minutes", { count: Math.max(1, Math.floor(ms / MINUTE_MS)) });
}
