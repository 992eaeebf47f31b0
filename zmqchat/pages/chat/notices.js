/**
 * Alerts the user to new messages with a sound and a browser notification.
 *
 * There is no alert for the user's own messages, for messages written before the connection opened,
 * or for a conversation that the user is viewing in any tab. Only one tab shows the alert, and the
 * sound plays once per burst of messages.
 *
 * @typedef {import("../client/protocol.js").Message} Message
 */

import { setRecent } from "../ui/recent.js";
import { canChime, chime, startAudio } from "../ui/browser/chime.js";
import { markDirection } from "../ui/direction.js";
import { byId, setText, truncate } from "../ui/dom.js";
import { notify } from "../ui/browser/notifications.js";
import { tryLock } from "../ui/browser/tab-lock.js";
import { isPageVisible } from "../ui/browser/visibility.js";
import { Switch } from "../ui/switches.js";
import { t, watchLanguage } from "../ui/i18n.js";
import { plainText } from "./formatting/parse.js";

const BURST_MS = 3000;
const LOCK_MS = 10_000; // long enough for every tab to receive and handle a message
const BACKGROUND_DELAY_MS = 200; // lets the focused tab take the lock before the others
const MAX_CHARS = 120;

export const sound = new Switch("sound", true);
const notifications = new Switch("notifications", false);

let lastChimeAt = -Infinity;
// Database time at which the connection opened, in milliseconds since 1970.
let connectedAt = Infinity;

export class MessageAlerts {
  #isIncoming;
  #isOpen;
  #getAuthor;
  #onOpen;
  #getUrl;
  /** @type {Map<string, number>} highest message seq by conversation */
  #newestSeqs = new Map();

  /**
   * @param {object} options
   * @param {(message: Message) => boolean} options.isIncoming whether a message is from the other
   *   side and needs attention; checked again just before the alert
   * @param {(conversation: string) => boolean} options.isOpen true for the displayed conversation
   * @param {(message: Message) => string} options.getAuthor
   * @param {(conversation: string) => void} options.onOpen called when a notification is clicked
   * @param {(conversation: string) => string} [options.getUrl] returns the URL to open if this page
   *   has been closed
   */
  constructor({ isIncoming, isOpen, getAuthor, onOpen, getUrl = () => location.href }) {
    this.#isIncoming = isIncoming;
    this.#isOpen = isOpen;
    this.#getAuthor = getAuthor;
    this.#onOpen = onOpen;
    this.#getUrl = getUrl;
    sound.bind("sound");
    bindNotificationsCheckbox();
  }

  /** @param {number} time database time at which the connection opened */
  connected(time) {
    connectedAt = time;
  }

  /** @param {Message} message */
  onMessage(message) {
    const { conversation, seq, createTime } = message;
    if (seq <= (this.#newestSeqs.get(conversation) ?? 0)) return; // duplicate
    setRecent(this.#newestSeqs, conversation, seq);
    if (!this.#isIncoming(message) || predatesConnection(Date.parse(createTime))) return;
    if (this.#isViewing(conversation)) this.#suppress(message);
    else setTimeout(() => this.#isIncoming(message) && this.#alert(message), BACKGROUND_DELAY_MS);
  }

  /**
   * Alert the agent to a new item in the notification list.
   * @param {import("../client/protocol.js").BellItem} item
   * @param {string} msg the text of the browser notification
   */
  onBellItem({ entry, conversation, time }, msg) {
    const parties = { conversation, sender: conversation, receiver: conversation, agent: null };
    const content = { kind: "text", msg, createTime: time };
    this.#alert({ id: `entry-${entry}`, seq: 0, clientId: null, ...parties, ...content });
  }

  /**
   * Alert the agent to a waiting customer who has not been noticed.
   * @param {Message | null} message the conversation's newest
   */
  async remind(message) {
    const wantsNotification = notifications.isOn && canNotify() && !document.hasFocus();
    if (wantsNotification && message && this.#isIncoming(message)) this.#notify(message);
    if (sound.isOn) await startAudio(); // a page that has just loaded may still be starting it
    await chimeOnce();
  }

  /** @param {string} conversation */
  #isViewing(conversation) {
    return this.#isOpen(conversation) && isPageVisible() && document.hasFocus();
  }

  /** @param {Message} message a message that the user has seen; no other tab may alert for it */
  #suppress({ id }) {
    tryLock(`${id}/sound`, LOCK_MS);
    tryLock(`${id}/notification`, LOCK_MS);
  }

  /** @param {Message} message */
  #alert(message) {
    if (this.#isViewing(message.conversation)) return; // opened in the meantime
    if (sound.isOn && canChime()) this.#chime(message);
    if (notifications.isOn && canNotify()) this.#notify(message);
  }

  /** @param {Message} message */
  async #chime({ id }) {
    if (!isInBurst() && (await tryLock(`${id}/sound`, LOCK_MS))) await chimeOnce();
  }

  /** @param {Message} message */
  async #notify(message) {
    const { id, conversation, seq } = message;
    if (!(await tryLock(`${id}/notification`, LOCK_MS))) return;
    const options = {
      body: markDirection(truncate(plainText(message), MAX_CHARS)),
      tag: conversation,
      icon: "/pages/icon.svg",
      data: { page: this.#getUrl(conversation), seq },
    };
    await notify(this.#getAuthor(message), options, () => this.#onOpen(conversation));
  }
}

/** @param {number} time a message's time; one from before the connection causes no alert */
export function predatesConnection(time) {
  return time < connectedAt;
}

/**
 * Whether a message has only just arrived on this connection, so that `onMessage` handles it.
 * @param {number} time
 * @param {number} now
 */
export function isNewMessage(time, now) {
  return !predatesConnection(time) && now - time < LOCK_MS;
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
