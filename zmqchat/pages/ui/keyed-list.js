/**
 * Keeps the children of an element in sync with an array.
 *
 * A child is created once per key, updated in place, and moved only when its neighbours change, so
 * that focus, selection and scroll position survive.
 *
 * @template T
 */
export class KeyedList {
  #parent;
  #getKey;
  #make;
  #update;
  /** @type {Map<string, HTMLElement>} */
  #children = new Map();

  /**
   * @param {HTMLElement} parent
   * @param {object} row
   * @param {(item: T) => string} row.getKey
   * @param {(item: T) => HTMLElement} row.make
   * @param {(child: HTMLElement, item: T) => void} row.update
   */
  constructor(parent, { getKey, make, update }) {
    this.#parent = parent;
    this.#getKey = getKey;
    this.#make = make;
    this.#update = update;
  }

  /** @param {T[]} items */
  show(items) {
    const focused = document.activeElement;
    this.#removeAllExcept(new Set(items.map(this.#getKey)));
    let next = this.#parent.firstElementChild;
    for (const item of items) {
      const child = this.#renderChild(item);
      // Moving a pressed child would lose its click, so the others move around it.
      if (child === next || child.matches(":active")) next = child.nextElementSibling;
      else this.#parent.insertBefore(child, next);
    }
    const lostFocus = focused instanceof HTMLElement && focused !== document.activeElement;
    if (lostFocus && this.#parent.contains(focused)) focused.focus({ preventScroll: true });
  }

  /**
   * @param {string} key
   * @returns {HTMLElement | undefined}
   */
  child(key) {
    return this.#children.get(key);
  }

  /**
   * Reassign a child to another key, unless that key already has a child.
   * @param {string} key
   * @param {string} newKey
   */
  rename(key, newKey) {
    const child = this.#children.get(key);
    if (child === undefined || this.#children.has(newKey)) return;
    this.#children.delete(key);
    this.#children.set(newKey, child);
  }

  /** @param {Set<string>} keys */
  #removeAllExcept(keys) {
    for (const [key, child] of this.#children) {
      if (keys.has(key)) continue;
      child.remove();
      this.#children.delete(key);
    }
  }

  /** @param {T} item */
  #renderChild(item) {
    const key = this.#getKey(item);
    let child = this.#children.get(key);
    if (child === undefined) {
      child = this.#make(item);
      this.#children.set(key, child);
    }
    this.#update(child, item);
    return child;
  }
}
