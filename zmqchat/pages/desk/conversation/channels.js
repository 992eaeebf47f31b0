/**
 * The kinds of channel, and their names. The kind "" is the website's chat.
 *
 * @typedef {import("../../ui/i18n.js").Key} Key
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
 * @property {{edits: boolean, formatting: boolean, copies: boolean, maxFileBytes: number}} capabilities
 */

/** @type {Readonly<Record<string, {icon: string, name: Key, via: Key}>>} */
const KINDS = Object.freeze({
  "": { icon: "chat", name: "route.chat", via: "route.via_chat" },
  email: { icon: "email", name: "route.email", via: "route.via_email" },
});

const CHANNEL_CUSTOMER = /^v-([a-z]+)-[0-9a-f]{16}(?:@[^:]+)?$/; // as in protocol/names.py

/** @param {string} kind */
export function describeKind(kind) {
  return KINDS[kind] ?? KINDS[""];
}

/** @param {string | null} conversation */
export function getCustomerChannel(conversation) {
  return knownKind(CHANNEL_CUSTOMER.exec(conversation ?? "")?.[1]);
}

/**
 * Return the channel that a message claims. This is only a reason to ask the node, since a chat
 * client can claim one too.
 * @param {import("../../net/protocol.js").Message} message
 */
export function getChannelHint({ clientId, sender, conversation }) {
  return sender === conversation ? knownKind(/^([a-z]+):/.exec(clientId ?? "")?.[1]) : "";
}

/**
 * Whether a linked chat's visitor may be a stranger. Verifying another address proves nothing.
 * @param {import("../persons/person.js").Related} linked
 * @param {Channel | null} open the open conversation's channel
 */
export function isUnproven({ channel, verified, address }, open) {
  return channel === "" && !(verified && address.toLowerCase() === (open?.to ?? address).toLowerCase());
}

function knownKind(kind = "") {
  return Object.keys(KINDS).includes(kind) ? kind : "";
}

/** @param {(string | false | null | undefined)[]} parts */
export function joinParts(...parts) {
  return parts.filter(Boolean).join(" · ");
}
