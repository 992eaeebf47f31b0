/**
 * User-facing error messages. The server's English text is shown if no translation names the cause.
 */

import { OutcomeUnknown, refusedRepeats } from "./changes.js";
import { isProxyRefusal, ProxyRefused, RateLimited, Refused, QueryTimeout, Unreachable } from "../client/rest.js";
import { isRightToLeft } from "../ui/dom.js";
import { t, translateIfKnown } from "../ui/i18n.js";

const VAGUE_CODES = ["bad_argument", "invalid_setting"]; // only the server's text names the cause

/**
 * The text for each `reason`. A field's name cannot choose one: `to` is a date or an address.
 * @type {Record<string, string>}
 */
const REASON_TEXTS = {
  common_password: "refused.bad_argument.common_password",
  email_in_use: "refused.bad_argument.email_in_use",
  invalid_email: "refused.bad_argument.email",
  invalid_first_date: "refused.bad_argument.from",
  invalid_last_date: "refused.bad_argument.to",
  own_address: "refused.bad_argument.own_address",
  time_out_of_range: "refused.bad_argument.until",
  too_many_drafts: "refused.bad_argument.drafts",
  too_many_files: "refused.bad_argument.files",
  weak_password: "refused.bad_argument.weak_password",
};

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
  if (error instanceof OutcomeUnknown) return t("failed.unknown");
  if (error instanceof ProxyRefused) return describeProxyRefusal(error.toRefusal());
  if (error instanceof Unreachable) return t("failed.unreachable");
  if (!(error instanceof Refused)) throw error;
  if (isProxyRefusal(error)) return describeProxyRefusal(error);
  const key = error.reason && REASON_TEXTS[error.reason];
  return (key && translateIfKnown(key)) || describeErrorCode(error.code, error.message);
}

/** @param {Refused} error */
function describeProxyRefusal(error) {
  const status = error.data ? ` (HTTP ${error.data.status})` : "";
  const doubt = refusedRepeats.has(error) ? ` · ${t("failed.unknown")}` : "";
  return `${t("refused.proxy_refused")}${status}${doubt}`;
}

/**
 * @param {string} code
 * @param {string} text the server's error text
 */
export function describeErrorCode(code, text) {
  const message = translateIfKnown(`refused.${code}`);
  if (message === null) return markEnglish(text);
  // The server's text begins with the English for `message`.
  const cause = VAGUE_CODES.includes(code) && text?.replace(/^invalid (argument|setting)(: |$)/, "");
  if (!cause) return message;
  return `${message}${/\p{P}$/u.test(message) ? "" : ":"} ${markEnglish(cause)}`;
}

/**
 * Make a server's text read from left to right, also if most of it is a quoted Arabic value.
 * @param {string} text
 */
export function markEnglish(text) {
  return text && isRightToLeft() ? `\u2066${text}\u2069` : text;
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
