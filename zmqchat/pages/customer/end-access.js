/** Asks the nodes to end the access to a conversation. */

import { Refused, rethrowUnexpected } from "../client/rest.js";
import { SITE_SEPARATOR } from "./site-identity.js";

/** @param {string} token @returns {Record<string, unknown>} unchecked; empty if it is unreadable */
export function readClaims(token) {
  try {
    return { ...JSON.parse(atob(token.split(".")[1].replace(/-/g, "+").replace(/_/g, "/"))) };
  } catch {
    return {};
  }
}

/** @param {string} token Whether this identity came from the link in an e-mail. */
export const isFromLink = (token) => "link" in readClaims(token);

/**
 * @param {Pick<import("../net/api.js").Api, "changes">} api has the customer's token
 * @param {string} user
 * @param {boolean} notMine whether to remove the address, and end only the access from its links
 * @returns {Promise<boolean>} whether the access is known to have ended
 */
export async function endAccess(api, user, notMine) {
  try {
    await api.changes.send("/api/customers/{user}/forget", {
      params: { user },
      body: { notMine },
      repeat: "safe",
      isBackground: true,
      keepalive: true,
    });
    return true;
  } catch (error) {
    rethrowUnexpected(error);
    const code = error instanceof Refused ? error.code : "";
    // After a lost response, the repeat has an ended identity. A site user's has only expired.
    const endsCaller = notMine || !user.includes(SITE_SEPARATOR);
    return code === "erased" || (code === "unauthenticated" && endsCaller);
  }
}
