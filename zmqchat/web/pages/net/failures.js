/**
 * User-facing error messages. The server's texts are meant for operators and are only a fallback.
 */

import { Limited, Refused, TooSlow, Unreachable } from "./rest.js";
import { say, sayIfKnown } from "../i18n.js";

const INVALID = "bad_argument";

/**
 * @param {unknown} error a REST error; anything else is rethrown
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
 * @param {string} text the server's error text
 */
export function refusalWords(code, text) {
  const words = sayIfKnown(`refused.${code}`);
  if (code !== INVALID || words === null) return words ?? text;
  const field = /(\w+): expected/.exec(text)?.[1]; // the first invalid field
  return sayIfKnown(`refused.${code}.${field}`) ?? (text ? `${words}: ${text}` : words);
}

/**
 * Explain why a connection closed permanently.
 * @param {string} cause a close code or an error code
 * @param {string} text the server's explanation, if any
 */
export function closeWords(cause, text) {
  const known = sayIfKnown(`closed.${cause}`) ?? sayIfKnown(`refused.${cause}`);
  return known ?? (text || say("closed.other", { code: cause }));
}
