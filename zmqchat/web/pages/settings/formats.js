/** Formats times, durations and language names in the user's language. */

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
export function duration(count, unit) {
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
