/**
 * The order of waiting conversations. store/queue has the same rules, and is tested with the same
 * examples. Times are in milliseconds since 1970.
 *
 * @typedef {object} Wait
 * @property {string} conversation
 * @property {string} channel "" for the chat
 * @property {number} since
 * @property {number} deadline
 * @property {boolean} [here] whether the customer is in the chat now
 * @property {boolean} [urgent]
 * @property {boolean} [woken]
 * @property {number} [writtenAt] the time of the newest message
 * @property {number} [closingAt] from when the reply window counts as closing
 * @property {number} [windowEndsAt]
 */

const RECENT_MS = 15 * 60_000;

export const RANK = Object.freeze({ HERE_URGENT: 0, HERE: 1, URGENT: 2, SOON: 3, OTHER: 4 });

/**
 * @param {Wait} wait
 * @param {number} now
 */
export function isClosing({ closingAt = Infinity, windowEndsAt = Infinity }, now) {
  return closingAt <= now && now < windowEndsAt;
}

/**
 * @param {Wait} wait
 * @param {number} now
 */
export function getRank(wait, now) {
  const leads = wait.urgent || wait.woken;
  if (wait.here) return leads ? RANK.HERE_URGENT : RANK.HERE;
  if (leads) return RANK.URGENT;
  const isRecent = !wait.channel && now - (wait.writtenAt ?? -Infinity) < RECENT_MS;
  return isRecent || isClosing(wait, now) ? RANK.SOON : RANK.OTHER;
}

/**
 * @param {Wait[]} waits
 * @param {number} now
 */
export function sortWaits(waits, now) {
  return waits
    .map((wait) => ({
      wait,
      rank: getRank(wait, now),
      time: wait.here ? wait.since : wait.deadline,
    }))
    .sort(
      (a, b) =>
        a.rank - b.rank ||
        a.time - b.time ||
        a.wait.since - b.wait.since ||
        (a.wait.conversation < b.wait.conversation ? -1 : 1),
    )
    .map(({ wait }) => wait);
}

/**
 * Whether the customer is in the chat, or their reply window closes soon.
 * @param {Wait} wait
 * @param {number} now
 */
export function isPressing(wait, now) {
  return wait.here || isClosing(wait, now);
}
