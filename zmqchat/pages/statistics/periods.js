/**
 * Ranges of calendar days. Dates are written as YYYY-MM-DD.
 *
 * @typedef {{from: string, to: string}} Period both days are included
 */

import { serverDate } from "../client/clock.js";
import { getDayOfWeek } from "../shell/week-start.js";
import { make } from "../ui/dom.js";
import { currentLocale } from "../ui/i18n.js";
import { foldSigns } from "../ui/signs.js";

const DAY_MS = 24 * 3600_000;
const DAY_FIRST_DATE = /^(\d{1,2})\.\s?(\d{1,2})\.\s?(\d{4})$/;
const YEAR_FIRST_DATE = /^(\d{4})[-/.]?(\d{1,2})[-/.]?(\d{1,2})$/;

/**
 * @param {number} count
 * @returns {Period} that many days, ending today
 */
export function lastDays(count, now = serverDate()) {
  const to = toIsoDate(Date.UTC(now.getFullYear(), now.getMonth(), now.getDate()));
  return { from: addDays(to, 1 - count), to };
}

/**
 * @param {string} name
 * @returns {Period} the period with this name; an unknown name means this week
 */
export function getNamedPeriod(name, now = serverDate()) {
  const thisWeek = lastDays(getDayOfWeek(now), now);
  const { from: firstDay } = thisWeek;
  if (name === "last-week") return { from: addDays(firstDay, -7), to: addDays(firstDay, -1) };
  if (name === "4-weeks") return lastDays(4 * 7, now);
  if (name === "3-months") return lastDays(13 * 7, now);
  return thisWeek;
}

/**
 * Return the closest preceding period with the same length and the same weekdays.
 * @param {Period} period
 */
export function getPreviousPeriod({ from, to }) {
  const weeks = Math.ceil(countDays({ from, to }) / 7);
  return { from: addDays(from, -7 * weeks), to: addDays(to, -7 * weeks) };
}

/** @param {Period} period */
export function countDays({ from, to }) {
  return (Date.parse(to) - Date.parse(from)) / DAY_MS + 1;
}

/** @param {Period} period its year is left out if it is the current one */
export function formatPeriod({ from, to }) {
  const isThisYear = [from, to].every((date) => date.startsWith(`${serverDate().getFullYear()}-`));
  const format = new Intl.DateTimeFormat(currentLocale(), {
    day: "numeric",
    month: "short",
    year: isThisYear ? undefined : "numeric",
    timeZone: "UTC",
  });
  const parts = format.formatRangeToParts(new Date(from), new Date(to));
  // "25–31 May": a dash between two days needs no spaces, unlike that in "25 May – 7 Jun".
  const isDay = (/** @type {number} */ index) => parts[index]?.type === "day";
  return parts
    .map(({ value }, index) => {
      const isDash = isDay(index - 1) && isDay(index + 1) && value.trim() === "–";
      return isDash ? "–" : value;
    })
    .join("");
}

/**
 * @param {string} text a date as typed into the URL
 * @returns {string} "" if invalid
 */
export function parseDate(text) {
  const folded = foldSigns(text);
  const [day, month, year] = DAY_FIRST_DATE.exec(folded)?.slice(1) ?? [];
  const parts = year ? [year, month, day] : (YEAR_FIRST_DATE.exec(folded)?.slice(1) ?? []);
  const field = make("input");
  field.type = "date";
  field.value = parts.map((part) => part.padStart(2, "0")).join("-");
  return field.value;
}

/**
 * @param {string} date
 * @param {number} count
 */
export function addDays(date, count) {
  return toIsoDate(Date.parse(date) + count * DAY_MS);
}

/** @param {number} ms */
function toIsoDate(ms) {
  return new Date(ms).toISOString().slice(0, 10);
}
