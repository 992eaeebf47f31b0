/**
 * Calendar days in the user's time zone.
 */

import { serverDate } from "../client/clock.js";
import { dateFormatter, t } from "../ui/i18n.js";

const DAY_CHECK_MS = 20_000;

const formatWithoutYear = dateFormatter({ weekday: "long", day: "numeric", month: "long" });
const formatWithYear = dateFormatter({
  weekday: "long",
  day: "numeric",
  month: "long",
  year: "numeric",
});

/**
 * @param {Date} date
 * @returns {string} the date as YYYY-MM-DD, in the user's time zone
 */
export function toDateKey(date) {
  const parts = [date.getFullYear(), date.getMonth() + 1, date.getDate()];
  return parts.map((part) => String(part).padStart(2, "0")).join("-");
}

/** @param {Date} date */
export function formatDay(date) {
  const now = serverDate();
  const yesterday = new Date(now.getFullYear(), now.getMonth(), now.getDate() - 1);
  if (toDateKey(date) === toDateKey(now)) return t("day.today");
  if (toDateKey(date) === toDateKey(yesterday)) return t("day.yesterday");
  return date.getFullYear() === now.getFullYear() ? formatWithoutYear(date) : formatWithYear(date);
}

/** @param {() => void} onChanged called at midnight, when "today" becomes "yesterday" */
export function watchMidnight(onChanged) {
  // A single timer would be late after the device sleeps, or once the cluster's time is known.
  let today = toDateKey(serverDate());
  setInterval(() => {
    const previous = today;
    today = toDateKey(serverDate());
    if (today !== previous) onChanged();
  }, DAY_CHECK_MS);
}
