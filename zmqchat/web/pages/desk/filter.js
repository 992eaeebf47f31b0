/** The name filter above the lists. It ignores text that an IME is still composing. */

import { watchComposition } from "../ui/ime.js";
import { matcher, tokenize } from "../ui/search-text.js";

export class Filter {
  #field;
  #query = "";
  #matches = matcher("");
  #onChanged;

  /**
   * @param {HTMLInputElement} field
   * @param {object} options
   * @param {() => void} options.onChanged
   * @param {() => void} options.onDown moves the focus to the list
   * @param {() => void} options.onEnter selects the first row
   */
  constructor(field, { onChanged, onDown, onEnter }) {
    this.#field = field;
    this.#onChanged = onChanged;
    const isComposing = watchComposition(field);
    field.addEventListener("input", (event) => {
      if (!(event instanceof InputEvent && event.isComposing)) this.#update();
    });
    field.addEventListener("compositionend", () => this.#update());
    /** @type {Readonly<Record<string, () => void>>} */
    const actions = { ArrowDown: onDown, Enter: onEnter, Escape: () => this.clear() };
    field.addEventListener("keydown", (event) => {
      const action = isComposing(event) ? undefined : actions[event.key];
      if (action === undefined) return;
      event.preventDefault();
      action();
    });
  }

  get isEmpty() {
    return this.#query === "";
  }

  clear() {
    this.#field.value = "";
    this.#update();
  }

  /** @param {...string} names all the names that one person is known by */
  accepts(...names) {
    return this.isEmpty || this.#matches(...names);
  }

  #update() {
    const query = tokenize(this.#field.value).join(" ");
    if (query === this.#query) return;
    this.#query = query;
    this.#matches = matcher(query);
    this.#onChanged();
  }
}
