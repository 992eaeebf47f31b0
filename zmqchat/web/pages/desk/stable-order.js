/**
 * Keeps rows from being moved away under the hand that is about to press one: while a pointer is on
 * them they stay where they are, and whoever comes stands below them.
 */

const HELD_MS = 60_000; // after the last move or key: nobody is there any more

export class SteadyOrder {
  #heldUntil = -Infinity;
  /** @type {number | undefined} */
  #timer;
  #onFree;
  #isMouseOver = false;
  /** @type {string[]} */
  #order = [];

  /**
   * @param {HTMLElement} panel where the pointer may be
   * @param {() => void} onFree the rows may move again
   */
  constructor(panel, onFree) {
    this.#onFree = onFree;
    panel.addEventListener("pointermove", ({ pointerType }) => {
      this.#isMouseOver = pointerType === "mouse";
      if (this.#isMouseOver) this.#hold(HELD_MS);
    });
    document.addEventListener("keydown", () => {
      if (this.#isMouseOver) this.#hold(HELD_MS); // it rests there while an answer is written
    });
    panel.addEventListener("pointerdown", () => this.#hold(Infinity));
    for (const name of /** @type {const} */ (["pointerup", "pointercancel"])) {
      panel.addEventListener(name, ({ pointerType }) => {
        // What a finger pressed is told of after this, and then they may move.
        this.#hold(pointerType === "mouse" ? HELD_MS : 0);
      });
    }
    panel.addEventListener("pointerleave", () => {
      this.#isMouseOver = false;
      this.#hold(0);
    });
  }

  /**
   * @param {string[]} keys in the order that is right
   * @returns {string[]} in the order to be shown
   */
  of(keys) {
    if (this.#order.length === 0 || performance.now() >= this.#heldUntil) {
      this.#order = keys;
    } else {
      const known = new Set(this.#order);
      this.#order = [...this.#order, ...keys.filter((key) => !known.has(key))];
    }
    return this.#order;
  }

  /** What is shown must not stay: another list was asked for, or somebody was erased. */
  reset() {
    clearTimeout(this.#timer);
    this.#heldUntil = -Infinity;
    this.#order = [];
  }

  /** @param {number} forMs */
  #hold(forMs) {
    clearTimeout(this.#timer);
    this.#heldUntil = performance.now() + forMs;
    if (forMs < Infinity) this.#timer = setTimeout(this.#onFree, forMs);
  }
}
