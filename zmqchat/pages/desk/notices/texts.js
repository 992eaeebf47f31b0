/**
 * Makes each customer's message of a notice, and groups the messages into requests.
 *
 * @typedef {object} Addressee
 * @property {string} conversation
 * @property {string} name "" if unknown
 * @property {Record<string, string>} values by the name of the blank
 *
 * @typedef {{conversation: string, msg: string, formatted: boolean}} NoticeMessage
 */

import { hasFormatting } from "../../chat/formatting/parse.js";
import { findBlank, hideCode, replacePlaceholders } from "../../shell/replies/reply-text.js";
import { foldSigns } from "../../ui/signs.js";
import { fillPlaceholders, withoutMarkers } from "../writing/placeholders.js";

export const MAX_CONVERSATIONS = 500; // as in features/notices/api.py
const MAX_PER_REQUEST = 20;
const MAX_REQUEST_BYTES = 150_000;
const BRACED = /\{+[^{}\n]*\}+|\{+[^{}\s]*|\}+/g;

/**
 * Replace each blank outside of code, such as `{?Plan}`.
 * @param {string} text
 * @param {(name: string) => string | undefined} getValue
 */
function replaceBlanks(text, getValue) {
  const withoutCode = hideCode(text);
  let [result, end] = ["", 0];
  for (let blank = findBlank(withoutCode); blank; blank = findBlank(withoutCode, end)) {
    const value = getValue(text.slice(blank.start + 2, blank.end - 1).trim());
    result += text.slice(end, blank.start) + (value ?? text.slice(blank.start, blank.end));
    end = blank.end;
  }
  return result + text.slice(end);
}

/** @param {string} text */
export function listBlanks(text) {
  /** @type {Set<string>} */
  const names = new Set();
  replaceBlanks(text, (name) => void names.add(name));
  return [...names];
}

/**
 * Find the braces outside of code that belong to no placeholder or blank, as in `{frist name}`.
 * @param {string} text
 */
export function findTypos(text) {
  let rest = foldSigns(
    hideCode(replacePlaceholders(text, ({ typed }) => " ".repeat(typed.length))),
  );
  for (let blank = findBlank(rest); blank; blank = findBlank(rest, blank.end))
    rest = rest.slice(0, blank.start).padEnd(blank.end) + rest.slice(blank.end);
  return [...rest.matchAll(BRACED)].map(({ 0: { length }, index }) => ({
    start: index,
    typed: text.slice(index, index + length),
  }));
}

/**
 * @param {string} text
 * @param {string} agent
 * @param {Addressee} addressee
 * @returns {NoticeMessage}
 */
export function makeMessage(text, agent, { conversation, name, values }) {
  const byName = new Map(Object.entries(values));
  const msg = replaceBlanks(fillPlaceholders(text, { name, agent }), (blank) => {
    const value = byName.get(blank);
    return value && withoutMarkers(value);
  });
  return { conversation, msg, formatted: hasFormatting(msg) };
}

/** @param {string} text */
export function countBytes(text) {
  return new TextEncoder().encode(text).length;
}

/** @param {NoticeMessage[]} messages */
export function toRequests(messages) {
  /** @type {NoticeMessage[][]} */
  const requests = [];
  let room = 0;
  for (const message of messages) {
    const bytes = countBytes(JSON.stringify(message));
    if (bytes > room || requests.at(-1)?.length === MAX_PER_REQUEST) {
      requests.push([]);
      room = MAX_REQUEST_BYTES;
    }
    requests.at(-1)?.push(message);
    room -= bytes;
  }
  return requests;
}
