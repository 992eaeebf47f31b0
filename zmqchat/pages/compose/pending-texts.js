/**
 * Texts that are neither in a field nor known to be on a node: notes, notices to many, and messages
 * that are being scheduled or cancelled. Each is stored before its request starts. Any tab of the
 * same user can finish the request, since nodes recognise the client id.
 *
 * A refused or cancelled text is *returned*: it stays until its author edits or deletes it.
 *
 * @typedef {object} PendingText
 * @property {"note" | "notice" | "schedule" | "cancel"} kind
 * @property {string} conversation
 * @property {{clientId: string, msg: string} & Record<string, any>} message
 * @property {boolean} [isReturned]
 *
 * @typedef {import("../client/safe-storage.js").SafeStorage} SafeStorage
 * @typedef {(text: PendingText, signal: AbortSignal) => Promise<any>} SendText repeats a request
 *   until it is done, refused or aborted
 * @typedef {{response?: any, refusal?: Refused}} TextOutcome empty if this tab has stopped trying
 */

import { isProxyRefusal, Refused, rethrowUnexpected } from "../client/rest.js";
import { refusedRepeats } from "../net/changes.js";
import { pendingTextPrefix } from "./pending-keys.js";

/** One key per text, so that two tabs never overwrite each other's. */
export class PendingTextStorage {
  #storage;

  /**
   * @param {string} user
   * @param {SafeStorage} storage
   */
  constructor(user, storage, getPrefix = pendingTextPrefix) {
    this.prefix = getPrefix(user);
    this.#storage = storage;
  }

  /** Oldest first, since client ids start with the time. */
  get all() {
    const keys = this.#storage.keys(this.prefix).sort();
    return keys.flatMap((key) => this.find(key.slice(this.prefix.length)) ?? []);
  }

  /**
   * @param {string} clientId
   * @returns {PendingText | undefined} undefined if missing or malformed
   */
  find(clientId) {
    try {
      const text = JSON.parse(this.#storage.get(this.prefix + clientId));
      return typeof text.message.msg === "string" ? text : undefined;
    } catch {
      return undefined;
    }
  }

  /** @param {PendingText} text */
  put(text) {
    this.#storage.set(this.prefix + text.message.clientId, JSON.stringify(text));
  }

  /** @param {string} clientId */
  remove(clientId) {
    this.#storage.set(this.prefix + clientId, "");
  }
}

export class PendingTexts {
  /** @type {Set<() => void>} */
  watchers = new Set();
  #send;
  /** @type {Map<PendingText, AbortController>} the requests of this tab */
  #running = new Map();

  /**
   * @param {PendingTextStorage} stored
   * @param {SendText} send
   */
  constructor(stored, send) {
    this.stored = stored;
    this.all = stored.all; // cached, since every render reads it
    this.#send = send;
  }

  /** @param {string} conversation */
  hasReturned(conversation) {
    return this.all.some((text) => text.isReturned && text.conversation === conversation);
  }

  /** @param {PendingText} text */
  submit(text) {
    this.stored.put(text);
    this.onChanged();
    return this.#run(text);
  }

  /** Finish the requests that another tab, or this one before a reload, has started. */
  resume() {
    const unfinished = this.stored.all.filter(({ isReturned }) => !isReturned);
    return Promise.all(unfinished.map((text) => this.#run(text)));
  }

  /** @param {PendingText} text stored as returned */
  keep(text) {
    this.stored.put({ ...text, isReturned: true });
    this.onChanged();
  }

  /** @param {string} clientId */
  remove(clientId) {
    this.stored.remove(clientId);
    this.onChanged();
  }

  /**
   * Remove the returned texts that a node has after all.
   * @template {{clientId: string}} Message
   * @param {() => Promise<Message[]>} load
   */
  async reconcile(load) {
    // The response may predate the cancelling of a text that is returned during the load.
    const returned = this.all.filter(({ isReturned }) => isReturned);
    const messages = await load();
    for (const { clientId } of messages) {
      if (returned.some(({ message }) => message.clientId === clientId)) this.remove(clientId);
    }
    return messages;
  }

  /** @param {string} erased a conversation */
  forget(erased) {
    for (const { conversation, message } of this.stored.all) {
      if (conversation === erased) this.remove(message.clientId);
    }
  }

  /** Also call this when another tab has changed the storage. */
  onChanged() {
    this.all = this.stored.all;
    for (const [text, request] of this.#running) {
      // A further repeat could schedule a message again after it was cancelled.
      if (!this.#isUnfinished(text)) request.abort();
    }
    for (const watcher of this.watchers) watcher();
  }

  /** @param {PendingText} text */
  #isUnfinished({ kind, message }) {
    const current = this.stored.find(message.clientId);
    return current?.kind === kind && !current.isReturned;
  }

  /**
   * @param {PendingText} text
   * @returns {Promise<TextOutcome>}
   */
  async #run(text) {
    const { clientId } = text.message;
    for (const { kind, message } of this.#running.keys()) {
      if (kind === text.kind && message.clientId === clientId) return {};
    }
    const outcome = await this.#request(text);
    const { response, refusal } = outcome;
    if (!(response || refusal) || !this.#isUnfinished(text)) return {};
    // An earlier attempt may have cancelled it. If not, `reconcile` removes the returned copy.
    const isUnknown = refusal && isProxyRefusal(refusal) && refusedRepeats.has(refusal);
    const isOnNode = text.kind === "cancel" ? refusal && !isUnknown : response;
    if (isOnNode || refusal?.code === "erased") this.remove(clientId);
    else this.keep(text);
    return outcome;
  }

  /**
   * @param {PendingText} text
   * @returns {Promise<TextOutcome>}
   */
  async #request(text) {
    const request = new AbortController();
    this.#running.set(text, request);
    try {
      return { response: await this.#send(text, request.signal) };
    } catch (error) {
      rethrowUnexpected(error);
      // An earlier attempt stored the note, and then its author lost access.
      if (error instanceof Refused && error.data?.stored) return { response: {} };
      const isFinal = error instanceof Refused && !isSignedOut(error);
      return isFinal ? { refusal: error } : {};
    } finally {
      this.#running.delete(text);
    }
  }
}

/**
 * Such a refusal says nothing about an earlier attempt, so the text waits for its author's return.
 * @param {Refused} refusal
 */
export function isSignedOut({ code, reason }) {
  // After a sign-in in another tab, this page's token no longer fits the cookie.
  return code === "unauthenticated" || reason === "invalid_xsrf";
}
