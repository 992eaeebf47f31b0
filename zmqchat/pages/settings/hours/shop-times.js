/**
 * Parses informal opening times, such as "2-6" for 14:00 to 18:00.
 *
 * A time is ambiguous if it could be AM or PM. Such times are resolved only here in the browser,
 * where the user sees the result. The server receives 24-hour times, and refuses ambiguous ones.
 *
 * @typedef {[start: number, end: number]} Period Minutes since midnight; may end the next day.
 * @typedef {{minutes: number, isAmbiguous: boolean, is24Hour: boolean}} Time
 */

import { foldSigns } from "../../ui/signs.js";

const RANGE_SEPARATOR = /\s*(?:-|to|until)\s*/i;
const TIME_PATTERN = /^(\d\d?)(?:[:.h]?([0-5]\d)|h)?\s*(?:([ap])\.?(?:m\.?)?)?$/;
const HOUR = 60;
const NOON = 12 * HOUR;
const DAY = 24 * HOUR;

/**
 * Parse a day's hours. A period inside an earlier one is a break; other overlaps are merged.
 * @param {string} text comma-separated periods; invalid text is returned unchanged in `hours`
 */
export function parseDay(text) {
  /** @type {Period[]} */
  let periods = [];
  /** @type {Period[]} */
  const breaks = [];
  let isMerged = false;
  for (const periodText of foldSigns(text).split(/[,;&]|\band\b/)) {
    const period = parsePeriod(periodText, periods[0]);
    if (period === null) return { hours: text, breaks: [], isMerged: false, isOvernight: false };
    const [start, end] = period;
    const overlapping = periods.filter(([from, to]) => from < end && start < to);
    const others = periods.filter((other) => !overlapping.includes(other));
    const times = [period, ...overlapping].flat();
    const [first, last] = [Math.min(...times), Math.max(...times)];
    if (overlapping.length === 1 && first < start && end < Math.min(last, DAY)) {
      periods = [...others, [first, start], [end, last]];
      breaks.push(period);
    } else if (overlapping.length > 0 && (last <= DAY || last - first < DAY)) {
      periods = [...others, [first, last]];
      isMerged = true;
    } else {
      periods.push(period);
    }
    periods.sort(([left], [right]) => left - right);
  }
  const hours = periods.map(formatPeriod).join(", ");
  return { hours, breaks, isMerged, isOvernight: periods.some(([, end]) => end > DAY) };
}

/**
 * Format a time with the user's 12-hour or 24-hour clock, in a form that `parseDay` accepts.
 * @param {number} minutes
 * @param {string | undefined} locale
 */
export function formatTime(minutes, locale) {
  const clock = new Intl.DateTimeFormat(locale, { hour: "numeric" });
  if (!clock.resolvedOptions().hour12) return format24Hour(minutes).padStart(5, "0");
  const time = format24Hour(minutes % NOON).replace(/^0/, "12");
  return `${time} ${minutes % DAY < NOON ? "AM" : "PM"}`;
}

/**
 * Return the two times of a stored period for display. Incomplete input stays as typed.
 * @param {string} text
 * @param {string | undefined} locale
 */
export function toDisplayTimes(text, locale) {
  const typed = text.trim();
  const texts = foldSigns(typed).split(RANGE_SEPARATOR);
  const times = texts.flatMap((timeText) => parseTime(timeText) ?? []);
  if (times.length === 2) return times.map(({ minutes }) => formatTime(minutes, locale));
  const dash = RANGE_SEPARATOR.exec(foldSigns(typed));
  return dash ? [typed.slice(0, dash.index), typed.slice(dash.index + dash[0].length)] : [typed];
}

/** @param {string} text */
export function isRange(text) {
  return RANGE_SEPARATOR.test(foldSigns(text));
}

/**
 * Spell a period as the server stores it. "9:00-5:00" would be ambiguous.
 * @param {Period} period
 */
function formatPeriod(period) {
  const [start, end] = period;
  const times = period.map(format24Hour);
  if (start >= NOON + HOUR || end < DAY + HOUR || end >= DAY + NOON) return times.join("-");
  if (end < DAY + 10 * HOUR) return times.map((time) => time.padStart(5, "0")).join("-");
  return `${times[0]}${start < NOON ? "am" : "pm"}-${times[1]}am`;
}

/** @param {number} minutes */
function format24Hour(minutes) {
  const hour = Math.floor((minutes > DAY ? minutes - DAY : minutes) / HOUR);
  return `${hour}:${String(minutes % HOUR).padStart(2, "0")}`;
}

/**
 * @param {string} text
 * @param {Period} [earliest] the day's first period so far
 * @returns {Period | null}
 */
function parsePeriod(text, earliest) {
  const [from, to, ...extra] = text.trim().split(RANGE_SEPARATOR).map(parseTime);
  if (!from || !to || extra.length > 0 || from.minutes === DAY) return null;
  if (from.is24Hour && from.minutes > NOON && to.is24Hour) to.isAmbiguous = false; // 20:00-10:00
  const start = from.minutes + (startsAfterNoon(from, to, earliest) ? NOON : 0);
  const end = resolveEnd(start, to);
  return end - start === DAY && start > 0 ? null : [start, end];
}

/**
 * Guess whether an ambiguous start time is PM. The comments below give examples of PM starts.
 * @param {Time} from
 * @param {Time} to
 * @param {Period} [earliest]
 */
function startsAfterNoon(from, to, earliest) {
  const start = from.minutes + NOON;
  const end = resolveEnd(start, to);
  if (!from.isAmbiguous || start >= DAY || end - start >= NOON) return false;
  if (earliest && earliest[0] <= NOON) return from.minutes < earliest[0]; // 11-2, 6-10
  if (to.isAmbiguous) return from.minutes < 6 * HOUR && end < DAY; // 2-6, but not 5-12
  return !to.is24Hour && from.minutes < 7 * HOUR && end - start > HOUR; // 6-10pm, but not 8-9pm
}

/**
 * Return the earliest interpretation of `to` that is later than `start`.
 * @param {number} start
 * @param {Time} to
 */
function resolveEnd(start, { minutes, isAmbiguous }) {
  let end = minutes;
  while (end <= start) end += isAmbiguous ? NOON : DAY;
  return end;
}

/**
 * @param {string} text
 * @returns {Time | null}
 */
function parseTime(text) {
  const [, digits, minute, meridiem] = TIME_PATTERN.exec(text.toLowerCase()) ?? [];
  const hour = Number(digits);
  if (!digits || (meridiem && (hour < 1 || hour > 12))) return null;
  const minutes =
    (meridiem ? hour % 12 : hour) * HOUR + (meridiem === "p" ? NOON : 0) + Number(minute ?? 0);
  const isAmbiguous = !meridiem && hour <= 12 && !digits.startsWith("0");
  const is24Hour = !meridiem && (!isAmbiguous || /^\d\d:/.test(text));
  return minutes > DAY ? null : { minutes, isAmbiguous, is24Hour };
}
