/**
 * The proof that the customer's e-mail address was entered in this browser. Together with the link
 * in an e-mail, it verifies the address.
 *
 * It is never handed to a host page, whose storage the page behind the link cannot read.
 */

import { hasTabIdentity, originStorage } from "../ui/browser/storage.js";

const PROOF_KEY = "zmqchat-address-proof";

/** @param {string} proof "" deletes it */
export function storeAddressProof(proof) {
  if (!hasTabIdentity()) originStorage.set(PROOF_KEY, proof);
}

export function loadAddressProof() {
  return originStorage.get(PROOF_KEY);
}
