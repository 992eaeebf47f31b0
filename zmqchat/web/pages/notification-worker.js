/**
 * The service worker that shows notifications where pages cannot. A click returns to the
 * originating page. It handles no requests.
 */

const scope = /** @type {any} */ (self); // the type checker has no worker types here

scope.addEventListener("notificationclick", (/** @type {any} */ event) => {
  event.notification.close();
  event.waitUntil(focusPage(event.notification));
});

/** @param {{tag: string, data: {page: string}}} notification */
async function focusPage({ tag, data }) {
  const pages = await scope.clients.matchAll({ type: "window", includeUncontrolled: true });
  const page = pages.find((/** @type {{url: string}} */ { url }) => url === data.page);
  if (page === undefined) return scope.clients.openWindow(data.page);
  page.postMessage({ clicked: tag });
  return page.focus();
}
