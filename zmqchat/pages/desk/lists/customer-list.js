/** A scrolling list of customers. Its rows are not reordered while the agent is using it. */

import { make, setAttribute, setText } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { groupRows, isRunningGroup } from "./list-layout.js";
import { watchRows } from "./row-gestures.js";
import { makeRow } from "./rows.js";
import { VirtualList } from "./virtual-list.js";
import { StableOrder } from "./stable-order.js";

export const GROUP_TITLES = Object.freeze({
  running: "queue.running",
  here: "queue.here",
  by_deadline: "queue.by_deadline",
  unattended: "queue.unattended",
});

export class CustomerList {
  #list;
  #order;
  // The names that belong in the list; other rows remain only while the order is frozen.
  #currentNames = new Set();
  /** @type {string[]} */
  #shown = [];
  /** @type {Map<string, import("./list-layout.js").Group>} frozen with the order */
  #groups = new Map();
  #footer = make("p", "empty");
  #moreButton = make("button", "more");

  /**
   * @param {HTMLElement} panel
   * @param {object} options
   * @param {(item: HTMLElement, name: string) => void} options.updateRow
   * @param {import("./row-gestures.js").RowHandlers} options.handlers
   * @param {() => void} options.onMore loads more rows
   * @param {() => void} options.onRelease called when rows may be reordered again
   */
  constructor(panel, { updateRow, handlers, onMore, onRelease }) {
    const list = make("ul", "people");
    this.#moreButton.type = "button";
    panel.prepend(list, this.#footer, this.#moreButton);
    this.#order = new StableOrder(panel, onRelease);
    this.#list = new VirtualList(panel, list, {
      make: makeRow,
      update: (item, name) => {
        item.classList.toggle("departed", !this.#currentNames.has(name));
        updateRow(item, name);
        this.#describeGroup(item, name);
      },
    });
    this.#moreButton.addEventListener("click", onMore);
    watchRows(list, handlers);
  }

  /**
   * @param {string[]} names account names in display order
   * @param {object} options
   * @param {string | null} options.selected
   * @param {string} options.footer text below the rows
   * @param {string} options.moreLabel the label of the button below the rows; "" hides it
   * @param {(name: string) => import("./list-layout.js").Group} [options.getGroup]
   * @param {boolean} options.isHeld whether to freeze the order
   */
  show(names, { selected, footer, moreLabel, getGroup = () => "", isHeld }) {
    this.#currentNames = new Set(names);
    const shown = this.#order.arrange(names, isHeld);
    this.#groups = groupRows(shown, getGroup, shown === names ? undefined : this.#groups);
    this.#shown = shown;
    this.#list.show(shown, selected, [...this.#groups.values()]);
    const hasFrozenRows = names.length === 0 && shown.length > 0; // frozen rows are still visible
    setText(this.#footer, hasFrozenRows ? "" : footer);
    setText(this.#moreButton, moreLabel);
    this.#moreButton.hidden = moreLabel === "";
  }

  /**
   * The headings are only drawn over the list, so each row tells screen readers its group.
   * @param {HTMLElement} item
   * @param {string} name
   */
  #describeGroup(item, name) {
    const button = /** @type {HTMLElement} */ (item.querySelector("button"));
    const group = this.#groups.get(name);
    item.classList.toggle("running", isRunningGroup(group));
    setAttribute(button, "aria-description", group ? t(GROUP_TITLES[group]) : null);
  }

  /** @param {HTMLElement} element */
  addBelowFooter(element) {
    this.#footer.after(element);
  }

  /** The rows that still belong in the list, in display order. */
  get rows() {
    return this.#shown.filter((name) => this.#currentNames.has(name));
  }

  /** @param {number} count list that many rows from the top, with the struck-through ones */
  listFirst(count) {
    return this.#shown.slice(0, count);
  }

  /** @returns {number} the index of the first struck-through row from the top of the screen on */
  get firstDepartedIndex() {
    const { topIndex } = this.layout;
    const index = this.#shown.findIndex((name, i) => i >= topIndex && !this.#currentNames.has(name));
    return index < 0 ? Infinity : index;
  }

  /** The group headings, and the index of the row at the top of the screen. */
  get layout() {
    return { headings: this.#list.layout.headings, topIndex: this.#list.topIndex };
  }

  /** @param {number} index whether the row at that position is on the screen */
  showsIndex(index) {
    return this.isInView(this.#shown[index]);
  }

  /** @param {string} name */
  indexOf(name) {
    return this.#list.indexOf(name);
  }

  get isPointedAt() {
    return this.#order.isPointedAt;
  }

  /** @param {string} name account to scroll into view */
  reveal(name) {
    this.#list.reveal(name);
  }

  /** @param {string} name */
  isInView(name) {
    return this.#list.isInView(name);
  }

  /** @param {(name: string) => boolean} isGone */
  remove(isGone) {
    this.#order.remove(isGone);
  }

  /** Unfreeze the row order, even if the pointer is over the list. */
  reset() {
    this.#order.reset();
  }

  /** @param {string} [name] */
  focus(name) {
    this.#list.focus(name);
  }
}
