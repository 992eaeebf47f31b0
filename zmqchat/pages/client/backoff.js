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

/**
 * Wait 0.5 to 1 s, and twice as long each further time. A busy node needs a minimum.
 * @param {number} earlierPauses
 * @param {AbortSignal} [signal] ends the pause
 * @returns {Promise<void>}
 */
export function pauseAfterTimeout(earlierPauses, signal) {
  const delayMs = retryDelayMs(earlierPauses, () => 1 + Math.random());
  return new Promise((resolve) => {
    const end = () => {
      clearTimeout(timer);
      signal?.removeEventListener("abort", end);
      resolve();
    };
    const timer = setTimeout(end, delayMs);
    signal?.addEventListener("abort", end);
  });
}
