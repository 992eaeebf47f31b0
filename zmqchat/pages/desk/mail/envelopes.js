/**
 * Loads the envelopes of one conversation. An envelope says which messages came as one e-mail, and
 * has everything that they lack: the real sender, the recipients, the refused files.
 *
 * @typedef {import("../../client/protocol.js").Message} Message
 * @typedef {{seq: number, name: string, bytes: number, reason: string, program?: boolean}} RefusedFile
 *
 * @typedef {object} MailEnvelope
 * @property {number} id
 * @property {number} seq
 * @property {number} lastSeq
 * @property {{address: string, name: string} | null} sender
 * @property {{address: string, name: string} | null} [via] the form or person that passed it on
 * @property {{address: string, name: string} | null} [suggested] a customer named in its text
 * @property {boolean} [customerForward] whether a customer forwarded it, and not a colleague
 * @property {boolean} [redirected] whether an agent chose to answer somebody else
 * @property {boolean} fromCustomer
 * @property {string[]} to without the shop's own addresses, like `cc`
 * @property {string[]} cc
 * @property {string} subject
 * @property {string} kind
 * @property {boolean | null} verified null if the mailbox trusts no server's check
 * @property {string | null} sentTime by the sender's clock
 * @property {boolean} hasFolded
 * @property {string | null} problem why it was not read
 * @property {number[]} foldedSeqs small pictures, such as the logos of a signature
 * @property {{seq: number}[]} [repeatedPictures] the earlier messages that have its other pictures
 * @property {RefusedFile[]} refusedFiles
 * @property {boolean} hasOriginal
 * @property {boolean} [plain] whether it is known to have no HTML
 * @property {string} [layout] JSON; see layout.js
 * @property {"none" | "in_layout" | "lost"} [marks] where its highlights and colours are
 * @property {number} [omittedPictures]
 * @property {number[]} [pictureSeqs] in the order of the mail
 * @property {string} [quote] the folded text, if the desk has it nowhere else
 */

import { api } from "../../chat/session.js";
import { conversationPath } from "../../client/chat-api.js";
import { CoalescedLoad } from "../../client/coalesced-load.js";
import { nullIfNotFound, rethrowUnexpected } from "../../client/rest.js";
import { usesMail } from "../conversation/channels.js";

const PAGE_SIZE = 100;

/** @param {Message} message imported ones have no client id */
export function isImportedMail({ clientId, conversation }) {
  return !clientId && usesMail(conversation);
}

/** @param {Message} message */
function mayHaveEnvelope(message) {
  if (isImportedMail(message)) return message.sender === message.conversation;
  return message.clientId?.startsWith("email:");
}

export class Envelopes {
  path;
  /** @type {Error | null} why the last load failed */
  error = null;
  #conversation;
  #onLoaded;
  /** @type {Map<number, MailEnvelope>} by the seq of each message */
  #bySeq = new Map();
  /** @type {Set<number>} */
  #requested = new Set();
  /** @type {Set<number>} */
  #missing = new Set();
  #loader = new CoalescedLoad(() => this.#load());

  /**
   * @param {string} conversation
   * @param {() => void} onLoaded
   */
  constructor(conversation, onLoaded) {
    this.path = `${conversationPath(conversation)}/mails`;
    this.#conversation = conversation;
    this.#onLoaded = onLoaded;
  }

  get isEmpty() {
    return this.#bySeq.size === 0;
  }

  /** @returns {"loading" | "loaded" | "failed"} */
  get state() {
    if (!this.isLoading) return "loaded";
    return this.error ? "failed" : "loading";
  }

  get isLoading() {
    return this.#missing.size > 0;
  }

  /** @param {number} seq */
  isAwaited(seq) {
    return this.#missing.has(seq) && !this.error;
  }

  /** @param {number} seq */
  find(seq) {
    return this.#bySeq.get(seq);
  }

  /** @param {Message[]} messages without e-mails among them, nothing is requested */
  async loadFor(messages) {
    const isNew = (/** @type {Message} */ { seq }) => !this.#requested.has(seq) && !this.#bySeq.has(seq);
    const mailed = messages.filter((message) => isNew(message) && mayHaveEnvelope(message));
    for (const { seq } of mailed) for (const set of [this.#requested, this.#missing]) set.add(seq);
    if (mailed.length > 0) await this.#loader.request();
  }

  close() {
    this.#loader.stop();
    this.#missing.clear();
  }

  /** @param {Promise<{data: unknown}>} request */
  async #readPage(request) {
    try {
      const response = await nullIfNotFound(request);
      this.error = null;
      return /** @type {MailEnvelope[]} */ (response?.data ?? []);
    } catch (error) {
      rethrowUnexpected(error);
      this.error = error;
      this.#onLoaded();
      throw error;
    }
  }

  async #load() {
    while (this.#missing.size > 0) {
      const before = Math.max(...this.#missing) + 1;
      const options = { params: { user: this.#conversation }, query: { before } };
      const preload = api.preloads.take({ path: this.path });
      const page = await this.#readPage(preload ?? api.get("/api/conversations/{user}/mails", options));
      for (const mail of page) {
        for (let seq = mail.seq; seq <= mail.lastSeq; seq += 1) this.#bySeq.set(seq, mail);
      }
      const start = page.length < PAGE_SIZE ? 0 : page[0].seq;
      for (const seq of this.#missing) {
        // A preloaded page may be older than the message.
        const hasNone = !preload && seq >= start && seq < before;
        if (this.#bySeq.has(seq) || hasNone) this.#missing.delete(seq);
      }
      this.#onLoaded();
    }
  }
}
