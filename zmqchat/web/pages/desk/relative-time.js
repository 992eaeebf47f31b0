/** Formats times as short relative labels. */

import { formatted, say } from "../i18n.js";

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;
const UPDATED_MS = 30_000;

const day = formatted({ month: "short", day: "numeric" });
const dayOfAnotherYear = formatted({ year: "numeric", month: "numeric", day: "numeric" });
const dayAndTime = formatted({ dateStyle: "medium", timeStyle: "short" });

/**
 * @param {Date} moment
 * @param {number} [now] milliseconds since 1970
 */
export function ago(moment, now = Date.now()) {
  const passedMs = now - moment.getTime(); // negative with clock skew
  if (passedMs < MINUTE_MS) return say("ago.now");
  if (passedMs < HOUR_MS) return say("ago.minutes", { count: Math.floor(passedMs / MINUTE_MS) });
  if (passedMs < DAY_MS) return say("ago.hours", { count: Math.floor(passedMs / HOUR_MS) });
  const sameYear = moment.getFullYear() === new Date(now).getFullYear();
  return sameYear ? day(moment) : dayOfAnotherYear(moment);
}

/** @param {Date} since */
export function waited(since) {
  const isNow = Date.now() - since.getTime() < MINUTE_MS;
  return isNow ? ago(since) : say("ago.waits", { time: ago(since) });
}

/**
 * @param {HTMLTimeElement} element
 * @param {string} time ISO 8601, "" for none
 * @param {(moment: Date) => string} words
 */
export function showMoment(element, time, words = ago) {
  const moment = new Date(time);
  const isKnown = time !== "";
  element.dateTime = time;
  element.title = isKnown ? dayAndTime(moment) : "";
  const text = isKnown ? words(moment) : "";
  if (element.textContent !== text) element.textContent = text;
}

/** @param {Date} moment */
export function inFull(moment) {
  return dayAndTime(moment);
}

/** @param {() => void} update called periodically to refresh relative times */
export function watchTime(update) {
  setInterval(update, UPDATED_MS);
}
