/**
 * Fits the page into the visual viewport, and sets CSS classes when space is tight.
 *
 * Most browsers shrink the page when an on-screen keyboard opens, as the viewport tag requests.
 * Safari instead draws the keyboard over the page, and only reports the height that remains
 * visible. Safari also scrolls the page up, so this module scrolls it back. Styles use the size
 * classes because media queries cannot detect an overlaid keyboard.
 */

import { hasTouchKeyboard } from "../enter-key.js";

const MIN_KEYBOARD_PX = 120; // smaller height changes come from browser toolbars

const viewport = window.visualViewport;

/** Start tracking the visual viewport. */
export function fitVisibleArea() {
  viewport?.addEventListener("resize", fit);
  viewport?.addEventListener("scroll", fit);
  addEventListener("resize", fit);
  fit();
}

function fit() {
  const { scale, height, offsetTop } = viewport ?? { scale: 1, height: innerHeight, offsetTop: 0 };
  const { classList, style } = document.documentElement;
  // Zooming in also shrinks the viewport, and must not be mistaken for a keyboard.
  const isCovered = scale < 1.1 && innerHeight - height > MIN_KEYBOARD_PX;
  classList.toggle("covered", isCovered);
  style.setProperty("--visible-height", `${height}px`);
  setSizeClasses(innerWidth, isCovered ? height : innerHeight);
  if (isCovered && offsetTop > 0) scrollTo(0, 0);
}

/**
 * @param {number} width in px
 * @param {number} height
 */
function setSizeClasses(width, height) {
  const { classList } = document.documentElement;
  const fontSize = Number.parseFloat(getComputedStyle(document.documentElement).fontSize);
  const [widthEm, heightEm] = [width / fontSize, height / fontSize];
  const isNarrow = widthEm < 22;
  const isShort = heightEm < 30;
  const isLow = heightEm < 20;
  classList.toggle("narrow", isNarrow);
  classList.toggle("cramped", isNarrow || isShort);
  classList.toggle("small", isNarrow || isShort || (hasTouchKeyboard() && heightEm < 42));
  classList.toggle("low", isLow);
  classList.toggle("lowest", heightEm < 12);
  // The "stacked" class puts the message field on a separate row, unless the messages need that row.
  classList.toggle("stacked", widthEm < 16 || (isNarrow && !isLow));
}
