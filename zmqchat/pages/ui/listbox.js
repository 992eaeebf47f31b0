/**
 * A list of options that is controlled from a text field. The arrow keys move the selection, and
 * Enter or a click picks an option. While the list is empty, key presses are not intercepted.
 *
 * @typedef {object} ListOption
 * @property {string} key
 * @property {string | Node} label
 * @property {string} [group] a heading; consecutive options with the same one are grouped
 * @property {string} [detail]
 * @property {Node} [icon]
 */

import { make } from "./dom.js";
import { t } from "./i18n.js";

/** @template {ListOption} T */
export class Listbox {
  element = make("div", "listbox");
  /** @type {T[]} */
  #options = [];
  /** @type {HTMLElement[]} */
  #rows = [];
  #index = 0;
  #control;
  #onPick;
  #onSelect;

  /**
   * @param {object} options
   * @param {string} options.id
   * @param {import("./i18n.js").Key} options.label
   * @param {HTMLElement} [options.control] the element that receives key presses; defaults to the
   *   list
   * @param {(option: T, event: Event) => void} options.onPick
   * @param {(option: T | null) => void} [options.onSelect]
   */
  constructor({ id, label, control, onPick, onSelect }) {
    const { element } = this;
    this.#control = control ?? element;
    this.#onPick = onPick;
    this.#onSelect = onSelect;
    element.id = id;
    element.tabIndex = control ? -1 : 0;
    element.setAttribute("role", "listbox");
    element.setAttribute("aria-label", t(label));
    element.dataset.i18nLabel = label; // updates the label if the language changes
    element.addEventListener("mousedown", (event) => event.preventDefault()); // keep the focus
    control?.setAttribute("aria-controls", id);
    if (control instanceof HTMLInputElement) control.setAttribute("role", "combobox");
    // Listen in the capture phase, so that this runs before the field's own handlers.
    this.#control.addEventListener("keydown", (e) => this.#onKey(e), true);
  }

  /** @returns {T | null} */
  get selected() {
    return this.#options[this.#index] ?? null;
  }

  /**
   * @param {T[]} options
   * @param {string | null} [selectedKey] by default, the first option is selected; null selects none
   */
  show(options, selectedKey) {
    this.#options = options;
    this.#rows = options.map((option, index) => this.#makeRow(option, index));
    this.element.replaceChildren();
    let parent = this.element;
    options.forEach(({ group }, index) => {
      if (group !== options[index - 1]?.group) {
        parent = group ? this.element.appendChild(makeGroup(group)) : this.element;
      }
      parent.append(this.#rows[index]);
    });
    this.element.hidden = options.length === 0;
    if (this.#control instanceof HTMLInputElement) {
      this.#control.setAttribute("aria-expanded", String(options.length > 0));
    }
    this.#select(selectedKey === null ? -1 : Math.max(0, options.findIndex(({ key }) => key === selectedKey)));
  }

  /**
   * @param {T} option
   * @param {number} index
   */
  #makeRow(option, index) {
    const label = make("span", "listbox-label", option.label);
    const detail = make("span", "listbox-detail", option.detail ?? "");
    const row = make("div", "listbox-option", option.icon ?? "", label, detail);
    row.id = `${this.element.id}-${index}`;
    row.setAttribute("role", "option");
    row.addEventListener("click", (event) => {
      this.#select(index);
      this.#onPick(option, event);
    });
    return row;
  }

  /** @param {number} index */
  #select(index) {
    const selected = this.#rows[index];
    this.#index = index;
    for (const row of this.#rows) row.setAttribute("aria-selected", String(row === selected));
    if (selected) this.#control.setAttribute("aria-activedescendant", selected.id);
    else this.#control.removeAttribute("aria-activedescendant");
    selected?.scrollIntoView({ block: "nearest" });
    this.#onSelect?.(this.selected);
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    const [selected, count] = [this.selected, this.#options.length];
    if (count === 0 || event.altKey || !["ArrowDown", "ArrowUp", "Enter"].includes(event.key)) return;
    event.preventDefault();
    event.stopImmediatePropagation();
    if (event.key === "ArrowDown") this.#select((this.#index + 1) % count);
    else if (event.key === "ArrowUp") this.#select((this.#index > 0 ? this.#index : count) - 1);
    else if (selected && !event.repeat) this.#onPick(selected, event);
  }
}

/** @param {string} label */
function makeGroup(label) {
  const heading = make("div", "listbox-heading", label);
  const group = make("div", "", heading);
  heading.setAttribute("aria-hidden", "true");
  group.setAttribute("role", "group");
  group.setAttribute("aria-label", label);
  return group;
}
