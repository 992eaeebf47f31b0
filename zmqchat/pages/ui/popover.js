/**
 * A panel that opens next to its button, or as a sheet on phones. Escape or a click outside closes
 * the panel and restores the focus. Built on a modal dialog, because Safari 15 lacks the Popover
 * API.
 */

import { t } from "./i18n.js";
import { icon, isRightToLeft, make } from "./dom.js";

const MARGIN_PX = 8;

export class Popover {
  element = make("dialog", "popover");
  #anchor;
  #onClose;

  /**
   * Open a popover.
   * @param {object} options
   * @param {string} options.id
   * @param {string} options.title
   * @param {HTMLElement} options.anchor the element to open next to. If that element is hidden, the
   *   popover opens at the top of the page.
   * @param {Node[]} options.content
   * @param {string} [options.className] added before the popover is measured
   * @param {Node[]} [options.actions] shown next to the title
   * @param {HTMLElement} [options.focus]
   * @param {() => void} [options.onClose]
   */
  constructor({ id, title, anchor, content, className, actions = [], focus, onClose }) {
    const { element } = this;
    this.#anchor = anchor;
    this.#onClose = onClose;
    document.getElementById(id)?.dispatchEvent(new Event("close")); // close any earlier copy
    element.id = id;
    if (className) element.classList.add(className);
    element.setAttribute("aria-label", title);
    const header = make("div", "popover-head", make("h2", "", title), ...actions);
    header.append(this.#makeCloseButton());
    element.append(make("div", "popover-body", header, ...content));
    this.#addListeners();
    document.body.append(element);
    anchor.setAttribute("aria-expanded", "true");
    element.showModal();
    this.#position();
    focus?.focus();
  }

  close() {
    if (!this.element.isConnected) return;
    this.element.close();
    this.element.remove();
    restoreCaret();
    removeEventListener("resize", this.#position);
    this.#anchor.setAttribute("aria-expanded", "false");
    this.#onClose?.();
  }

  #makeCloseButton() {
    const button = make("button", "quiet", icon("remove"));
    button.setAttribute("aria-label", t("files.close"));
    button.addEventListener("click", () => this.close());
    return button;
  }

  #addListeners() {
    const { element } = this;
    let isBackdropPress = false; // a text selection may also end on the backdrop
    element.addEventListener("pointerdown", ({ target }) => (isBackdropPress = target === element));
    element.addEventListener("click", ({ target, detail }) => {
      if (isBackdropPress && target === element && detail < 2) this.close();
    });
    element.addEventListener("keydown", (event) => event.stopPropagation()); // no page shortcuts
    for (const type of ["cancel", "close"]) element.addEventListener(type, () => this.close());
    addEventListener("resize", this.#position);
  }

  /** Align with the anchor, and extend towards the sides that have more room. */
  #position = () => {
    const { style, dataset, offsetWidth } = this.element;
    const { top, bottom, left, right, width } = this.#anchor.getBoundingClientRect();
    const isAbove = top > innerHeight - bottom;
    const maxX = innerWidth - offsetWidth;
    const start = isRightToLeft() ? document.documentElement.clientWidth - right : left;
    const aligned = start > innerWidth / 2 ? start + width - offsetWidth : start;
    const x = width === 0 ? maxX / 2 : Math.min(aligned, maxX - MARGIN_PX);
    dataset.side = isAbove ? "above" : "below";
    style.setProperty("--popover-x", `${Math.max(x, MARGIN_PX)}px`);
    style.setProperty("--popover-y", `${(isAbove ? innerHeight - top : bottom) + MARGIN_PX}px`);
  };
}

/** When a dialog closes, Chromium refocuses the field without a caret, so typing has no effect. */
export function restoreCaret() {
  const field = document.activeElement;
  if (!(field instanceof HTMLTextAreaElement || field instanceof HTMLInputElement)) return;
  field.blur();
  field.focus();
}
