/**
 * Ensures that an answer goes only to recipients whom the agent has seen. If they change during a
 * draft, or are still loading, the first attempt to send is blocked. A copy that is added while the
 * conversation is open blocks it too, even before the draft begins. A draft that the channel would
 * refuse is always blocked.
 */

import { plainText } from "../../chat/formatting/parse.js";
import { names } from "../../chat/session.js";
import { formatSize, getMediaType } from "../../compose/file-kinds.js";
import { byId, setText } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { chat, delivery } from "../components.js";
import { getChannelHint, getCustomerChannel, usesMessenger } from "../conversation/channels.js";
import { bareSubject } from "../mail/headers.js";
import { getDraftChannel } from "../mail/threads.js";
import { countParts, getObstacle, takesFileType } from "../conversation/allowance.js";
import { describeObstacle } from "../conversation/allowance-line.js";
import { getOpenLetter, isSeparate } from "../letters/open-letter.js";
import { isCorrection } from "../letters/sessions.js";

const notice = byId("route-changed", HTMLElement);
/** @type {Map<string | null, string>} the route that each conversation's draft was written for */
const draftRoutes = new Map();
/** @type {string | null} the conversation whose draft was blocked */
let blocked = null;
let wasLoading = false; // when it was blocked
/** @type {{name: string | null, copies: string[], chosen: string[], parts: ReturnType<typeof listParts>} | null} what the agent knows */
let seen = null;

/** Call this when the draft or the route may have changed. */
export function watchRoute() {
  const { name, composer } = chat;
  if (isSeparate()) return;
  const route = currentRoute();
  if (route === null) seen = null;
  else if (seen?.name === name) seen.copies = seen.copies.filter((one) => listCopies().includes(one));
  else seen = { name, copies: listCopies(), chosen: [], parts: listParts() };
  if (blocked !== name || !composer.hasContent) blocked = null;
  // While a conversation opens, the field is empty before it gets its draft.
  if (!composer.hasContent && route !== null) draftRoutes.delete(name);
  else if (route !== null && !draftRoutes.has(name)) draftRoutes.set(name, route);
  // The line above the field already shows an obstacle; only screen readers need it again.
  notice.classList.toggle("unseen", getObstacle(delivery.getChannel(name)) !== null);
  if (usesMessenger(name)) setText(notice, blocked === null ? "" : describeLimit());
  else setText(notice, describeWarning());
}

function describeWarning() {
  if (hasChanged()) return t("route.changed");
  if (blocked === null) return "";
  return t(wasLoading ? "route.loading" : "route.check");
}

/**
 * @param {string | null} conversation one whose current route the agent has chosen or seen
 * @param {string[]} [copies] those that the agent has chosen
 */
export function acceptRoute(conversation, copies = listCopies()) {
  if (seen?.name === conversation) seen.copies = copies;
  draftRoutes.delete(conversation);
  watchRoute();
}

/** The agent has chosen the letter's Cc, which her next answers inherit. */
export function acceptCopies() {
  if (seen) seen.chosen = listCopies();
  acceptRoute(chat.name);
}

/** @param {string[]} copies those of another draft, which replaces the open one */
export function forgetRoute(copies) {
  draftRoutes.delete(chat.name);
  if (seen) seen.chosen = [...seen.chosen, ...copies];
}

/** The open draft was written for other recipients, perhaps before a reload. */
export function warnOfRoute() {
  draftRoutes.set(chat.name, "earlier"); // differs from every real route
}

/** @param {number} seq the quoted message; copies that were added meanwhile still need a warning */
export function acceptQuote(seq) {
  const known = seen?.parts.find(({ seqs }) => seqs.includes(seq))?.copies ?? [];
  acceptRoute(chat.name, [...known, ...(seen?.copies ?? [])]);
}

export function maySendOnRoute() {
  if (isSeparate()) return true; // the agent has typed its recipients
  if (usesMessenger(chat.name)) return fitsChannel(); // its recipient never changes
  const isUnknown = !delivery.isCurrent(chat.name) && blocked !== chat.name && mayUseChannel() && !isCorrection(getOpenLetter());
  if (seen) seen.parts = listParts();
  wasLoading = isUnknown && delivery.getChannel(chat.name) === null;
  if (!isUnknown && !hasChanged()) return fitsChannel();
  blocked = chat.name;
  if (hasChanged() && chat.composer.hasContent) acceptRoute(blocked);
  else watchRoute();
  return false;
}

function mayUseChannel() {
  const hasChannel = delivery.getChannel(chat.name) !== null || getCustomerChannel(chat.name) !== "";
  return hasChannel || chat.messages.some(getChannelHint);
}

/** @returns {string | null} "" for the chat; null until loaded */
function currentRoute() {
  if (!delivery.isLoaded(chat.name)) return null;
  const channel = getDraftChannel();
  return channel?.active ? [channel.kind, bareSubject(channel.subject), channel.to, ...[...listCopies()].sort()].join("\n") : "";
}

function listCopies() {
  const channel = getDraftChannel();
  if (!channel?.active) return [];
  const content = getOpenLetter()?.content;
  return content?.to && content.replyRoute === channel.replyRoute ? content.cc : channel.copies;
}

function listParts() {
  return getDraftChannel()?.threads.flatMap(({ parts }) => parts) ?? [];
}

function hasChanged() {
  if (seen?.name === chat.name && listCopies().some((one) => !seen?.copies.includes(one) && !seen?.chosen.includes(one))) return true;
  const route = currentRoute();
  return route !== null && (draftRoutes.get(chat.name) ?? route) !== route;
}

function fitsChannel() {
  const channel = delivery.getChannel(chat.name);
  if (!channel?.active || channel.status === "off") return true;
  const problem = chat.composer.files.map((file) => describeFileProblem(channel, file)).find(Boolean);
  if (problem) setText(byId("file-problem", HTMLElement), problem);
  if (describeLimit()) blocked = chat.name;
  watchRoute();
  return !problem && !describeLimit();
}

/**
 * @param {import("../conversation/channels.js").Channel} channel
 * @param {File} file
 */
function describeFileProblem({ capabilities }, file) {
  const { name, size } = file;
  const { maxFileBytes } = capabilities;
  if (!takesFileType(capabilities, getMediaType(file))) return `${name}: ${t("delivery.file_type")}`;
  return size > maxFileBytes ? t("files.too_large", { name, size: formatSize(size), most: formatSize(maxFileBytes) }) : "";
}

/** Return why the messenger would refuse the draft, or "". */
function describeLimit() {
  const channel = delivery.getChannel(chat.name);
  const { text, files } = chat.composer;
  if (channel === null) return "";
  const obstacle = describeObstacle(channel, names.get(chat.name ?? ""));
  if (obstacle || !channel.messagesLeft) return obstacle;
  const plain = plainText({ msg: text.trim(), formatted: true });
  return countParts(channel.capabilities, plain, files.length) > channel.messagesLeft ? t("allowance.too_long") : "";
}
