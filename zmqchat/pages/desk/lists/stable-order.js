/**
 * Freezes a list's order under the pointer, a finger or the keyboard focus, so that a row does not
 * move just before it is chosen. New rows are appended.
 */

// A pointer or focus that has rested this long chooses nothing. If the order stayed frozen, an
// unattended desk would keep its oldest rows in sight, and could forget none.
const ABANDONED_MS = 600_000;

export class StableOrder {
  #panel;
  /** @type {Set<string>} the input devices that are on the list */
  #holds = new Set();
  /** @type {string[]} */
  #order = [];
  #inputTime = 0;

  /**
   * @param {HTMLElement} panel the element to watch
   * @param {() => void} onRelease called when rows may move again
   */
  constructor(panel, onRelease) {
    this.#panel = panel;
    const release = (/** @type {string} */ device) => {
      this.#holds.delete(device);
      onRelease();
    };
    for (const type of ["pointermove", "pointerdown"]) {
      panel.addEventListener(type, () => this.#holds.add("pointer"));
    }
    for (const type of ["pointermove", "pointerdown", "focusin", "keydown"]) {
      panel.addEventListener(type, () => {
        this.#inputTime = performance.now();
      });
    }
    panel.addEventListener("pointerleave", () => release("pointer"));
    // Scrolling ends a finger's pointer events. Its touch events go to the row, even a removed one.
    const onTouch = (/** @type {Event} */ { target }) => {
      this.#holds.add("finger");
      for (const type of ["touchend", "touchcancel"]) target?.addEventListener(type, onLift);
    };
    const onLift = () => release("finger");
    panel.addEventListener("touchstart", onTouch, { passive: true });
    panel.addEventListener("focusout", onRelease);
  }

  get isPointedAt() {
    return this.#holds.size > 0;
  }

  /**
   * @param {string[]} keys in sorted order
   * @param {boolean} [isHeld] freezes the order for another reason
   * @returns {string[]} in display order; `keys` itself unless the order is frozen
   */
  arrange(keys, isHeld = false) {
    const isAimedAt = this.isPointedAt || this.#panel.querySelector("li :focus-visible");
    const isFrozen = isHeld || (isAimedAt && performance.now() - this.#inputTime < ABANDONED_MS);
    this.#order =
      isFrozen && this.#order.length > 0 ? [...new Set([...this.#order, ...keys])] : keys;
    return this.#order;
  }

  /** @param {(key: string) => boolean} isGone selects rows that must not stay, even if frozen */
  remove(isGone) {
    this.#order = this.#order.filter((key) => !isGone(key));
  }

  /** Sort the rows once, at the agent's request. */
  reset() {
    this.#order = [];
  }
}
