/**
 * Announces what others add to the open conversation: who, then what.
 *
 * @typedef {import("./quote.js").QuoteView & {agent: string | null, loadOwn?: () => Promise<void>}} View
 *   `loadOwn` brings `isOwn` up to date
 * @typedef {import("../client/protocol.js").Message | import("./timeline.js").ExtraRow} Item
 */

import { withoutButtonLabels } from "../client/buttons.js";
import { announce } from "../ui/announcer.js";
import { truncate } from "../ui/dom.js";
import { t } from "../ui/i18n.js";
import { countAbove } from "../ui/speech.js";
import { getCaption } from "./attachment.js";
import { listChoices } from "./buttons/choices.js";
import { authorName, displayText, isAuthor } from "./quote.js";

const MAX_ROWS = 5;
const MAX_CHARS = 1000; // the rest of a long e-mail is for reading back

const summarize = countAbove(MAX_ROWS, (count) => t("chat.newer", { count }), MAX_ROWS);

/**
 * @param {Item[]} items
 * @param {string} conversation
 * @param {View} view
 * @param {(item: Item) => boolean} isCurrent false once it is edited, or its conversation is closed
 */
export async function announceRows(items, conversation, view, isCurrent) {
  // An answer with the agent's display name is from her other tab, or from a colleague of that name.
  if (items.some((item) => "seq" in item && item.agent === view.agent && !isAuthor(item, view)))
    await view.loadOwn?.();
  for (const item of items.filter(isCurrent)) {
    if ("seq" in item ? isAuthor(item, view) : item.isOwn || item.kind === "topic") continue;
    const text = "seq" in item ? describeMessage(item, view) : describeRow(item);
    announce(text, { key: "seq" in item ? item.seq : item.key, conversation, summarize });
  }
}

/** @param {import("./timeline.js").ExtraRow} row */
function describeRow({ author, title, text }) {
  const heading = [author, title].filter(Boolean).join(", ");
  return [heading, shorten(text)].filter(Boolean).join(": ");
}

/**
 * @param {import("../client/protocol.js").Message} message
 * @param {View} view
 */
function describeMessage(message, view) {
  const { file, buttons, version, withdrawn } = message;
  const author = authorName(message, view);
  const text = shorten(
    displayText({ ...message, msg: buttons ? withoutButtonLabels(message) : getCaption(message) }),
  );
  if (withdrawn) return `${author}: ${text}`;
  const hasExits = Boolean(
    view.side !== view.desk && message.automatic && !message.interim && !version,
  );
  const choices = listChoices(buttons ?? [], { solved: hasExits, person: hasExits });
  const parts = [
    text,
    file && `${t("files.one")}: ${file.name}`,
    choices.length > 0 && `${t("buttons.label")}: ${choices.join(", ")}`,
    version && t("message.edited"),
  ];
  return `${author}: ${parts.filter(Boolean).join(" – ")}`;
}

/** @param {string} text */
export function shorten(text) {
  const start = truncate(text, MAX_CHARS);
  return start === text ? text : `${start}…`;
}
