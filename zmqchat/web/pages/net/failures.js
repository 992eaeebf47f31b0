/**
 * What went wrong, in words that a person can use. The server's own words are for those who read
 * its log; they are shown only where the pages have none.
 */

import { Limited, Refused, TooSlow, Unreachable } from "./rest.js";
import { say, sayIfKnown } from "../i18n.js";

const INVALID = "bad_argument";

/**
 * @param {unknown} error of a question over REST; others are thrown on
 * @returns {string}
 */
export function failureWords(error) {
  if (error instanceof Limited) {
    const count = Math.ceil(error.retryAfterS);
    return count > 0 ? say("failed.limited", { count }) : say("failed.limited_a_while");
  }
  if (error instanceof TooSlow) return refusalWords("query_timeout", error.message);
  if (error instanceof Unreachable) return say("failed.unreachable");
  if (error instanceof Refused) return refusalWords(error.code, error.message);
  throw error;
}

/**
 * @param {string} code
 * @param {string} text what the server says
 */
export function refusalWords(code, text) {
  const words = sayIfKnown(`refused.${code}`);
  if (code !== INVALID || words === null) return words ?? text;
  const field = /(\w+): expected/.exec(text)?.[1]; // the first that the server names
  return sayIfKnown(`refused.${code}.${field}`) ?? (text ? `${words}: ${text}` : words);
}

/**
 * Say why a connection ended for good.
 * @param {string} cause a code of the close, or of a refusal
 * @param {string} text what the server says, if anything
 */
export function closeWords(cause, text) {
  const known = sayIfKnown(`closed.${cause}`) ?? sayIfKnown(`refused.${cause}`);
  return known ?? (text || say("closed.other", { code: cause }));
}
