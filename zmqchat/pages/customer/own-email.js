/** Saves the address that a customer enters. */

import { newClientId } from "../client/client-id.js";
import { storeAddressProof } from "../net/address-proof.js";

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
  return data;
}
