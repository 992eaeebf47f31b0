/** The state that users of the client see. Other people's programs rely on every field. */

import { withoutButtonLabels } from "../buttons.js";

/** @typedef {{code: string, message: string}} Problem */
/** @typedef {{id: string, name: string, type: string, bytes: number}} Attachment */
/** @typedef {{id: string, label: string}} Team */

/**
 * @typedef {object} Message A stored message.
 * @property {number} seq 1, 2, 3 … in the conversation.
 * @property {string | null} clientId For the customer's messages, the result of `send`.
 * @property {string} msg The text. For a file without a caption, it is the file's name.
 * @property {string | null} agent The name of the agent or bot; null if the customer wrote it.
 * @property {boolean} automatic Whether a bot wrote it. Tell the customer so.
 * @property {string} createTime ISO 8601.
 * @property {Attachment | null} file
 * @property {number | null} replyTo The `seq` of the quoted message.
 * @property {boolean} formatted Whether `msg` is formatted text, a subset of Markdown.
 * @property {boolean} generated Whether `msg` began as a language model's draft.
 * @property {string | null} editTime ISO 8601.
 * @property {boolean} withdrawn
 */

/**
 * @typedef {object} Unsent A message that no node has confirmed yet.
 * @property {string} clientId
 * @property {string} msg
 * @property {Attachment | null} file
 * @property {"uploading" | "waiting" | "sending" | "refused"} state Only "refused" needs the user.
 * @property {number} progress Of the upload, from 0 to 1.
 * @property {Problem | null} error Why it was refused.
 */

/**
 * @typedef {object} State It is replaced, never changed.
 * @property {"connecting" | "online" | "waiting" | "closed"} status
 * @property {Problem | null} error Why the chat is not online, or why a load has failed.
 * @property {string | null} user The customer's account.
 * @property {boolean} isLoaded Whether the history has arrived.
 * @property {readonly Message[]} messages Oldest first.
 * @property {readonly Unsent[]} unsent Oldest first.
 * @property {boolean} hasOlder Whether `loadOlder` has more to load.
 * @property {number} unreadCount The desk's messages since the last `markRead`, in any tab.
 * @property {number} deskReadSeq The desk has read the messages up to this `seq`.
 * @property {boolean | null} deskHere Whether an agent is available; null until it is known.
 * @property {boolean} deskTyping
 * @property {readonly string[]} buttons A bot's choices. To press one, send its text.
 * @property {readonly Team[]} teams To choose from, before the first message.
 * @property {boolean} mayRate
 * @property {"good" | "bad" | null} rating The rating that a node has stored.
 */

/** @type {State} */
export const EMPTY_STATE = {
  status: "closed",
  error: null,
  user: null,
  isLoaded: false,
  messages: [],
  unsent: [],
  hasOlder: false,
  unreadCount: 0,
  deskReadSeq: 0,
  deskHere: null,
  deskTyping: false,
  buttons: [],
  teams: [],
  mayRate: false,
  rating: null,
};

/** @type {WeakMap<object, Message>} an unchanged message stays the same object */
const publicMessages = new WeakMap();

/**
 * @param {import("../protocol.js").Message} message
 * @returns {Message}
 */
export function toPublicMessage(message) {
  const { seq, clientId, sender, conversation, createTime } = message;
  const result = publicMessages.get(message) ?? {
    seq,
    clientId,
    msg: withoutButtonLabels(message),
    agent: sender === conversation ? null : (message.agent ?? sender),
    automatic: message.automatic ?? false,
    createTime,
    file: message.file ?? null,
    replyTo: message.replyTo ?? null,
    formatted: message.formatted ?? false,
    generated: message.generated ?? false,
    editTime: message.editTime ?? null,
    withdrawn: message.withdrawn ?? false,
  };
  publicMessages.set(message, result);
  return result;
}

/**
 * @param {Pick<Unsent, "clientId" | "msg" | "file"> & Partial<import("../unsent.js").Unsent>} unsent
 * @returns {Unsent}
 */
export function toPublicUnsent(unsent, progress = 0) {
  const { clientId, msg, file, state = "waiting", refusal, refusalText } = unsent;
  const error = refusal ? { code: refusal, message: refusalText || refusal } : null;
  return { clientId, msg, file, state, progress, error };
}

/**
 * Return the next state, with the previous objects wherever nothing has changed. Frameworks compare
 * by identity, and an effect that calls the client after each change must come to rest.
 * @param {State} previous
 * @param {State} next
 * @returns {State}
 */
export function reuseUnchanged(previous, next) {
  const changes = Object.entries(next).filter(([name, value]) => {
    return !isEqual(previous[/** @type {keyof State} */ (name)], value);
  });
  return changes.length > 0 ? { ...previous, ...Object.fromEntries(changes) } : previous;
}

/**
 * @param {any} left
 * @param {any} right
 * @returns {boolean}
 */
function isEqual(left, right) {
  if (left === right) return true;
  if (!(left instanceof Object && right instanceof Object)) return false;
  const names = Object.getOwnPropertyNames(right); // for arrays, this includes the length
  return names.every((name) => isEqual(left[name], right[name]));
}
