/**
 * Sums up the health of a channel's services, and shows it.
 *
 * @typedef {import("../health.js").ServiceHealth} ServiceHealth
 *
 * @typedef {object} Health
 * @property {"off" | "unknown" | "working" | "broken"} state
 * @property {string} title
 * @property {string} [detail]
 * @property {string} [trouble] the cause of a problem
 * @property {string} [cause] the same in the server's words
 */

import { formatTimeAgo, formatUpcoming } from "../../shell/forms/formats.js";
import { disclosure, hint } from "../../shell/forms/parts.js";
import { serverNow } from "../../client/clock.js";
import { icon, make, setText } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { describeName, describeState, explainCause } from "../health.js";

/** Several services show the first of these states that one of them has. */
const WORST_FIRST = ["failing", "behind", "slow", "untested", "working", "paused"];

export function makeStatus() {
  const [titleText, detailText] = [make("span"), hint()];
  const status = make("p", "channel-status", icon("working"), icon("broken"), titleText);
  const element = make("div", "channel-health", status, detailText);
  return { element, show };

  /** @param {Health} health */
  function show({ state, title, detail = "" }) {
    element.dataset["state"] = state;
    setText(titleText, title);
    setText(detailText, detail);
  }
}

/**
 * The health of receiving or sending, with the cause of a problem.
 * @param {string} label
 */
export function makeHealthCell(label) {
  const [status, trouble, cause] = [makeStatus(), make("p", "problem"), hint()];
  const details = Object.assign(disclosure(t("mail_test.detail"), cause), { hidden: true });
  return { element: make("div", "", hint(label), status.element, trouble, details), show };

  /** @param {Health} health */
  function show(health) {
    status.show(health);
    setText(trouble, health.trouble ?? "");
    setText(cause, health.cause ?? "");
    details.hidden = !health.cause;
  }
}

/**
 * @param {import("../cards.js").Card} card
 * @param {ServiceHealth[]} services all
 * @param {string[]} kinds "mailbox" for receiving, "mail" for sending
 * @returns {Health}
 */
export function assessMailbox({ item, values }, services, kinds = ["mailbox", "mail"]) {
  if (!values["enabled"]) return { state: "unknown", title: t("form.off") };
  const own = kinds.flatMap((kind) => services.filter((one) => one.kind === kind && one.item === item));
  if (own[0]?.state === "untested" && !own.some(({ isProblem }) => isProblem)) {
    return { state: "unknown", title: t("mailbox.unused") };
  }
  const used = own.filter(({ state }) => state !== "untested");
  /** @type {Parameters<typeof assessServices>[1]} */
  const label = ({ kind }) => {
    if (kind === "mail") return [t("mailbox.sending"), "overview.sent"];
    return [t("mailbox.receiving"), values["imap_server"] ? "mailbox.checked" : "mailbox.received"];
  };
  return assessServices(used, label, (service) => explainFailure(service, Boolean(values["client_id"])));
}

/**
 * @param {ServiceHealth} service
 * @param {boolean} usesOauth
 */
function explainFailure({ kind, causeCode }, usesOauth) {
  if (causeCode === "sign_in_refused") {
    return t(usesOauth ? "mail_test.oauth" : "email.sign_in_refused");
  }
  if (causeCode === "sending_limit") return t("email.sending_limit");
  if (kind === "mailbox") return t("mailbox.unreadable");
  return t(causeCode === "refused" ? "email.refused" : "mailbox.cannot_send");
}

/**
 * @param {ServiceHealth[]} services those of one channel
 * @param {(service: ServiceHealth) => [name: string, lastSuccess: import("../../ui/i18n.js").Key]} label
 * @param {(service: ServiceHealth) => string} explain
 * @returns {Health}
 */
export function assessServices(
  services,
  label = (service) => [describeName(service), "overview.sent"],
  explain = explainCause,
) {
  const [worst] = [...services].sort((a, b) => WORST_FIRST.indexOf(a.state) - WORST_FIRST.indexOf(b.state));
  if (!worst) return { state: "off", title: t("overview.off") };
  const { state, succeededAt, failingSeconds, cause } = worst;
  const [serviceName, detailKey] = label(worst);
  const detail = succeededAt ? t(detailKey, { time: formatTimeAgo(succeededAt) }) : "";
  const name = services.length > 1 ? `${serviceName} · ` : "";
  switch (state) {
    case "working":
      return { state, title: t("overview.working"), detail };
    case "paused":
      return { state: "unknown", title: t("overview.paused"), detail };
    case "untested":
      return { state: "unknown", title: t("overview.untested"), detail: t("overview.untested_hint") };
    case "failing": {
      const time = formatUpcoming(serverNow() - failingSeconds * 1000);
      const title = failingSeconds ? t("overview.failing_since", { time }) : t("overview.failing");
      return { state: "broken", title, detail, trouble: name + explain(worst), cause };
    }
    default:
      return { state: "broken", title: t("overview.late"), detail, trouble: name + describeState(worst) };
  }
}
