/** How the keyboard and screen readers go through the rows of a conversation. */

const ROW_SELECTOR = ".messages > li";
export const NEWEST_ROW_SELECTOR = `${ROW_SELECTOR}[tabindex="0"]`;

let timeCount = 0;

/** @param {HTMLElement} list its newest row becomes its one tab stop, where reading back starts */
export function moveTabStop(list) {
  const previous = list.querySelector(NEWEST_ROW_SELECTOR);
  if (previous === list.lastElementChild) return;
  previous?.setAttribute("tabindex", "-1");
  list.lastElementChild?.setAttribute("tabindex", "0");
}

/** @param {HTMLElement} row */
export function focusRow(row) {
  if (!row.hasAttribute("tabindex")) row.tabIndex = -1;
  row.focus({ preventScroll: true });
}

/** @param {HTMLElement} log it takes the focus itself if it has no rows */
export function focusNewestRow(log) {
  focusRow(log.querySelector(NEWEST_ROW_SELECTOR) ?? log);
}

/**
 * Move the focus between rows with the arrow keys, starting at the last one in view.
 * @param {HTMLElement} log
 * @param {KeyboardEvent} event
 */
export function stepThroughRows(log, event) {
  const step = { ArrowUp: -1, ArrowDown: 1 }[event.key];
  if (!step || event.shiftKey || event.altKey || event.ctrlKey || event.metaKey) return;
  if (event.target instanceof HTMLInputElement) return; // a player's slider, or an address with suggestions
  const all = /** @type {HTMLElement[]} */ ([...log.querySelectorAll(ROW_SELECTOR)]);
  const rows = all.filter(({ offsetHeight }) => offsetHeight > 0);
  const index = rows.findIndex((row) => row.contains(/** @type {Node} */ (event.target)));
  const bottom = log.scrollTop + log.clientHeight;
  const next =
    index >= 0 ? rows[index + step] : rows.filter(({ offsetTop }) => offsetTop < bottom).pop();
  if (next === undefined) return;
  event.preventDefault();
  next.scrollIntoView({ block: "nearest" });
  focusRow(next);
}

/**
 * Make screen readers give a row's time after its text, wherever the time is shown.
 * @param {HTMLElement} row
 * @param {HTMLElement} time
 */
export function readTimeLast(row, time) {
  timeCount += 1;
  time.id = `row-time-${timeCount}`;
  row.setAttribute("aria-owns", time.id);
}
