/**
 * Draws an e-mail's stored text with its layout; see `features/email/layout/records.py`.
 *
 * @typedef {string | [number, number]} Target a URL, or its range in the text
 * @typedef {[start: number, end: number, kind: string, value: Target]} Mark
 * @typedef {[position: number, file: number, width: number, height: number, link: Target]} Place
 * @typedef {[start: number, end: number, hue?: string, isHeading?: boolean, columns?: number,
 *   rows?: number, pictures?: Place[]]} Cell
 * @typedef {[start: number, end: number, rows: Cell[][]]} Grid
 * @typedef {{checksum: number, marks: Mark[], tables: Grid[], pictures: Place[]}} Layout
 */

import { linkify, MAX_LINKS } from "../../chat/links.js";
import { isMostlyRightToLeft, orderNumbers } from "../../ui/direction.js";
import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { makeMailLink } from "./mail-links.js";
import { readQuotePrefix } from "./quote-levels.js";

/** @type {Record<string, keyof HTMLElementTagNameMap>} from the innermost to the outermost */
const TAGS = {
  swatch: "span",
  bold: "strong",
  italic: "em",
  underlined: "u",
  struck: "s",
  raised: "sup",
  lowered: "sub",
  coloured: "span",
  font: "span",
  size: "span",
  highlighted: "mark",
};
const LINE_KINDS = ["aligned", "level", "bullet"];
const KINDS = [...Object.keys(TAGS), ...LINE_KINDS, "link", "syntax", "break", "symbol"];
export const NOT_LOADED = -1;
const ADLER_MODULUS = 65521;
const MAX_ORDERED_CHARS = 4000;
const MAX_UNWRAPPED_CHARS = 10; // of a cell
const MAX_INLINE_PIXELS = 48;
const MAX_HEIGHT_PIXELS = 480;

/**
 * @param {import("./cards.js").MailCard} card
 * @returns {Layout | null} null if it has none that fits its text
 */
export function readLayout({ mail, parts, storedText }) {
  if (!mail?.layout || parts.length <= mail.lastSeq - mail.seq) return null;
  if (parts.some(({ version, withdrawn }) => version > 0 || withdrawn)) return null;
  /** @type {Layout} */
  const layout = JSON.parse(mail.layout);
  if (layout.checksum !== adler32(storedText)) return null;
  return layout.marks.every(([, , kind]) => KINDS.includes(kind)) ? layout : null;
}

/** @param {string} text */
function adler32(text) {
  let low = 1;
  let high = 0;
  for (const byte of new TextEncoder().encode(text)) {
    low = (low + byte) % ADLER_MODULUS;
    high = (high + low) % ADLER_MODULUS;
  }
  return high * 2 ** 16 + low;
}

/** @param {Layout} layout */
export function listPlacedFiles({ tables, pictures }) {
  const inCells = tables.flatMap(([, , rows]) => rows.flat()).flatMap((cell) => cell[6] ?? []);
  return [...pictures, ...inCells].map(([, file]) => file);
}

export class LayoutView {
  #text;
  #layout;
  #makePhoto;
  #budget = { links: MAX_LINKS };

  /**
   * @param {string} text
   * @param {Layout} layout
   * @param {(file: number) => HTMLElement | null} makePhoto
   */
  constructor(text, layout, makePhoto) {
    this.#text = text;
    this.#layout = layout;
    this.#makePhoto = makePhoto;
  }

