/**
 * Queues, sends and retries messages until a node acknowledges them.
 *
 * Messages are matched by client id, never by text, so resending from any tab or after a reload
 * creates no duplicate. `sending` and `waiting` messages are resent in order on the next
 * connection. An `uploading` message is sent when its upload completes. A `refused` message waits
 * for the user to retry or discard it. Messages stay in browser storage until they are acknowledged
 * or discarded.
 *
 * @typedef {import("../net/protocol.js").Failure} Failure
 * @typedef {import("../net/protocol.js").SentFile} SentFile
 * @typedef {import("./stored-messages.js").SavedMessage} SavedMessage
 *
 * @typedef {import("./outgoing.js").Envelope & Pick<SavedMessage, "msg" | "file">} Draft
 *
 * @typedef {object} Delivery
 * @property {"uploading" | "waiting" | "sending" | "refused"} state
 * @property {boolean} isOverdue whether the message has waited long enough to warn the user
 * @property {number} failures consecutive failures on this connection
 * @property {number | undefined} ackTimer
 * @property {number | undefined} overdueTimer
 *
 * @typedef {SavedMessage & Delivery} Unsent
 */

import { retryDelayMs } from "../net/backoff.js";
import { newClientId } from "./client-id.js";
import { KEY } from "../net/protocol.js";
import { StoredMessages } from "./stored-messages.js";

const ACK_TIMEOUT_MS = 10_000;
const OVERDUE_MS = 10_000;

/** Error code for a message whose file was lost in a reload. */
export const UPLOAD_LOST = "upload_lost";

/** @type {Readonly<Record<string, number>>} minimum retry delay by error code */
const RETRY_DELAYS_MS = Object.freeze({ rate_limited: 1000 });

export class UnsentMessages {
  /** @type {Map<string, Unsent>} */
  #byClientId = new Map();
  /** @type {Map<string, number>} retry timers by conversation */
  #retryTimers = new Map();
  #storage;
  #send;
  #onChanged;
  #lastWrittenAt = 0;

  /**
   * @param {string} user
   * @param {(event: object) => boolean} send returns false if disconnected
   * @param {() => void} onChanged
   */
  constructor(user, send, onChanged) {
    this.#send = send;
    this.#onChanged = onChanged;
    this.#storage = new StoredMessages(user, (clientId) => this.#drop(clientId));
    this.#restore();
  }

