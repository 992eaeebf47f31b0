/**
 * Coordinates a user's drafts, unsent messages and uploads until a node has stored them.
 *
 * @typedef {import("./unsent.js").Unsent} Unsent
 * @typedef {import("../net/api.js").Api} Api
 *
 * @typedef {object} Envelope
 * @property {string} conversation
 * @property {string} sender
 * @property {string} receiver
 */

import { Drafts } from "./drafts.js";
import { fileMetadata } from "./file-kinds.js";
import { LOST, UnsentMessages } from "./unsent.js";
import { Uploads } from "./uploads.js";

const NO_FILE = "no_file"; // error code for an expired or unknown upload
const PROGRESS_MS = 250;

export class Outgoing {
  #user;
  #drafts;
  #unsent;
  #uploads;
  #changed;
  /** @type {number | undefined} */
  #timer;

  /**
   * @param {object} options
   * @param {string} options.user
   * @param {Api} options.api
   * @param {(event: object) => boolean} options.send
   * @param {() => void} options.changed
   * @param {(conversation: string, before: string, after: string) => void} options.onDraft another
   *   tab has changed a draft
   */
  constructor({ user, api, send, changed, onDraft }) {
    this.#user = user;
    this.#changed = changed;
    this.#drafts = new Drafts(user);
    this.#drafts.watch(onDraft);
    this.#unsent = new UnsentMessages(user, send, changed);
    this.#uploads = new Uploads(api.upload.bind(api), {
      onDone: (clientId, file) => this.#unsent.uploaded(clientId, file),
      onRefused: (clientId, { code, message }) => this.#unsent.refuse(clientId, code, message),
      onFailed: (clientId) => this.#unsent.uploadFailed(clientId),
      onProgress: (clientId) => this.#onProgress(clientId),
    });
  }

  /** Whether there are no drafts and no unsent messages. */
  get isEmpty() {
    return this.#unsent.isEmpty && this.#drafts.isEmpty;
  }

  /**
   * Send a text and files. The text becomes the caption of the first file.
   * @param {Envelope} envelope
   * @param {string} text
   * @param {File[]} files
   */
  write(envelope, text, files) {
    const { conversation } = envelope;
    const sent = files.length > 0 ? files : [null];
    for (const [index, file] of sent.entries()) {
      const msg = index === 0 ? text : "";
      const clientId = this.#unsent.add({ ...envelope, msg, file: file && fileMetadata(file) });
      if (index === 0) this.#drafts.sent(conversation, text, clientId);
      if (file) this.#upload(clientId, conversation, file);
    }
  }

  /**
   * @param {string} conversation
   * @returns {Unsent[]} in the order they were written
   */
  messagesIn(conversation) {
    return this.#unsent.messagesIn(conversation);
  }

  /**
   * Pin stuck messages to their current position in the thread.
   * @param {string} conversation
   * @param {number} newest the conversation's newest seq
   */
  pinStuck(conversation, newest) {
    this.#unsent.pinStuck(conversation, newest);
  }

  /**
   * @param {string} clientId
   * @returns {{file: File | null, fraction: number}} the message's file, if this page has it, and
   *   the fraction uploaded
   */
  uploadOf(clientId) {
    return { file: this.#uploads.fileOf(clientId), fraction: this.#uploads.progressOf(clientId) };
  }

  /** Resume sending and uploading. */
  connected() {
    this.#unsent.connected();
    this.#uploads.wake();
  }

  disconnected() {
    this.#unsent.disconnected();
  }

  /**
   * Handle an ERROR event.
   * @param {import("../net/protocol.js").Failure} failure
   * @returns {boolean} whether the error refers to an unsent message
   */
  failed(failure) {
    return this.#unsent.failed(failure);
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
    else if (this.#uploads.restart(clientId)) this.#unsent.uploading(clientId);
    else this.#unsent.refuse(clientId, LOST, "");
  }

  /**
   * Remove a stored or discarded message, with its draft and upload.
   * @param {string} clientId
   * @param {number} [seq] the stored message's seq
   * @returns {Unsent | undefined} undefined if the client id is unknown
   */
  drop(clientId, seq) {
    const unsent = this.#unsent.remove(clientId, seq);
    if (unsent) this.#drafts.settled(unsent.conversation, clientId);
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
  draftOf(conversation) {
    return this.#drafts.get(conversation, (clientId) => this.#unsent.get(clientId) !== undefined);
  }

  /**
   * @param {string} conversation
   * @param {string} text
   */
  saveDraft(conversation, text) {
    this.#drafts.save(conversation, text);
  }

  /**
   * @param {string} clientId
   * @param {string} conversation
   * @param {File} file
   */
  #upload(clientId, conversation, file) {
    const { type } = fileMetadata(file);
    this.#uploads.add(clientId, { conversation, uploader: this.#user, file, type });
  }

  /**
   * Handle upload progress, also after a retry. Rendering is throttled.
   * @param {string} clientId
   */
  #onProgress(clientId) {
    if (this.#unsent.get(clientId)?.state === "waiting") this.#unsent.uploading(clientId);
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      this.#changed();
    }, PROGRESS_MS);
  }
}
