/**
 * Sign-in and sign-out at the node that served this page, the only one that receives the cookie.
 *
 * @typedef {import("./protocol.js").Account} Account
 */

import { ask } from "./rest.js";

// Password hashing is deliberately slow, and other sign-ins may be queued.
const SIGN_IN_DEADLINE_MS = 20_000;

const SIGN_IN = "/sign-in";

/**
 * @returns {Promise<Account>} the signed-in account
 * @throws {import("./rest.js").Refused} if not signed in
 */
export async function whoIsSignedIn() {
  return (await askHere({ path: "/api/me" })).data;
}

/**
 * @param {{name: string, password: string} | {link: string}} proof
 * @returns {Promise<Account>}
 * @throws {import("./rest.js").Refused} if the credentials are invalid
 */
export async function signIn(proof) {
  const question = { path: "/api/sign-in", body: proof, deadlineMs: SIGN_IN_DEADLINE_MS };
  return (await askHere(question)).data;
}

/**
 * @param {Account} account that has no password yet
 * @param {{password: string, displayName: string}} wanted
 * @throws {import("./rest.js").Refused} if the password is not acceptable
 */
export async function setFirstPassword({ xsrf }, wanted) {
  const question = { path: "/api/me", body: wanted, deadlineMs: SIGN_IN_DEADLINE_MS };
  await askHere(question, { "X-XSRF-Token": xsrf });
}

/** @param {string} xsrf */
export async function signOut(xsrf) {
  await askHere({ path: "/api/sign-out", body: {} }, { "X-XSRF-Token": xsrf });
}

/**
 * Redirect to the sign-in page, which returns here afterwards. Replaces the history entry, so that
 * Back cannot reveal this page.
 * @param {boolean} [isDisabled] whether the account is disabled
 */
export function goToSignIn(isDisabled = false) {
  const next = `?next=${encodeURIComponent(location.pathname)}`;
  location.replace(`${SIGN_IN}${next}${isDisabled ? "&disabled" : ""}`);
}

/**
 * @param {import("./rest.js").Question} question
 * @param {Record<string, string>} headers
 */
function askHere(question, headers = {}) {
  return ask(location.origin, question, { credentials: "same-origin", headers });
}
