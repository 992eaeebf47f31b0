/**
 * Calendar days in the viewer's time zone.
 */

import { dateFormatter, t } from "../i18n.js";

const thisYear = dateFormatter({ weekday: "long", day: "numeric", month: "long" });
const otherYear = dateFormatter({ weekday: "long", day: "numeric", month: "long", year: "numeric" });

/**
 * @param {Date} moment
 * @returns {string} as 2025-11-07, in the viewer's zone
 */
export function dayOf(moment) {
  const options = [moment.getFullYear(), moment.getMonth() + 1, moment.getDate()];
  return options.map((part) => String(part).padStart(2, "0")).join("-");
}

/** @param {Date} moment */
export function formatDay(moment) {
  const now = new Date();
  const yesterday = new Date(now.getFullYear(), now.getMonth(), now.getDate() - 1);
  if (dayOf(moment) === dayOf(now)) return t("day.today");
  if (dayOf(moment) === dayOf(yesterday)) return t("day.yesterday");
  return moment.getFullYear() === now.getFullYear() ? thisYear(moment) : otherYear(moment);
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
