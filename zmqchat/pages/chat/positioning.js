/**
 * Scrolls the message list (`Thread`) to a message or row that may not be loaded yet. Each call
 * loads at most one older page, so the caller must repeat the call on the next render.
 *
 * @typedef {import("./thread.js").Thread} Thread
 * @typedef {import("../client/open-conversation.js").OpenConversation} OpenConversation
 */

import { findFirstUnread, isBeforeLoaded } from "./timeline.js";

const MAX_UNREAD = 500; // above this many unread messages, open at the end instead

/**
 * @param {Thread} thread
 * @param {OpenConversation} conversation
 * @param {import("../client/read-marks.js").UnreadRange | null} unread
 * @param {import("./bubble.js").Entry[]} stored the loaded messages
 */
export function scrollToUnread(thread, conversation, unread, stored) {
  const { isLoaded, hasOlder, oldestSeq } = conversation.state;
  if (!isLoaded || unread === null || thread.isPositioned) return;
  const isFirstUnreadLoaded = !hasOlder || oldestSeq <= unread.afterSeq + 1;
  const hasFewUnread = unread.afterSeq > 0 && unread.lastSeq - unread.afterSeq <= MAX_UNREAD;
  if (isFirstUnreadLoaded) thread.initPosition(findFirstUnread(unread, stored)?.seq);
  else if (hasFewUnread) conversation.loadOlder();
  else thread.initPosition();
}

/**
 * @param {Thread} thread
 * @param {OpenConversation} conversation
 * @param {import("./timeline.js").ExtraRow} row
 * @returns {boolean} whether the row was reached
 */
export function scrollToRow(thread, conversation, row) {
  const { hasOlder, messages, oldestSeq } = conversation.state;
  const isOlder = hasOlder && isBeforeLoaded(row, { seq: oldestSeq, date: new Date(messages[0]?.createTime) });
  if (isOlder) conversation.loadOlder();
  else thread.seek(row.key);
  return !isOlder;
}
