/** Highlights the words of a search query in a text. */

import { make } from "../../ui/dom.js";
import { matchRanges } from "../../ui/search-text.js";

const CONTEXT_CHARS = 30;

/**
 * @param {string} text
 * @param {string} query
 * @returns {[number, number][]} start and end of each hit, sorted and without overlaps
 */
export function findHits(text, query) {
  const ranges = matchRanges(text, query).sort(([left], [right]) => left - right);
  /** @type {[number, number][]} */
  const hits = [];
  for (const [begin, end] of ranges) {
    const last = hits.at(-1);
    if (last && begin < last[1]) last[1] = Math.max(last[1], end);
    else hits.push([begin, end]);
  }
  return hits;
}

/**
 * @param {string} text
 * @param {string} query
 * @param {number} maxChars
 * @param {number} [contextChars] the number of characters to keep before the first hit
 * @returns {(string | HTMLElement)[]} the text around the first hit, with the hits marked
 */
export function excerpt(text, query, maxChars, contextChars = CONTEXT_CHARS) {
  const hits = findHits(text, query);
  const first = hits[0]?.[0] ?? 0;
  const from = Math.max(0, first - contextChars);
  const to = Math.min(text.length, from + maxChars);
  const parts = [];
  let offset = from;
  for (const [begin, end] of hits.filter(([, end]) => end <= to)) {
    parts.push(
      toSingleLine(text.slice(offset, begin)),
      make("mark", "", toSingleLine(text.slice(begin, end))),
    );
    offset = end;
  }
  return [
    from > 0 ? "…" : "",
    ...parts,
    toSingleLine(text.slice(offset, to)),
    to < text.length ? "…" : "",
  ];
}

/** @param {string} text */
function toSingleLine(text) {
  // Remove surrogate halves left by cutting the text.
  const wellFormed = text.replace(/^[\udc00-\udfff]|[\ud800-\udbff]$/g, "");
  return wellFormed.replace(/\s+/g, " ");
}

/**
 * @param {string} text the excerpt of a match
 * @param {string | null} [subject] the first message of an e-mail begins with it
 */
export function dropSubject(text, subject) {
  const rest = subject && text.startsWith(subject) ? text.slice(subject.length) : "";
  return /^\s/.test(rest) ? rest.trim() : text;
}
