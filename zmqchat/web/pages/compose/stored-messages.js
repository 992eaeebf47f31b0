/**
 * Persists unsent messages in browser storage, across reloads and tabs.
 *
 * Each message has a separate key, so tabs cannot overwrite each other. A message whose file is
 * still uploading is stored per tab, because no other tab has the file.
 *
 * @typedef {object} Kept
 * @property {string} clientId
 * @property {string} conversation
 * @property {string} sender
 * @property {string} receiver
 * @property {string} msg
 * @property {import("../net/protocol.js").SentFile | null} file the attachment
 * @property {number} writtenAt milliseconds since 1970
 * @property {number | null} [after] seq of the message that it follows; null for the end
 * @property {string} refusal code of the ERROR that rejected it permanently, or ""
 * @property {string} refusalText text of that ERROR
 */

import { ofBrowser, ofTab } from "../ui/storage.js";

const PREFIX = "zmqchat-unsent/";
const MEMORIES = [ofTab, ofBrowser];

export class Shelf {
  #prefix;

  /**
   * @param {string} user
   * @param {(clientId: string) => void} [onTaken] another tab removed the message
   */
  constructor(user, onTaken = () => {}) {
    this.#prefix = `${PREFIX}${encodeURIComponent(user)}/`;
    addEventListener("storage", ({ key, newValue }) => {
      if (key?.startsWith(this.#prefix) && newValue === null) onTaken(this.#clientIdOf(key));
    });
  }

  /** @param {Kept} message */
  put({ clientId, conversation, sender, receiver, msg, file, writtenAt, after, ...fate }) {
    const { refusal, refusalText } = fate;
    const message = { clientId, conversation, sender, receiver, msg, file, writtenAt, after };
    const kept = JSON.stringify({ ...message, refusal, refusalText });
    const isOnItsWay = file !== null && file.id === "";
    const key = this.#prefix + clientId;
    ofTab.remember(key, isOnItsWay ? kept : "");
    ofBrowser.remember(key, isOnItsWay ? "" : kept);
  }

  /** @param {string} clientId */
  take(clientId) {
    for (const memory of MEMORIES) memory.remember(this.#prefix + clientId, "");
  }

  /** Remove all of the user's messages. */
  clear() {
    for (const memory of MEMORIES) memory.forgetAll(this.#prefix);
  }

  /** @returns {Kept[]} in the order they were written */
  all() {
    /** @type {Kept[]} */
    const found = [];
    for (const memory of MEMORIES) {
      for (const key of memory.keys(this.#prefix)) {
        const kept = parsed(memory.recall(key));
        if (kept?.clientId === this.#clientIdOf(key)) found.push(kept);
      }
    }
    return found.sort((left, right) => left.writtenAt - right.writtenAt);
  }

  /** @param {string} key */
  #clientIdOf(key) {
    return key.slice(this.#prefix.length);
  }
}

/**
 * @param {string} text
 * @returns {Kept | null} null if malformed
 */
function parsed(text) {
  try {
    const kept = JSON.parse(text);
    const { clientId, conversation, sender, receiver, msg, refusal, refusalText } = kept;
    const texts = [clientId, conversation, sender, receiver, msg, refusal, refusalText];
    const whole = texts.every((field) => typeof field === "string");
    return whole && typeof kept.writtenAt === "number" && isFile(kept.file) ? kept : null;
  } catch (error) {
    if (!(error instanceof SyntaxError || error instanceof TypeError)) throw error;
    return null;
  }
}

/**
 * @param {any} file
 * @returns {boolean} whether it is valid file metadata or null
 */
function isFile(file) {
  if (file === null) return true;
  const { id, name, type, bytes } = file;
  return [id, name, type].every((field) => typeof field === "string") && typeof bytes === "number";
}
