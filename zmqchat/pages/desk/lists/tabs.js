/** Accessible tabs. Only the selected tab is in the tab order, and arrow keys switch tabs. */

import { isRightToLeft } from "../../ui/dom.js";

const stepRight = () => (isRightToLeft() ? -1 : 1);

/** @type {Readonly<Record<string, (index: number, count: number) => number>>} */
const MOVES = Object.freeze({
  ArrowLeft: (index, count) => (index + count - stepRight()) % count,
  ArrowRight: (index, count) => (index + count + stepRight()) % count,
  Home: () => 0,
  End: (_index, count) => count - 1,
});

/**
 * Set up a tab list; each tab names its panel in `aria-controls`.
 * @param {HTMLElement} tabList
 */
export function activateTabs(tabList) {
  const tabs = /** @type {HTMLElement[]} */ ([...tabList.querySelectorAll("[role=tab]")]);
  const savedTab = tabs.find((tab) => tab.id === history.state?.tab); // restored after a reload
  if (savedTab && !savedTab.hidden) select(tabs, savedTab);
  tabList.addEventListener("click", (event) => {
    const clicked = /** @type {HTMLElement} */ (event.target).closest("[role=tab]");
    if (clicked) select(tabs, /** @type {HTMLElement} */ (clicked));
  });
  tabList.addEventListener("keydown", (event) => {
    const move = MOVES[event.key];
    if (move === undefined) return;
    event.preventDefault();
    const visibleTabs = tabs.filter((tab) => !tab.hidden);
    const index = visibleTabs.findIndex((tab) => tab === document.activeElement);
    const next = visibleTabs[move(index, visibleTabs.length)];
    select(tabs, next);
    next.focus();
  });
}

/**
 * Select a tab, and fire `change` on the tab list if the selection changed.
 * @param {HTMLElement[]} tabs
 * @param {HTMLElement} selected
 */
function select(tabs, selected) {
  const hasChanged = selected.ariaSelected !== "true";
  history.replaceState({ ...history.state, tab: selected.id }, "");
  for (const tab of tabs) {
    const panel = document.getElementById(tab.getAttribute("aria-controls") ?? "");
    tab.setAttribute("aria-selected", String(tab === selected));
    tab.tabIndex = tab === selected ? 0 : -1;
    if (panel) panel.hidden = tab !== selected;
  }
  selected.scrollIntoView({ block: "nearest", inline: "nearest" });
  if (hasChanged) selected.closest("[role=tablist]")?.dispatchEvent(new Event("change"));
}
