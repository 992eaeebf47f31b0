/**
 * Freezes the row order while the pointer is over a list, so that a row does not move just before a
 * click. New rows are appended.
 */

const HELD_MS = 60_000; // idle time after which the order is released

export class StableOrder {
  #heldUntil = -Infinity;
  /** @type {number | undefined} */
  #timer;
  #onRelease;
  #isMouseOver = false;
  /** @type {string[]} */
  #order = [];

  /**
   * @param {HTMLElement} panel the element to watch
   * @param {() => void} onRelease called when rows may move again
   */
  constructor(panel, onRelease) {
    this.#onRelease = onRelease;
    panel.addEventListener("pointermove", ({ pointerType }) => {
      this.#isMouseOver = pointerType === "mouse";
      if (this.#isMouseOver) this.#hold(HELD_MS);
    });
    document.addEventListener("keydown", () => {
      if (this.#isMouseOver) this.#hold(HELD_MS); // the mouse rests there during typing
    });
    panel.addEventListener("pointerdown", () => this.#hold(Infinity));
    for (const name of /** @type {const} */ (["pointerup", "pointercancel"])) {
      panel.addEventListener(name, ({ pointerType }) => {
        // A tap fires its click after this event, and rows must not move until then.
        this.#hold(pointerType === "mouse" ? HELD_MS : 0);
      });
    }
    panel.addEventListener("pointerleave", () => {
      this.#isMouseOver = false;
      this.#hold(0);
    });
  }

  /**
   * @param {string[]} keys in sorted order
   * @returns {string[]} in display order
   */
  arrange(keys) {
    if (this.#order.length === 0 || performance.now() >= this.#heldUntil) {
      this.#order = keys;
    } else {
      const known = new Set(this.#order);
      this.#order = [...this.#order, ...keys.filter((key) => !known.has(key))];
    }
    return this.#order;
  }

  /** Release the frozen order, after a filter change or an erasure. */
  reset() {
    clearTimeout(this.#timer);
    this.#heldUntil = -Infinity;
    this.#order = [];
  }

  /** @param {number} forMs */
  #hold(forMs) {
    clearTimeout(this.#timer);
    this.#heldUntil = performance.now() + forMs;
    if (forMs < Infinity) this.#timer = setTimeout(this.#onRelease, forMs);
  }
}
