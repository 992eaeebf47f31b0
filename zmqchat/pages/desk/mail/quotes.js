/**
 * Draws the quoted lines of an e-mail beside a bar.
 *
 * @typedef {{element: Element, depth: number}} Block a line or a table, and how deeply it is quoted
 */

import { renderFormatted } from "../../chat/formatting/render.js";
import { make } from "../../ui/dom.js";
import { shortenAddresses } from "./mail-links.js";
import { splitByDepth } from "./quote-levels.js";

/**
 * @param {string} text without a layout
 * @returns {Block[]}
 */
export function drawBlocks(text) {
  return splitByDepth(text).flatMap(({ depth, text: run }) =>
    [...renderFormatted(run, false).children].map((element) => ({ element, depth })),
  );
}

/**
 * @param {Element} root
 * @param {Block} block
 */
export function appendBlock(root, { element, depth }) {
  let parent = root;
  for (let level = 0; level < depth; level += 1) {
    const last = parent.lastElementChild;
    parent = last?.matches("blockquote") ? last : parent.appendChild(make("blockquote"));
  }
  parent.append(element);
}

/** @param {Iterable<Block>} blocks */
export function joinBlocks(blocks) {
  const root = make("div", "formatted");
  for (const block of blocks) appendBlock(root, block);
  shortenAddresses(root);
  return root;
}
