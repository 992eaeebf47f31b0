/**
 * Describes why an answer has not arrived.
 *
 * @typedef {import("./delivery.js").DeliveryReport} DeliveryReport
 * @typedef {import("./delivery.js").Receipt} Receipt
 * @typedef {import("../../ui/i18n.js").Key} Key
 */

import { kindName } from "../../shell/channel-kinds.js";
import { isMessenger } from "../../shell/is-messenger.js";
import { t } from "../../ui/i18n.js";

/** @type {Readonly<Record<string, Key>>} */
const REASONS = Object.freeze({
  no_such_address: "delivery.no_such_address",
  no_recipient: "delivery.no_recipient",
  wrong_recipient: "delivery.wrong_recipient",
  unsubscribed: "notice.skip_unsubscribed",
  mailbox_full: "delivery.mailbox_full",
  unavailable: "delivery.unavailable",
  channel_off: "delivery.channel_off",
  too_many: "delivery.too_many",
  too_large: "delivery.too_large",
  file_unavailable: "refused.file_unavailable",
  file_lost: "refused.file_lost",
});

/** @type {Readonly<Record<string, Key>>} */
const MESSENGER_REASONS = Object.freeze({
  ...REASONS,
  unavailable: "route.unavailable",
  channel_off: "route.channel_off",
  too_many: "route.too_many",
  file_type: "delivery.file_type",
  window_closed: "delivery.window_closed",
  quota_used: "delivery.quota_used",
  blocked: "delivery.blocked",
  automatic_off: "delivery.automatic_off",
});

/**
 * @param {string | null} reason why an answer was not delivered
 * @param {string} [kind] of the channel
 */
export function describeFailure(reason, kind = "") {
  if (isMessenger(kind)) return t(MESSENGER_REASONS[reason ?? ""] ?? "route.refused", { channel: kindName(kind) });
  return t(REASONS[reason ?? ""] ?? "delivery.refused");
}

/**
 * @param {DeliveryReport | undefined} report
 * @returns {Receipt | null} null unless the answer is delayed, has failed, or may have
 */
export function describeTrouble(report) {
  if (report === undefined || report.reason === "withdrawn") return null;
  const reason = describeFailure(report.reason, report.channel);
  const [isMail, channel] = [!isMessenger(report.channel), kindName(report.channel)];
  switch (report.state) {
    case "queued":
      if (!report.reason) return null;
      return { status: t(isMail ? "delivery.retrying" : "route.retrying", { reason }), tone: "warning" };
    case "unknown":
      return { status: isMail ? t("delivery.unknown") : t("route.not_confirmed", { channel }), tone: "warning" };
    case "failed":
      return { status: t("delivery.failed", { reason }), tone: "alarm", icon: "failed" };
    default:
      return null;
  }
}
