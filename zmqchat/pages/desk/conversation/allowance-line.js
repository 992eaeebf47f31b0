/**
 * The line above the message field for a messenger's customer: how long and how often the team can
 * still answer.
 *
 * @typedef {import("./channels.js").Channel} Channel
 */

import { formatDueTime, formatFullTime } from "../../shell/relative-time.js";
import { serverDate, serverNow } from "../../client/clock.js";
import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { ENDING_MS, formatTimeLeft, getObstacle, getTemplate, getWindowEnd } from "./allowance.js";

const FEW_MESSAGES = 2;

/**
 * @param {Channel} channel
 * @param {string} name the customer's display name
 * @returns {string} "" if the team can answer
 */
export function describeObstacle(channel, name) {
  return getObstacle(channel) ? `${describeCause(channel)} ${t("allowance.write_first", { name })}` : "";
}

/**
 * @param {Channel} channel
 * @param {string} name the customer's display name
 * @returns {(string | Node)[]} empty if the channel sets no limits
 */
export function describeAllowance(channel, name) {
  if (getObstacle(channel)) {
    const advice = t(getTemplate(channel) ? "template.write_later" : "allowance.write_first", { name });
    const sentAt = getTemplate(channel) && channel.templateTime;
    if (sentAt) return [t("template.sent", { time: formatPastTime(new Date(sentAt)) }), " ", advice];
    return [make("strong", "obstacle", describeCause(channel)), " ", advice];
  }
  const [quota, time] = [describeQuota(channel), describeWindow(getWindowEnd(channel), name)];
  return quota.length > 0 && time.length > 0 ? [...quota, " · ", ...time] : [...quota, ...time];
}

/** @param {Channel} channel */
function describeCause(channel) {
  if (channel.obstacle === "blocked") return t("allowance.blocked");
  if (channel.obstacle === "quota_used") return t("allowance.used");
  return t("allowance.closed", { time: formatPastTime(new Date(getWindowEnd(channel))) });
}

/** @param {Date} date */
function formatPastTime(date) {
  return date.toDateString() === serverDate().toDateString() ? formatDueTime(date) : formatFullTime(date);
}

/** @param {Channel} channel */
function describeQuota({ messagesLeft: left = null, capabilities: { quota } }) {
  if (left === null) return [];
  const text = t("allowance.messages_left", { left, quota });
  return [left <= FEW_MESSAGES ? make("strong", "", text) : text];
}

/**
 * @param {number} end
 * @param {string} name
 */
function describeWindow(end, name) {
  if (end === Infinity) return [];
  const time = formatDueTime(new Date(end));
  if (end - serverNow() > ENDING_MS) return [t("allowance.until", { time })];
  const warning = make("strong", "", t("allowance.time_left", { time: formatTimeLeft(end) }));
  return [warning, " ", t("allowance.after", { time, name })];
}
