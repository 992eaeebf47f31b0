/**
 * Two sign-in flows: the second-factor step, and passwordless sign-in with a passkey.
 *
 * @typedef {import("../../net/account.js").Account} Account
 */

import { currentAccount, requestOwnNode, SIGN_IN_TIMEOUT_MS } from "../../net/account.js";
import { Refused } from "../../client/rest.js";
import { t } from "../../ui/i18n.js";
import { addFactor, askForFactor } from "./dialogs.js";
import { getPasskey } from "./passkeys.js";

/**
 * Finish a sign-in that requires a second factor.
 * @param {unknown} error the sign-in error; rethrown unless it contains a challenge
 * @param {import("./dialogs.js").Send} [send] submits the user's code or passkey
 * @returns {Promise<Account | null>} null if the user cancels
 */
export async function runSecondStep(error, send = (body) => post("second-factor", body)) {
  if (!(error instanceof Refused && error.data?.challenge)) throw error;
  if (!error.data.setup) return askForFactor(error.data, send);
  const added = await addFactor(error.data, (body) => post("enrol", body), t("factor.required"));
  return added && currentAccount();
}

/** @returns {Promise<Account>} */
export async function signInWithPasskey() {
  const { challenge, passkey } = await post("passkey/challenge");
  return post("passkey", { challenge, passkey: await getPasskey(passkey) });
}

/** @param {string} step */
async function post(step, body = {}) {
  const request = { path: `/api/sign-in/${step}`, body, timeoutMs: SIGN_IN_TIMEOUT_MS };
  return (await requestOwnNode(request)).data;
}