  /**
   * @param {Draft} draft
   * @returns {string} the new message's client id
   */
  add(draft) {
    const clientId = newClientId();
    // Preserve the order of messages written within the same millisecond.
    const writtenAt = Math.max(Date.now(), this.#lastWrittenAt + 1);
    this.#lastWrittenAt = writtenAt;
    const unsent = this.#track({ ...draft, clientId, writtenAt, refusal: "", refusalText: "" });
    this.#storage.put(unsent);
    this.#dispatch(unsent);
    return clientId;
  }

  /** @param {string} clientId */
  get(clientId) {
    return this.#byClientId.get(clientId);
  }

  /** Send all sendable messages in the order they were written. */
  connected() {
    this.#restore(); // pick up messages left by closed tabs
    for (const timer of this.#retryTimers.values()) clearTimeout(timer);
    this.#retryTimers.clear();
    for (const unsent of this.#getSorted()) {
      unsent.failures = 0;
      if (canSend(unsent)) this.#trySend(unsent);
    }
  }

  /** Requeue in-flight messages, which will not be acknowledged now. */
  disconnected() {
    for (const unsent of this.#byClientId.values()) {
      if (canSend(unsent)) this.#setState(unsent, "waiting");
    }
  }

  /**
   * Remove a message that was stored or discarded.
   * @param {string} clientId
   * @param {number} [seq] the stored message's seq; unsent messages written later are moved after
   *   this seq
   * @returns {Unsent | undefined} undefined if the client id is unknown
   */
  remove(clientId, seq = 0) {
    if (this.#byClientId.has(clientId)) this.#storage.remove(clientId);
    const removed = this.#drop(clientId);
    const later = removed ? this.messagesIn(removed.conversation) : [];
    for (const unsent of later) {
      const isAbove = typeof unsent.after === "number" && unsent.after < seq;
      if (isAbove && unsent.writtenAt > (removed?.writtenAt ?? 0)) this.#pin(unsent, seq);
    }
    return removed;
  }

  /**
   * Fix the position of overdue, uploading and rejected messages, so that newer ones appear below.
   * @param {string} conversation
   * @param {number} newestSeq the conversation's newest seq
   */
  pinStuck(conversation, newestSeq) {
    for (const unsent of this.messagesIn(conversation)) {
      const isStuck = unsent.isOverdue || !canSend(unsent);
      if (isStuck && typeof unsent.after !== "number") this.#pin(unsent, newestSeq);
    }
  }

  get isEmpty() {
    return this.#byClientId.size === 0;
  }

  /**
   * Handle an ERROR event.
   * @param {Failure} failure
   * @returns {boolean} whether the error refers to an unsent message
   */
  handleError(failure) {
    const unsent = this.#byClientId.get(failure.clientId ?? "");
    if (unsent === undefined) return false;
    if (failure.retryable) this.#retryLater(unsent, RETRY_DELAYS_MS[failure.code] ?? 0);
    else this.markRefused(unsent.clientId, failure.code, failure.msg);
    return true;
  }

  /**
   * Mark a message as permanently rejected.
   * @param {string} clientId
   * @param {string} code
   * @param {string} text the node's error text
   */
  markRefused(clientId, code, text) {
    const unsent = this.#byClientId.get(clientId);
    if (unsent === undefined) return;
    // Move the message to the end of the thread, where the user will notice it.
    Object.assign(unsent, { refusal: code, refusalText: text, after: null });
    this.#setState(unsent, "refused");
    this.#storage.put(unsent);
  }

  /**
   * Resend a message at the user's request.
   * @param {string} clientId
   */
  retry(clientId) {
    const unsent = this.#byClientId.get(clientId);
    if (unsent === undefined) return;
    Object.assign(unsent, { refusal: "", refusalText: "", after: null });
    this.#setOverdue(unsent, false);
    this.#storage.put(unsent);
    this.#setState(unsent, "waiting");
    this.#sendWaiting(unsent.conversation);
    this.#startOverdueTimer(unsent);
  }

  /**
   * Record that the message's upload is starting or restarting.
   * @param {string} clientId
   */
  markUploading(clientId) {
    const unsent = this.#byClientId.get(clientId);
    if (!unsent?.file) return;
    Object.assign(unsent, { refusal: "", refusalText: "", file: { ...unsent.file, id: "" } });
    this.#storage.put(unsent);
    this.#setOverdue(unsent, false);
    this.#setState(unsent, "uploading");
  }

  /**
   * Record a failed upload attempt.
   * @param {string} clientId
   */
  markUploadFailed(clientId) {
    const unsent = this.#byClientId.get(clientId);
    if (unsent === undefined) return;
    this.#setState(unsent, "waiting");
    this.#startOverdueTimer(unsent);
  }

  /**
   * @param {string} clientId
   * @param {SentFile} file the file metadata returned by the node
   */
  markUploaded(clientId, file) {
    const unsent = this.#byClientId.get(clientId);
    if (unsent === undefined) return;
    Object.assign(unsent, { file, after: null });
    this.#storage.put(unsent);
    this.#dispatch(unsent);
  }

  /**
   * @param {string} conversation
   * @returns {Unsent[]} in the order they were written
   */
  messagesIn(conversation) {
    return this.#getSorted().filter((unsent) => unsent.conversation === conversation);
  }

  /**
   * @param {Unsent} unsent
   * @param {number} afterSeq
   */
  #pin(unsent, afterSeq) {
    unsent.after = afterSeq;
    this.#storage.put(unsent);
  }

  #getSorted() {
    return [...this.#byClientId.values()].sort((left, right) => left.writtenAt - right.writtenAt);
  }

  /** @param {Unsent} unsent */
  #dispatch(unsent) {
    if (!isFileReady(unsent)) this.#setState(unsent, "uploading");
    // Queue behind a pending retry to preserve the message order.
    else if (this.#retryTimers.has(unsent.conversation)) this.#setState(unsent, "waiting");
    else this.#trySend(unsent);
    if (isFileReady(unsent)) this.#startOverdueTimer(unsent);
  }

  /**
   * Schedule a retry of all waiting messages in the conversation. Retrying only this message could
   * overtake earlier messages.
   * @param {Unsent} unsent
   * @param {number} delayMs minimum delay
   */
  #retryLater(unsent, delayMs) {
    this.#setState(unsent, "waiting");
    unsent.failures += 1;
    const { conversation, failures } = unsent;
    if (this.#retryTimers.has(conversation)) return;
    const timer = setTimeout(
      () => this.#sendWaiting(conversation),
      delayMs + retryDelayMs(failures),
    );
    this.#retryTimers.set(conversation, timer);
  }

  /** @param {string} conversation */
  #sendWaiting(conversation) {
    clearTimeout(this.#retryTimers.get(conversation));
    this.#retryTimers.delete(conversation);
    for (const unsent of this.messagesIn(conversation)) {
      if (unsent.state === "waiting" && canSend(unsent)) this.#trySend(unsent);
    }
  }

  /** Load messages persisted before a reload or by another tab. */
  #restore() {
    for (const saved of this.#storage.all()) {
      if (this.#byClientId.has(saved.clientId)) continue;
      const isLost = !isFileReady(saved) && !saved.refusal;
      const unsent = this.#track(isLost ? { ...saved, refusal: UPLOAD_LOST } : saved);
      if (!unsent.refusal) this.#startOverdueTimer(unsent);
    }
    this.#onChanged();
  }

  /**
   * @param {SavedMessage} saved
   * @returns {Unsent}
   */
  #track(saved) {
    /** @type {Delivery} */
    const delivery = {
      state: saved.refusal ? "refused" : "waiting",
      isOverdue: false,
      failures: 0,
      ackTimer: undefined,
      overdueTimer: undefined,
    };
    const unsent = { ...saved, ...delivery };
    this.#byClientId.set(unsent.clientId, unsent);
    return unsent;
  }

  /**
   * @param {string} clientId
   * @returns {Unsent | undefined}
   */
  #drop(clientId) {
    const unsent = this.#byClientId.get(clientId);
    if (unsent === undefined) return undefined;
    clearTimeout(unsent.ackTimer);
    clearTimeout(unsent.overdueTimer);
    this.#byClientId.delete(clientId);
    this.#onChanged();
    return unsent;
  }

