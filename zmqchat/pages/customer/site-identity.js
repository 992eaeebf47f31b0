/**
 * Exchanges a token, signed by the site's server, for a customer identity. The token comes from the
 * host page, which embeds the chat.
 *
 * @typedef {import("./host.js").Host} Host
 * @typedef {import("./host.js").HostUser} HostUser
 */

import { Refused, rethrowUnexpected } from "../client/rest.js";
import { storeIdentity, loadIdentity } from "./visitor.js";

export const SITE_SEPARATOR = ":"; // separates the site from the user id in an account name

/**
 * Return the URL of the standalone chat with a customer's site. It keeps this page's language.
 * @param {string} user an account, such as "shop:42" or "v-0123456789abcdef@shop"
 */
export function chatUrl(user) {
  const url = new URL(`/${location.search}`, location.href);
  const [, ofUser, ofVisitor] = /^(?:(.+?):|v-.+?@(.+))/.exec(user) ?? [];
  if (ofUser || ofVisitor) url.searchParams.set("site", ofUser || ofVisitor);
  return url;
}

/**
 * Whether a site identity is stored and not yet due for renewal. It belongs to the current user,
 * because the host page deletes the identities of other users.
 */
export function hasSiteIdentity() {
  const identity = loadIdentity();
  if (identity === null) return false;
  return identity.user.includes(SITE_SEPARATOR) && Date.now() < identity.renewAt;
}

/**
 * @param {HostUser} user
 * @param {{usesAccounts: boolean, api: import("../net/api.js").Api, host: Host}} options
 * @returns {Promise<boolean>} whether a new identity was stored; errors are reported to the host
 */
export async function identifyWithSite({ token }, { usesAccounts, api, host }) {
  if (token === "" || !usesAccounts) return false;
  try {
    storeIdentity(await api.exchangeSiteToken(token));
    return true;
  } catch (error) {
    rethrowUnexpected(error);
    const code = error instanceof Refused ? error.code : "unreachable";
    host.post("error", { code, message: error.message });
    return false;
  }
}
