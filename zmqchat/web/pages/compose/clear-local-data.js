/**
 * What a user leaves behind in this browser, and how to take it away: on a shared computer the next
 * person is to find nothing.
 */

import { Drafts, NOTES } from "./drafts.js";
import { releasePage } from "./unload-guard.js";
import { Shelf } from "./stored-messages.js";

/**
 * Forget what a user began to write, and what no node has stored yet.
 * @param {string} user
 */
export function forgetWritten(user) {
  new Drafts(user).forgetAll();
  new Drafts(user, NOTES).forgetAll();
  new Shelf(user).clear();
  releasePage();
}
