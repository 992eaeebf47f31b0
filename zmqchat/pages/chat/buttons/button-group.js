/**
 * A group of buttons in a conversation: a bot's choices, or offered articles.
 *
 * @typedef {object} Choice
 * @property {string} label
 * @property {() => void} onPress
 * @property {string} [icon] the name of an icon before the label
 * @property {boolean} [isQuiet] for a choice that declines the others
 */

import { focusNewestRow } from "../row-focus.js";
import { icon, make } from "../../ui/dom.js";

export class ButtonGroup {
  /** @type {Choice[]} */
  #choices = [];
  #renderKey = "";

  /** @param {"pills" | "rows"} layout */
  constructor(layout) {
    this.element = make("div", "button-group");
    this.element.classList.add(`as-${layout}`);
    this.element.setAttribute("role", "group");
    this.element.hidden = true;
  }

  /**
   * Unchanged buttons keep the focus; otherwise it moves to the conversation's newest row.
   * @param {Choice[]} choices none to hide the group
   * @param {string} name the group's name for screen readers
   */
  show(choices, name) {
    const { element } = this;
    this.#choices = choices;
    const key = JSON.stringify([name, choices]);
    if (key === this.#renderKey) return;
    this.#renderKey = key;
    const log = /** @type {HTMLElement | null} */ (element.closest(".log"));
    // The rows are rendered after the buttons.
    if (log && element.contains(document.activeElement)) queueMicrotask(() => focusNewestRow(log));
    element.hidden = choices.length === 0;
    element.setAttribute("aria-label", name);
    element.replaceChildren(...choices.map((choice, index) => this.#makeButton(choice, index)));
  }

  /**
   * @param {Choice} choice
   * @param {number} index
   */
  #makeButton(choice, index) {
    const button = make("button", "light", make("bdi", "", choice.label));
    button.type = "button";
    if (choice.isQuiet) button.classList.add("declines");
    if (choice.icon) button.prepend(icon(choice.icon));
    // The second click of a double click may hit a button of the next group.
    button.addEventListener("click", ({ detail }) => detail < 2 && this.#choices[index].onPress());
    return button;
  }
}
