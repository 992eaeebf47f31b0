/**
 * Removes a user's drafts and unsent messages from this browser, which may be shared.
 */

import { Drafts, NOTE_PREFIX } from "./drafts.js";
import { allowUnload } from "./unload-guard.js";
import { UnsentStorage } from "./unsent-storage.js";

/**
 * Return whether this browser stores any of the user's drafts or unsent messages.
 * @param {string} user
 */
export function hasLocalData(user) {
  return !new Drafts(user).isEmpty || new UnsentStorage(user).all().length > 0;
}

/**
 * Delete the user's drafts and unsent messages.
 * @param {string} user
 */
export function clearLocalData(user) {
  new Drafts(user).clear();
  new Drafts(user, NOTE_PREFIX).clear();
  new UnsentStorage(user).clear();
  allowUnload();
}
