/**
 * The service worker for browsers in which pages cannot show notifications directly. Clicking a
 * notification focuses the originating page. The worker does not intercept requests.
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
