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
 * @param {() => Promise<T>} request must create nothing twice, and use up no password attempt or link
 * @param {typeof Unreachable} [repeatedError] narrows the failures after which it is repeated
 */
export async function untilAnswered(request, repeatedError = Unreachable) {
  show("loading");
  try {
    for (let failures = 1; ; failures += 1) {
      try {
        return await request();
      } catch (error) {
        if (!(error instanceof repeatedError) || error instanceof RateLimited) throw error;
      }
      show("failed");
      const delayMs = retryDelayMs(Math.min(failures, MAX_BACKOFF_STEPS));
      await new Promise((resolve) => setTimeout(resolve, delayMs));
    }
  } finally {
    show("loaded");
  }
}

/** @param {"loading" | "loaded" | "failed"} state */
function show(state) {
  showLoadState(byId("chat-start", HTMLElement), { state }, t("chat.label"));
}
