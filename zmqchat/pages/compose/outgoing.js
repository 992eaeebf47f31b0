/**
 * The outbox of a page, with the user's drafts.
 *
 * @typedef {import("../client/unsent.js").Unsent} Unsent
 * @typedef {import("../net/api.js").Api} Api
 * @typedef {import("../client/unsent.js").Envelope} Envelope
 */

import { Drafts } from "./drafts.js";
import { getFileMetadata } from "./file-kinds.js";
import { downscaleToFit } from "./downscale.js";
import { Outbox } from "../client/outbox.js";
import { openUnsentStorage } from "./page-unsent-storage.js";
import { guardUnload } from "./unload-guard.js";

export class Outgoing extends Outbox {
  #drafts;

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
    super({ user, api, send, onChanged, storage: openUnsentStorage(user), prepare: downscaleToFit });
    this.#drafts = new Drafts(user);
    this.#drafts.watch(onDraft);
    addEventListener("storage", (change) => this.onStorage(change));
    guardUnload(() => this.isUploading);
  }

  /** Whether there are no drafts and no unsent messages. */
  get isEmpty() {
    return super.isEmpty && this.#drafts.isEmpty;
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
      const clientId = this.add({ ...envelope, ...body, file: metadata }, file);
      if (index === 0) this.#drafts.markSent(conversation, text, clientId, generated ? { generated } : undefined);
    }
  }

  /**
   * Send a text that is not the draft.
   * @param {Envelope} envelope
   * @param {string} msg
   */
  sendChoice(envelope, msg) {
    this.add({ ...envelope, msg, file: null });
  }

  /**
   * Remove a stored or discarded message, with its draft and upload.
   * @param {string} clientId
   * @param {number} [seq] the stored message's seq
   * @returns {Unsent | undefined} undefined if the client id is unknown
   */
  drop(clientId, seq) {
    const unsent = super.drop(clientId, seq);
    if (unsent) this.#drafts.removeSent(unsent.conversation, clientId);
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
    return this.#drafts.get(conversation, (clientId) => this.has(clientId));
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
}
