/**
 * Exponential backoff with full jitter, so that pages that lost the same node do not all reconnect
 * at once.
 */

const BASE_DELAY_MS = 500;
const MAX_DELAY_MS = 30_000;

/**
 * @param {number} failures consecutive failed attempts; 0 if the connection was just lost
 * @param {() => number} random
 * @returns {number} the delay in milliseconds
 */
export function retryDelayMs(failures, random = Math.random) {
  return random() * Math.min(MAX_DELAY_MS, BASE_DELAY_MS * 2 ** failures);
}
