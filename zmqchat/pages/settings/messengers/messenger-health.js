/**
 * Describes whether a messenger works, and what to do if it does not.
 *
 * @typedef {import("./account.js").Kind} Kind
 */

import { formatSeconds, formatTimeAgo, formatUpcoming } from "../../shell/forms/formats.js";
import { serverNow } from "../../client/clock.js";
import { t, translateIfKnown } from "../../ui/i18n.js";

/**
 * @param {Kind} kind
 * @param {import("./account.js").Status} status
 * @returns {import("../channels/channel-health.js").Health}
 */
export function assessMessenger(kind, status) {
  const { enabled, state, problem, failingSince, fixBy, lastMessageAt, queued } = status;
  const detail = lastMessageAt ? t("messenger.received", { time: formatTimeAgo(lastMessageAt) }) : "";
  const waiting = queued ? t("messenger.queued", { count: queued }) : "";
  if (!enabled || state === "paused") {
    const title = t(enabled || lastMessageAt ? "overview.paused" : "form.off");
    return { state: "unknown", title, detail: `${waiting} ${describeRetention(kind)}`.trim() || detail };
  }
  if (state === "failing") {
    // An account with a hook is on during its setup, and can fail until the last step.
    if (kind.hasHook && !lastMessageAt && problem !== "unavailable") {
      return { state: "broken", title: t("messenger.finish"), trouble: explainProblem(kind, problem), cause: status.detail };
    }
    const title = failingSince ? t("overview.failing_since", { time: formatUpcoming(failingSince) }) : t("overview.failing");
    const lines = [explainProblem(kind, problem), waiting, fixBy && describeDeadline(kind, fixBy)];
    return { state: "broken", title, detail, trouble: lines.filter(Boolean).join(" "), cause: status.detail };
  }
  if (state === "slow" || state === "behind") {
    return { state: "broken", title: t("overview.late"), detail, trouble: `${t("messenger.late")} ${waiting}` };
  }
  // A test cannot prove that the service delivers to us.
  if (!lastMessageAt) return { state: "unknown", title: t("messenger.unused") };
  if (state === "untested") return { state: "unknown", title: t("overview.untested"), detail };
  return { state, title: t("overview.working"), detail };
}

/**
 * @param {Kind} kind
 * @param {string} problem its code
 */
export function explainProblem({ name, title }, problem) {
  const keys = [`${name}.problem_${problem}`, `messenger.problem_${problem}`, `invalid.${problem}`];
  return keys.map((key) => translateIfKnown(key, { name: title })).find(Boolean) ?? t("messenger.problem_unavailable");
}

/**
 * @param {Kind} kind
 * @param {number} fixBy when the service starts to discard messages
 */
function describeDeadline(kind, fixBy) {
  if (fixBy < serverNow()) return describeRetention(kind);
  return t("messenger.deadline", { name: kind.title, time: formatUpcoming(fixBy) });
}

/** @param {Kind} kind */
export function describeRetention({ title, keepsMessagesS }) {
  return keepsMessagesS ? t("messenger.keeps", { name: title, time: formatSeconds(keepsMessagesS) }) : "";
}
