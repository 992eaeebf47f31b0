/**
 * Text normalization for search: the counterpart of `zmqchat/protocol/search_text.py`. A test
 * checks that the two implementations agree.
 */

import { DIGITS, foldSigns } from "./signs.js";

// Invisible characters, and diacritics that users omit when searching.
const IGNORED =
  /[\u00ad\u200b-\u200f\u202a-\u202e\u2060\u2066-\u2069\ufeff\u0300-\u036f\u1ab0-\u1aff\u1dc0-\u1dff\u20d0-\u20ff\ufe20-\ufe2f\u0591-\u05bd\u05bf\u05c1\u05c2\u05c4\u05c5\u05c7\u0610-\u061a\u0640\u064b-\u065f\u0670\u06d6-\u06dc\u06df-\u06e4\u06e7\u06e8\u06ea-\u06ed\ufe00-\ufe0f\u{e0100}-\u{e01ef}]+/gu;
/** @type {Map<string, string>} */
const REPLACEMENTS = new Map([
  ..."ß=ss ς=σ ı=i æ=ae œ=oe ø=o ł=l đ=d ð=d þ=th ħ=h ی=ي ى=ي ک=ك ة=ه"
    .split(" ")
    .map((pair) => /** @type {[string, string]} */ (pair.split("="))),
  ...DIGITS,
]);
const PHONE_CANDIDATE = /[0-9][0-9 ()./\u2010-\u2015-]{5,}[0-9]/g;
const MIN_PHONE_DIGITS = 7;
// The scripts in which a word or a name can end without a space.
export const UNSPACED = "[\u0e00-\u0eff\u3000-\ud7ff\u{20000}-\u{3ffff}]";
const BEFORE_SCRIPT_CHANGE = new RegExp(`${UNSPACED}{2}(?=[0-9a-z]{3})|[0-9a-z]{3}(?=${UNSPACED}{2})`, "gu");
const OPTIONAL_SPACE = new RegExp(`(${UNSPACED}) +(?=${UNSPACED})`, "gu");

/**
 * @param {string} text
 * @returns {string} the text, normalised for searching
 */
export function fold(text) {
  return foldLetters(text).replace(PHONE_CANDIDATE, compactPhone);
}

/** @param {string} text */
function foldLetters(text) {
  if (/^[\0-\x7f]*$/.test(text)) return text.toLowerCase();
  const plain = text.normalize("NFKD").replace(IGNORED, "").toLowerCase();
  return plain.replace(/[^\0-\x7f]/g, (char) => REPLACEMENTS.get(char) ?? char).normalize("NFC");
}

/**
 * Fold letters and signs: a Chinese keyboard writes the dot of "anna.roy" as "。".
 * @param {string} text
 */
export function foldName(text) {
  return foldSigns(foldLetters(text));
}

/**
 * @param {string} name
 * @returns {string[]} the folded name with and without optional spaces, as in "山田 太郎"
 */
export function listSpellings(name) {
  const spaced = foldName(name);
  return [spaced, spaced.replace(OPTIONAL_SPACE, "$1")];
}

/** @param {string} number */
function compactPhone(number) {
  const digits = number.replace(/[^0-9]/g, "");
  return digits.length >= MIN_PHONE_DIGITS ? digits : number;
}

/**
 * @param {string} query
 * @returns {string[]} the search terms, all of which must occur in the normalized text
 */
export function tokenize(query) {
  const folded = foldLetters(query);
  const words = folded.replace(BEFORE_SCRIPT_CHANGE, "$& ").match(/[\p{L}\p{M}\p{N}\p{So}]+/gu) ?? [];
  // Without a longer word, as in "3.5" or "C++", the punctuation counts.
  const isLiteral = words.every((word) => /^\w$/.test(word)) && /[a-z0-9\p{Sc}]/u.test(folded);
  return [...new Set(isLiteral ? folded.match(/\S+/g) : words)];
}

/**
 * @param {string} query
 * @returns {(...texts: string[]) => boolean} whether any one text contains every word of the query
 */
export function makeMatcher(query) {
  const words = tokenize(query);
  return (...texts) =>
    texts
      .map((text) => fold(text).replace(OPTIONAL_SPACE, "$1"))
      .some((text) => words.every((word) => text.includes(word)));
}

/**
 * @param {string} text
 * @param {string} query
 * @returns {[number, number][]} the start and end offsets of each match in `text`, unsorted
 */
export function matchRanges(text, query) {
  /** @type {{unit: string, begin: number, end: number}[]} */
  const units = [];
  let begin = 0;
  for (const cluster of text.match(/[^]\p{M}*/gu) ?? []) {
    const end = begin + cluster.length;
    for (const unit of foldLetters(cluster).split("")) units.push({ unit, begin, end });
    begin = end;
  }
  const letters = units.map(({ unit }) => unit).join("");
  const separators = new Set();
  for (const { 0: number, index = 0 } of letters.matchAll(PHONE_CANDIDATE)) {
    if (compactPhone(number) === number) continue;
    for (const { index: offset = 0 } of number.matchAll(/[^0-9]/g)) separators.add(index + offset);
  }
  for (const { 0: gap, 1: before, index = 0 } of letters.matchAll(OPTIONAL_SPACE)) {
    for (let offset = before.length; offset < gap.length; offset++) separators.add(index + offset);
  }
  const searchable = units.filter((_, index) => !separators.has(index));
  const folded = searchable.map(({ unit }) => unit).join("");
  /** @type {[number, number][]} */
  const ranges = [];
  for (const word of tokenize(query)) {
    for (let i = folded.indexOf(word); i >= 0; i = folded.indexOf(word, i + word.length)) {
      ranges.push([searchable[i].begin, searchable[i + word.length - 1].end]);
    }
  }
  return ranges;
}
