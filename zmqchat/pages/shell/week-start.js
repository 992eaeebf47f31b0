/**
 * The shop's week, which begins after its weekly days off; see `config/site_hours.py`.
 */

import { metaContent } from "../ui/dom.js";

/**
 * Return the position of a local date in the week, from 1 to 7.
 * @param {Date} date
 * @param {number} [firstWeekday] 0 for Monday
 */
export function getDayOfWeek(date, firstWeekday = Number(metaContent("zmqchat-first-weekday"))) {
  return ((date.getDay() + 6 - firstWeekday) % 7) + 1;
}
