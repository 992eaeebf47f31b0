/** The text of a received e-mail, with its layout if it has one. */

import { MAX_CHARS, makeMoreButton, makeText } from "../../chat/bubble.js";
import { make } from "../../ui/dom.js";
import { listPhotos, makePhoto } from "./card-extras.js";
import { LayoutView } from "./layout.js";
import { shortenAddresses } from "./mail-links.js";
import { appendBlock, drawBlocks, joinBlocks } from "./quotes.js";

export const MAX_LINES = 200; // before "Show more"

/**
 * @param {import("./cards.js").MailCard} card
 * @param {import("./layout.js").Layout | null} layout
 */
export function makeReceivedText(card, layout) {
  const { text } = card;
  if (!text) return [];
  const elements = layout ? makeLaidOut(card, layout) : makePlain(text);
  const [root, moreButton] = elements;
  shortenAddresses(root);
  moreButton?.addEventListener("click", () => shortenAddresses(root));
  return elements;
}

/**
 * @param {import("./cards.js").MailCard} card
 * @param {import("./layout.js").Layout} layout
 */
function makeLaidOut(card, layout) {
  const { text, storedText, parts } = card;
  const photos = listPhotos(card);
  const view = new LayoutView(storedText, layout, (file) => makePhoto(photos, parts[0].seq + file));
  const elements = makeCollapsed(view.draw(storedText.length - text.length));
  elements[0].classList.add("laid-out");
  return elements;
}

/** @param {string} text */
function makePlain(text) {
  if (/^>/m.test(text)) return makeCollapsed(drawBlocks(text).values());
  return makeText({ text, formatted: false }, MAX_LINES);
}

/**
 * Draw the first blocks, and a button for the others.
 * @param {IterableIterator<import("./quotes.js").Block>} blocks
 */
function makeCollapsed(blocks) {
  const shown = make("div", "formatted");
  const root = make("div", "text", shown);
  let length = 0;
  let block = blocks.next().value;
  for (let lines = 0; block && length < MAX_CHARS && lines < MAX_LINES; lines += 1) {
    appendBlock(shown, block);
    length += block.element.textContent?.length ?? 0;
    block = blocks.next().value;
  }
  const next = block;
  return next ? [root, makeMoreButton(root, () => joinBlocks([next, ...blocks]))] : [root];
}
