/**
 * User-facing error messages. The server's texts are meant for operators and are only a fallback.
 */

import { RateLimited, Refused, QueryTimeout, Unreachable } from "./rest.js";
import { currentLanguage, DEFAULT_LANGUAGE, t, translateIfKnown } from "../ui/i18n.js";

const BAD_ARGUMENT = "bad_argument";

/**
 * @param {unknown} error a REST error; anything else is rethrown
 * @returns {string}
 */
export function describeError(error) {
  if (error instanceof RateLimited) {
    const count = Math.ceil(error.retryAfterS);
    return count > 0 ? t("failed.retry_in", { count }) : t("failed.retry_later");
  }
  if (error instanceof QueryTimeout) return describeErrorCode("query_timeout", error.message);
  if (error instanceof Unreachable) return t("failed.unreachable");
  if (!(error instanceof Refused)) throw error;
  return describeErrorCode(error.code, error.message, error.field);
}

/**
 * @param {string} code
 * @param {string} text the server's error text
 * @param {string | null} [field] the invalid argument
 */
export function describeErrorCode(code, text, field) {
  const message = translateIfKnown(`refused.${code}`);
  if (code !== BAD_ARGUMENT || message === null) return message ?? text;
  const detail = currentLanguage() === DEFAULT_LANGUAGE ? text : field; // the server writes English
  return translateIfKnown(`refused.${code}.${field}`) ?? (detail ? `${message}: ${detail}` : message);
}

/**
 * Explain why a connection closed permanently.
 * @param {string} cause a close code or an error code
 * @param {string} text the server's explanation, if any
 */
export function describeClose(cause, text) {
  const translation = translateIfKnown(`closed.${cause}`) ?? translateIfKnown(`refused.${cause}`);
  return translation ?? (text || t("closed.other", { code: cause }));
}
