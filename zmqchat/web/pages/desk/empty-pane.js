/** The placeholder shown while no conversation is open. It suggests what to do next. */

import { byId, setText } from "../ui/dom.js";
import { t } from "../i18n.js";

/**
 * @param {object} state
 * @param {boolean} state.isOpen whether a conversation is open
 * @param {boolean} state.isNew whether no customer has written yet
 * @param {number} state.waiting number of waiting customers
 */
export function showEmptyPane({ isOpen, isNew, waiting }) {
  const pane = byId("empty-pane", HTMLElement);
  pane.hidden = isOpen;
  if (isOpen) setText(byId("hidden-notice", HTMLElement), "");
  pane.classList.toggle("has-waiting", waiting > 0);
  byId("first-steps", HTMLElement).hidden = !isNew;
  const idleText = t(isNew ? "first.title" : "desk.choose");
  const text = waiting ? t("desk.waiting_count", { count: waiting }) : idleText;
  setText(byId("empty-pane-text", HTMLElement), text);
  byId("open-waiting", HTMLElement).hidden = waiting === 0;
}
