/** The bar below the list while rows are selected. Buttons that do not fit go into a menu. */

import { hasLeadAccess } from "../../net/account.js";
import { describeError } from "../../net/failures.js";
import { handoverLink } from "../../shell/address.js";
import { byId, make, setText } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { Menu, makeMenuItem } from "../../ui/menu.js";
import { showError } from "../../ui/toasts.js";
import { account, lists, render, renderers } from "../components.js";
import { BULK_ACTIONS, refuseIfBusy } from "./bulk-actions.js";
import { reportInterruption } from "./bulk-progress.js";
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
  selectAll.addEventListener("click", selectWholeList);
  byId("bulk-end", HTMLElement).addEventListener("click", end);
  document.addEventListener("keydown", ({ key, target }) => {
    const isInDialog = target instanceof Element && target.closest("dialog");
    if (key === "Escape" && lists.selection.isActive && !isInDialog) end();
  });
  addEventListener("resize", renderBar);
  renderers.push(renderBar, renderHandoverLink);
  reportInterruption();
}

/** Actions are refused meanwhile, since they would miss the rows that are loading. */
async function selectWholeList() {
  if (refuseIfBusy()) return;
  bar.setAttribute("aria-busy", "true");
  try {
    const isSameList = lists.extent.isLoaded || (await lists.loadAll());
    if (isSameList && lists.selection.isActive) selectLoaded();
  } catch (error) {
    showError(describeError(error));
  } finally {
    bar.removeAttribute("aria-busy");
  }
}

function selectLoaded() {
  lists.selection.add(lists.selectable);
  lists.selection.omitted = lists.shown.filter((name) => lists.isLive(name));
  lists.focus();
  render();
}

function renderSelectAll() {
  const { selectable, selection, extent } = lists;
  const count = selectable.length;
  const text = extent.isComplete ? "bulk.all" : "bulk.these";
  setText(selectAll, extent.isLoaded ? t(text, { count }) : t("bulk.all_unknown"));
  selectAll.hidden = extent.isLoaded && selectable.every((name) => selection.picked.has(name));
  byId("bulk-partial", HTMLElement).hidden = !selectAll.hidden || extent.isComplete;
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
  setText(byId("bulk-count", HTMLElement), t("bulk.count", { count: picked.size }));
  renderSelectAll();
  for (const [action, button] of buttons) {
    setText(button, t(action.text));
    button.hidden = !action.when() || Boolean(action.isInMenu);
  }
  const row = byId("bulk-actions", HTMLElement);
  for (const button of [...buttons.values()].reverse()) {
    if (row.scrollWidth > row.clientWidth) button.hidden = true;
  }
}

/** Above a colleague's list, leads can hand over all of it without selecting. */
function renderHandoverLink() {
  const link = byId("hand-over", HTMLAnchorElement);
  const { assignee } = lists.filter;
  link.hidden = !(assignee && account && hasLeadAccess(account) && !account.auditor);
  if (assignee) link.href = handoverLink(assignee);
}
