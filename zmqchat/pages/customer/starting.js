/** Repeats the requests without which the chat cannot start. */

import { retryDelayMs } from "../client/backoff.js";
import { RateLimited, Unreachable } from "../client/rest.js";
import { showLoadState } from "../net/load-state.js";
import { byId } from "../ui/dom.js";
import { t } from "../ui/i18n.js";

const MAX_BACKOFF_STEPS = 4;

/**
 * A refusal or a rate limit is an answer, and is thrown.
 * @template T
 * @param {() => Promise<T>} request must use up nothing, such as a password attempt or a link
 */
export async function untilAnswered(request) {
  const show = (/** @type {"loading" | "loaded" | "failed"} */ state) =>
    showLoadState(byId("chat-start", HTMLElement), { state }, t("chat.label"));
  show("loading");
  try {
    for (let failures = 1; ; failures += 1) {
      try {
        return await request();
      } catch (error) {
        if (!(error instanceof Unreachable) || error instanceof RateLimited) throw error;
      }
      show("failed");
      const delayMs = retryDelayMs(Math.min(failures, MAX_BACKOFF_STEPS));
      await new Promise((resolve) => setTimeout(resolve, delayMs));
    }
  } finally {
    show("loaded");
  }
}
