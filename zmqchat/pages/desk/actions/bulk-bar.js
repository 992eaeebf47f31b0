/** The bar that replaces the tabs while rows are selected. Buttons that do not fit go into a menu. */

import { byId, make, setText } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { Menu, makeMenuItem } from "../../ui/menu.js";
import { lists, render, renderers } from "../components.js";
import { BULK_ACTIONS, refuseIfBusy } from "./bulk-actions.js";
import { forgetPanelDrafts, SELECTION } from "./panel-drafts.js";

const bar = byId("bulk-bar", HTMLElement);
const more = byId("bulk-more", HTMLElement);
const selectAll = byId("bulk-all", HTMLElement);
const buttons = new Map(
  BULK_ACTIONS.map((action, index) => [action, make("button", index === 0 ? "light" : "quiet")]),
);

export function activateBulkBar() {
  for (const [action, button] of buttons) {
    button.addEventListener("click", ({ detail }) => detail > 1 || runBulkAction(action));
    more.before(button);
  }
  const menu = make("div");
  new Menu(more, menu, () => {
    const actions = BULK_ACTIONS.filter((action) => action.when() && buttons.get(action)?.hidden);
    const items = actions.map((one) =>
      makeMenuItem(one.icon, t(one.text), () => runBulkAction(one)),
    );
    menu.replaceChildren(...items);
  });
  selectAll.addEventListener("click", () => {
    lists.selection.add(lists.selectable);
    lists.focus();
    render();
  });
  byId("bulk-end", HTMLElement).addEventListener("click", end);
  document.addEventListener("keydown", ({ key, target }) => {
    const isInDialog = target instanceof Element && target.closest("dialog");
    if (key === "Escape" && lists.selection.isActive && !isInDialog) end();
  });
  addEventListener("resize", renderBar);
  renderers.push(renderBar);
}

/** @param {import("./bulk-actions.js").BulkAction} action */
export function runBulkAction(action) {
  if (refuseIfBusy()) return;
  const button = buttons.get(action);
  action.run(button && !button.hidden ? button : more);
}

function end() {
  lists.endSelection();
  lists.focus();
}

function renderBar() {
  const { isActive, picked } = lists.selection;
  const wasActive = !bar.hidden;
  // Also at the start, since the last selection may have ended with its page.
  if (isActive !== wasActive) forgetPanelDrafts(SELECTION);
  bar.hidden = !isActive;
  byId("desk", HTMLElement).classList.toggle("picking", isActive);
  if (!isActive) return;
  const tabs = /** @type {HTMLElement} */ (bar.previousElementSibling);
  bar.style.height = `${tabs.offsetTop + tabs.offsetHeight}px`;
  const { selectable } = lists;
  setText(byId("bulk-count", HTMLElement), t("bulk.count", { count: picked.size }));
  setText(selectAll, t("bulk.all", { count: selectable.length }));
  selectAll.hidden = selectable.every((name) => picked.has(name));
  for (const [action, button] of buttons) {
    setText(button, t(action.text));
    button.hidden = !action.when() || Boolean(action.isInMenu);
  }
  const row = byId("bulk-actions", HTMLElement);
  for (const button of [...buttons.values()].reverse()) {
    if (row.scrollWidth > row.clientWidth) button.hidden = true;
  }
}
