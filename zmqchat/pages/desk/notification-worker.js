/**
 * The service worker. It shows push messages, handles clicks on notifications, and serves an
 * offline page in place of the agent desk when no node is reachable. It caches no scripts and no
 * conversations.
 *
 * It is a classic script, because not all browsers support modules in service workers.
 */

const scope = /** @type {any} */ (self); // the type checker has no worker types here

const DESK_PATH = /^\/desk(?:\/c\/[^/]+)?$/;
const RENOTIFY_AFTER_MS = 30_000; // replacing a notification within this time makes no sound

scope.addEventListener("install", () => scope.skipWaiting());

// Browsers cancel the subscription unless every push shows a notification.
scope.addEventListener("push", (/** @type {any} */ event) => {
  event.waitUntil(showPush(event.data.json()));
});

scope.addEventListener("notificationclick", (/** @type {any} */ event) => {
  event.notification.close();
  event.waitUntil(focusPage(event.notification));
});

scope.addEventListener("pushsubscriptionchange", (/** @type {any} */ event) => {
  event.waitUntil(renewSubscription(event.newSubscription));
});

scope.addEventListener("fetch", (/** @type {any} */ event) => {
  if (event.request.mode === "navigate") event.respondWith(fetchDesk(event.request));
});

/** @param {string} url */
function isDesk(url) {
  return DESK_PATH.test(new URL(url, location.origin).pathname);
}

/** @param {{title: string, body: string, tag: string, url: string, lang: string}} push */
async function showPush({ title, body, tag, url, lang }) {
  // A desk page in a background tab uses the same tag, so only one notification is shown.
  const earlier = await scope.registration.getNotifications({ tag }).catch(() => []);
  const isRepeat = Date.now() - earlier[0]?.timestamp < RENOTIFY_AFTER_MS;
  // Safari does not replace by tag. A browser that can replace one without a sound does it itself.
  if (!isRepeat || !("renotify" in Notification.prototype)) {
    for (const notification of earlier) notification.close();
  }
  await scope.registration.showNotification(title, {
    body,
    lang,
    tag,
    renotify: !isRepeat,
    icon: "/pages/icons/app-192.png",
    badge: "/pages/icons/badge.png",
    data: { page: url, isPush: true },
  });
}

/** @param {{tag: string, data: {page: string}}} notification */
async function focusPage({ tag, data }) {
  const windows = await scope.clients.matchAll({ type: "window", includeUncontrolled: true });
  const client = windows.find((/** @type {{url: string}} */ { url }) =>
    isDesk(data.page) ? isDesk(url) : url === data.page,
  );
  if (client === undefined) return scope.clients.openWindow(data.page);
  client.postMessage({ clicked: tag, page: data.page });
  return client.focus();
}

/**
 * Send a new subscription to the server. If this fails, the next desk page load sends it.
 * @param {PushSubscription | null | undefined} replacement not every browser provides one
 */
async function renewSubscription(replacement) {
  const fetchData = async (/** @type {string} */ path) => (await (await fetch(path)).json()).data;
  const account = await fetchData("/api/me");
  if (!account) return; // signed out
  const options = {
    userVisibleOnly: true,
    applicationServerKey: (await fetchData("/api/push/key")).key,
  };
  const subscription = replacement ?? (await scope.registration.pushManager.subscribe(options));
  await fetch("/api/push/subscribe", {
    method: "POST",
    headers: { "Content-Type": "application/json", "X-XSRF-Token": account.xsrf },
    body: JSON.stringify(subscription),
  });
}

/** @param {Request} request */
async function fetchDesk(request) {
  const response = await fetch(request).catch(() => Response.error());
  // A node serves every address of the desk, so this 404 is that of a proxy without a node.
  const hasNoRoute = response.status === 404 && isDesk(request.url);
  if (response.type !== "error" && response.status < 500 && !hasNoRoute) return response;
  return (await caches.match("/desk/offline")) ?? response; // saved by desk/status/offline-page.js
}
