/**
 * Announces what others add to the open conversation: who, then what.
 *
 * @typedef {import("./quote.js").QuoteView & {agent: string | null}} View
 */

import { withoutButtonLabels } from "../client/buttons.js";
import { announce } from "../ui/announcer.js";
import { truncate } from "../ui/dom.js";
import { t } from "../ui/i18n.js";
import { countAbove } from "../ui/speech.js";
import { getCaption } from "./attachment.js";
import { authorName, displayText, isAuthor } from "./quote.js";

const MAX_ROWS = 5;
const MAX_CHARS = 1000; // the rest of a long e-mail is for reading back

const summarize = countAbove(MAX_ROWS, (count) => t("chat.newer", { count }), MAX_ROWS);

/**
 * @param {import("../client/protocol.js").Message | import("./timeline.js").ExtraRow} item
 * @param {string} conversation
 * @param {View} view
 */
export function announceRow(item, conversation, view) {
  // The desk learns only later that an e-mail or another tab's answer is its own.
  if (view.agent !== null && item.agent === view.agent) return;
  if ("seq" in item ? isAuthor(item, view) : item.kind === "topic") return;
  const text = "seq" in item ? describeMessage(item, view) : describeRow(item);
  announce(text, { key: "seq" in item ? item.seq : item.key, conversation, summarize });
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
  const person = t("buttons.person");
  const offersPerson = view.agent === null && !message.interim; // see bot-buttons.js
  const choices = new Set(buttons && offersPerson ? [...buttons, person] : buttons);
  const parts = [
    text,
    file && `${t("files.one")}: ${file.name}`,
    buttons && `${t("buttons.label")}: ${[...choices].join(", ")}`,
    version && t("message.edited"),
  ];
  return `${author}: ${parts.filter(Boolean).join(" – ")}`;
}

/** @param {string} text */
export function shorten(text) {
  const start = truncate(text, MAX_CHARS);
  return start === text ? text : `${start}…`;
}
