/** DOM helpers. Strings are always inserted as text, never as markup. */

import { applyDirection } from "./direction.js";
import { recordText, showsNodes, showsText } from "./unchanged.js";

/**
 * Return an element that must exist in the page's HTML.
 * @template {HTMLElement} T
 * @param {string} id
 * @param {new () => T} type
 * @returns {T}
 */
export function byId(id, type) {
  const element = document.getElementById(id);
  if (!(element instanceof type)) throw new Error(`the page has no ${type.name} #${id}`);
  return element;
}

/**
 * Create an element.
 * @template {keyof HTMLElementTagNameMap} K
 * @param {K} tag
 * @param {string} [className]
 * @param {...(Node | string)} children any strings are inserted as text nodes
 * @returns {HTMLElementTagNameMap[K]}
 */
export function make(tag, className = "", ...children) {
  const element = document.createElement(tag);
  if (className) element.className = className;
  element.append(...children);
  if (tag === "bdi") applyDirection(element);
  if (tag === "pre" || tag === "code") element.translate = false;
  return element;
}

/** @param {...(Node | string)} parts of an address, which the browser must not translate */
export function makeAddress(...parts) {
  return Object.assign(make("bdi", "", ...parts), { translate: false });
}

/**
 * Create a decorative icon, which screen readers ignore.
 * @param {string} name as defined in base.css
 */
export function icon(name) {
  const element = make("span");
  element.classList.add("icon", `icon-${name}`);
  return element;
}

/**
 * @param {Element} element
 * @param {string} name
 * @param {string | null} value null removes the attribute
 */
export function setAttribute(element, name, value) {
  if (value === null) element.removeAttribute(name);
  else element.setAttribute(name, value);
}

/**
 * Set an element's text only if it has changed, so that screen readers do not repeat it.
 * @param {HTMLElement} element
 * @param {string} text
 */
export function setText(element, text) {
  if (showsText(element, text)) return;
  element.textContent = text;
  if (element.localName === "bdi") applyDirection(element);
  recordText(element);
}

export function isRightToLeft() {
  return document.dir === "rtl";
}

/** @type {(text: string) => Iterable<string | {segment: string}>} splits into graphemes */
const graphemes = Intl.Segmenter
  ? (text) => new Intl.Segmenter().segment(text)
  : (text) => text; // old browsers fall back to code points

/**
 * Truncate a text without splitting an emoji.
 * @param {string} text
 * @param {number} maxLength in code points, as the server counts them
 */
export function truncate(text, maxLength) {
  if (text.length <= maxLength) return text;
  let [result, remaining] = ["", maxLength];
  for (const next of graphemes(text)) {
    const character = typeof next === "string" ? next : next.segment;
    remaining -= [...character].length;
    if (remaining < 0) break;
    result += character;
  }
  return result;
}

/**
 * Read a value from a meta tag that the server rendered.
 * @param {string} name
 */
export function metaContent(name) {
  const meta = document.querySelector(`meta[name="${name}"]`);
  if (!(meta instanceof HTMLMetaElement)) throw new Error(`the page has no meta ${name}`);
  return meta.content;
}

/**
 * Merge repeated calls into one that runs about 16 ms later. Uses a timer, because animation
 * frames stop while the page is hidden and the title must still show the unread count.
 * @param {() => void} action
 * @returns {() => void}
 */
export function coalesce(action) {
  const frameMs = 16;
  /** @type {number | undefined} */
  let timer;
  return () => {
    timer ??= setTimeout(() => {
      timer = undefined;
      action();
    }, frameMs);
  };
}

/** @param {string} path an SVG path of 24 by 24, drawn as an outline */
export function pathIcon(path) {
  const stroke = "fill='none' stroke='#000' stroke-width='1.75' stroke-linecap='round' stroke-linejoin='round'";
  const svg = `<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 24 24' ${stroke}><path d='${path}'/></svg>`;
  const element = make("span", "icon");
  element.style.webkitMaskImage = `url("data:image/svg+xml,${encodeURIComponent(svg)}")`;
  return element;
}

/**
 * Replace an element only if it has changed, so that a click that has begun on it is not lost.
 * @param {Element} shown
 * @param {Element} wanted
 */
export function replaceElement(shown, wanted) {
  if (!showsNodes([shown], [wanted])) shown.replaceWith(wanted);
}
