/**
 * What stands in place of a conversation while none is open: what to do next.
 */

import { byId, setText } from "../ui/dom.js";
import { say } from "../i18n.js";

/**
 * @param {object} state
 * @param {boolean} state.isOpen whether there is a conversation
 * @param {boolean} state.isNew whether nobody has written yet
 * @param {number} state.waiting how many customers wait
 */
export function showEmptyPane({ isOpen, isNew, waiting }) {
  byId("nobody", HTMLElement).hidden = isOpen;
  byId("first-steps", HTMLElement).hidden = !isNew;
  const other = say(isNew ? "first.title" : "desk.choose");
  const words = waiting ? say("desk.waiting_count", { count: waiting }) : other;
  setText(byId("nobody-words", HTMLElement), words);
  byId("open-waiting", HTMLElement).hidden = waiting === 0;
}
