/**
 * Persists unsent messages in browser storage, across reloads and tabs.
 *
 * Each message has a separate key, so tabs cannot overwrite each other. A message whose file is
 * still uploading is stored only for its own tab, because no other tab has the file.
 *
 * @typedef {object} SavedMessage The storage format; older releases read the same property names.
 * @property {string} clientId
 * @property {string} conversation
 * @property {string} sender
 * @property {string} receiver
 * @property {string} msg
 * @property {import("./protocol.js").FileMetadata | null} file the attachment
 * @property {number} [replyTo] seq of the quoted message
 * @property {boolean} [formatted]
 * @property {boolean} [generated]
 * @property {boolean} [wantsPerson]
 * @property {number} [replyRoute] the recipients that the agent saw
 * @property {Record<string, string | undefined>} [route]
 * @property {number} writtenAt milliseconds since 1970
 * @property {number | null} [after] seq of the preceding message; null to show this message last
 * @property {string} refusal the error code if a node permanently rejected the message, or ""
 * @property {string} refusalText the error text that came with `refusal`
 *
 * @typedef {import("./safe-storage.js").SafeStorage} SafeStorage
 *
 * @typedef {object} Areas
 * @property {SafeStorage} tab
 * @property {SafeStorage} browser
 * @property {() => boolean} [endsWithTab] whether nothing may outlast the tab
 */

export class UnsentStorage {
  #prefix;
  #areas;
  #storages;

  /**
   * @param {string} prefix of the keys; it must name the user
   * @param {Areas} areas
   */
  constructor(prefix, areas) {
    this.#prefix = prefix;
    this.#areas = areas;
    this.#storages = [areas.tab, areas.browser];
  }

  /**
   * @param {Pick<StorageEvent, "key" | "newValue">} change made by another tab
   * @returns {string} the client id of the message that it removed, or ""
   */
  findRemoved({ key, newValue }) {
    return key?.startsWith(this.#prefix) && newValue === null ? this.#toClientId(key) : "";
  }

  /** @param {SavedMessage} message */
  put({ clientId, conversation, sender, receiver, msg, file, writtenAt, after, ...rest }) {
    const { replyTo, replyRoute, formatted, generated, wantsPerson, refusal, refusalText } = rest;
    const message = { clientId, conversation, sender, receiver, msg, file, writtenAt, after };
    const options = { replyTo, replyRoute, formatted, generated, wantsPerson, route: rest.route };
    const saved = JSON.stringify({ ...message, ...options, refusal, refusalText });
    const isUploading = file !== null && file.id === "";
    const key = this.#prefix + clientId;
    const endsWithTab = isUploading || this.#areas.endsWithTab?.();
    this.#areas.tab.set(key, endsWithTab ? saved : "");
    this.#areas.browser.set(key, endsWithTab ? "" : saved);
  }

  /** @param {string} clientId */
  remove(clientId) {
    for (const storage of this.#storages) storage.set(this.#prefix + clientId, "");
  }

  /** Remove all of the user's messages. */
  clear() {
    for (const storage of this.#storages) storage.removeAll(this.#prefix);
  }

  /** @returns {SavedMessage[]} in the order they were written */
  all() {
    /** @type {SavedMessage[]} */
    const messages = [];
    for (const storage of this.#storages) {
      for (const key of storage.keys(this.#prefix)) {
        const saved = parse(storage.get(key));
        if (saved?.clientId === this.#toClientId(key)) messages.push(saved);
      }
    }
    return messages.sort((left, right) => left.writtenAt - right.writtenAt);
  }

  /** @param {string} key */
  #toClientId(key) {
    return key.slice(this.#prefix.length);
  }
}

/**
 * @param {string} text
 * @returns {SavedMessage | null} null if malformed
 */
function parse(text) {
  try {
    const saved = JSON.parse(text);
    const { clientId, conversation, sender, receiver, msg, refusal, refusalText } = saved;
    const texts = [clientId, conversation, sender, receiver, msg, refusal, refusalText];
    const isValid = texts.every((field) => typeof field === "string");
    return isValid && typeof saved.writtenAt === "number" && isFile(saved.file) ? saved : null;
  } catch (error) {
    if (!(error instanceof SyntaxError || error instanceof TypeError)) throw error;
    return null;
  }
}

/**
 * @param {any} file
 * @returns {boolean} whether the value is valid file metadata or null
 */
function isFile(file) {
  if (file === null) return true;
  const { id, name, type, bytes } = file;
  return [id, name, type].every((field) => typeof field === "string") && typeof bytes === "number";
}
