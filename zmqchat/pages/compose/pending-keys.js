/**
 * Where the staff's unconfirmed texts and letters are in browser storage. With these prefixes, a
 * page can delete them without loading the code that sends them.
 */

/** @param {string} user */
export function pendingTextPrefix(user) {
  return `zmqchat-pending/${encodeURIComponent(user)}/`;
}

/** @param {string} user */
export function pendingNoticePrefix(user) {
  return `zmqchat-notice/${encodeURIComponent(user)}/`;
}

/** @param {string} user */
export function pendingLetterPrefix(user) {
  return `zmqchat-letter/${encodeURIComponent(user)}/`;
}
