/** Builds the elements of a formatted text. */

import { isMostlyRightToLeft, orderNumbers } from "../../ui/direction.js";
import { make } from "../../ui/dom.js";
import { linkify, makeLabelledLink, MAX_LINKS } from "../links.js";
import { joinTexts, parse, withTarget } from "./parse.js";

const MAX_ORDERED_CHARS = 4000; // ordering the numbers of a longer line would freeze the page

/**
 * @param {string} text
 * @param {boolean} [formatted] false for a customer's e-mail, which has only tables and struck-out text
 * @param {number} [length] of the part to show
 * @returns {HTMLElement}
 */
export function renderFormatted(text, formatted = true, length = text.length) {
  const root = make("div", "formatted");
  const budget = { links: MAX_LINKS };
  let [parent, previousKind] = [/** @type {HTMLElement} */ (root), "text"];
  for (const { kind, spans, number, cells, isHeader } of parse(text, formatted, length)) {
    const content = joinTexts(spans);
    const isRightToLeft = isMostlyRightToLeft(content);
    if (kind !== previousKind) {
      parent = kind === "text" ? root : root.appendChild(makeBlock(kind, isRightToLeft));
    }
    previousKind = kind;
    if (cells) {
      const row = make("tr");
      for (const cell of cells) {
        const element = row.appendChild(make(isHeader && cell.length > 0 ? "th" : "td"));
        for (const span of cell) element.append(...renderSpan(span, budget));
        if (content.length <= MAX_ORDERED_CHARS) orderNumbers(element);
      }
      parent.firstElementChild?.append(row);
      continue;
    }
    const line = parent.appendChild(make(kind === "bullet" || kind === "number" ? "li" : "div"));
    if (number) line.setAttribute("value", number);
    if (content === "") line.append(make("br"));
    else if (kind === "code") line.append(content);
    else for (const span of spans) line.append(...renderSpan(span, budget));
    if (kind === "text") line.dir = isRightToLeft ? "rtl" : "auto";
    if (kind !== "code" && content.length <= MAX_ORDERED_CHARS) orderNumbers(line);
  }
  return root;
}

/**
 * @param {"code" | "bullet" | "number" | "row"} kind
 * @param {boolean} isRightToLeft
 */
function makeBlock(kind, isRightToLeft) {
  const block = make(/** @type {const} */ ({ code: "pre", bullet: "ul", number: "ol", row: "table" })[kind]);
  if (kind === "code") block.dir = "ltr";
  else block.dir = isRightToLeft ? "rtl" : "auto";
  // A wide table scrolls, also with the keyboard.
  return kind === "row" ? Object.assign(make("div", "text-table", block), { tabIndex: 0 }) : block;
}

/**
 * @param {import("./parse.js").Span} span
 * @param {{links: number}} budget
 */
function renderSpan(span, budget) {
  const { text, bold, italic, code, url, struck } = span;
  /** @type {(string | HTMLElement)[]} */
  let parts;
  if (code) parts = [Object.assign(make("code", "", text), { dir: "auto" })];
  else if (url) parts = [makeLabelledLink(text, url, budget) ?? withTarget(span)];
  else parts = linkify(text, budget);
  if (struck) parts = [make("s", "", ...parts)];
  if (italic) parts = [make("em", "", ...parts)];
  return bold ? [make("strong", "", ...parts)] : parts;
}
