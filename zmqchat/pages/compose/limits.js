/**
 * The cluster's limits, read from the page's meta tags. Nodes enforce these limits, but the page
 * also checks them before sending.
 */

import { metaContent, setText } from "../ui/dom.js";
import { t } from "../ui/i18n.js";

/** Maximum message length, in UTF-8 bytes. */
export const MAX_MESSAGE_BYTES = Number(metaContent("zmqchat-message-bytes"));

/** Maximum file size, in bytes. */
export const MAX_FILE_BYTES = Number(metaContent("zmqchat-file-bytes"));

/** Allowed file types; empty if uploads are disabled. */
export const FILE_TYPES = metaContent("zmqchat-file-types").split(" ").filter(Boolean);

const WARNING_FRACTION = 0.9; // show the byte counter above this fraction of a size limit

const encoder = new TextEncoder();

/**
 * @param {string} text
 * @returns {number} the length in UTF-8 bytes
 */
export function byteLength(text) {
  return encoder.encode(text).length;
}

/**
 * Count the remaining bytes near a limit, and show an error above it. Fields use this instead of
 * `maxlength`, which cuts a pasted text silently.
 * @param {string} text
 * @param {number} most
 * @param {HTMLElement} counter
 * @param {HTMLElement} errorLabel
 * @returns {boolean} whether the text fits
 */
export function checkLength(text, most, counter, errorLabel) {
  const remaining = most - byteLength(text);
  const isNearLimit = remaining < (1 - WARNING_FRACTION) * most;
  const key = remaining < 0 ? "composer.bytes_over" : "composer.bytes_left";
  setText(counter, isNearLimit ? t(key, { count: Math.abs(remaining) }) : "");
  // The error text is constant, so that it is announced once rather than on every keystroke.
  setText(errorLabel, remaining < 0 ? t("composer.too_long", { most }) : "");
  return remaining >= 0;
}
