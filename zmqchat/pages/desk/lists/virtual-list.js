/**
 * A virtual list: only the visible rows are in the document, positioned absolutely.
 *
 * Only the active row is in the tab order, and arrow keys move between rows. The active row is
 * always rendered, so that scrolling never loses the focus. Visible rows stay put when rows above
 * are added or removed. A list with groups leaves room for a heading above each.
 */

import { KeyedList } from "../../ui/keyed-list.js";
import { ListLayout } from "./list-layout.js";

const OVERSCAN_ROWS = 6; // rendered beyond each edge for smooth scrolling
const CLEARANCE_ROWS = 3; // space below a revealed row, so that toasts do not cover it

/** @type {Readonly<Record<string, (index: number, page: number) => number>>} */
const MOVES = Object.freeze({
  ArrowDown: (i) => i + 1,
  ArrowUp: (i) => i - 1,
  PageDown: (i, page) => i + page,
  PageUp: (i, page) => i - page,
  Home: () => 0,
  End: () => Infinity,
});

export class VirtualList {
  #panel;
  #list;
  #rows;
  /** @type {string[]} */
  #keys = [];
  /** @type {Map<string, number>} */
  #indexes = new Map();
  #activeKey = ""; // key of the row that is in the tab order
  /** @type {import("./list-layout.js").Group[]} */
  #groups = [];
  #heights = readHeightsPx();
  layout = new ListLayout([], this.#heights);
  #range = ""; // the rendered index range
  /** @type {string[]} */
  #renderedKeys = [];

  /**
   * @param {HTMLElement} panel the scrolling element
   * @param {HTMLElement} list the list element inside the panel
   * @param {object} row
   * @param {(key: string) => HTMLElement} row.make creates a list item with one button
   * @param {(item: HTMLElement, key: string) => void} row.update
   */
  constructor(panel, list, { make, update }) {
    this.#panel = panel;
    this.#list = list;
    /** @type {KeyedList<string>} */
    this.#rows = new KeyedList(list, {
      getKey: (key) => key,
      make,
      update: (item, key) => {
        update(item, key);
        this.#position(item, key);
      },
    });
    panel.addEventListener("scroll", () => this.#onViewChange());
    new ResizeObserver(() => this.#onResize()).observe(panel);
    list.addEventListener("keydown", (event) => this.#onKey(event));
    list.addEventListener("focusin", ({ target }) => this.#onFocus(target));
  }

  /**
   * @param {string[]} keys all row keys, in display order
   * @param {string | null} selected the row that gets the focus first
   * @param {import("./list-layout.js").Group[]} groups one per key
   */
  show(keys, selected, groups) {
    const hadFocus = this.#list.contains(document.activeElement);
    const index = this.#indexes.get(this.#activeKey) ?? 0;
    const oldTops = this.#findVisibleTops();
    const { scrollTop } = this.#panel;
    const oldKeys = this.#keys;
    this.#groups = groups;
    this.#keys = keys;
    this.#indexes = new Map(keys.map((key, index) => [key, index]));
    if (!hadFocus) this.#activeKey = selected ?? "";
    if (!this.#indexes.has(this.#activeKey)) {
      const next = hadFocus ? oldKeys.slice(index).find((key) => this.#indexes.has(key)) : undefined;
      this.#activeKey = next ?? keys[Math.min(index, keys.length - 1)] ?? "";
    }
    this.#measure();
    const movedPx = this.#computeShiftPx(oldTops);
    if (scrollTop > 0 && movedPx !== 0) this.#panel.scrollTop = scrollTop + movedPx;
    this.#render();
    if (hadFocus && !this.#list.contains(document.activeElement)) this.#focusActiveRow();
  }

  /** The index of the row at the top of the screen. */
  get topIndex() {
    return this.layout.indexAt(this.#panel.scrollTop + this.layout.inset);
  }

  /** @param {string} key */
  indexOf(key) {
    return this.#indexes.get(key);
  }

  #measure() {
    this.#heights = readHeightsPx();
    this.layout = new ListLayout(this.#groups, this.#heights);
    this.#list.style.height = `${this.layout.height}px`;
  }

  /** @param {string} key the row to scroll into view */
  reveal(key) {
    const index = this.#indexes.get(key);
    if (index === undefined || this.#panel.clientHeight === 0) return;
    const row = this.layout.rows[index];
    const { scrollTop, clientHeight } = this.#panel;
    const bottom = row.bottom + CLEARANCE_ROWS * this.#heights.row;
    this.#panel.scrollTop = Math.min(row.top - this.layout.inset, Math.max(scrollTop, bottom - clientHeight));
    this.#render();
  }

  /** @param {string} key whether at least three quarters of the row are on the screen */
  isInView(key) {
    const index = this.#indexes.get(key);
    const { scrollTop, clientHeight } = this.#panel;
    if (index === undefined || clientHeight === 0) return false;
    const { top, bottom } = this.layout.rows[index];
    const quarter = (bottom - top) / 4;
    return top + quarter >= scrollTop + this.layout.inset && bottom - quarter <= scrollTop + clientHeight;
  }

  /**
   * Focus the row that is in the tab order. After a tap or a click, the list does not scroll.
   * @param {string} [key] another row to scroll to and focus
   */
  focus(key = "") {
    if (this.#indexes.has(key)) this.reveal((this.#activeKey = key));
    this.#render();
    this.#focusActiveRow();
    if (this.#list.querySelector(":focus-visible")) this.reveal(this.#activeKey);
  }

  #focusActiveRow() {
    this.#getButton(this.#activeKey)?.focus({ preventScroll: true });
  }

  /** @param {string} key */
  #getButton(key) {
    return this.#rows.child(key)?.querySelector("button");
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    const move = event.altKey || event.ctrlKey || event.metaKey ? undefined : MOVES[event.key];
    const index = this.#indexes.get(this.#activeKey);
    if (move === undefined || index === undefined) return;
    event.preventDefault();
    const page = Math.max(1, Math.floor(this.#panel.clientHeight / this.#heights.row) - 1);
    const to = Math.max(0, Math.min(this.#keys.length - 1, move(index, page)));
    this.#activeKey = this.#keys[to];
    this.reveal(this.#activeKey);
    this.#focusActiveRow();
  }

  /** @param {EventTarget | null} target */
  #onFocus(target) {
    const item = target instanceof HTMLElement ? target.closest("li") : null;
    const key = item?.dataset.key;
    if (key === undefined || key === this.#activeKey) return;
    this.#activeKey = key;
    this.#render();
  }

  #onResize() {
    this.#measure(); // the heights depend on the screen and on the text size
    this.#render();
  }

  #onViewChange() {
    if (this.#range !== this.#visibleRange().join()) this.#render();
  }

  #render() {
    const [first, end] = this.#visibleRange();
    this.#range = [first, end].join();
    if (end === 0) return this.#prune();
    const keys = this.#keys.slice(first, end);
    const current = this.#indexes.get(this.#activeKey) ?? first;
    if (current < first) keys.unshift(this.#activeKey);
    if (current >= end) keys.push(this.#activeKey);
    this.#recycle(keys);
    this.#rows.show(keys);
  }

  /** While the list is hidden, remove obsolete rows without adding new rows. */
  #prune() {
    this.#renderedKeys = this.#renderedKeys.filter((key) => this.#indexes.has(key));
    this.#rows.show(this.#renderedKeys);
  }

  /**
   * Reuse off-screen row elements for newly visible rows, because creating a row is slow.
   * @param {string[]} keys
   */
  #recycle(keys) {
    const [rendered, wanted] = [new Set(this.#renderedKeys), new Set(keys)];
    const focused = document.activeElement; // reusing its row would move the focus to another key
    const free = this.#renderedKeys.filter(
      (key) => !wanted.has(key) && !this.#rows.child(key)?.contains(focused),
    );
    for (const key of keys) {
      if (free.length === 0) break;
      if (!rendered.has(key)) this.#rows.rename(/** @type {string} */ (free.pop()), key);
    }
    this.#renderedKeys = keys;
  }

  /** @returns {[number, number]} the index range to render, end exclusive */
  #visibleRange() {
    const { scrollTop, clientHeight } = this.#panel;
    if (clientHeight === 0) return [0, 0];
    const first = Math.max(0, this.layout.indexAt(scrollTop) - OVERSCAN_ROWS);
    const end = this.layout.indexAt(scrollTop + clientHeight) + 1 + OVERSCAN_ROWS;
    return [first, Math.min(this.#keys.length, end)];
  }

  /**
   * @param {HTMLElement} item
   * @param {string} key
   */
  #position(item, key) {
    const index = this.#indexes.get(key) ?? 0;
    item.dataset.key = key;
    item.style.insetBlockStart = `${this.layout.rows[index].top}px`;
    item.setAttribute("aria-posinset", String(index + 1));
    item.setAttribute("aria-setsize", String(this.#keys.length));
    const button = item.querySelector("button");
    if (button) button.tabIndex = key === this.#activeKey ? 0 : -1;
  }

  /** @returns {Map<string, number>} the position of each row on the screen */
  #findVisibleTops() {
    const { scrollTop, clientHeight } = this.#panel;
    const first = this.topIndex;
    const visible = this.#keys.slice(first, this.layout.indexAt(scrollTop + clientHeight) + 1);
    return new Map(visible.map((key, offset) => [key, this.layout.rows[first + offset].top]));
  }

  /**
   * Return the distance that most of the visible rows have shifted. Using the most common shift
   * keeps the list still when a single row jumps to the top.
   * @param {Map<string, number>} oldTops
   */
  #computeShiftPx(oldTops) {
    /** @type {Map<number, number>} */
    const votes = new Map();
    for (const [key, oldTop] of oldTops) {
      const index = this.#indexes.get(key);
      if (index === undefined) continue;
      const shift = Math.round(this.layout.rows[index].top - oldTop);
      votes.set(shift, (votes.get(shift) ?? 0) + 1);
    }
    const [mostCommon] = [...votes].sort(([, left], [, right]) => right - left);
    return mostCommon?.[0] ?? 0;
  }
}

function readHeightsPx() {
  const style = getComputedStyle(document.documentElement);
  const read = (/** @type {string} */ name) => parseFloat(style.getPropertyValue(name)) * parseFloat(style.fontSize);
  return { row: read("--row-height"), runningRow: read("--running-row-height"), heading: read("--heading-height") };
}
