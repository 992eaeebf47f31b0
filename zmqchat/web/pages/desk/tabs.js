/** Accessible tabs: one is in the tab order, and arrow keys move between them. */

/** @type {Readonly<Record<string, (at: number, count: number) => number>>} */
const MOVES = Object.freeze({
  ArrowLeft: (at, count) => (at + count - 1) % count,
  ArrowRight: (at, count) => (at + 1) % count,
  Home: () => 0,
  End: (_at, count) => count - 1,
});

/**
 * Set up a tab list; each tab names its panel in `aria-controls`.
 * @param {HTMLElement} tabList
 */
export function activateTabs(tabList) {
  const tabs = /** @type {HTMLElement[]} */ ([...tabList.querySelectorAll("[role=tab]")]);
  const before = tabs.find((tab) => tab.id === history.state?.tab); // restored after a reload
  if (before && !before.hidden) select(tabs, before);
  tabList.addEventListener("click", (event) => {
    const clicked = /** @type {HTMLElement} */ (event.target).closest("[role=tab]");
    if (clicked) select(tabs, /** @type {HTMLElement} */ (clicked));
  });
  tabList.addEventListener("keydown", (event) => {
    const move = MOVES[event.key];
    if (move === undefined) return;
    event.preventDefault();
    const shown = tabs.filter((tab) => !tab.hidden);
    const at = shown.findIndex((tab) => tab === document.activeElement);
    const next = shown[move(at, shown.length)];
    select(tabs, next);
    next.focus();
  });
}

/**
 * Select a tab, and fire `change` on the tab list if the selection changed.
 * @param {HTMLElement[]} tabs
 * @param {HTMLElement} chosen
 */
function select(tabs, chosen) {
  const isOther = chosen.ariaSelected !== "true";
  history.replaceState({ ...history.state, tab: chosen.id }, "");
  for (const tab of tabs) {
    const panel = document.getElementById(tab.getAttribute("aria-controls") ?? "");
    tab.setAttribute("aria-selected", String(tab === chosen));
    tab.tabIndex = tab === chosen ? 0 : -1;
    if (panel) panel.hidden = tab !== chosen;
  }
  if (isOther) chosen.closest("[role=tablist]")?.dispatchEvent(new Event("change"));
}
