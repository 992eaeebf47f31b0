/** Connects browser-customer.js to this page's storage and cookies. */

import { Refused, sendRequest } from "../client/rest.js";
import { browserStorage, tabStorage } from "../ui/browser/storage.js";
import { metaContent } from "../ui/dom.js";
import { BrowserCustomer } from "./browser-customer.js";
import { openMarks } from "./mark.js";
import { hostPage } from "./visit.js";

/** @type {{markPrefix: string, site: string, label: string}} see web/auth/shared_customer.py */
const { markPrefix, site, label } = JSON.parse(metaContent("zmqchat-customer"));

/** The widget's frame fills in its host's part. */
export const place = {
  site,
  label,
  isWidget: false,
  canShare: true,
  loadedAt: performance.timeOrigin,
};

/**
 * Act on the cookies of the node that served the page.
 * @param {{act: "keep" | "use" | "drop" | "share" | "find"} & Record<string, unknown>} body
 * @param {string} [token]
 */
export async function requestCookie(body, token) {
  /** @type {Record<string, string>} */
  const headers = token ? { Authorization: `Bearer ${token}` } : {};
  const request = { path: "/api/visitor-cookie", body };
  return (await sendRequest(location.origin, request, { credentials: "same-origin", headers }))
    .data;
}

/** @param {unknown} error A node refuses if it doesn't know the site, or cannot share yet. */
function ignoreRefusal(error) {
  if (error instanceof Refused && ["bad_json", "bad_argument"].includes(error.code)) return null;
  throw error;
}

export const browserCustomer = new BrowserCustomer({
  browser: browserStorage,
  tab: tabStorage,
  marks: openMarks(document, markPrefix, location.hostname, [location.origin]),
  cookie: {
    find: (site) => requestCookie({ act: "find", site }).catch(ignoreRefusal),
    async share({ site, kind, token }, label) {
      await requestCookie({ act: "share", site, label, session: kind === "user" }, token);
      place.label = label;
    },
  },
  getPlace: () => ({ ...place, namesUser: Boolean(hostPage.user?.id || hostPage.user?.token) }),
});