  /**
   * Yield the lines and tables.
   * @param {number} from the first position to draw
   * @returns {Generator<import("./quotes.js").Block, void>}
   */
  *draw(from) {
    const tables = [...this.#layout.tables];
    const pictures = [...this.#layout.pictures];
    for (let start = from; start <= this.#text.length;) {
      const table = tables[0]?.[0] <= start ? tables.shift() : undefined;
      const lineEnd = this.#text.indexOf("\n", start);
      const end = table?.[1] ?? (lineEnd < 0 ? this.#text.length : lineEnd);
      const { depth, length } = readQuotePrefix(this.#text.slice(start, end));
      if (table) {
        const above = takeUpTo(pictures, start);
        if (above.length > 0)
          yield { element: this.#fill(make("div"), start, start, above), depth };
        yield { element: this.#drawTable(table), depth };
        const below = takeUpTo(pictures, end);
        if (below.length > 0) yield { element: this.#fill(make("div"), end, end, below), depth };
      } else {
        const line = this.#fill(make("div"), start + length, end, takeUpTo(pictures, end));
        if (start + length === end && !line.hasChildNodes()) line.append(make("br"));
        yield { element: line, depth };
      }
      start = this.#text[end] === "\n" || end === this.#text.length ? end + 1 : end;
    }
  }

  /** @param {Grid} grid */
  #drawTable([start, end, rows]) {
    const table = make("table");
    for (const cells of rows) {
      const filled = cells.filter(([from, to]) => to > from);
      const marks = overlapping(this.#layout.marks, filled[0]?.[0] ?? 0, filled.at(-1)?.[1] ?? 0);
      table.append(make("tr", "", ...cells.map((one) => this.#drawCell(one, marks))));
    }
    const dir = isMostlyRightToLeft(this.#text.slice(start, end)) ? "rtl" : "ltr";
    return Object.assign(make("div", "text-table", table), { tabIndex: 0, dir });
  }

  /**
   * @param {Cell} cell
   * @param {Mark[]} marks of its row
   */
  #drawCell([start, end, hue, isHeading, colSpan = 1, rowSpan = 1, pictures = []], marks) {
    const cell = Object.assign(make(isHeading && end > start ? "th" : "td"), { colSpan, rowSpan });
    if (hue) cell.dataset.hue = hue;
    if (end - start <= MAX_UNWRAPPED_CHARS) cell.style.whiteSpace = "pre";
    return this.#fill(cell, start, end, [...pictures], marks);
  }

  /**
   * @param {HTMLElement} block
   * @param {number} start
   * @param {number} end
   * @param {Place[]} pictures is emptied
   */
  #fill(block, start, end, pictures, candidates = this.#layout.marks) {
    const all = overlapping(candidates, start, end);
    const marks = all.filter(([, , kind]) => !LINE_KINDS.includes(kind));
    for (const [, , kind, value] of all) {
      if (LINE_KINDS.includes(kind)) block.dataset[kind] = String(value);
      if (kind === "level") block.style.setProperty("--level", String(value));
    }
    const edges = [...marks.flatMap((mark) => [mark[0], mark[1]]), ...pictures.map(([at]) => at)];
    const inner = edges.filter((edge) => edge > start && edge < end);
    const cuts = [...new Set([start, ...inner, end])].sort((left, right) => left - right);
    /** @type {(string | HTMLElement)[]} */
    let label = [];
    const waiting = marks.sort((left, right) => left[0] - right[0]).reverse();
    /** @type {Mark[]} */
    let active = [];
    for (const [index, cut] of cuts.entries()) {
      for (const place of takeUpTo(pictures, cut)) block.append(...this.#drawPicture(place));
      if (cut === end) break;
      const next = cuts[index + 1];
      while ((waiting.at(-1)?.[0] ?? end) <= cut) active.push(...waiting.splice(-1));
      active = active.filter(([, to]) => cut < to);
      const link = active.find(([, , kind]) => kind === "link");
      const pieces = this.#drawPiece(this.#text.slice(cut, next), active);
      if (!link) block.append(...pieces);
      else label.push(...pieces);
      if (link && [link[1], end, pictures[0]?.[0]].includes(next)) {
        block.append(...makeMailLink(label, this.#readTarget(link[3])));
        label = [];
      }
    }
    block.dir = isMostlyRightToLeft(block.textContent ?? "") ? "rtl" : "auto";
    return end - start <= MAX_ORDERED_CHARS ? orderNumbers(block) : block;
  }

  /**
   * @param {string} text
   * @param {Mark[]} marks that cover all of it
   */
  #drawPiece(text, marks) {
    const values = new Map(marks.map(([, , kind, value]) => [kind, String(value)]));
    if (values.has("syntax")) return [];
    if (values.has("break")) return ["\n"];
    const shown = values.get("symbol") ?? text;
    /** @type {(string | HTMLElement)[]} */
    let pieces = values.has("link") ? [shown] : linkify(shown, this.#budget);
    for (const [kind, tag] of Object.entries(TAGS)) {
      const value = values.get(kind);
      if (value === undefined) continue;
      const element = make(tag, "", ...pieces);
      if (kind === "swatch") element.style.color = value;
      else if (kind === "font" || kind === "size") element.dataset[kind] = value;
      else if (value) element.dataset.hue = value;
      pieces = [element];
    }
    return pieces;
  }

  /** @param {Place} place */
  #drawPicture([, file, width, height, link]) {
    if (file < 0) return []; // the card counts them, and offers the original
    const url = this.#readTarget(link);
    const photo = this.#makePhoto(file);
    const label = photo ? [] : [t("email.picture_not_loaded")];
    const note = make("span", "picture-note", ...(url ? makeMailLink(label, url) : label));
    if (!photo) return [note];
    if (width > 0 && height > 0) {
      photo.style.setProperty("--width", `${width * Math.min(1, MAX_HEIGHT_PIXELS / height)}px`);
      photo.style.setProperty("--ratio", `${width} / ${height}`);
      photo.classList.toggle("in-line", Math.max(width, height) <= MAX_INLINE_PIXELS);
    }
    return url ? [photo, note] : [photo];
  }

  /** @param {Target} target */
  #readTarget(target) {
    return typeof target === "string" ? target : this.#text.slice(...target);
  }
}

/**
 * @param {Mark[]} marks
 * @param {number} start
 * @param {number} end
 */
function overlapping(marks, start, end) {
  return marks.filter((mark) => mark[0] < end && mark[1] > start);
}

/**
 * @param {Place[]} pictures in order; the returned ones are removed
 * @param {number} position
 */
function takeUpTo(pictures, position) {
  return pictures.splice(0, pictures.filter(([at]) => at <= position).length);
}
