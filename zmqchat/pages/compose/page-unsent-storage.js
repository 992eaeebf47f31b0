import { browserStorage, hasTabIdentity, tabStorage } from "../ui/browser/storage.js";
import { UnsentStorage } from "../client/unsent-storage.js";

/**
 * Return the place where the pages store a user's unsent messages.
 * @param {string} user
 */
export function openUnsentStorage(user) {
  const areas = { tab: tabStorage, browser: browserStorage, endsWithTab: hasTabIdentity };
  return new UnsentStorage(`zmqchat-unsent/${encodeURIComponent(user)}/`, areas);
}
