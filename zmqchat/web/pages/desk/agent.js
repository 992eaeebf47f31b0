/**
 * Who works at the desk where accounts are kept, and how they leave it.
 *
 * @typedef {import("../net/protocol.js").Account} Account
 * @typedef {import("../chat/chat.js").Chat} Chat
 * @typedef {import("../net/connection.js").Connection} Connection
 */

import { goToSignIn, signOut, whoIsSignedIn } from "../net/account.js";
import { byId } from "../ui/dom.js";
import { forgetWritten } from "../compose/clear-local-data.js";
import { isConfirmed } from "../ui/confirm.js";
import { Refused, Unreachable } from "../net/rest.js";
import { say } from "../i18n.js";

const RETRY_MS = 2000;
const KEEP_MS = 3600_000;
// Where the tabs of a browser tell each other:
const SIGNED_IN = "zmqchat-signed-in";
const SIGNED_OUT = "zmqchat-signed-out";

/**
 * @param {string} name
 * @returns {BroadcastChannel | null} null where the browser has none, as Safari before 15.4
 */
function channel(name) {
  return "BroadcastChannel" in window ? new BroadcastChannel(name) : null;
}

/**
 * Find out who is signed in; whoever is not is led to where they can, and is not answered.
 * @returns {Promise<Account>}
 */
export async function signedInAgent() {
  for (;;) {
    try {
      const account = await whoIsSignedIn();
      const tabs = channel(SIGNED_IN); // to the others the cookie may be new
      tabs?.postMessage({ user: account.user, xsrf: account.xsrf });
      tabs?.close();
      return account;
    } catch (error) {
      if (error instanceof Refused) {
        goToSignIn();
        return new Promise(() => {});
      }
      if (!(error instanceof Unreachable)) throw error;
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
  }
}

/**
 * Keep the cookie alive for as long as the page is open: a shift is longer than a cookie lasts. Who
 * signs in again in another tab has a new one, and what goes with it is told to all tabs.
 * @param {Account} account
 * @param {import("../net/credentials.js").Credentials} credentials
 */
export function staySignedIn({ user }, credentials) {
  channel(SIGNED_IN)?.addEventListener("message", ({ data }) => {
    if (data.user === user) credentials.haveCookie(data.xsrf);
  });
  setInterval(async () => {
    try {
      const now = await whoIsSignedIn();
      if (now.user !== user) location.reload(); // another tab signed in as somebody else
      credentials.haveCookie(now.xsrf);
    } catch (error) {
      // Whoever is signed out learns it from the next question that needs an answer.
      if (!(error instanceof Refused || error instanceof Unreachable)) throw error;
    }
  }, KEEP_MS);
}

/**
 * Show who is signed in, and the way out.
 * @param {Account} account
 * @param {Chat} chat
 * @param {Connection} connection
 * @param {() => number} waiting how many of their customers do
 */
export function watchSignOut({ user, displayName }, chat, connection, waiting) {
  const who = byId("agent", HTMLElement);
  const button = byId("sign-out", HTMLButtonElement);
  const problem = byId("problem", HTMLElement);
  const tabs = channel(SIGNED_OUT);
  const leave = () => {
    connection.stop("signed_out");
    forgetWritten(user);
    goToSignIn();
  };
  tabs?.addEventListener("message", ({ data }) => {
    if (data === user) leave();
  });
  who.textContent = displayName;
  who.title = user;
  who.hidden = button.hidden = false;
  button.addEventListener("click", async () => {
    if (!(await mayLeave(chat.hasUnsent, waiting()))) return;
    button.disabled = true;
    try {
      const now = await whoIsSignedIn(); // another tab may have got another cookie
      if (now.user === user) await signOut(now.xsrf);
    } catch (error) {
      if (error instanceof Unreachable) {
        button.disabled = false;
        problem.textContent = say("desk.still_signed_in");
        return;
      }
      if (!(error instanceof Refused)) throw error; // else the cookie is not good any more
    }
    tabs?.postMessage(user);
    leave();
  });
}

/**
 * The account was disabled: leave nothing on the screen, nor in this browser.
 * @param {string} user
 */
export function leaveForGood(user) {
  forgetWritten(user);
  goToSignIn(true);
}

/** Show the links to pages that only admins may open. */
export function showForAdmins() {
  for (const element of document.querySelectorAll(".for-admins")) {
    /** @type {HTMLElement} */ (element).hidden = false;
  }
}

/**
 * @param {boolean} hasUnsent
 * @param {number} waiting
 */
async function mayLeave(hasUnsent, waiting) {
  const reasons = [];
  if (hasUnsent) reasons.push(say("chat.unsent"));
  if (waiting > 0) reasons.push(say("desk.left_waiting", { count: waiting }));
  const answers = { yes: say("desk.sign_out_anyway"), no: say("chat.stay") };
  return reasons.length === 0 || (await isConfirmed(reasons.join(" "), answers));
}
