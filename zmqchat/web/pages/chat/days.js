/**
 * Calendar days in the viewer's time zone.
 */

import { dateFormatter, t } from "../i18n.js";

const thisYear = dateFormatter({ weekday: "long", day: "numeric", month: "long" });
const otherYear = dateFormatter({ weekday: "long", day: "numeric", month: "long", year: "numeric" });

/**
 * @param {Date} date
 * @returns {string} the date as YYYY-MM-DD, in the viewer's time zone
 */
export function dayOf(date) {
  const options = [date.getFullYear(), date.getMonth() + 1, date.getDate()];
  return options.map((part) => String(part).padStart(2, "0")).join("-");
}

/** @param {Date} date */
export function formatDay(date) {
  const now = new Date();
  const yesterday = new Date(now.getFullYear(), now.getMonth(), now.getDate() - 1);
  if (dayOf(date) === dayOf(now)) return t("day.today");
  if (dayOf(date) === dayOf(yesterday)) return t("day.yesterday");
  return date.getFullYear() === now.getFullYear() ? thisYear(date) : otherYear(date);
}

/** @param {() => void} changed called at midnight, when "today" becomes "yesterday" */
export function watchDays(changed) {
  const now = new Date();
  const midnight = new Date(now.getFullYear(), now.getMonth(), now.getDate() + 1);
  setTimeout(() => {
    changed();
    watchDays(changed);
  }, midnight.getTime() - now.getTime());
}
