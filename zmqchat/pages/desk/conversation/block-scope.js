/** What a block covers. It stops an identity, not a person. */

import { usesMail, usesMessenger } from "./channels.js";

const VISITOR_PREFIX = "v-"; // as in protocol/names.py

/**
 * Return the sentences that explain it. "details.block_contact" names the contact.
 * See `can_block_contact` in store/channels/contacts.py.
 * @param {string} customer
 * @param {{contact?: string, via?: string}} thread
 * @returns {import("../../ui/i18n.js").Key[]}
 */
export function listBlockEffects(customer, { contact = "", via = "" }) {
  if (usesMessenger(customer)) return ["details.block_messenger"];
  if (!usesMail(customer))
    return [
      customer.startsWith(VISITOR_PREFIX) ? "details.block_browser" : "details.block_account",
    ];
  const at = via.lastIndexOf("@");
  const addsTag = contact.startsWith(`${via.slice(0, at)}+`) && contact.endsWith(via.slice(at));
  const coversContact = contact && (!via || addsTag);
  return [coversContact ? "details.block_contact" : "details.block_thread", "details.block_mail"];
}