  /** @param {Unsent} unsent */
  #trySend(unsent) {
    const { msg, sender, receiver, clientId, file, replyTo } = unsent;
    const data = { msg, sender, receiver, clientId, replyTo, ...(file && { file: file.id }) };
    const isSent = this.#send({ key: KEY.MESSAGE, data });
    this.#setState(unsent, isSent ? "sending" : "waiting");
    if (isSent) unsent.ackTimer = setTimeout(() => this.#retryLater(unsent, 0), ACK_TIMEOUT_MS);
  }

  /**
   * @param {Unsent} unsent
   * @param {Unsent["state"]} state
   */
  #setState(unsent, state) {
    clearTimeout(unsent.ackTimer);
    unsent.state = state;
    this.#onChanged();
  }

  /**
   * Short delays are normal. After a long delay, warn the user and offer to discard the message.
   * @param {Unsent} unsent
   */
  #startOverdueTimer(unsent) {
    if (unsent.isOverdue || unsent.overdueTimer !== undefined) return;
    unsent.overdueTimer = setTimeout(() => this.#setOverdue(unsent, true), OVERDUE_MS);
  }

  /**
   * @param {Unsent} unsent
   * @param {boolean} isOverdue
   */
  #setOverdue(unsent, isOverdue) {
    clearTimeout(unsent.overdueTimer);
    unsent.overdueTimer = undefined;
    if (unsent.isOverdue === isOverdue) return;
    unsent.isOverdue = isOverdue;
    this.#onChanged();
  }
}

/**
 * Whether the message has no file, or its file is uploaded.
 * @param {SavedMessage} saved
 */
function isFileReady({ file }) {
  return file === null || file.id !== "";
}

/** @param {Unsent} unsent */
function canSend(unsent) {
  return unsent.state !== "refused" && isFileReady(unsent);
}
