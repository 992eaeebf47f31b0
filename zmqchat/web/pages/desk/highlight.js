/** Highlights the words of a search query in a text. */

import { make } from "../ui/dom.js";
import { placesOf } from "../ui/search-text.js";

const BEFORE_CHARS = 30; // of an excerpt, before the first hit

/**
 * @param {string} text
 * @param {string} asked
 * @returns {[number, number][]} start and end of each hit, sorted and without overlaps
 */
export function hitsIn(text, asked) {
  const found = placesOf(text, asked).sort(([left], [right]) => left - right);
  return found.filter(([begin], number) => number === 0 || begin >= found[number - 1][1]);
}

/**
 * @param {string} text
 * @param {string} asked
 * @param {number} mostChars
 * @returns {(string | HTMLElement)[]} the text around the first hit, with the hits marked
 */
export function excerpt(text, asked, mostChars) {
  const hits = hitsIn(text, asked);
  const first = hits[0]?.[0] ?? 0;
  const from = first > BEFORE_CHARS ? first - BEFORE_CHARS : 0;
  const to = Math.min(text.length, from + mostChars);
  const parts = [];
  let at = from;
  for (const [begin, end] of hits.filter(([, end]) => end <= to)) {
    parts.push(flat(text.slice(at, begin)), make("mark", "", flat(text.slice(begin, end))));
    at = end;
  }
  return [from > 0 ? "…" : "", ...parts, flat(text.slice(at, to)), to < text.length ? "…" : ""];
}

/** @param {string} text */
function flat(text) {
  const whole = text.replace(/^[\udc00-\udfff]|[\ud800-\udbff]$/g, ""); // drop split surrogates
  return whole.replace(/\s+/g, " ");
}
