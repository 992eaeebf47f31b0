/**
 * Converts a pasted web page, document or sheet to the text of a reply.
 *
 * @typedef {import("./clipboard-html.js").Tag} Tag
 * @typedef {{bold?: boolean, italic?: boolean, struck?: boolean, code?: boolean, url?: string, repeatsMerged?: boolean}} Style
 * @typedef {Style & {text: string}} Run
 */

import { plainText } from "../../chat/formatting/parse.js";
import { readHtml } from "./clipboard-html.js";

const MAX_COLUMNS = 50;
const SKIPPED = /^(?:head|title|xml|svg|template|noscript|select|iframe)$/;
const PARAGRAPH = /^(?:p|blockquote|dl|hr|table)$/;
const LINE =
  /^(?:div|li|dt|dd|td|th|section|article|header|footer|aside|nav|summary|caption|figcaption|address)$/;
// Where these meet, they give one line break, or one empty line.
const [BREAK, GAP] = ["\v", "\f"];

/**
 * @param {string} html
 * @param {{repeatsMerged?: boolean}} [options] whether a merged cell fills each of its rows and
 *   columns. That suits a table for look-up, but would repeat the amounts of a bill.
 * @returns {string} "" if it cannot be read
 */
export function fromHtml(html, { repeatsMerged = false } = {}) {
  try {
    return write(readHtml(html), { repeatsMerged });
  } catch (error) {
    if (error instanceof RangeError) return "";
    throw error;
  }
}

/** @param {string[][]} rows the first is the header */
export function writeTable([header, ...body]) {
  const rows = [header, header.map(() => "---"), ...body];
  return rows
    .map((row) => `| ${row.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`)
    .join("\n");
}

/** @type {(element: Tag, inherited: Style) => string} */
function write(element, inherited) {
  /** @type {Run[]} */
  const runs = [];
  let text = "";
  /** @type {(node: Tag | string, outer: Style) => unknown} */
  const visit = (node, outer) => {
    if (typeof node === "string") return runs.push({ ...outer, text: node });
    if (isHidden(node)) return;
    const style = styleOf(node, outer);
    const block = writeBlock(node, style);
    const edge = PARAGRAPH.test(node.tag) ? GAP : LINE.test(node.tag) ? BREAK : "";
    if (block || edge) text += writeLine(runs.splice(0)) + (block || edge);
    if (block) return;
    for (const child of node.children) visit(child, style);
    if (edge) text += writeLine(runs.splice(0)) + edge;
  };
  for (const child of element.children) visit(child, styleOf(element, inherited));
  return (text + writeLine(runs))
    .replace(/[\n\v\f]+/g, (breaks) => (/\f|.\n/s.test(breaks) ? "\n\n" : "\n"))
    .trim();
}

/** @type {(element: Tag, style: Style) => string} */
function writeBlock(element, style) {
  const { tag } = element;
  if (tag === "br") return "\n";
  if (/^h[1-6]$/.test(tag)) return GAP + oneLine(textOf(element)).replace(/^./, "## $&") + GAP;
  if (tag === "pre") return GAP + ["```", textOf(element).trimEnd(), "```"].join("\n") + GAP;
  if (tag === "ul" || tag === "ol") return GAP + writeList(element, style) + GAP;
  if (tag === "table") return writeGrid(element, style);
  // Word's list items are paragraphs that begin with their bullet or number.
  const level = /mso-list:l\d+level(\d)/.exec(cssOf(element));
  if (!level || tag !== "p") return "";
  const [bullet] = find(element, (one) => cssOf(one).includes("mso-list:ignore"));
  const number = bullet && /^\d+(?=[.)]$)/.exec(textOf(bullet).trim());
  const indent = level[1] === "1" ? "" : "  ";
  const marker = number ? `${number}. ` : "- ";
  return BREAK + indent + marker + oneLine(write(element, style)) + BREAK;
}

/** @type {(list: Tag, style: Style) => string} */
function writeList(list, style) {
  let number = Number(list.attributes.get("start")) || 1;
  const items = list.children.map((child) => {
    const text = write({ ...list, children: [child] }, style).replace(/\n+/g, "\n  ");
    if (!text) return "";
    if (typeof child === "string" || child.tag !== "li") return `  ${text}`; // a sublist, in Google Docs
    return list.tag === "ol" ? `${number++}. ${text}` : `- ${text}`;
  });
  return items.filter(Boolean).join("\n");
}

/**
 * Return "" for a table that only lays out a page.
 * @type {(table: Tag, style: Style) => string}
 */
