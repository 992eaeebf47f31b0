/**
 * Finds @mentions in a text, for the picker and the guard. The counterpart of
 * `zmqchat/protocol/mentions.py`, which decides who is notified.
 */

import { foldName, listSpellings, UNSPACED } from "../../ui/search-text.js";
import { foldSigns } from "../../ui/signs.js";

const LATIN = "A-Za-zÀ-ÖØ-öø-ɏḀ-ỿ";
// An @ after these may belong to an address or a price. It needs a name without a dot after it.
const ATTACHED = new RegExp(`[0-9_${LATIN}]$`);
const UNDOTTED_NAME = new RegExp(
  String.raw`^(?![\p{L}\p{M}\p{N}_-]+(?:\.|[．٫](?!${UNSPACED}))[\p{L}\p{N}])\p{L}`,
  "u",
);
const LATIN_START = new RegExp(`^[${LATIN}]`);
// An @ between these two is part of an e-mail address.
const LOCAL_PART_END = new RegExp(String.raw`(?!${UNSPACED})[\p{L}\p{N}][+-]?$`, "u");
const DOMAIN = new RegExp(
  String.raw`^(?:(?!${UNSPACED})[\p{L}\p{N}-])+\.(?!${UNSPACED})\p{L}`,
  "u",
);
const QUERY = /^(?:\S.{0,63})?$/u;
const MAX_NAME_CHARS = 200;

/**
 * @param {string} text
 * @param {boolean} isGuard whether "17@tom" counts, which may be an account or half an address
 * @returns {number[]} the index after each at sign that starts a mention
 */
function findMentionStarts(text, isGuard) {
  const folded = foldSigns(text);
  return [...folded.matchAll(/@/g)].flatMap(({ index }) => {
    const [before, after] = [folded.slice(Math.max(0, index - 3), index), folded.slice(index + 1)];
    // The dot is read as typed, because "。" ends a sentence.
    const isName =
      UNDOTTED_NAME.test(text.slice(index + 1)) && (isGuard || !LATIN_START.test(after));
    const isAddress =
      before.endsWith("/") ||
      (ATTACHED.test(before) && !isName) ||
      (LOCAL_PART_END.test(before) && DOMAIN.test(after));
    return isAddress ? [] : [index + 1];
  });
}

/**
 * @param {string} text up to the cursor
 * @returns {string | undefined} the name so far, if the text ends in a mention
 */
export function findMentionQuery(text) {
  const start = findMentionStarts(text, false).at(-1);
  if (start === undefined) return undefined;
  const query = text.slice(start);
  return QUERY.test(query) && !foldSigns(query).includes("@") ? query : undefined;
}

/**
 * Whether a word of the name starts with the query. "山田太" finds "山田 太郎".
 * @param {string} name
 * @param {string} query
 */
export function matchesName(name, query) {
  return listSpellings(name).some((one) => ` ${one}`.includes(` ${foldName(query)}`));
}

/**
 * Whether the text mentions a colleague or team. It also counts a name with an ending, as in
 * "@Tom-look" or "@Ивану", which notifies no one but is no more meant for the customer.
 * @param {string} text
 * @param {{colleagues: {user: string, displayName: string}[], teams: {name: string}[]}} mentionable
 */
export function hasMention(text, { colleagues, teams }) {
  const names = [
    ...colleagues.flatMap(({ user, displayName }) => [user, displayName.trim().split(/\s/)[0]]),
    ...teams.map(({ name }) => name),
  ].map(foldName);
  return findMentionStarts(text, true).some((start) => {
    const rest = foldName(text.slice(start, start + MAX_NAME_CHARS));
    return names.some(
      (name) => name && rest.startsWith(name) && !/^_?[a-z0-9]/.test(rest.slice(name.length)),
    );
  });
}
