/** Converts between days off and ranges of them. A day is 2026-12-25, or 12-25 for every year. */

const DAY_MS = 86_400_000;
const MAX_DAYS = 366;
const LEAP_YEAR = 2000; // used to compute with yearly dates

/**
 * List the days of a range. The list is empty if the range is reversed or longer than a year.
 * @param {string} first an ISO date
 * @param {string} last an ISO date
 * @param {boolean} repeats whether the days are off every year
 */
export function listDays(first, last, repeats) {
  const start = Date.parse(first);
  const length = (Date.parse(last) - start) / DAY_MS + 1;
  if (length < 1 || length > MAX_DAYS) return [];
  const days = Array.from({ length }, (_, index) =>
    new Date(start + index * DAY_MS).toISOString().slice(repeats ? 5 : 0, 10),
  );
  // A yearly range from February into March must have no gap in a leap year.
  if (days.slice(0, -1).includes("02-28")) days.push("02-29");
  return [...new Set(days)];
}

/**
 * Group consecutive days. A yearly range may continue over New Year.
 * @param {string[]} days
 */
export function toRanges(days) {
  const yearly = groupConsecutive(days.filter(isYearly));
  const last = yearly[yearly.length - 1];
  if (yearly.length > 1 && yearly[0][0] === "01-01" && last.includes("12-31")) {
    last.push(...(yearly.shift() ?? []));
  }
  return [...yearly, ...groupConsecutive(days.filter((day) => !isYearly(day)))];
}

/**
 * @param {string[]} range
 * @param {string | undefined} locale
 */
export function formatRange(range, locale) {
  /** @type {Intl.DateTimeFormatOptions} */
  const fields = isYearly(range[0]) ? { day: "numeric", month: "long" } : { dateStyle: "long" };
  const format = new Intl.DateTimeFormat(locale, { ...fields, timeZone: "UTC" });
  const [start, end] = [toTime(range[0]), toTime(range[range.length - 1])];
  // Intl would add years to a range over New Year.
  if (end < start) return `${format.format(start)} – ${format.format(end)}`;
  return format.formatRange(start, end);
}

/** @param {string} day */
export function isYearly(day) {
  return day[2] === "-";
}

/** @param {string[]} days */
function groupConsecutive(days) {
  /** @type {string[][]} */
  const ranges = [];
  [...days].sort().forEach((day, index, sorted) => {
    if (index === 0 || toTime(day) - toTime(sorted[index - 1]) !== DAY_MS) ranges.push([]);
    ranges[ranges.length - 1].push(day);
  });
  return ranges;
}

/** @param {string} day */
function toTime(day) {
  return Date.parse(isYearly(day) ? `${LEAP_YEAR}-${day}` : day);
}
