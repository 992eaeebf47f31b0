/**
 * Gives an alert: a sound and a browser notification. Only the tab that claims its id gives it, and
 * the sound plays once per burst. shell/alert-rule.js decides when an agent gets one.
 *
 * @typedef {object} Notice
 * @property {string} conversation
 * @property {string} title
 * @property {string} text
 * @property {number} seq of the quoted message, or 0
 * @property {string} page the URL to open if this page has been closed
 * @property {() => unknown} onOpen called when the notification is clicked
 * @property {import("../ui/browser/notifications.js").Matcher} isOutdated from `watchClosings`
 */

import { canChime, chime } from "../ui/browser/chime.js";
import { markDirection } from "../ui/direction.js";
import { byId, setText, truncate } from "../ui/dom.js";
import { notify } from "../ui/browser/notifications.js";
import { tryLock } from "../ui/browser/tab-lock.js";
import { Switch } from "../ui/switches.js";
import { t, watchLanguage } from "../ui/i18n.js";

const BURST_MS = 3000;
const MAX_CHARS = 120;

export const sound = new Switch("sound", true);
const notifications = new Switch("notifications", false);

let lastChimeAt = -Infinity;

export function bindAlertSwitches() {
  sound.bind("sound");
  bindNotificationsCheckbox();
}

/**
 * Keep other tabs from giving an alert.
 * @param {string} id
 * @param {number} holdMs
 * @returns {Promise<boolean>} false if one has been faster
 */
export async function claimAlert(id, holdMs) {
  const claims = ["sound", "notification"].map((kind) => tryLock(`${id}/${kind}`, holdMs));
  return !(await Promise.all(claims)).includes(false);
}

/**
 * @param {string} id
 * @param {number} holdMs
 * @returns {Promise<boolean>} whether this tab has claimed the sound
 */
export async function playSound(id, holdMs) {
  if (!sound.isOn || !canChime() || !(await tryLock(`${id}/sound`, holdMs))) return false;
  await chimeOnce();
  return true;
}

/**
 * @param {string} id
 * @param {number} holdMs
 * @param {Notice} notice
 * @returns {Promise<boolean>} whether this tab has claimed the notification
 */
export async function showNotice(id, holdMs, { conversation, title, text, seq, page, onOpen, isOutdated }) {
  if (!notifications.isOn || !canNotify() || !(await tryLock(`${id}/notification`, holdMs))) return false;
  const body = markDirection(truncate(text, MAX_CHARS));
  notify(title, { body, tag: conversation, icon: "/pages/icon.svg", data: { page, seq } }, onOpen, isOutdated);
  return true;
}

/** Play the sound if it is on, unless a tab has just played it. */
export async function chimeOnce() {
  if (!sound.isOn || !canChime() || isInBurst() || !(await tryLock("sound", BURST_MS))) return;
  lastChimeAt = performance.now();
  chime();
}

function isInBurst() {
  return performance.now() - lastChimeAt < BURST_MS;
}

function canNotify() {
  return "Notification" in window && Notification.permission === "granted";
}

/** The browser's permission is requested only when the user ticks the checkbox. */
function bindNotificationsCheckbox() {
  const errorLabel = byId("notifications-problem", HTMLElement);
  let isBlocked = false;
  const showError = () => setText(errorLabel, isBlocked ? t("settings.notifications_blocked") : "");
  const checkbox = notifications.bind("notifications", async (isOn) => {
    isBlocked = isOn && (await Notification.requestPermission()) !== "granted";
    if (isBlocked) checkbox.checked = notifications.isOn = false;
    showError();
  });
  const label = checkbox.closest("label");
  // A cross-origin frame cannot request permission.
  if (label) label.hidden = !("Notification" in window) || !isSecureContext || window !== top;
  if (checkbox.checked && !canNotify()) checkbox.checked = notifications.isOn = false;
  watchLanguage(showError);
}
