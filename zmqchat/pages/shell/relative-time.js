/** Formats times as short relative labels. */

import { serverDate, serverNow } from "../client/clock.js";
import { setText } from "../ui/dom.js";
import { dateFormatter, t } from "../ui/i18n.js";

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;
const REFRESH_MS = 30_000;

const formatDay = dateFormatter({ month: "short", day: "numeric" });
const formatDayWithYear = dateFormatter({ year: "numeric", month: "numeric", day: "numeric" });
const formatClock = dateFormatter({ timeStyle: "short" });
const formatWeekday = dateFormatter({ weekday: "short", hour: "numeric", minute: "numeric" });
const formatDateTime = dateFormatter({ dateStyle: "medium", timeStyle: "short" });

/**
 * @param {Date} date
 * @param {number} [now] milliseconds since 1970
 */
export function relativeTime(date, now = serverNow()) {
  const elapsedMs = now - date.getTime(); // negative with clock skew
  if (elapsedMs < MINUTE_MS) return t("ago.now");
  if (elapsedMs < HOUR_MS) return t("ago.minutes", { count: Math.floor(elapsedMs / MINUTE_MS) });
  if (elapsedMs < DAY_MS) return t("ago.hours", { count: Math.floor(elapsedMs / HOUR_MS) });
  const sameYear = date.getFullYear() === new Date(now).getFullYear();
  return sameYear ? formatDay(date) : formatDayWithYear(date);
}

/** @param {Date} date a time in the future */
export function formatDueTime(date) {
  if (date.toDateString() === serverDate().toDateString()) return formatClock(date);
  return date.getTime() - serverNow() < 6 * DAY_MS ? formatWeekday(date) : formatDay(date);
}

/**
 * @param {Date} since
 * @param {string} [justNow] the text for the first minute
 */
export function formatWaitTime(since, justNow = t("ago.now")) {
  const elapsedMs = serverNow() - since.getTime();
  if (elapsedMs < MINUTE_MS) return justNow;
  const count = Math.floor(elapsedMs / DAY_MS);
  return t("ago.waiting", { time: count ? t("ago.days", { count }) : relativeTime(since) });
}

/**
 * @param {HTMLTimeElement} element
 * @param {string} time ISO 8601, "" for none
 * @param {(date: Date) => string} format
 */
export function showTime(element, time, format = relativeTime) {
  const date = new Date(time);
  const isKnown = time !== "";
  element.dateTime = time;
  element.title = isKnown ? formatDateTime(date) : "";
  setText(element, isKnown ? format(date) : "");
}

/** @param {Date} date */
export function formatFullTime(date) {
  return formatDateTime(date);
}

/** @param {() => void} update called periodically to refresh relative times */
export function watchTime(update) {
  setInterval(update, REFRESH_MS);
}
