/**
 * Shows browser notifications.
 *
 * They are shown through the service worker when one is registered, so that a push message can
 * replace a notification with the same tag. Android always needs the worker, because `new
 * Notification()` throws there.
 *
 * @typedef {(notification: {tag: string, data?: any}) => boolean} Matcher
 * @typedef {{next?: Closing & {matches: Matcher}}} Closing
 */

import { setRecent } from "../recent.js";
import {
  findWorker,
  ignoreBrowserRefusal,
  startWorker,
  watchNotificationClicks,
} from "./service-worker.js";

/** @type {Map<string, () => void>} click handlers by tag */
const clickHandlers = new Map();
/** @type {Map<string, Notification>} the notifications shown without the worker, by tag */
const ownNotifications = new Map();
/** @type {Closing} the end of a linked list, of which only a watcher keeps earlier entries */
let lastClosing = {};

/**
 * Start to record which notifications this page closes. Call this when reading the text for `notify`:
 * until that text is shown, an edit, a withdrawal or an erasure finds nothing to close.
 * @returns {Matcher} whether a notification would have been closed since this call
 */
export function watchClosings() {
  const start = lastClosing;
  return (notification) => {
    for (let closing = start.next; closing; closing = closing.next) {
      if (closing.matches(notification)) return true;
    }
    return false;
  };
}

/** @param {string | null} [conversation] close the notifications about this one, or else all */
export function closeNotifications(conversation = null) {
  return closeMatching((notification) => conversation === null || isAbout(notification, conversation));
}

/**
 * @param {{conversation: string, sender: string, seq: number, withdrawn?: boolean}} message an
 *   edited or withdrawn message
 */
export function closeNotificationOf({ conversation, sender, seq, withdrawn = false }) {
  // Other notifications than a message's own, such as a push, may quote the customer.
  const mayBeQuoted = withdrawn && sender === conversation;
  return closeMatching((notification) => {
    const shownSeq = notification.data?.seq;
    return isAbout(notification, conversation) && (shownSeq ? shownSeq === seq : mayBeQuoted);
  });
}

/**
 * @param {{tag: string, data?: any}} notification
 * @param {string} conversation
 */
function isAbout({ tag, data }, conversation) {
  return tag === conversation || data?.page?.endsWith(`/c/${encodeURIComponent(conversation)}`);
}

/** @param {Matcher} matches */
function closeMatching(matches) {
  lastClosing.next = { matches };
  lastClosing = lastClosing.next;
  return closeShown(matches);
}

/** @param {Matcher} matches */
async function closeShown(matches) {
  for (const [tag, notification] of ownNotifications) {
    if (!matches(notification)) continue;
    notification.close();
    ownNotifications.delete(tag);
  }
  const worker = await findWorker();
  const shown = await worker?.getNotifications?.().catch(ignoreBrowserRefusal);
  for (const notification of shown?.filter(matches) ?? []) notification.close();
}

/**
 * @param {string} title
 * @param {NotificationOptions & {tag: string}} options
 * @param {() => void} onClick
 * @param {Matcher} isOutdated from `watchClosings`
 */
export async function notify(title, options, onClick, isOutdated) {
  const worker = await findWorker();
  if (isOutdated(options)) return;
  await (worker ? notifyByWorker : notifyByPage)(title, options, onClick);
  if (isOutdated(options)) await closeShown((shown) => shown.tag === options.tag && isOutdated(shown));
}

/**
 * @param {string} title
 * @param {NotificationOptions & {tag: string}} options
 * @param {() => void} onClick
 */
async function notifyByPage(title, options, onClick) {
  try {
    const notification = new Notification(title, options);
    ownNotifications.set(options.tag, notification);
    notification.addEventListener("click", () => {
      focus();
      onClick();
      notification.close();
    });
  } catch (error) {
    if (!(error instanceof TypeError)) throw error;
    await notifyByWorker(title, options, onClick);
  }
}

/**
 * @param {string} title
 * @param {NotificationOptions & {tag: string}} options
 * @param {() => void} onClick
 */
async function notifyByWorker(title, options, onClick) {
  if (!navigator.serviceWorker) return; // unavailable in some browsers' private windows
  if (clickHandlers.size === 0) {
    watchNotificationClicks(({ clicked }) => clickHandlers.get(clicked)?.());
  }
  setRecent(clickHandlers, options.tag, onClick);
  try {
    await (await startWorker()).showNotification(title, options);
  } catch (error) {
    ignoreBrowserRefusal(error);
  }
}
