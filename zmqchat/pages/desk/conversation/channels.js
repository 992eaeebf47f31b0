/**
 * The channel of a conversation. The kind "" is the website's chat.
 *
 * @typedef {object} Capabilities See protocol/channels.py.
 * @property {boolean} edits
 * @property {boolean} formatting
 * @property {boolean} copies
 * @property {number} maxFileBytes
 * @property {string[]} [fileTypes]
 * @property {number} quota
 * @property {number} maxText
 * @property {number} maxCaption
 * @property {"utf16" | "utf8"} textUnit
 * @property {string} [template]
 *
 * @typedef {object} ThreadPart A mail and its answers.
 * @property {number} replyRoute
 * @property {string} to
 * @property {string[]} copies
 * @property {string[]} offeredCopies
 * @property {string} subject
 * @property {number[]} seqs its messages
 *
 * @typedef {ThreadPart & {unansweredSeq: number | null, parts: ThreadPart[]}} ChannelThread
 *
 * @typedef {object} Channel Where a conversation's answers go, or can go, outside the chat.
 * @property {string} kind
 * @property {string} name the shop's address on it
 * @property {boolean} active false while answers go to the chat
 * @property {boolean} canUseChat
 * @property {"ready" | "failing" | "paused" | "off"} status
 * @property {string} to
 * @property {string[]} copies
 * @property {string[]} offeredCopies these get a copy only if an agent adds them
 * @property {number[]} seqs the recent answers that took this channel
 * @property {string} subject
 * @property {ChannelThread[]} threads the current one first
 * @property {{clientId: string, to: string, copies: string[], subject: string}[]} scheduled
 * @property {number} [replyRoute] that of the chosen mail
 * @property {Capabilities} capabilities
 * @property {string} [handle] the customer's phone number or user name
 * @property {string | null} [windowEndTime]
 * @property {number | null} [messagesLeft]
 * @property {string | null} [obstacle]
 * @property {string | null} [templateTime]
 */

import { isMessenger } from "../../shell/is-messenger.js";

const CHANNEL_CUSTOMER = /^v-([a-z]+)-[0-9a-f]{16}(?:@[^:]+)?$/; // as in protocol/names.py

/** @param {string | null} conversation */
export function getCustomerChannel(conversation) {
  return CHANNEL_CUSTOMER.exec(conversation ?? "")?.[1] ?? "";
}

/** @param {string | null} conversation */
export function usesMessenger(conversation) {
  return isMessenger(getCustomerChannel(conversation));
}

/** @param {string | null} conversation */
export function usesMail(conversation) {
  return getCustomerChannel(conversation) === "email";
}

/**
 * Return the channel that a message claims. This is only a reason to ask the node, since a chat
 * client can claim one too. Only e-mail can continue a chat.
 * @param {import("../../client/protocol.js").Message} message
 */
export function getChannelHint({ clientId, sender, conversation }) {
  return sender === conversation && clientId?.startsWith("email:") ? "email" : "";
}

/**
 * Whether a linked chat's visitor may be a stranger. Verifying another address proves nothing.
 * @param {import("../persons/person.js").Related} linked
 * @param {Channel | null} open the open conversation's channel
 */
export function isUnproven({ channel, verified, address, sameUser }, open) {
  return channel === "" && !sameUser && !(verified && address.toLowerCase() === (open?.to ?? address).toLowerCase());
}

/** @param {(string | false | null | undefined)[]} parts */
export function joinParts(...parts) {
  return parts.filter(Boolean).join(" · ");
}
