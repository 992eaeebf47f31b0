/**
 * The text of a reply: formatted text with blanks, and with headings and pictures on separate
 * lines. The rules are those of features/replies/article_text.py.
 *
 * @typedef {{kind: "text" | "heading" | "picture", text: string, url?: string}} Block
 */

import { plainText } from "../../chat/formatting/parse.js";

export const BLANK = /\{\?[^{}\n]*\}/;
const HEADING = /^## +(\S.*)$/;
const PICTURE = /^!\[([^[\]]*)\]\((\/api\/pictures\/[0-9a-f]{32})\) *$/;
const CODE_START = /^\x60{3}[A-Za-z0-9+#-]* *$/;
const CODE_END = "\x60".repeat(3);

/**
 * @param {string} text
 * @returns {Block[]}
 */
export function toBlocks(text) {
  const rows = text.split(/\r?\n/);
  /** @type {Block[]} */
  const blocks = [];
  let codeEnd = -1;
  for (const [index, row] of rows.entries()) {
    if (index > codeEnd && CODE_START.test(row)) codeEnd = rows.indexOf(CODE_END, index + 1);
    const [heading, picture] = index > codeEnd ? [HEADING.exec(row), PICTURE.exec(row)] : [];
    const last = blocks.at(-1);
    if (heading) blocks.push({ kind: "heading", text: plainText({ msg: heading[1].trim(), formatted: true }) });
    else if (picture) blocks.push({ kind: "picture", text: picture[1], url: picture[2] });
    else if (last?.kind === "text") last.text += `\n${row}`;
    else blocks.push({ kind: "text", text: row });
  }
  return blocks;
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
