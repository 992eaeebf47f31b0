/**
 * User-facing error messages. Staff get a sentence that says what to do: the reason's own, or else
 * the code's `refused.advice`. Without these, the server's English text names the cause.
 */

import { OutcomeUnknown, refusedRepeats } from "./changes.js";
import { isProxyRefusal, ProxyRefused, RateLimited, Refused, QueryTimeout, Unreachable } from "../client/rest.js";
import { isRightToLeft } from "../ui/dom.js";
import { t, translateIfKnown } from "../ui/i18n.js";

/**
 * Reasons whose text has another name. A field's name cannot choose a text: `to` is a date or an address.
 * @type {Record<string, string>}
 */
const TEXT_NAMES = {
  invalid_email: "email",
  invalid_first_date: "from",
  invalid_last_date: "to",
  message_too_large: "too_long",
  time_out_of_range: "until",
  too_many_drafts: "drafts",
  too_many_files: "files",
  too_many_tokens: "too_many",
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
  const reason = error.reason ?? error.code;
  const name = TEXT_NAMES[reason] ?? reason;
  return (
    translateIfKnown(`refused.bad_argument.${name}`, { cause: getCause(error.message) }) ??
    translateIfKnown(`invalid.${name}`) ??
    translateIfKnown(`refused.advice.${error.code}`) ??
    describeErrorCode(error.code, error.message)
  );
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
  const cause = code === "bad_argument" && getCause(text);
  if (!cause) return message;
  return `${message}${/\p{P}$/u.test(message) ? "" : ":"} ${markEnglish(cause)}`;
}

/** @param {string} [text] a server's text, which begins with the English for its code */
function getCause(text) {
  return text?.replace(/^invalid argument(: |$)/, "") ?? "";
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
