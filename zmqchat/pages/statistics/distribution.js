/** Distributes waiting customers among agents, after the user has confirmed a preview. */

import { describeError } from "../net/failures.js";
import { confirmDialog } from "../ui/dialog.js";
import { byId, setText } from "../ui/dom.js";
import { t } from "../ui/i18n.js";
import { setError, TIMEOUT_MS } from "./requests.js";
import { ownNode, sendFormRequest } from "../net/own-node.js";

const resultLabel = byId("shared", HTMLElement);
let isBusy = false;

/**
 * @param {string | null} assignee whose customers to distribute; null for the unassigned ones
 * @param {Map<string, string>} names display names by account
 */
export async function distributeCustomers(assignee, names) {
  if (isBusy) return;
  isBusy = true;
  setText(resultLabel, "");
  setError(resultLabel, null);
  try {
    setText(resultLabel, await confirmAndDistribute(assignee, names));
    if (resultLabel.textContent) resultLabel.focus(); // the button may disappear
  } catch (error) {
    setError(resultLabel, () => describeError(error));
  } finally {
    isBusy = false;
  }
}

/**
 * @param {string | null} assignee
 * @param {Map<string, string>} names
 * @returns {Promise<string>} the outcome; "" if cancelled
 */
async function confirmAndDistribute(assignee, names) {
  const plan = await post({ assignee, dryRun: true });
  if (plan.count === 0) {
    return t(plan.skipped > 0 ? "distribute.no_agents" : "distribute.none_waiting");
  }
  const lines = plan.shares.map(([user, count]) =>
    t("distribute.per_agent", { name: names.get(user) ?? user, count }),
  );
  if (plan.skipped > 0) lines.push("", t("distribute.skipped", { count: plan.skipped }));
  const question = [t("distribute.question", { count: plan.count }), "", ...lines].join("\n");
  const answers = { yes: t("distribute.confirm"), no: t("distribute.cancel") };
  if (!(await confirmDialog(question, answers))) return "";
  return t("distribute.done", { count: (await post({ assignee })).count });
}

/** @param {{assignee: string | null, dryRun?: boolean}} body */
async function post(body) {
  const request = { path: "/api/workload/share-out", body, timeoutMs: TIMEOUT_MS };
  const { data } = await sendFormRequest(ownNode, request);
  /** @type {[string, number][]} */
  const shares = Object.entries(data.shares);
  return { shares, count: shares.reduce((sum, [, count]) => sum + count, 0), skipped: data.skipped };
}
