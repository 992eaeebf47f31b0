/**
 * The rules for what a channel accepts: its reply window, its quota and its files.
 *
 * @typedef {import("./channels.js").Channel} Channel
 * @typedef {import("./channels.js").Capabilities} Capabilities
 */

import { serverNow } from "../../client/clock.js";
import { t } from "../../ui/i18n.js";

const MINUTE_MS = 60_000;
export const ENDING_MS = 60 * MINUTE_MS; // the last part of a window, which is highlighted

/** @param {Channel | null} channel */
export function getWindowEnd(channel) {
  return channel?.windowEndTime ? Date.parse(channel.windowEndTime) : Infinity;
}

/**
 * Return why an answer would fail, or null. The window may have ended since the node described it.
 * @param {Channel | null} channel
 */
export function getObstacle(channel) {
  return channel?.obstacle ?? (serverNow() >= getWindowEnd(channel) ? "window_closed" : null);
}

/**
 * Return the approved text if only that can reach the customer, and otherwise "".
 * @param {Channel | null} channel
 */
export function getTemplate(channel) {
  return getObstacle(channel) === "window_closed" ? (channel?.capabilities.template ?? "") : "";
}

/** @param {number} end of a window */
export function formatTimeLeft(end) {
  return t("ago.minutes", { count: Math.ceil((end - serverNow()) / MINUTE_MS) });
}

/**
 * Return the least number of messages that an answer needs. The node may split it into more.
 * @param {Capabilities} capabilities
 * @param {string} text without formatting
 * @param {number} fileCount
 */
export function countParts({ maxText, maxCaption, textUnit }, text, fileCount) {
  const length = textUnit === "utf8" ? new TextEncoder().encode(text).length : text.length;
  if (length === 0 || (fileCount > 0 && length <= maxCaption)) return fileCount;
  return fileCount + Math.ceil(length / (maxText || length));
}

/**
 * @param {Capabilities} capabilities
 * @param {string} type a media type
 */
export function takesFileType({ maxFileBytes, fileTypes = [] }, type) {
  const patterns = [type, type.replace(/\/.*/, "/*"), "*/*"];
  return maxFileBytes > 0 && (fileTypes.length === 0 || patterns.some((one) => fileTypes.includes(one)));
}
