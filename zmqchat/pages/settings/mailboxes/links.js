/** The addresses of the mailbox pages, and the ids in them. */

import { slugify } from "../../shell/forms/formats.js";

const PATH = "/settings/mailbox";
export const NEW_MAILBOX_PATH = `${PATH}?view=new`;
const SLUG_LENGTH = 16; // an id has at most 24 characters

/**
 * @param {string} id
 * @param {"edit" | "test"} [view] by default, the overview
 */
export function mailboxPath(id, view) {
  return `${PATH}?` + new URLSearchParams(view ? { id, view } : { id });
}

/**
 * An address always gets the same id, so a mailbox that is added again finds its conversations.
 * @param {string} address in lower case
 */
export function deriveId(address) {
  let hash = 0x811c9dc5; // FNV-1a
  for (const byte of new TextEncoder().encode(address)) hash = Math.imul(hash ^ byte, 0x01000193);
  return `${slugify(address.split("@")[0], SLUG_LENGTH) ?? "mail"}-${(hash >>> 0).toString(36)}`;
}
