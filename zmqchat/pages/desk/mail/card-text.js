/** The text of a received e-mail, with its layout if it has one. */

import { MAX_CHARS, makeMoreButton, makeText } from "../../chat/bubble.js";
import { make } from "../../ui/dom.js";
import { listPhotos, makePhoto } from "./card-extras.js";
import { LayoutView } from "./layout.js";
import { shortenAddresses } from "./mail-links.js";

export const MAX_LINES = 200; // before "Show more"

/**
 * @param {import("./cards.js").MailCard} card
 * @param {import("./layout.js").Layout | null} layout
 */
export function makeReceivedText(card, layout) {
  const { text } = card;
  if (!text) return [];
  const elements = layout
    ? makeLaidOut(card, layout)
    : makeText({ text, formatted: false }, MAX_LINES);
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
  const blocks = view.draw(storedText.length - text.length);
  const shown = make("div", "formatted");
  const root = make("div", "text", shown);
  root.classList.add("laid-out");
  let length = 0;
  let block = blocks.next().value;
  while (block && length < MAX_CHARS && shown.childElementCount < MAX_LINES) {
    shown.append(block);
    length += block.textContent?.length ?? 0;
    block = blocks.next().value;
  }
  if (!block) return [root];
  const rest = make("div", "formatted", block);
  const moreButton = makeMoreButton(root, () => {
    for (const later of blocks) rest.append(later);
    return rest;
  });
  return [root, moreButton];
}
