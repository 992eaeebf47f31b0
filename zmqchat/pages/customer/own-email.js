/** Saves the address that a customer enters. */

import { newClientId } from "../client/client-id.js";
import { DEFERRED_EMAIL_PREFIX } from "../compose/clear-local-data.js";
import { storeAddressProof } from "../net/address-proof.js";
import { browserStorage } from "../ui/browser/storage.js";

/**
 * Nodes store nothing about an erased user until she writes, so her address waits in the browser.
 * @param {string} user
 */
export function loadDeferredEmail(user) {
  return browserStorage.get(DEFERRED_EMAIL_PREFIX + user);
}

/**
 * @param {import("../net/api.js").Api} api
 * @param {string} user
 * @param {string} email "" removes it
 * @returns {Promise<import("./contact-form.js").Contact>} the address on record
 */
export async function saveOwnEmail(api, user, email) {
  const { data } = await api.changes.send("/api/customers/{user}", {
    params: { user },
    body: { email, prove: true, clientId: newClientId() },
    repeat: "safe",
    keepalive: true, // a typed address is also saved when the page closes
  });
  if (data.addressProof) storeAddressProof(data.addressProof);
  browserStorage.set(DEFERRED_EMAIL_PREFIX + user, data.deferred ? email : "");
  return data;
}
