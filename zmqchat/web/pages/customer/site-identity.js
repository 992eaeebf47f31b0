/**
 * A host says who its visitor is: what its server has signed is traded for an identity.
 *
 * @typedef {import("./host.js").Host} Host
 * @typedef {import("./host.js").Who} Who
 */

import { Refused, Unreachable } from "../net/rest.js";
import { keepIdentity, kept } from "./visitor.js";

export const VOUCHED = ":"; // between a site and its user, in the name of an account

/** Whether there is an identity that is good for a while. (A host drops what it kept of others.) */
export function isVouchedFor() {
  const identity = kept();
  return identity !== null && identity.user.includes(VOUCHED) && Date.now() < identity.renewAt;
}

/**
 * @param {Who} who
 * @param {{accounts: boolean, api: import("../net/api.js").Api, host: Host}} parts
 * @returns {Promise<boolean>} whether there is a new identity now; the host is told why not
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
