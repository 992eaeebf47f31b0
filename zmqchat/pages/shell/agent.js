/**
 * Checks the agent's sign-in, renews the cookie, and handles sign-out. Used only with accounts.
 *
 * @typedef {import("../client/protocol.js").Account} Account
 *
 * @typedef {object} DeskSession The desk components that a sign-out affects.
 * @property {import("../chat/chat.js").Chat} chat
 * @property {import("../client/connection.js").Connection} connection
 * @property {() => number} countWaiting counts the agent's waiting customers outside running chats
 * @property {() => import("./left-chats.js").LeftChats} getLeftChats
 */

import { bindPageTo, goToSignIn, restoreList, signOut, currentAccount } from "../net/account.js";
import { LOADED, showLoadState } from "../net/load-state.js";
import { confirmWhenRestored } from "../chat/restored-page.js";
import { allowInterruption, allowUnload } from "../compose/unload-guard.js";
import { byId } from "../ui/dom.js";
import { clearLocalData } from "../compose/clear-local-data.js";
import { hasLocalData } from "../compose/local-data.js";
import { confirmDialog } from "../ui/dialog.js";
import { describeLeftChats, fetchLeftChats } from "./left-chats.js";
import { closeNotifications } from "../ui/browser/notifications.js";
import { openPreferencesMenu } from "../ui/preferences-menu.js";
import { Refused, rethrowUnexpected, Unreachable } from "../client/rest.js";
import { t } from "../ui/i18n.js";

const RETRY_MS = 2000;
const RENEW_MS = 3600_000;
// Broadcast channels between the tabs of a browser:
const SIGNED_IN = "zmqchat-signed-in";
const SIGNED_OUT = "zmqchat-signed-out";

let isSignOutWanted = false;

/**
 * @param {string} name
 * @returns {BroadcastChannel | null} null if unsupported, as in Safari before 15.4
 */
export function openBroadcast(name) {
  return "BroadcastChannel" in window ? new BroadcastChannel(name) : null;
}

/**
 * Return the signed-in account. If signed out, redirect to the sign-in page and never resolve.
 * @returns {Promise<Account>}
 */
export async function requireSignIn() {
  showLoadState(document.body, { state: "loading" }, document.title);
  for (;;) {
    try {
      const account = await currentAccount();
      showLoadState(document.body, LOADED, document.title);
      bindPageTo(account.user);
      confirmWhenRestored(currentAccount);
      restoreList(account.user);
      announceSignIn(account);
      return account;
    } catch (error) {
      if (error instanceof Refused) {
        goToSignIn("", location.pathname);
        return new Promise(() => {});
      }
      if (!(error instanceof Unreachable)) throw error;
      showLoadState(document.body, { state: "failed", error }, document.title);
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
  }
}

/**
 * Send the new cookie's token to the other tabs, and leave when one of them has another user.
 * @param {Account} account
 */
function announceSignIn({ user, xsrf, endsSoon }) {
  const tabs = openBroadcast(SIGNED_IN);
  tabs?.postMessage({ user, xsrf, endsSoon });
  tabs?.addEventListener("message", ({ data }) => {
    if (data.user === user) return;
    allowUnload(); // the other user must not be asked whether to stay on this page
    leaveIfSignedOut();
  });
}

/**
 * Renew the cookie periodically, so that it does not expire during a working day. Also adopt the
 * new XSRF token that another tab broadcasts after signing in again.
 * @param {Account} account
 * @param {import("../client/credentials.js").Credentials} credentials
 * @param {(endsSoon: boolean) => void} [showEnd] learns whether the sign-in ends within a week
 */
export function staySignedIn({ user, endsSoon }, credentials, showEnd = () => {}) {
  showEnd(Boolean(endsSoon));
  openBroadcast(SIGNED_IN)?.addEventListener("message", ({ data }) => {
    if (data.user !== user) return;
    credentials.useCookie(data.xsrf);
    showEnd(Boolean(data.endsSoon));
  });
  setInterval(async () => {
    try {
      const current = await currentAccount();
      credentials.useCookie(current.xsrf);
      showEnd(Boolean(current.endsSoon));
    } catch (error) {
      rethrowUnexpected(error);
      if (error instanceof Refused) await leavePage();
    }
  }, RENEW_MS);
}

/**
 * Set up the sign-out button, and leave this page when another tab signs out.
 * @param {Account} account
 * @param {import("../client/connection.js").Connection} connection
 * @param {DeskSession} [session]
 */
export function watchSignOut({ user }, connection, session) {
  const button = byId("sign-out", HTMLButtonElement);
  const problem = byId("sign-out-problem", HTMLElement);
  const tabs = openBroadcast(SIGNED_OUT);
  const leave = () => {
    isSignOutWanted = true;
    connection.stop("signed_out");
    clearLocalData(user);
    leavePage();
  };
  tabs?.addEventListener("message", ({ data }) => {
    if (data === user) leave();
  });
  button.addEventListener("click", async () => {
    const hasUnsent = session?.chat.hasUnsent || hasLocalData(user);
    const chats = session?.getLeftChats() ?? (await fetchLeftChats(user));
    if (!(await confirmSignOut(hasUnsent, session?.countWaiting() ?? 0, chats))) return;
    button.disabled = true;
    try {
      const current = await currentAccount(); // another tab may have replaced the cookie
      await signOut(current.xsrf);
    } catch (error) {
      if (error instanceof Unreachable) {
        button.disabled = false;
        openPreferencesMenu(); // the confirmation dialog closed the menu
        problem.textContent = t("desk.still_signed_in");
        return;
      }
      if (!(error instanceof Refused)) throw error; // Refused: the cookie is invalid, or another user's
    }
    tabs?.postMessage(user);
    leave();
  });
}

/**
 * Leave the page if the agent is signed out, so no customer data stays on screen. Drafts are kept.
 */
export async function leaveIfSignedOut() {
  try {
    await currentAccount(); // succeeds if the cookie is still valid
  } catch (error) {
    rethrowUnexpected(error);
    await leavePage();
  }
}

/**
 * Clear local data and leave the page, because the account was disabled.
 * @param {string} user
 */
export function onDisabled(user) {
  clearLocalData(user);
  leavePage("disabled");
}

/**
 * Close the system notifications, which quote customers, and go to the sign-in page.
 * @param {import("../net/account.js").SignOutReason} [reason]
 */
export function leavePage(reason = "ended") {
  allowInterruption();
  return closeNotifications().finally(() => goToSignIn(isSignOutWanted ? "" : reason));
}

/**
 * @param {boolean} hasUnsent
 * @param {number} waiting the number of the agent's waiting customers
 * @param {import("./left-chats.js").LeftChats} chats
 */
async function confirmSignOut(hasUnsent, waiting, chats) {
  const reasons = [];
  if (hasUnsent) reasons.push(t("chat.unsent"));
  if (chats.count > 0) reasons.push(describeLeftChats(chats));
  if (waiting > 0) reasons.push(t("desk.left_waiting", { count: waiting }));
  const answers = { yes: t("desk.sign_out_anyway"), no: t("chat.stay") };
  return reasons.length === 0 || (await confirmDialog(reasons.join(" "), answers));
}
