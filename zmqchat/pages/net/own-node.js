/** Requests to the node that served this page. No other node receives the sign-in cookie. */

import { NO_AUTH, sendRequest } from "../client/rest.js";
import { currentAccount, requestOwnNode } from "./account.js";
import { Changes } from "./changes.js";
import { refreshAll } from "./resource.js";
import { fillRoute } from "./routes.js";

/** @typedef {Pick<import("./api.js").Api, "get" | "changes">} PageApi */

/**
 * Like `ownNode`, but saves a request per change on a page that keeps its XSRF token current.
 * @param {import("../client/credentials.js").Credentials} credentials
 * @returns {PageApi}
 */
export function ownNodeWith(credentials) {
  const changes = new Changes((request) => {
    return sendRequest(location.origin, request, credentials.authFor(location.origin) ?? NO_AUTH);
  }, refreshAll);
  return { get: ownNode.get, changes };
}

/**
 * Uses the current cookie, which may be newer than the page. `currentAccount` refuses another user's.
 * @type {PageApi}
 */
export const ownNode = {
  get: (route, options) => requestOwnNode({ ...options, path: fillRoute(route, options?.params) }),
  changes: new Changes(async (request) => {
    const { xsrf } = await currentAccount();
    return requestOwnNode(request, { "X-XSRF-Token": xsrf });
  }, refreshAll),
};

/**
 * Send a form's request, whose path is built at run time. A POST is not repeated by default.
 * @param {PageApi} api
 * @param {import("../client/rest.js").RestRequest
 *   & {repeat?: import("./changes.js").Repeat, isBackground?: boolean}} request
 * @returns {Promise<any>} the response body
 */
export function sendFormRequest({ changes }, request) {
  if (!request.body) return requestOwnNode(request);
  const { path, ...options } = /** @type {any} */ (request);
  return changes.send(path, { repeat: "never", ...options });
}
