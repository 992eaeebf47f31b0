/** Browser notifications. Uses a service worker on Android, where `new Notification()` throws. */

const WORKER = "/pages/notification-worker.js";

/** @type {Map<string, () => void>} click handlers by tag */
const clickHandlers = new Map();

/**
 * @param {string} title
 * @param {NotificationOptions & {tag: string}} options
 * @param {() => void} onClick
 */
export async function notify(title, options, onClick) {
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
  const { serviceWorker } = navigator;
  if (!serviceWorker) return; // unavailable in some browsers' private windows
  if (clickHandlers.size === 0) {
    serviceWorker.addEventListener("message", ({ data }) => clickHandlers.get(data.clicked)?.());
    serviceWorker.startMessages();
  }
  clickHandlers.set(options.tag, onClick);
  const data = { page: location.href }; // a click reopens this page if it was closed
  try {
    const registration = await waitUntilActive(await serviceWorker.register(WORKER));
    await registration.showNotification(title, { ...options, data });
  } catch (error) {
    // Denied by the browser, or an older node behind the same address lacks the script.
    if (!(error instanceof TypeError || error instanceof DOMException)) throw error;
  }
}

/**
 * @param {ServiceWorkerRegistration} registration
 * @returns {Promise<ServiceWorkerRegistration>} resolves once the worker is active
 */
async function waitUntilActive(registration) {
  const worker = registration.installing ?? registration.waiting;
  while (worker && !registration.active && worker.state !== "redundant") {
    await new Promise((done) => worker.addEventListener("statechange", done, { once: true }));
  }
  return registration;
}