function writeGrid(table, style) {
  const all = (/** @type {Tag} */ parent, /** @type {string[]} */ ...tags) =>
    find(parent, ({ tag }) => tags.includes(tag)).filter((one) => !isHidden(one));
  const rows = all(table, "tr").map((row) => all(row, "td", "th"));
  if (all(table, "table").length > 0 || table.attributes.get("role") === "presentation") return "";
  if (rows.every((cells) => cells.length < 2)) return "";
  const grid = rows.map(() => /** @type {string[]} */ ([]));
  let width = 0;
  for (const [top, cells] of rows.entries()) {
    let left = 0;
    for (const cell of cells) {
      while (left in grid[top]) left += 1;
      const [down, across] = ["rowspan", "colspan"].map((name) =>
        Math.max(Number(cell.attributes.get(name)) || 1, 1),
      );
      const [text, right] = [oneLine(write(cell, style)), left + (cells.length > 1 ? across : 1)];
      if (right > MAX_COLUMNS) throw new RangeError("too wide");
      for (const row of grid.slice(top, top + down))
        for (let at = left; at < right; at += 1) row[at] = style.repeatsMerged ? text : "";
      grid[top][left] = text;
      width = Math.max(width, right);
    }
  }
  // Sheets and documents mark no header. A plain number suggests that the first row is none.
  const isData = rows[0].some(
    ({ tag }, index) => tag === "td" && /^(?!\*\*).*\d/.test(grid[0][index]),
  );
  const header = isData
    ? []
    : (grid.shift() ?? []).map((text) => text.replace(/^\*\*([^*]+)\*\*$/, "$1"));
  const filled = [header, ...grid.filter((row) => row.some(Boolean))];
  const source = writeTable(
    filled.map((row) => Array.from({ length: width }, (_, at) => row[at] ?? "")),
  );
  return ["", ...all(table, "caption").map((one) => write(one, style)), source, ""].join(GAP);
}

/** @param {Run[]} runs */
function writeLine(runs) {
  const lines = [
    mark(runs, ["struck", "bold", "italic", "url", "code"]),
    mark(runs, ["struck", "url"]),
  ].map(oneLine);
  const [styled, plain] = lines.map((line) =>
    plainText({ msg: line.replaceAll("~~", ""), formatted: true }),
  );
  return lines[styled === plain ? 0 : 1]; // markers within a word would be shown
}

/** @type {(runs: Run[], styles: Exclude<keyof Style, "repeatsMerged">[]) => string} */
function mark(runs, [name, ...inner]) {
  if (!name) return runs.map(({ text }) => text).join("");
  const starts = [...runs.keys()].filter(
    (at) => at === 0 || (runs[at][name] || "") !== (runs[at - 1][name] || ""),
  );
  const parts = starts.map((start, index) => {
    const [text, value] = [mark(runs.slice(start, starts[index + 1]), inner), runs[start][name]];
    if (!value) return text;
    return text.replace(/\S(?:.*\S)?/s, (core) => {
      if (name === "url") return writeLink(core, String(value));
      const marker = { struck: "~~", bold: "**", italic: "_", code: "\x60" }[name];
      return marker + core + marker;
    });
  });
  return parts.join("");
}

/** @type {(label: string, url: string) => string} */
function writeLink(label, url) {
  const target = url.replace(/\s/g, "%20").replaceAll("(", "%28").replaceAll(")", "%29");
  if (/:\/\/|www\./i.test(label)) return url.includes(label) ? target : `${label} (${target})`;
  return `[${label.replaceAll("[", "(").replaceAll("]", ")")}](${target})`;
}

/** @type {(element: Tag, outer: Style) => Style} */
function styleOf(element, outer) {
  if (outer.url && !isStruck(element)) return outer; // another style would split the link
  const [{ tag }, css, href = ""] = [element, cssOf(element), element.attributes.get("href")];
  const weight = /;font-weight:(\w+)/.exec(css)?.[1]; // Google Docs wraps everything in a <b> of normal weight
  return {
    bold: weight
      ? /^(?:bold|[6-9]\d\d)/.test(weight)
      : outer.bold || tag === "b" || tag === "strong",
    italic: outer.italic || tag === "i" || tag === "em" || css.includes(";font-style:italic"),
    struck: outer.struck || isStruck(element),
    code: outer.code || tag === "code",
    url: tag === "a" && /^(?:https?:\/\/|mailto:)/.test(href) ? href : outer.url,
    repeatsMerged: outer.repeatsMerged,
  };
}

/** @type {(element: Tag, test: (element: Tag) => boolean) => Tag[]} the outermost matches within it */
const find = ({ children }, test) =>
  children.flatMap((child) =>
    typeof child === "string" ? [] : test(child) ? [child] : find(child, test),
  );

/** @type {(node: Tag | string) => string} */
function textOf(node) {
  if (typeof node === "string") return node;
  return node.tag === "br"
    ? "\n"
    : SKIPPED.test(node.tag)
      ? ""
      : node.children.map(textOf).join("");
}

/** @type {(element: Tag) => boolean} */
const isStruck = (element) =>
  /^(?:s|del|strike)$/.test(element.tag) || /[^-]line-through/.test(cssOf(element));

/** @type {(element: Tag) => boolean} */
const isHidden = (element) =>
  SKIPPED.test(element.tag) ||
  element.attributes.has("hidden") ||
  /;display:none|mso-list:ignore/.test(cssOf(element));

/** @type {(element: Tag) => string} */
const cssOf = ({ attributes }) =>
  `;${attributes.get("style") ?? ""}`.replace(/\s/g, "").toLowerCase();

/** @type {(text: string) => string} */
const oneLine = (text) => text.replace(/\s+/g, " ").trim();
