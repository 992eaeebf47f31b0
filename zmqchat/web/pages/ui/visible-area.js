/**
 * Fits the page into the visual viewport, and sets CSS classes when space is tight.
 *
 * Most browsers shrink the page when an on-screen keyboard opens, as the viewport tag requests.
 * Safari overlays the keyboard and reports only the remaining height. Safari also scrolls the page
 * up, so this module scrolls it back. Styles use the size classes because media queries cannot
 * detect an overlaid keyboard.
 */

import { hasTouchKeyboard } from "./enter-key.js";

const COVERED = "covered";
const HEIGHT = "--visible-height";
const KEYBOARD_PX = 120; // anything smaller is a browser toolbar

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
  const isCovered = scale < 1.1 && innerHeight - height > KEYBOARD_PX;
  classList.toggle(COVERED, isCovered);
  style.setProperty(HEIGHT, `${height}px`);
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
  const [columns, rows] = [width / fontSize, height / fontSize]; // in em: large text has less room
  const [isNarrow, isShort, isVeryShort] = [columns < 22, rows < 30, rows < 12];
  classList.toggle("narrow", isNarrow);
  classList.toggle("cramped", isNarrow || isShort);
  classList.toggle("small", isNarrow || isShort || (hasTouchKeyboard() && rows < 42));
  classList.toggle("lowest", isVeryShort);
  // Puts the message field on a separate row.
  classList.toggle("stacked", columns < 16 || (isNarrow && !isVeryShort));
}
