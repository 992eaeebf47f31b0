/**
 * Uploads the files of unsent messages one at a time, which keeps the messages in order.
 *
 * If no node responds, the upload is retried until it succeeds or the user cancels it. A file is
 * retained until its message is stored, because the uploaded copy may expire on the node and have
 * to be sent again.
 *
 * @typedef {import("./protocol.js").FileMetadata} FileMetadata
 * @typedef {import("./files.js").UploadRequest} UploadRequest
 *
 * @typedef {object} Upload
 * @property {UploadRequest} payload
 * @property {number} fraction the upload progress, from 0 to 1
 * @property {boolean} isDone
 */

import { retryDelayMs } from "./backoff.js";
import { RateLimited, Refused, Unreachable } from "./rest.js";

export class Uploads {
  #upload;
  #listener;
  /** @type {Map<string, Upload>} uploads by client id, oldest first */
  #uploads = new Map();
  /** @type {{clientId: string, controller: AbortController} | null} the active upload */
  #current = null;
  #failureCount = 0; // consecutive failures
  /** @type {number | undefined} */
  #retryTimer;

  /**
   * @param {import("./chat-api.js").ChatApi["upload"]} upload
   * @param {object} listener
   * @param {(clientId: string, file: FileMetadata) => void} listener.onDone
   * @param {(clientId: string, refused: Refused) => void} listener.onRefused
   * @param {(clientId: string) => void} listener.onFailed called if the upload will be retried
   * @param {(clientId: string) => void} listener.onProgress
   * @param {(payload: UploadRequest) => Promise<UploadRequest>} listener.prepare
   */
  constructor(upload, listener) {
    this.#upload = upload;
    this.#listener = listener;
  }

  get isUploading() {
    return [...this.#uploads.values()].some(({ isDone }) => !isDone);
  }

  /**
   * @param {string} clientId
   * @param {UploadRequest} payload
   */
  add(clientId, payload) {
    this.#uploads.set(clientId, { payload, fraction: 0, isDone: false });
    this.#startNext();
  }

  /**
   * Restart an upload from the beginning.
   * @param {string} clientId
   * @returns {boolean} false if this page does not have the file
   */
  restart(clientId) {
    const upload = this.#uploads.get(clientId);
    if (upload === undefined) return false;
    Object.assign(upload, { fraction: 0, isDone: false });
    this.retryNow();
    return true;
  }

  /** Skip the retry delay, after a reconnect or at the user's request. */
  retryNow() {
    clearTimeout(this.#retryTimer);
    this.#retryTimer = undefined;
    this.#startNext();
  }

  /**
   * Release the file of a stored or discarded message.
   * @param {string} clientId
   */
  drop(clientId) {
    if (!this.#uploads.delete(clientId)) return;
    if (this.#current?.clientId === clientId) this.#current.controller.abort();
  }

  /** Cancel all uploads. */
  close() {
    clearTimeout(this.#retryTimer);
    for (const clientId of this.#uploads.keys()) this.drop(clientId);
  }

  /** @param {string} clientId */
  getFile(clientId) {
    return this.#uploads.get(clientId)?.payload.file ?? null;
  }

  /**
   * @param {string} clientId
   * @returns {number} upload progress from 0 to 1
   */
  getProgress(clientId) {
    return this.#uploads.get(clientId)?.fraction ?? 0;
  }

  #startNext() {
    if (this.#current !== null || this.#retryTimer !== undefined) return;
    for (const [clientId, upload] of this.#uploads) {
      if (!upload.isDone) {
        this.#run(clientId, upload);
        return;
      }
    }
  }

  /**
   * @param {string} clientId
   * @param {Upload} upload
   */
  async #run(clientId, upload) {
    const controller = new AbortController();
    this.#current = { clientId, controller };
    const onProgress = (/** @type {number} */ fraction) => {
      upload.fraction = fraction;
      this.#listener.onProgress(clientId);
    };
    try {
      upload.payload = await this.#listener.prepare(upload.payload);
      if (controller.signal.aborted) return;
      const file = await this.#upload(upload.payload, { onProgress, signal: controller.signal });
      this.#failureCount = 0;
      upload.isDone = true;
      if (!controller.signal.aborted) this.#listener.onDone(clientId, file);
    } catch (error) {
      if (!controller.signal.aborted) this.#handleError(clientId, upload, error);
    } finally {
      this.#current = null;
      this.#startNext();
    }
  }

  /**
   * @param {string} clientId
   * @param {Upload} upload
   * @param {unknown} error
   */
  #handleError(clientId, upload, error) {
    if (error instanceof Unreachable) {
      this.#failureCount += 1;
      const minDelayMs = error instanceof RateLimited ? error.retryAfterS * 1000 : 0;
      const delayMs = minDelayMs + retryDelayMs(this.#failureCount);
      this.#retryTimer = setTimeout(() => this.retryNow(), delayMs);
      this.#listener.onFailed(clientId);
    } else if (error instanceof Refused) {
      upload.isDone = true;
      this.#listener.onRefused(clientId, error);
    } else {
      throw error;
    }
  }
}
