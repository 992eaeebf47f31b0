/** Decides which failures of a chat's first requests are repeated, and when. */

import { retryDelayMs } from "../client/backoff.js";
import { RateLimited } from "../client/rest.js";

const MAX_BACKOFF_STEPS = 4;
const MAX_CROWD_STEPS = 5; // everybody at an address gets about the same Retry-After

/**
 * Repeat a request until it succeeds or fails in another way. A rate limit is always waited for,
 * since the request has had no effect, and is not shown as a failure.
 * @template T
 * @param {() => Promise<T>} request
 * @param {typeof import("../client/rest.js").Unreachable} repeatedError
 * @param {(state: "loading" | "loaded" | "failed") => void} show
 */
export async function repeatStart(request, repeatedError, show) {
  show("loading");
  try {
    for (let failures = 1; ; failures += 1) {
      let delayMs = 0;
      try {
        return await request();
      } catch (error) {
        if (error instanceof RateLimited) {
          show("loading");
          delayMs = error.retryAfterS * 1000 + retryDelayMs(Math.min(failures, MAX_CROWD_STEPS));
        } else if (error instanceof repeatedError) {
          show("failed");
          delayMs = retryDelayMs(Math.min(failures, MAX_BACKOFF_STEPS));
        } else throw error;
      }
      await new Promise((resolve) => setTimeout(resolve, delayMs));
    }
  } finally {
    show("loaded");
  }
}
