/** A scrolling list of customers. Its rows are not reordered while the pointer is over it. */

import { make, setText } from "../../ui/dom.js";
import { makeRow } from "./rows.js";
import { VirtualList } from "./virtual-list.js";
import { StableOrder } from "./stable-order.js";

export class CustomerList {
  #list;
  #order;
  // The names that belong in the list; other rows remain only while the order is frozen.
  #currentNames = new Set();
  #footer = make("p", "empty");
  #moreButton = make("button", "more");

  /**
   * @param {HTMLElement} panel
   * @param {object} options
   * @param {(item: HTMLElement, name: string) => void} options.updateRow
   * @param {(name: string, byPointer: boolean) => void} options.onSelect
   * @param {() => void} options.onMore loads more rows
   * @param {() => void} options.onRelease called when rows may be reordered again
   */
  constructor(panel, { updateRow, onSelect, onMore, onRelease }) {
    const list = make("ul", "people");
    this.#moreButton.type = "button";
    panel.prepend(list, this.#footer, this.#moreButton);
    this.#order = new StableOrder(panel, onRelease);
    this.#list = new VirtualList(panel, list, {
      make: makeRow,
      update: (item, name) => {
        item.classList.toggle("departed", !this.#currentNames.has(name));
        updateRow(item, name);
      },
    });
    this.#moreButton.addEventListener("click", onMore);
    list.addEventListener("click", (event) => {
      const row = /** @type {HTMLElement} */ (event.target).closest("button");
      if (row?.dataset.name !== undefined) onSelect(row.dataset.name, event.detail > 0);
    });
  }

  /**
   * @param {string[]} names account names in display order
   * @param {object} options
   * @param {string | null} options.selected
   * @param {string} options.footer text below the rows
   * @param {string} options.moreLabel the label of the button below the rows; "" hides it
   */
  show(names, { selected, footer, moreLabel }) {
    this.#currentNames = new Set(names);
    const shown = this.#order.arrange(names);
    this.#list.show(shown, selected);
    const hasFrozenRows = names.length === 0 && shown.length > 0; // frozen rows are still visible
    setText(this.#footer, hasFrozenRows ? "" : footer);
    setText(this.#moreButton, moreLabel);
    this.#moreButton.hidden = moreLabel === "";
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

  focus() {
    this.#list.focus();
  }
}
