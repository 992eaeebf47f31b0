/**
 * Coordinates a user's drafts, unsent messages and uploads until a node has stored them.
 *
 * @typedef {import("./unsent.js").Unsent} Unsent
 * @typedef {import("../net/api.js").Api} Api
 *
 * @typedef {object} Envelope The addressing fields of a message.
 * @property {string} conversation
 * @property {string} sender
 * @property {string} receiver
 * @property {number} [replyTo] seq of the quoted message
 * @property {boolean} [formatted]
 * @property {boolean} [generated]
 * @property {boolean} [wantsPerson]
 * @property {number} [replyRoute] the recipients that the agent saw
 */

import { Drafts } from "./drafts.js";
import { getFileMetadata } from "./file-kinds.js";
import { UPLOAD_LOST, UnsentMessages } from "./unsent.js";
import { Uploads } from "./uploads.js";

const NO_FILE = "no_file"; // error code for an expired or unknown upload
const PROGRESS_INTERVAL_MS = 250;

export class Outgoing {
  #user;
  #drafts;
  #unsent;
  #uploads;
  #onChanged;
  /** @type {number | undefined} */
  #progressTimer;

  /**
   * @param {object} options
   * @param {string} options.user
   * @param {Api} options.api
   * @param {(event: object) => boolean} options.send
   * @param {() => void} options.onChanged
   * @param {(conversation: string, oldText: string, newText: string) => void} options.onDraft
   *   called when another tab changes a draft
   */
  constructor({ user, api, send, onChanged, onDraft }) {
    this.#user = user;
    this.#onChanged = onChanged;
    this.#drafts = new Drafts(user);
    this.#drafts.watch(onDraft);
    this.#unsent = new UnsentMessages(user, send, onChanged);
    this.#uploads = new Uploads(api.upload.bind(api), {
      onDone: (clientId, file) => this.#unsent.markUploaded(clientId, file),
      onRefused: (clientId, { code, message }) => this.#unsent.markRefused(clientId, code, message),
      onFailed: (clientId) => this.#unsent.markUploadFailed(clientId),
      onProgress: (clientId) => this.#onProgress(clientId),
    });
  }

  /** Whether there are no drafts and no unsent messages. */
  get isEmpty() {
    return this.#unsent.isEmpty && this.#drafts.isEmpty;
  }

  /**
   * Send a message with optional files. The text becomes the caption of the first file.
   * @param {Envelope} envelope
   * @param {string} text
   * @param {File[]} files
   */
  send(envelope, text, files) {
    const { conversation, generated } = envelope;
    const noCaption = { msg: "", replyTo: undefined, formatted: undefined, generated: undefined };
    const attachments = files.length > 0 ? files : [null];
    for (const [index, file] of attachments.entries()) {
      const body = index === 0 ? { msg: text } : noCaption;
      const metadata = file && getFileMetadata(file);
      const clientId = this.#unsent.add({ ...envelope, ...body, file: metadata });
      if (index === 0) this.#drafts.markSent(conversation, text, clientId, generated ? { generated } : undefined);
      if (file) this.#upload(clientId, conversation, file);
    }
  }

  /**
   * Send a text that is not the draft.
   * @param {Envelope} envelope
   * @param {string} msg
   */
  sendChoice(envelope, msg) {
    this.#unsent.add({ ...envelope, msg, file: null });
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

  /**
   * Handle an ERROR event.
   * @param {import("../net/protocol.js").ErrorData} error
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
   * Remove a stored or discarded message, with its draft and upload.
   * @param {string} clientId
   * @param {number} [seq] the stored message's seq
   * @returns {Unsent | undefined} undefined if the client id is unknown
   */
  drop(clientId, seq) {
    const unsent = this.#unsent.remove(clientId, seq);
    if (unsent) this.#drafts.removeSent(unsent.conversation, clientId);
    this.#uploads.drop(clientId);
    return unsent;
  }

  /**
   * Discard the draft and unsent messages for an erased customer.
   * @param {string} conversation
   */
  forget(conversation) {
    for (const { clientId } of this.messagesIn(conversation)) this.drop(clientId);
    this.#drafts.forget(conversation);
  }

  /** @param {string} conversation */
  getDraft(conversation) {
    return this.#drafts.get(conversation, (clientId) => this.#unsent.get(clientId) !== undefined);
  }

  /**
   * @param {string} conversation
   * @returns {number | undefined} the seq that the draft quotes
   */
  getDraftReplyTo(conversation) {
    return this.#drafts.getReplyTo(conversation);
  }

  /** @param {string} conversation */
  getDraftOrigin(conversation) {
    return this.getDraft(conversation) ? this.#drafts.getOrigin(conversation) : undefined;
  }

  /**
   * @param {string} conversation
   * @param {string} text
   * @param {number} [replyTo]
   * @param {import("./drafts.js").Origin} [origin]
   */
  saveDraft(conversation, text, replyTo, origin) {
    this.#drafts.save(conversation, text, replyTo, origin);
  }

  /**
   * @param {string} clientId
   * @param {string} conversation
   * @param {File} file
   */
  #upload(clientId, conversation, file) {
    const { type } = getFileMetadata(file);
    this.#uploads.add(clientId, { conversation, uploader: this.#user, file, type });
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
