/**
 * Return the address whose conversations a block covers, or "" if it covers only this one.
 * See `can_block_contact` in store/channels/contacts.py.
 * @param {{contact?: string, via?: string}} thread
 */
export function findContactToBlock({ contact = "", via = "" }) {
  const at = via.lastIndexOf("@");
  const addsTag = contact.startsWith(`${via.slice(0, at)}+`) && contact.endsWith(via.slice(at));
  return !via || addsTag ? contact : "";
}
