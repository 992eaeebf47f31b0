/**
 * Exchanges a token signed by the host's server for a customer identity.
 *
 * @typedef {import("./host.js").Host} Host
 * @typedef {import("./host.js").Who} Who
 */

import { Refused, Unreachable } from "../net/rest.js";
import { keepIdentity, kept } from "./visitor.js";

export const VOUCHED = ":"; // separates site and user in an account name

/** Whether a fresh site identity is stored. (The host deletes those of other users.) */
export function isVouchedFor() {
  const identity = kept();
  return identity !== null && identity.user.includes(VOUCHED) && Date.now() < identity.renewAt;
}

/**
 * @param {Who} who
 * @param {{accounts: boolean, api: import("../net/api.js").Api, host: Host}} parts
 * @returns {Promise<boolean>} whether a new identity was stored; errors are reported to the host
 */
export async function vouch({ token }, { accounts, api, host }) {
  if (token === "" || !accounts) return false;
  try {
    keepIdentity(await api.vouchedIdentity(token));
    return true;
  } catch (error) {
    if (!(error instanceof Refused || error instanceof Unreachable)) throw error;
    const code = error instanceof Refused ? error.code : "unreachable";
    host.say("error", { code, message: error.message });
    return false;
  }
}
