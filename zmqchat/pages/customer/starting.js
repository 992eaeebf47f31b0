/** Repeats the requests without which the chat cannot start, and shows their progress. */

import { Unreachable } from "../client/rest.js";
import { showLoadState } from "../net/load-state.js";
import { byId } from "../ui/dom.js";
import { t } from "../ui/i18n.js";
import { repeatStart } from "./start-retries.js";

/**
 * A refusal is an answer, and is thrown.
 * @template T
 * @param {() => Promise<T>} request must create nothing twice, and use up no password attempt or link
 * @param {typeof Unreachable} [repeatedError] narrows the failures after which it is repeated
 */
export function untilAnswered(request, repeatedError = Unreachable) {
  return repeatStart(request, repeatedError, (state) => {
    showLoadState(byId("chat-start", HTMLElement), { state }, t("chat.label"));
  });
}
