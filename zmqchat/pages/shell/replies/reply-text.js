/**
 * The text of a reply: formatted text with placeholders and blanks, and with headings and pictures
 * on separate lines. The rules are those of features/replies/article_text.py.
 *
 * @typedef {{kind: "text" | "heading" | "picture", text: string, url?: string}} Block
 */

import { findCodeBlocks, MARK, plainText, RULE } from "../../chat/formatting/parse.js";
import { foldSigns } from "../../ui/signs.js";

// Other opening braces match too, or a long run of them would be read again from each one.
const PLACEHOLDER = /\{+(?:\s*(?:(first[ _]*)?name|(agent))\s*(?:\|([^{}]*))?\}+)?/giu;
const BLANK = /\{\?[^{}\n]*\}/;
const NEEDS_SPACE = /[^\s\u3000-\u30ff\u3400-\u9fff\uff00-\uff9f]$/;
const HEADING = /^## +(\S.*)$/;
const PICTURE = /^!\[([^[\]]*)\]\((\/api\/pictures\/[0-9a-f]{32})\) *$/;
const TYPED_STRIKE = /\x60[^\x60]+\x60|https?:\/\/\S+|~{3,}|(~~[^\s~](?:(?:~?[^~])*?[^\s~])??~~)/g;
const INLINE_CODE = /\x60[^\x60]+\x60(?![A-Za-z0-9])/g;

/**
 * @param {string[]} rows
 * @returns {boolean[]} whether each row belongs to a block of code, with its fences
 */
function findCodeRows(rows) {
  const isCode = rows.map(() => false);
  for (const [first, last] of findCodeBlocks(rows)) isCode.fill(true, first, last + 1);
  return isCode;
}

/**
 * Return a copy of the same length, with a backtick for each character of code.
 * @param {string} text
 */
export function hideCode(text) {
  const hide = (/** @type {string} */ code) => "\x60".repeat(code.length);
  const isCode = findCodeRows(text.split(/\r?\n/));
  const rows = text.split("\n").map((row, index) => (isCode[index] ? hide(row) : row.replace(INLINE_CODE, hide)));
  return rows.join("\n");
}

/**
 * @param {string} text
 * @returns {{start: number, end: number} | null} the first blank, such as `{?order number}`
 */
export function findBlank(text, from = 0) {
  const match = BLANK.exec(foldSigns(text.slice(from)));
  return match && { start: from + match.index, end: from + match.index + match[0].length };
}

/**
 * @param {string} text
 * @param {(placeholder: {kind: "name" | "firstName" | "agent", fallback: string, typed: string}) => string} replace
 */
export function replacePlaceholders(text, replace) {
  let [result, end] = ["", 0];
  for (const match of foldSigns(hideCode(text)).matchAll(PLACEHOLDER)) {
    const [folded, isFirstName, isAgent, { length } = ""] = match;
    if (!folded.endsWith("}")) continue;
    result += text.slice(end, match.index);
    end = match.index + folded.length;
    const typed = text.slice(match.index, end);
    const close = folded.indexOf("}");
    const kind = isAgent ? "agent" : isFirstName ? "firstName" : "name";
    result += replace({ kind, fallback: typed.slice(close - length, close).trim(), typed });
  }
  return result + text.slice(end);
}

/**
 * Return the space between a text and a following sentence. Chinese and Japanese have none.
 * @param {string} text
 */
export function spaceAfter(text) {
  return NEEDS_SPACE.test(text) ? " " : "";
}

/**
 * @param {string} text
 * @returns {Block[]}
 */
export function toBlocks(text) {
  const rows = text.split(/\r?\n/);
  /** @type {Block[]} */
  const blocks = [];
  const isCode = findCodeRows(rows);
  for (const [index, row] of rows.entries()) {
    const [heading, picture] = isCode[index] ? [] : [HEADING.exec(row), PICTURE.exec(row)];
    const last = blocks.at(-1);
    if (heading) blocks.push({ kind: "heading", text: plainText({ msg: heading[1].trim(), formatted: true }) });
    else if (picture) blocks.push({ kind: "picture", text: picture[1], url: picture[2] });
    else if (last?.kind === "text") last.text += `\n${row}`;
    else blocks.push({ kind: "text", text: row });
  }
  return blocks;
}

/**
 * Mark the tables and struck-out words that were typed, except in code and addresses.
 * @param {string} typed
 */
export function addMarks(typed) {
  const rows = removeMarks(typed).split("\n");
  const isCode = findCodeRows(rows);
  const marked = rows.map((row, index) => {
    if (isCode[index]) return row;
    const rule = row.trimEnd() + MARK;
    const isSecondRow = rows[index - 1]?.startsWith("|") && !rows[index - 2]?.startsWith("|");
    if (isSecondRow && RULE.test(rule)) return rule;
    return row.replace(TYPED_STRIKE, (match, struck) => (struck ? MARK + struck + MARK : match));
  });
  return marked.join("\n");
}

/** @param {string} text */
export function removeMarks(text) {
  return text.replaceAll(MARK, "");
}

/**
 * Convert a reply to the text of a message: headings become bold, and pictures become links.
 * @param {string} source
 */
export function toMessage(source) {
  const parts = toBlocks(source).map(({ kind, text, url }) => {
    if (url) return text ? `[${text}](${location.origin}${url})` : location.origin + url;
    return kind === "heading" ? `**${text}**` : text;
  });
  return parts.join("\n");
}
