/**
 * Holds a user's unsent messages and their files until a node has stored them.
 *
 * @typedef {import("./unsent.js").Unsent} Unsent
 * @typedef {import("./files.js").UploadRequest} UploadRequest
 */

import { UPLOAD_LOST, UnsentMessages } from "./unsent.js";
import { Uploads } from "./uploads.js";

const NO_FILE = "no_file"; // error code for an expired or unknown upload
const PROGRESS_INTERVAL_MS = 250;

export class Outbox {
  #user;
  #unsent;
  #uploads;
  #onChanged;
  /** @type {number | undefined} */
  #progressTimer;

  /**
   * @param {object} options
   * @param {string} options.user
   * @param {import("./chat-api.js").ChatApi} options.api
   * @param {import("./unsent-storage.js").UnsentStorage} options.storage
   * @param {(event: object) => boolean} options.send
   * @param {() => void} options.onChanged
   * @param {(payload: UploadRequest) => Promise<UploadRequest>} [options.prepare] may replace a
   *   file before its upload
   */
  constructor({ user, api, storage, send, onChanged, prepare = async (payload) => payload }) {
    this.#user = user;
    this.#onChanged = onChanged;
    this.#unsent = new UnsentMessages(storage, send, onChanged);
    this.#uploads = new Uploads(api.upload.bind(api), {
      onDone: (clientId, file) => this.#unsent.markUploaded(clientId, file),
      onRefused: (clientId, { code, message }) => this.#unsent.markRefused(clientId, code, message),
      onFailed: (clientId) => this.#unsent.markUploadFailed(clientId),
      onProgress: (clientId) => this.#onProgress(clientId),
      prepare,
    });
  }

  get isEmpty() {
    return this.#unsent.isEmpty;
  }

  get hasUnconfirmed() {
    return this.#unsent.hasUnconfirmed;
  }

  /** @param {import("./unsent.js").StuckCheck} check */
  setStuckCheck(check) {
    this.#unsent.stuckCheck = check;
  }

  get isUploading() {
    return this.#uploads.isUploading;
  }

  /**
   * @param {import("./unsent.js").NewMessage} message
   * @param {File | null} [file] the content that `message.file` describes
   * @returns {string} the message's client id
   */
  add(message, file) {
    const clientId = this.#unsent.add(message);
    if (file && message.file) {
      const { conversation } = message;
      const { type } = message.file;
      this.#uploads.add(clientId, { conversation, uploader: this.#user, file, type });
    }
    return clientId;
  }

  /** @param {string} clientId */
  has(clientId) {
    return this.#unsent.has(clientId);
  }

  /**
   * @param {string} conversation
   * @returns {Unsent[]} in the order they were written
   */
  messagesIn(conversation) {
    return this.#unsent.messagesIn(conversation);
  }

  /**
   * Pin overdue, uploading and rejected messages in place, so that newer ones appear below them.
   * @param {string} conversation
   * @param {number} newestSeq the conversation's newest seq
   */
  pinStalled(conversation, newestSeq) {
    this.#unsent.pinStalled(conversation, newestSeq);
  }

  /**
   * @param {string} clientId
   * @returns {{file: File | null, fraction: number}} the message's file, if this page has it, and
   *   the fraction uploaded
   */
  getUpload(clientId) {
    return { file: this.#uploads.getFile(clientId), fraction: this.#uploads.getProgress(clientId) };
  }

  /** Resume sending and uploading. */
  connected() {
    this.#unsent.connected();
    this.#uploads.retryNow();
  }

  disconnected() {
    this.#unsent.disconnected();
  }

  /** Stop sending for good. The messages stay in storage. */
  close() {
    clearTimeout(this.#progressTimer);
    this.#unsent.close();
    this.#uploads.close();
  }

  /**
   * Handle an ERROR event.
   * @param {import("./protocol.js").ErrorData} error
   * @returns {boolean} whether the error refers to an unsent message
   */
  handleError(error) {
    return this.#unsent.handleError(error);
  }

  /**
   * Resend a message at the user's request.
   * @param {string} clientId
   */
  retry(clientId) {
    const unsent = this.#unsent.get(clientId);
    if (unsent === undefined) return;
    const needsFile = unsent.file !== null && (!unsent.file.id || unsent.refusal === NO_FILE);
    if (!needsFile) this.#unsent.retry(clientId);
    else if (this.#uploads.restart(clientId)) this.#unsent.markUploading(clientId);
    else this.#unsent.markRefused(clientId, UPLOAD_LOST, "");
  }

  /**
   * Remove a stored or discarded message, with its upload.
   * @param {string} clientId
   * @param {number} [seq] the stored message's seq
   * @returns {Unsent | undefined} undefined if the client id is unknown
   */
  drop(clientId, seq) {
    this.#uploads.drop(clientId);
    return this.#unsent.remove(clientId, seq);
  }

  /** @param {Pick<StorageEvent, "key" | "newValue">} change made by another tab */
  onStorage(change) {
    this.#unsent.onStorage(change);
  }

  /**
   * Schedule a throttled render. If the upload is a retry, mark its message as uploading again.
   * @param {string} clientId
   */
  #onProgress(clientId) {
    if (this.#unsent.get(clientId)?.state === "waiting") this.#unsent.markUploading(clientId);
    this.#progressTimer ??= setTimeout(() => {
      this.#progressTimer = undefined;
      this.#onChanged();
    }, PROGRESS_INTERVAL_MS);
  }
}

/**
 * Return the stored message that an acknowledgement stands for.
 * @param {Unsent} unsent
 * @param {import("./protocol.js").Ack} ack
 * @param {string | null} agent the author's display name, if the author is an agent
 * @returns {import("./protocol.js").Message}
 */
export function toStoredMessage(unsent, ack, agent) {
  const { id, seq, createTime, clientId } = ack;
  const { conversation, sender, receiver, file, replyTo, formatted, wantsPerson } = unsent;
  const envelope = { conversation, sender, receiver, replyTo, agent, formatted, wantsPerson };
  const msg = ack.msg || unsent.msg || file?.name || "";
  const body = file ? { kind: "file", msg, file } : { kind: "text", msg };
  return { id, seq, createTime, clientId, ...envelope, ...body };
}
