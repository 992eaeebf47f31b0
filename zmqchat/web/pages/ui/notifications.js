/**
 * Shows browser notifications.
 *
 * They are shown through the service worker when one is registered, so that a push message can
 * replace a notification with the same tag. Android always needs the worker, because `new
 * Notification()` throws there.
 */

import {
  findWorker,
  ignoreBrowserRefusal,
  startWorker,
  watchNotificationClicks,
} from "./service-worker.js";

/** @type {Map<string, () => void>} click handlers by tag */
const clickHandlers = new Map();

/**
 * @param {string} title
 * @param {NotificationOptions & {tag: string}} options
 * @param {() => void} onClick
 */
export async function notify(title, options, onClick) {
  if (await findWorker()) return notifyByWorker(title, options, onClick);
  try {
    const notification = new Notification(title, options);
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
  clickHandlers.set(options.tag, onClick);
  try {
    await (await startWorker()).showNotification(title, options);
  } catch (error) {
    ignoreBrowserRefusal(error);
  }
}
