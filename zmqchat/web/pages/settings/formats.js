/** Formats times, durations and names for the settings pages. */

import { currentLocale, t } from "../i18n.js";

/** @type {[Intl.RelativeTimeFormatUnit, number][]} */
const UNITS_MS = [
  ["day", 86_400_000],
  ["hour", 3_600_000],
  ["minute", 60_000],
];

/** @param {number | string} time milliseconds since 1970, or ISO 8601 */
export function timeAgo(time) {
  const elapsedMs = Date.now() - new Date(time).getTime();
  const match = UNITS_MS.find(([, ms]) => elapsedMs >= ms);
  if (match === undefined) return t("form.just_now");
  const [unit, ms] = match;
  return new Intl.RelativeTimeFormat(currentLocale()).format(-Math.floor(elapsedMs / ms), unit);
}

/**
 * @param {number} count
 * @param {"second" | "minute" | "day" | "year"} unit
 */
export function formatDuration(count, unit) {
  return count.toLocaleString(currentLocale(), { style: "unit", unit, unitDisplay: "long" });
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
export function slug(name, maxLength) {
  const letters = name.normalize("NFKD").replace(/[\p{M}'’]/gu, "").toLowerCase();
  return letters.match(/[a-z0-9]+/g)?.join("-").slice(0, maxLength);
}
