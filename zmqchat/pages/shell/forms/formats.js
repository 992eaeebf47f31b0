/** Formats times, durations and names for the settings pages. */

import { serverDate, serverNow } from "../../client/clock.js";
import { currentLocale, t } from "../../ui/i18n.js";

/** @type {["day" | "hour" | "minute", number][]} */
const UNITS_MS = [
  ["day", 86_400_000],
  ["hour", 3_600_000],
  ["minute", 60_000],
];

/** @param {number | string} time milliseconds since 1970, or ISO 8601 */
export function formatTimeAgo(time) {
  const elapsedMs = serverNow() - new Date(time).getTime();
  const match = UNITS_MS.find(([, ms]) => elapsedMs >= ms);
  if (match === undefined) return t("form.just_now");
  const [unit, ms] = match;
  return new Intl.RelativeTimeFormat(currentLocale()).format(-Math.floor(elapsedMs / ms), unit);
}

/**
 * @param {number} count
 * @param {"second" | "minute" | "hour" | "day" | "year"} unit
 * @param {"long" | "short"} unitDisplay
 */
export function formatDuration(count, unit, unitDisplay = "long") {
  return count.toLocaleString(currentLocale(), { style: "unit", unit, unitDisplay });
}

/**
 * Format a duration in the largest unit that gives a whole number.
 * @param {number} seconds
 * @param {"long" | "short"} [unitDisplay]
 */
export function formatSeconds(seconds, unitDisplay) {
  const [unit, ms] = UNITS_MS.find(([, size]) => (seconds * 1000) % size === 0) ?? ["second", 1000];
  return formatDuration((seconds * 1000) / ms, unit, unitDisplay);
}

/** @param {number} time milliseconds since 1970; the date is omitted if it is today */
export function formatUpcoming(time) {
  const date = new Date(time);
  const dateStyle = date.toDateString() === serverDate().toDateString() ? undefined : "medium";
  return date.toLocaleString(currentLocale(), { dateStyle, timeStyle: "short" });
}

/**
 * @param {number} index 0 for Monday
 * @param {"long" | "short"} weekday
 */
export function dayName(index, weekday = "long") {
  const day = new Date(2024, 0, 1 + index); // 2024 began on a Monday
  return day.toLocaleDateString(currentLocale(), { weekday });
}

/**
 * Convert a name to an ID, or return undefined if it has no Latin letters or digits.
 * @param {string} name
 * @param {number} maxLength
 */
export function slugify(name, maxLength) {
  const letters = name.normalize("NFKD").replace(/[\p{M}'’]/gu, "").toLowerCase();
  return letters.match(/[a-z0-9]+/g)?.join("-").slice(0, maxLength);
}
