/**
 * Renders the quote in a reply: the beginning of the original message.
 *
 * @typedef {import("../client/protocol.js").Message} Message
 * @typedef {Omit<import("./bubble.js").View, "otherReadSeq"> & Authorship} QuoteView
 * @typedef {{isOwn?: (message: Message) => boolean}} Authorship set if several users share a side
 *
 * @typedef {object} Quote
 * @property {number} seq 0 if the message is still loading, or has been purged
 * @property {string} author
 * @property {string} text
 */

import { make, setText, truncate } from "../ui/dom.js";
import { t } from "../ui/i18n.js";
import { plainText } from "./formatting/parse.js";

const MAX_CHARS = 120;
const ERASED_TEXT = "[erased]";

/**
 * @param {number | undefined} seq
 * @param {QuoteView} view
 * @returns {Quote | null}
 */
export function getQuote(seq, view) {
  if (!seq) return null;
  const message = view.findQuoted(seq);
  if (!message) return { seq: 0, author: "", text: t("message.earlier") };
  const author = isAuthor(message, view) ? t("message.you") : authorName(message, view);
  const text = displayText(message);
  const excerpt = truncate(text, MAX_CHARS);
  return { seq, author, text: excerpt === text ? text : `${excerpt}…` };
}

/**
 * @param {Message} message
 * @param {boolean} [withTargets] whether each link is followed by its target
 */
export function displayText(message, withTargets) {
  if (!message.withdrawn) return plainText(message, withTargets);
  return t(isErased(message) ? "message.erased" : "message.withdrawn");
}

/** @param {Message} message whether it was removed with another customer's data */
export function isErased({ withdrawn, msg }) {
  return Boolean(withdrawn) && msg === ERASED_TEXT;
}

/**
 * @param {Message} message
 * @param {QuoteView} view
 */
export function authorName(message, { desk, side, names }) {
  const { agent, sender } = message;
  if (agent === null && sender !== desk) return sender === side ? t("message.you") : names.get(sender);
  const name = agent === null ? t("service.author") : names.agentLabel(agent, side === desk && !!message.automatic);
  return side === desk ? name : markAutomatic(name, message); // the desk's names say "(bot)"
}

/**
 * Return an author's name for customers, with a mark if a bot wrote the message.
 * @param {string} name
 * @param {Message} message
 */
export function markAutomatic(name, { automatic }) {
  return automatic ? `${name} · ${t("address.automatic")}` : name;
}

/**
 * Whether the current user wrote a message.
 * @param {Message} message
 * @param {QuoteView} view
 */
export function isAuthor(message, { side, isOwn }) {
  return message.sender === side && (isOwn?.(message) ?? true);
}

/** @param {"button" | "span"} tag */
export function makeQuote(tag) {
  return make(tag, "quote", make("strong"), " ", make("bdi"));
}

/**
 * @param {HTMLElement} element
 * @param {Quote} quote
 */
export function updateQuote(element, { seq, author, text }) {
  const [heading, body] = /** @type {HTMLElement[]} */ ([...element.children]);
  setText(heading, author);
  setText(body, text);
  if (!(element instanceof HTMLButtonElement)) return;
  element.value = String(seq);
  element.disabled = seq === 0;
  element.setAttribute("aria-label", seq ? t("message.quote", { name: author, text }) : text);
}
