/** Highlights the words of a search query in a text. */

import { make } from "../ui/dom.js";
import { matchRanges } from "../ui/search-text.js";

const BEFORE_CHARS = 30; // characters of context before the first match

/**
 * @param {string} text
 * @param {string} query
 * @returns {[number, number][]} start and end of each hit, sorted and without overlaps
 */
export function hitsIn(text, query) {
  const found = matchRanges(text, query).sort(([left], [right]) => left - right);
  return found.filter(([begin], number) => number === 0 || begin >= found[number - 1][1]);
}

/**
 * @param {string} text
 * @param {string} query
 * @param {number} maxChars
 * @returns {(string | HTMLElement)[]} the text around the first hit, with the hits marked
 */
export function excerpt(text, query, maxChars) {
  const hits = hitsIn(text, query);
  const first = hits[0]?.[0] ?? 0;
  const from = first > BEFORE_CHARS ? first - BEFORE_CHARS : 0;
  const to = Math.min(text.length, from + maxChars);
  const parts = [];
  let at = from;
  for (const [begin, end] of hits.filter(([, end]) => end <= to)) {
    parts.push(flatten(text.slice(at, begin)), make("mark", "", flatten(text.slice(begin, end))));
    at = end;
  }
  return [from > 0 ? "…" : "", ...parts, flatten(text.slice(at, to)), to < text.length ? "…" : ""];
}

/** @param {string} text */
function flatten(text) {
  const wellFormed = text.replace(/^[\udc00-\udfff]|[\ud800-\udbff]$/g, ""); // split surrogates
  return wellFormed.replace(/\s+/g, " ");
}
