/** The time limit and the error texts of requests that wait for the language model. */

import { describeError } from "../net/failures.js";
import { Refused } from "../client/rest.js";
import { t } from "../ui/i18n.js";

/** A last resort: the node enforces the configured timeout. */
export const MODEL_LIMITS = { timeoutMs: 30 * 60_000, timeoutCode: "service_failed" };

/** @type {Readonly<Record<string, import("../ui/i18n.js").Key>>} by reason; the others need an admin */
const FAILURES = {
  unreachable: "assist.no_answer",
  timeout: "assist.no_answer",
  rejected: "assist.no_answer",
  busy: "assist.busy",
  rate_limited: "assist.busy",
  daily_limit: "assist.daily_limit",
  prompt_too_long: "assist.too_long",
  bad_response: "assist.unusable",
  bad_output: "assist.unusable",
  empty: "assist.unusable",
  cut: "assist.unusable",
  too_large: "assist.unusable",
};

/** @param {unknown} error a REST error; anything else is rethrown */
export function describeModelError(error) {
  if (error instanceof Refused && error.data?.reason === "too_long") return t("assist.too_long");
  if (!(error instanceof Refused && error.code === "service_failed")) return describeError(error);
  return describeModelFailure(error.data?.reason ?? "timeout");
}

/** @param {string} reason */
export function describeModelFailure(reason) {
  return t(FAILURES[reason] ?? "assist.needs_admin");
}
