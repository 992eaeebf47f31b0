/**
 * Arranges messages into rows: adds day headings and the unread divider, and groups messages that
 * one sender wrote in quick succession.
 *
 * @typedef {import("./bubble.js").Entry} Entry
 *
 * @typedef {{kind: "day", key: string, moment: Date}
 *   | {kind: "new", key: string}
 *   | {kind: "aside", key: string, aside: Aside}
 *   | {kind: "message", key: string, entry: Entry, continued: boolean}} Row
 *
 * @typedef {object} Aside A row that is not a message, such as a note or the greeting.
 * @property {string} key
 * @property {"act" | "note" | "greeting"} kind
 * @property {string} title "" for none
 * @property {string} text
 * @property {Date} moment determines its position
 */

import { dayOf } from "./days.js";

const GROUP_WINDOW_MS = 5 * 60_000;

/**
 * Interleave unsent and stored messages. A stuck message stays where it was written, so that it
 * does not hide later ones.
 * @param {Entry[]} stored in order
 * @param {Entry[]} unsent in the order they were written
 * @returns {Entry[]}
 */
export function interleave(stored, unsent) {
  const entries = [];
  let next = 0; // index into `stored`
  for (const entry of unsent) {
    const after = entry.after ?? Infinity;
    while (next < stored.length && stored[next].seq <= after) entries.push(stored[next++]);
    // The clock of this device may be ahead of the database's.
    const latest = stored[next]?.moment ?? entry.moment;
    entries.push(latest < entry.moment ? { ...entry, moment: latest } : entry);
  }
  return [...entries, ...stored.slice(next)];
}

/**
 * @param {Entry[]} entries in order
 * @param {import("./watermarks.js").UnreadRange | null} unread
 * @param {Aside[]} [asides] in order
 * @returns {Row[]}
 */
export function timeline(entries, unread, asides = []) {
  /** @type {Row[]} */
  const rows = [];
  /** @type {Entry | null} */
  let last = null;
  let day = "";
  const isAllNew = !unread?.after; // no divider is needed then
  const firstNew = isAllNew ? null : firstUnread(unread, entries);
  let next = 0; // index into `asides`
  const beginDay = (/** @type {Date} */ moment) => {
    if (dayOf(moment) === day) return false;
    day = dayOf(moment);
    rows.push({ kind: "day", key: `day ${day}`, moment });
    return true;
  };
  const asidesUntil = (/** @type {number} */ time) => {
    for (; next < asides.length && asides[next].moment.getTime() < time; next += 1) {
      const aside = asides[next];
      if (aside.kind !== "greeting") beginDay(aside.moment); // the greeting has no date
      rows.push({ kind: "aside", key: aside.key, aside });
      last = null;
    }
  };
  for (const entry of entries) {
    asidesUntil(entry.moment.getTime());
    const isNewDay = entry.seq > 0 && beginDay(entry.moment);
    if (entry === firstNew) rows.push({ kind: "new", key: "new" });
    const continued = !isNewDay && entry !== firstNew && last !== null && isSameGroup(last, entry);
    rows.push({ kind: "message", key: entry.key, entry, continued });
    last = entry;
  }
  asidesUntil(Infinity);
  return rows;
}

/**
 * @param {import("./watermarks.js").UnreadRange} unread
 * @param {Entry[]} entries
 * @returns {Entry | undefined} the first message that this side has not read
 */
export function firstUnread({ after, upTo }, entries) {
  return entries.find(({ seq, own }) => seq > after && seq <= upTo && !own);
}

/**
 * @param {Entry} left
 * @param {Entry} right
 */
function isSameGroup(left, right) {
  const same = left.account === right.account && left.author === right.author;
  return same && right.moment.getTime() - left.moment.getTime() < GROUP_WINDOW_MS;
}
