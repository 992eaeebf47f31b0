/**
 * Drafts per user and conversation, persisted in browser storage.
 *
 * A draft is saved when the user pauses or the page is hidden. After it is sent, it is retained
 * until a node has stored the message, but the composer does not show it. Its `sentAs` field then
 * holds the message's client id, which this page generated.
 *
 * @typedef {{text: string, sentAs: string, replyTo?: number, origin?: Origin}} Draft `sentAs` is ""
 *   until the draft is sent. `replyTo` is the sequence number of the quoted message, whose text is
 *   not stored.
 *
 * @typedef {object} Origin A language model's part in a draft.
 * @property {boolean} [generated] whether the text began as the model's draft
 * @property {boolean} [isRestored] whether a generated message was put back after the `change`
 * @property {object} [change] what the desk needs to describe and undo the model's last change
 */

import { browserStorage, personalStorage } from "../ui/browser/storage.js";

const MESSAGE_PREFIX = "zmqchat-draft/";
export const NOTE_PREFIX = "zmqchat-note/";
export const MAIL_PREFIX = "zmqchat-mail/"; // see desk/writing/letter/drafts.js
export const REPLY_PREFIX = "zmqchat-reply/"; // saved replies and articles, by their key
const DEBOUNCE_MS = 300;
/** @type {Readonly<Draft>} */
const EMPTY = Object.freeze({ text: "", sentAs: "" });

/** @type {Map<string, Draft>} unsaved drafts of all users, by storage key */
const unsaved = new Map();
/** @type {number | undefined} */
let flushTimer;

addEventListener("pagehide", flush);
document.addEventListener("visibilitychange", flush);

export class Drafts {
  #prefix;

  /**
   * @param {string} user
   * @param {string} [prefix] storage key prefix, such as `NOTE_PREFIX`
   */
  constructor(user, prefix = MESSAGE_PREFIX) {
    this.#prefix = `${prefix}${encodeURIComponent(user)}/`;
  }

  /**
   * Watch for drafts changed by other tabs. Drafts with unsaved changes in this tab are ignored.
   * @param {(conversation: string, oldText: string, newText: string) => void} onChange `newText` is
   *   "" once the draft is sent
   */
  watch(onChange) {
    addEventListener("storage", ({ key, oldValue, newValue }) => {
      if (!key?.startsWith(this.#prefix) || unsaved.has(key)) return;
      const [previous, current] = [oldValue, newValue].map((text) => parse(text ?? "") ?? EMPTY);
      onChange(key.slice(this.#prefix.length), previous.text, current.sentAs ? "" : current.text);
    });
  }

  /**
   * @param {string} conversation
   * @param {(clientId: string) => boolean} isUnsent whether a message is still unacknowledged
   * @returns {string} the text for the composer, "" if there is no draft
   */
  get(conversation, isUnsent) {
    const { text, sentAs } = read(this.#prefix + conversation);
    return isUnsent(sentAs) ? "" : text;
  }

  /** @param {string} conversation */
  getReplyTo(conversation) {
    const { replyTo } = read(this.#prefix + conversation);
    return Number.isInteger(replyTo) ? replyTo : undefined;
  }

  /** @param {string} conversation */
  getOrigin(conversation) {
    return read(this.#prefix + conversation).origin;
  }

  /**
   * @param {string} conversation
   * @param {string} text "" deletes the draft
   * @param {number} [replyTo]
   * @param {Origin} [origin]
   */
  save(conversation, text, replyTo, origin) {
    unsaved.set(this.#prefix + conversation, { text, sentAs: "", replyTo, origin });
    clearTimeout(flushTimer);
    if (browserStorage.isDelegated) flush();
    else flushTimer = setTimeout(flush, DEBOUNCE_MS);
  }

  /**
   * Record that the draft was sent as a message.
   * @param {string} conversation
   * @param {string} text
   * @param {string} clientId
   * @param {Origin} [origin]
   */
  markSent(conversation, text, clientId, origin) {
    unsaved.set(this.#prefix + conversation, { text, sentAs: clientId, origin });
    flush();
  }

  /**
   * Delete the draft of a message that was stored or discarded.
   * @param {string} conversation
   * @param {string} clientId
   */
  removeSent(conversation, clientId) {
    const key = this.#prefix + conversation;
    if (read(key).sentAs === clientId) forget(key);
  }

  /** @param {string} conversation */
  forget(conversation) {
    forget(this.#prefix + conversation);
  }

  /** The conversations that have a draft. */
  get conversations() {
    flush();
    return personalStorage().keys(this.#prefix).map((key) => key.slice(this.#prefix.length));
  }

  get isEmpty() {
    return this.conversations.length === 0;
  }

  clear() {
    for (const key of unsaved.keys()) if (key.startsWith(this.#prefix)) unsaved.delete(key);
    personalStorage().removeAll(this.#prefix);
  }
}

/** @param {string} key */
function forget(key) {
  unsaved.delete(key);
  personalStorage().set(key, "");
}

function flush() {
  clearTimeout(flushTimer);
  for (const [key, draft] of unsaved) {
    personalStorage().set(key, draft.text && JSON.stringify(draft));
  }
  unsaved.clear();
}

/**
 * @param {string} key
 * @returns {Draft}
 */
function read(key) {
  return unsaved.get(key) ?? parse(personalStorage().get(key)) ?? EMPTY;
}

/**
 * @param {string} text
 * @returns {Draft | null} null if missing or malformed
 */
function parse(text) {
  try {
    const draft = JSON.parse(text);
    const isValid = typeof draft.text === "string" && typeof draft.sentAs === "string";
    return isValid ? draft : null;
  } catch (error) {
    if (!(error instanceof SyntaxError || error instanceof TypeError)) throw error;
    return null;
  }
}
