/**
 * A user's drafts and unsent messages in this browser, across all the places that store them.
 */

import { browserStorage } from "../ui/browser/storage.js";
import { NOTE_PREFIXES } from "./clear-local-data.js";
import { Drafts, PANEL_PREFIXES, REPLY_PREFIX } from "./drafts.js";
import { openUnsentStorage } from "./page-unsent-storage.js";
import { pendingNoticePrefix } from "./pending-keys.js";
import { PendingLetters } from "./pending-letters.js";
import { PendingTextStorage } from "./pending-texts.js";

/**
 * Return whether this browser stores any of the user's drafts or unsent messages.
 * @param {string} user
 */
export function hasLocalData(user) {
  const hasOthers =
    [REPLY_PREFIX, PANEL_PREFIXES.notice].some((prefix) => !new Drafts(user, prefix).isEmpty) ||
    browserStorage.keys(pendingNoticePrefix(user)).length > 0;
  const hasLetters = new PendingLetters(user, browserStorage).all.length > 0;
  return listLocalConversations(user).size > 0 || hasOthers || hasLetters;
}

/**
 * @param {string} user
 * @returns {Set<string>} the conversations with a draft or an unsent message
 */
export function listLocalConversations(user) {
  const prefixes = NOTE_PREFIXES.filter((one) => one !== PANEL_PREFIXES.notice); // it has other keys
  const drafts = [new Drafts(user), ...prefixes.map((prefix) => new Drafts(user, prefix))];
  const pending = new PendingTextStorage(user, browserStorage).all;
  const unsent = [...openUnsentStorage(user).all(), ...pending].map(
    ({ conversation }) => conversation,
  );
  const mailed = new PendingLetters(user, browserStorage).all.flatMap(
    ({ content }) => content.conversation ?? [],
  );
  const drafted = drafts.flatMap(({ conversations }) => conversations).filter(Boolean); // "" is a selection
  return new Set([...drafted, ...unsent, ...mailed]);
}

/**
 * Delete the drafts of a conversation's messages and notes.
 * @param {string} user
 * @param {string} conversation
 */
export function forgetDrafts(user, conversation) {
  new Drafts(user).forget(conversation);
  for (const prefix of NOTE_PREFIXES) new Drafts(user, prefix).forget(conversation);
}
