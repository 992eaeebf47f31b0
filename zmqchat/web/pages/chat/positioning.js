/**
 * Scrolls a thread to a place that may be older than the loaded messages. Each call loads at most
 * one more page, so call again on the next render.
 *
 * @typedef {import("./thread.js").Thread} Thread
 * @typedef {import("./open-conversation.js").OpenConversation} OpenConversation
 */

import { findFirstUnread } from "./timeline.js";

const MAX_UNREAD_TO_LOAD = 500; // loading more to reach the first unread would take too long

/**
 * @param {Thread} thread
 * @param {OpenConversation} conversation
 * @param {import("./watermarks.js").UnreadRange | null} unread
 * @param {import("./bubble.js").Entry[]} stored
 */
export function scrollToUnread(thread, conversation, unread, stored) {
  const { loaded, hasOlder, oldest } = conversation.state;
  if (!loaded || unread === null || thread.isPositioned) return;
  const isLoaded = !hasOlder || oldest <= unread.after + 1;
  const isNear = unread.after > 0 && unread.upTo - unread.after <= MAX_UNREAD_TO_LOAD;
  if (isLoaded) thread.initPosition(findFirstUnread(unread, stored)?.seq);
  else if (isNear) conversation.loadOlder();
  else thread.initPosition();
}

/**
 * @param {Thread} thread
 * @param {OpenConversation} conversation
 * @param {import("./timeline.js").ExtraRow} row
 * @returns {boolean} whether the row was reached
 */
export function scrollToRow(thread, conversation, row) {
  const { hasOlder, messages } = conversation.state;
  const isOlder = hasOlder && row.date < new Date(messages[0]?.createTime);
  if (isOlder) conversation.loadOlder();
  else thread.seek(row.key);
  return !isOlder;
}
