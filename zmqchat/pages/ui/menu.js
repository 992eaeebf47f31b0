/**
 * A menu that opens at its button, or as a sheet on phones; its styles are in menu.css.
 *
 * The items stay in the page while the menu is closed, so that a shortcut can click one by its id.
 * An item that is `hidden` or `disabled` is unavailable. Built on a modal dialog, as popover.js is.
 */

import { icon, isRightToLeft, make } from "./dom.js";

const MARGIN_PX = 8;
const GAP_PX = 4;

export class Menu {
  element = make("dialog", "menu");
  #button;
  #list;
  #onOpen;

  /**
   * @param {HTMLElement} button opens the menu and names it; it needs an id
   * @param {HTMLElement} list holds the items, which are buttons or links, and any `<hr>`
   * @param {() => void} [onOpen] called before the menu is shown, to update its items
   */
  constructor(button, list, onOpen) {
    const { element } = this;
    this.#button = button;
    this.#list = list;
    this.#onOpen = onOpen;
    list.setAttribute("role", "menu");
    for (const named of [element, list]) named.setAttribute("aria-labelledby", button.id);
    if (list.isConnected) list.replaceWith(element);
    else document.body.append(element);
    element.append(list);
    button.setAttribute("aria-haspopup", "menu");
    button.setAttribute("aria-expanded", "false");
    button.addEventListener("click", () => this.open());
    // In the capture phase, so that the focus has returned when the item's own handler runs.
    element.addEventListener("click", (event) => this.#onClick(event), { capture: true });
    element.addEventListener("keydown", (event) => this.#onKey(event));
    element.addEventListener("close", () => element.open || this.#onClosed());
    // If the page hides the part with the menu, the invisible dialog would block everything.
    new ResizeObserver(() => element.open && element.offsetWidth === 0 && this.close()).observe(element);
  }

  open() {
    if (this.element.open) return;
    this.#onOpen?.();
    for (const item of this.#list.querySelectorAll("button, a")) {
      if (!item.hasAttribute("role")) item.setAttribute("role", "menuitem");
    }
    this.#button.focus(); // Safari does not focus a clicked button, and the focus must return here
    this.#button.setAttribute("aria-expanded", "true");
    this.element.showModal();
    this.#position();
    this.#items[0]?.focus();
    addEventListener("resize", this.#position);
    addEventListener("keydown", this.#yieldToShortcut, { capture: true });
  }

  close() {
    this.element.close();
    this.#onClosed();
  }

  #onClosed() {
    this.#button.setAttribute("aria-expanded", "false");
    removeEventListener("resize", this.#position);
    removeEventListener("keydown", this.#yieldToShortcut, { capture: true });
  }

  get #items() {
    const items = /** @type {NodeListOf<HTMLElement>} */ (this.#list.querySelectorAll("button:enabled, a"));
    return [...items].filter((item) => item.offsetParent !== null);
  }

  /** @param {MouseEvent} event */
  #onClick(event) {
    const { target, detail } = event;
    if (detail > 1) {
      // The second half of a double click on the button may land on an item of the sheet.
      event.stopPropagation();
      event.preventDefault();
    } else if (target === this.element || (target instanceof Element && target.closest("button, a"))) {
      this.close();
    }
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    event.stopPropagation();
    if (event.key === "Tab") return this.close(); // the focus continues from the button
    const items = this.#items;
    const index = items.findIndex((item) => item === document.activeElement);
    const following = [...items.slice(index + 1), ...items];
    const letter = event.key.trim().length === 1 ? event.key.toLowerCase() : null;
    const next = letter
      ? following.find((item) => item.innerText.toLowerCase().startsWith(letter))
      : {
          ArrowDown: following[0],
          ArrowUp: items.at(Math.max(index, 0) - 1),
          Home: items[0],
          End: items.at(-1),
        }[event.key];
    if (!next) return;
    event.preventDefault();
    next.focus();
  }

  /** A shortcut that the menu shows must work while it is open. */
  #yieldToShortcut = (/** @type {KeyboardEvent} */ { key, altKey, ctrlKey, metaKey }) => {
    if ((altKey || ctrlKey || metaKey) && (key.length === 1 || key === "Enter")) this.close();
  };

  /** Align with the end of the button, unless it has `data-align="start"`, on the side that has more room. */
  #position = () => {
    const { style, dataset, offsetWidth } = this.element;
    // A button that is not displayed was clicked through another menu.
    const anchor = (this.#button.offsetWidth === 0 && this.#button.parentElement) || this.#button;
    const { top, bottom, left, right } = anchor.getBoundingClientRect();
    const { clientWidth } = document.documentElement;
    const isAbove = top > innerHeight - bottom;
    const shift = this.#button.dataset.align === "start" ? offsetWidth - (right - left) : 0;
    const end = Math.min((isRightToLeft() ? left : clientWidth - right) - shift, clientWidth - offsetWidth - MARGIN_PX);
    dataset.side = isAbove ? "above" : "below";
    style.setProperty("--menu-x", `${Math.max(end, MARGIN_PX)}px`);
    style.setProperty("--menu-y", `${(isAbove ? innerHeight - top : bottom) + GAP_PX}px`);
  };
}

/**
 * @param {string} iconName
 * @param {string} label
 * @param {() => unknown} action
 */
export function makeMenuItem(iconName, label, action) {
  const item = make("button", "", icon(iconName), make("span", "", label));
  item.type = "button";
  item.setAttribute("role", "menuitem");
  item.addEventListener("click", () => action());
  return item;
}
