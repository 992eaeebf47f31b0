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
 * @param {(tab: HTMLElement) => void} onChoose must lead to `selectTab`
 */
export function activateTabs(tabList, onChoose) {
  const tabs = /** @type {HTMLElement[]} */ ([...tabList.children]);
  tabList.addEventListener("click", (event) => {
    const clicked = /** @type {HTMLElement} */ (event.target).closest("[role=tab]");
    if (clicked) onChoose(/** @type {HTMLElement} */ (clicked));
  });
  tabList.addEventListener("keydown", (event) => {
    const move = MOVES[event.key];
    if (move === undefined) return;
    event.preventDefault();
    const visibleTabs = tabs.filter((tab) => !tab.hidden);
    const index = visibleTabs.findIndex((tab) => tab === document.activeElement);
    const next = visibleTabs[move(index, visibleTabs.length)];
    onChoose(next);
    next.focus();
  });
}

/** @param {HTMLElement} selected */
export function selectTab(selected) {
  const tabs = /** @type {HTMLElement[]} */ ([...(selected.parentElement?.children ?? [])]);
  for (const tab of tabs) {
    const panel = document.getElementById(tab.getAttribute("aria-controls") ?? "");
    tab.setAttribute("aria-selected", String(tab === selected));
    tab.tabIndex = tab === selected ? 0 : -1;
    if (panel) panel.hidden = tab !== selected;
  }
  selected.scrollIntoView({ block: "nearest", inline: "nearest" });
}
