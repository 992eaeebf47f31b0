/**
 * Arranges messages into rows: adds day headings and the unread divider, and groups messages that
 * one sender wrote in quick succession.
 *
 * @typedef {import("./bubble.js").Entry} Entry
 *
 * @typedef {{kind: "day", key: string, date: Date}
 *   | {kind: "unread", key: string}
 *   | {kind: "extra", key: string, extra: ExtraRow}
 *   | {kind: "message", key: string, entry: Entry, isGrouped: boolean}} Row
 *
 * @typedef {object} ExtraRow A row that is not a message, such as a note or the greeting.
 * @property {string} key
 * @property {"act" | "note" | "greeting" | "topic"} kind The kind "act" is a status line, such as
 *   "Ann took this conversation". The kind "topic" is the divider before a customer's new question.
 * @property {boolean} [isOwn] whether this user caused it; it is then not announced
 * @property {string} [author] shown before the title
 * @property {string} title "" for none
 * @property {string} text
 * @property {Date} date the time that determines the row's position
 * @property {number} [afterSeq] overrides the time in imported history, whose topics can overlap
 * @property {(item: HTMLElement) => void} [decorate] changes the row, on every render
 */

import { toDateKey } from "./days.js";

const GROUP_WINDOW_MS = 5 * 60_000;

/**
 * Interleave unsent and stored messages. A message that cannot be sent keeps its original position,
 * so that newer messages appear below it.
 * @param {Entry[]} stored stored messages, sorted by seq
 * @param {Entry[]} unsent in the order they were written
 * @returns {Entry[]}
 */
export function interleave(stored, unsent) {
  const entries = [];
  let next = 0; // index into `stored`
  for (const entry of unsent) {
    const afterSeq = entry.afterSeq ?? Infinity;
    while (next < stored.length && stored[next].seq <= afterSeq) entries.push(stored[next++]);
    // Never show a later time than the next stored message: this device's clock may be fast.
    const maxDate = stored[next]?.date ?? entry.date;
    entries.push(maxDate < entry.date ? { ...entry, date: maxDate } : entry);
  }
  return [...entries, ...stored.slice(next)];
}

/**
 * @param {Entry[]} entries in order
 * @param {import("../client/read-marks.js").UnreadRange | null} unread
 * @param {ExtraRow[]} [extraRows] in order
 * @returns {Row[]}
 */
export function buildRows(entries, unread, extraRows = []) {
  /** @type {Row[]} */
  const rows = [];
  /** @type {Entry | null} */
  let previous = null;
  let day = "";
  let lastSeq = 0;
  /** @type {Map<string, number>} a day can recur, and each heading needs its own key */
  const dayCounts = new Map();
  const isAllUnread = !unread?.afterSeq; // no divider if everything is unread
  const firstUnread = isAllUnread ? null : findFirstUnread(unread, entries);
  let next = 0; // index into `extraRows`
  const addDayHeadingIfNew = (/** @type {Date} */ date) => {
    if (toDateKey(date) === day) return false;
    day = toDateKey(date);
    const count = dayCounts.get(day) ?? 0;
    dayCounts.set(day, count + 1);
    rows.push({ kind: "day", key: count ? `day ${day} ${count}` : `day ${day}`, date });
    return true;
  };
  const addExtraRowsUntil = (/** @type {Entry | null} */ entry) => {
    for (; next < extraRows.length && (!entry || precedes(extraRows[next], entry, lastSeq)); next += 1) {
      const extra = extraRows[next];
      if (extra.kind !== "greeting") addDayHeadingIfNew(extra.date); // the greeting has no date
      rows.push({ kind: "extra", key: extra.key, extra });
      previous = null;
    }
  };
  for (const entry of entries) {
    addExtraRowsUntil(entry);
    lastSeq = Math.max(lastSeq, entry.seq);
    const isNewDay = entry.state === "stored" && addDayHeadingIfNew(entry.date);
    if (entry === firstUnread) rows.push({ kind: "unread", key: "unread" });
    const isGrouped =
      !isNewDay && entry !== firstUnread && previous !== null && isSameGroup(previous, entry);
    rows.push({ kind: "message", key: entry.key, entry, isGrouped });
    previous = entry;
  }
  addExtraRowsUntil(null);
  return rows;
}

/**
 * @param {import("../client/read-marks.js").UnreadRange} unread
 * @param {Entry[]} entries
 * @returns {Entry | undefined} the first message that the user has not read
 */
export function findFirstUnread({ afterSeq, lastSeq }, entries) {
  return entries.find(({ seq, isOwn }) => seq > afterSeq && seq <= lastSeq && !isOwn);
}

/**
 * Whether a row belongs before a message. A topic divider has the same time as its first message.
 * @param {ExtraRow} row
 * @param {Entry} entry its seq is 0 if it is unsent, or from a linked conversation
 * @param {number} lastSeq the highest seq before that message
 */
function precedes({ kind, date, afterSeq }, entry, lastSeq) {
  if (afterSeq !== undefined && (entry.seq > 0 || afterSeq > lastSeq)) return afterSeq < entry.seq;
  return kind === "topic" ? date <= entry.date : date < entry.date;
}

/**
 * Whether a row belongs to history that is older than the first loaded message.
 * @param {ExtraRow} row
 * @param {{seq: number, date: Date}} first
 */
export function isBeforeLoaded({ date, afterSeq }, first) {
  return afterSeq === undefined ? date < first.date : afterSeq < first.seq;
}

/**
 * @param {Entry} left
 * @param {Entry} right
 */
export function isSameGroup(left, right) {
  if (left.group !== right.group) return false;
  const isSameAuthor = left.account === right.account && left.author === right.author;
  return isSameAuthor && right.date.getTime() - left.date.getTime() < GROUP_WINDOW_MS;
}
