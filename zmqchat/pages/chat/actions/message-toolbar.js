/**
 * One toolbar, shown beside the message that is hovered, focused or touched. A toolbar in each
 * message would slow down long conversations, and add three tab stops per message.
 *
 * @typedef {{name: string, label: string, run: () => void}} MessageAction `name` selects the icon
 */

import { icon, make } from "../../ui/dom.js";

const BUBBLE_SELECTOR = ".message[data-state=stored]"; // unsent messages get no toolbar
const LONG_PRESS_MS = 500;
const GAP_PX = 4;

export class MessageToolbar {
  #element = make("div", "message-toolbar");
  #log;
  #getActions;

  /**
   * @param {HTMLElement} log the scrolling message list
   * @param {(seq: number) => MessageAction[]} getActions
   */
  constructor(log, getActions) {
    this.#log = log;
    this.#getActions = getActions;
    log.addEventListener("pointermove", ({ pointerType, buttons, target }) => {
      if (pointerType !== "touch" && buttons === 0 && !this.#hasFocus) this.#show(target);
    });
    log.addEventListener("pointerleave", ({ pointerType }) => {
      if (pointerType !== "touch" && !this.#hasFocus) this.#hide();
    });
    // Screen readers send a click. On Android, a long press ends in a context menu event.
    for (const type of ["click", "contextmenu", "focusin"]) {
      log.addEventListener(type, ({ target }) => this.#show(target));
    }
    document.addEventListener("focusin", ({ target }) => {
      if (target !== log) this.#hideIfOutside(target);
    });
    document.addEventListener("pointerdown", ({ target }) => this.#hideIfOutside(target));
    addEventListener("resize", () => this.#hide());
    watchLongPress(log, (target) => this.#show(target));
  }

  get #hasFocus() {
    return this.#element.matches(":focus-within");
  }

  /** @param {EventTarget | null} target */
  #show(target) {
    const bubble = closestBubble(target);
    if (bubble === null || bubble === this.#element.parentElement) return;
    this.#hide();
    if (bubble.matches(".letter")) return; // it has a menu
    const actions = this.#getActions(Number(bubble.dataset.seq));
    if (actions.length === 0) return;
    this.#element.replaceChildren(...actions.map((action) => this.#makeButton(action)));
    bubble.classList.add("has-toolbar");
    bubble.append(this.#element);
    this.#position(bubble);
  }

  #hide() {
    this.#element.parentElement?.classList.remove("has-toolbar");
    this.#element.remove();
  }

  /** @param {EventTarget | null} target */
  #hideIfOutside(target) {
    if (closestBubble(target) !== this.#element.parentElement) this.#hide();
  }

  /** @param {MessageAction} action */
  #makeButton({ name, label, run }) {
    const button = make("button", "quiet", icon(name));
    button.title = label;
    button.setAttribute("aria-label", label);
    button.addEventListener("click", () => {
      this.#hide();
      run();
    });
    return button;
  }

  /**
   * Place the toolbar on the side with more room, or above the message if neither side has enough.
   * @param {HTMLElement} bubble
   */
  #position(bubble) {
    const content = bubble.querySelector(".attachment, .text:not(:empty)") ?? bubble;
    const [box, origin, log] = [content, bubble, this.#log].map((e) => e.getBoundingClientRect());
    const { offsetWidth: width, offsetHeight: height, style } = this.#element;
    const start = log.left + this.#log.clientLeft;
    const end = start + this.#log.clientWidth;
    const isLeft = box.left - start > end - box.right;
    const sideX = isLeft ? box.left - GAP_PX - width : box.right + GAP_PX;
    const left = Math.max(start + GAP_PX, Math.min(sideX, end - GAP_PX - width));
    const top = Math.max(log.top, left === sideX ? box.top : box.top - height + GAP_PX);
    style.left = `${left - origin.left}px`;
    style.top = `${top - origin.top}px`;
  }
}

/**
 * @param {EventTarget | null} target
 * @returns {HTMLElement | null}
 */
export function closestBubble(target) {
  return target instanceof Element ? target.closest(BUBBLE_SELECTOR) : null;
}

/**
 * @param {HTMLElement} element
 * @param {(target: EventTarget | null) => void} onLongPress
 */
function watchLongPress(element, onLongPress) {
  let timer = 0;
  for (const type of ["pointerdown", "pointerup", "pointercancel"]) {
    element.addEventListener(type, () => clearTimeout(timer));
  }
  element.addEventListener("pointerdown", ({ pointerType, target }) => {
    if (pointerType === "touch") timer = setTimeout(() => onLongPress(target), LONG_PRESS_MS);
  });
}
