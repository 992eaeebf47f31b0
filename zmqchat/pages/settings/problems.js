/** Describes rejected values, conflicting edits by two admins, and delivery test results. */

import { codeBlock, panel, row } from "../shell/forms/parts.js";
import { describeError } from "../net/failures.js";
import { Refused } from "../client/rest.js";
import { make } from "../ui/dom.js";
import { t, translateIfKnown } from "../ui/i18n.js";
import { formatTimeAgo } from "../shell/forms/formats.js";
import { DAYS } from "./hours/week.js";

const SIGN_IN_STATUSES = [530, 534, 535]; // RFC 4954, section 6
/** @type {Record<string, string>} settings that share the error texts of another */
const SAME_TEXTS = {
  address: "sender",
  email: "sender",
  "team.email": "sender",
  imap_server: "server",
  smtp_server: "server",
  privacy_url: "url",
};

/**
 * @param {unknown} error a REST error; anything else is rethrown
 * @param {Record<string, string>} [explanations] by reason
 */
export function describeProblem(error, explanations = {}) {
  const problem = error instanceof Refused ? error.data?.problems?.[0] : undefined;
  if (problem === undefined) return describeError(error);
  const key = DAYS.includes(problem.path) ? "shifts" : (SAME_TEXTS[problem.path] ?? problem.path);
  const text =
    explanations[problem.reason] ??
    (problem.reason === "invalid" ? translateIfKnown(`invalid.${problem.path}`) : null) ??
    translateIfKnown(`invalid.${problem.reason}.${key}`) ??
    translateIfKnown(`invalid.${problem.reason === "invalid" ? key : problem.reason}`) ??
    (problem.reason === "invalid" ? t("messenger.invalid") : t("refused.advice.bad_argument"));
  if (!problem.entry) return text;
  const invalidEntry = t("invalid.entry", { entry: problem.entry });
  return `${invalidEntry} ${text}`;
}

/**
 * @param {{changedBy: string | null, changedAt: number | null}} change
 * @param {string} originalValue
 * @param {string} currentValue
 * @param {Node[]} buttons
 */
export function makeConflictPanel({ changedBy, changedAt }, originalValue, currentValue, buttons) {
  const name = changedBy || t("conflict.another_admin");
  const values = make("dl");
  values.append(make("dt", "", t("conflict.before")), make("dd", "", originalValue));
  values.append(make("dt", "", t("conflict.theirs")), make("dd", "", currentValue));
  const title = t("conflict.title", { name, time: formatTimeAgo(changedAt ?? Date.now()) });
  return panel(title, values, row(...buttons));
}

/** @param {number | null | undefined} status of a mail server's refusal; absent if it didn't reply */
export function explainMailStatus(status) {
  if (!status) return t("email.unreachable");
  return t(SIGN_IN_STATUSES.includes(status) ? "email.sign_in_refused" : "email.refused");
}

/**
 * Show the response from a mail server or a webhook.
 * @param {{ok: boolean, status?: number | null, response: string, reason?: string | null}} result
 * @param {string} [title]
 */
export function makeDeliveryResult({ ok, status, response, reason }, title) {
  const explanation = translateIfKnown(`invalid.${reason}`);
  const text = title ?? explanation ?? t(ok ? "test.accepted" : "test.failed");
  const line = make("p", "state-line", text);
  line.dataset["tone"] = ok ? "good" : "bad";
  const responseText = !status || response.startsWith(`${status}`)
    ? response
    : `${status} ${response}`;
  return make("div", "delivery", line, responseText && !explanation ? codeBlock(responseText) : "");
}
