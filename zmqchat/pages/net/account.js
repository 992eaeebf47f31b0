/**
 * Sign-in and sign-out. Requests go to the node that served this page, because no other node
 * receives the cookie.
 *
 * @typedef {import("../client/protocol.js").Account} Account
 * @typedef {"ended" | "disabled" | ""} SignOutReason "" needs no explanation
 */

import { Refused, sendRequest } from "../client/rest.js";
import { tabStorage } from "../ui/browser/storage.js";

// Password hashing is deliberately slow, and other sign-ins may be queued.
export const SIGN_IN_TIMEOUT_MS = 20_000;

const SIGN_IN_PATH = "/sign-in";
const REASON_KEY = "zmqchat-sign-out-reason";
const LIST_KEY = "zmqchat-list";

/** @type {string | undefined} */
let pageUser;

/**
 * From now on, count another user's cookie as being signed out. The page then never learns that
 * cookie's XSRF token, so it cannot change anything as that user.
 * @param {string} user
 */
export function bindPageTo(user) {
  pageUser = user;
}

/**
 * Put the desk's query back into the URL after a sign-in, unless it was another agent's.
 * @param {string} user
 */
export function restoreList(user) {
  const { fragment, owner = user } = JSON.parse(tabStorage.get(LIST_KEY) || "{}");
  tabStorage.set(LIST_KEY, "");
  if (fragment && owner === user && !location.hash) history.replaceState(history.state, "", fragment);
}

/**
 * @returns {Promise<Account>} the signed-in account
 * @throws {import("../client/rest.js").Refused} if not signed in
 */
export async function currentAccount() {
  const { data: account } = await requestOwnNode({ path: "/api/me" });
  if (pageUser && account.user !== pageUser) throw new Refused("another user has signed in", "unauthenticated");
  return account;
}

/**
 * Whether the account has a team lead's access: it may view statistics and the list of staff.
 * @param {Account} account
 */
export function hasLeadAccess({ role, auditor = false, leads = [] }) {
  return role === "admin" || auditor || leads.length > 0;
}

/**
 * @param {{name: string, password: string} | {link: string}} credentials
 * @returns {Promise<Account>}
 * @throws {import("../client/rest.js").Refused} if the credentials are invalid
 */
export async function signIn(credentials) {
  const request = { path: "/api/sign-in", body: credentials, timeoutMs: SIGN_IN_TIMEOUT_MS };
  return (await requestOwnNode(request)).data;
}

/**
 * @param {Account} account an account that has no password yet
 * @param {{password: string, displayName: string, email?: string}} fields
 * @throws {import("../client/rest.js").Refused} if the password is not acceptable
 */
export async function setFirstPassword({ xsrf }, fields) {
  const request = { path: "/api/me", body: fields, timeoutMs: SIGN_IN_TIMEOUT_MS };
  await requestOwnNode(request, { "X-XSRF-Token": xsrf });
}

/** @param {string} xsrf */
export async function signOut(xsrf) {
  await requestOwnNode({ path: "/api/sign-out", body: {} }, { "X-XSRF-Token": xsrf });
}

/**
 * Redirect to the sign-in page, which later redirects back. Replaces the history entry, so that the
 * Back button cannot reveal this page.
 * @param {SignOutReason} [reason]
 * @param {string} [path] the page to return to. The default omits the open conversation, because a
 *   different agent may sign in next.
 */
export function goToSignIn(reason = "ended", path = location.pathname.split("/c/")[0]) {
  const next = `?next=${encodeURIComponent(path)}`;
  // The browser could still restore the desk from its back/forward cache, so reload in that case.
  addEventListener("pageshow", ({ persisted }) => persisted && location.reload());
  tabStorage.set(REASON_KEY, reason);
  // The query must stay out of `next`, which proxies log. It does not outlast a deliberate sign-out.
  const keepsList = path.startsWith("/desk") && location.hash && (!pageUser || reason === "ended");
  tabStorage.set(LIST_KEY, keepsList ? JSON.stringify({ fragment: location.hash, owner: pageUser }) : "");
  location.replace(`${SIGN_IN_PATH}${next}`);
}

/** Return why this tab was sent to the sign-in page, only once. */
export function takeSignOutReason() {
  const reason = tabStorage.get(REASON_KEY);
  tabStorage.set(REASON_KEY, "");
  return reason;
}

/**
 * Send a request, with the sign-in cookie, to the node that served this page.
 * @param {import("../client/rest.js").RestRequest} request
 * @param {Record<string, string>} headers
 */
export function requestOwnNode(request, headers = {}) {
  return sendRequest(location.origin, request, { credentials: "same-origin", headers });
}
