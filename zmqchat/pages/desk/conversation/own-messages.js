/**
 * Knows which answers the signed-in agent wrote, on any device. A message names its agent only by
 * display name, which can change and is not unique, so the node is asked.
 *
 * @typedef {import("../../client/protocol.js").Message} Message
 */

import { nullIfNotFound } from "../../client/rest.js";
import { SENT_PREFIX } from "../../compose/clear-local-data.js";
import { Resource } from "../../net/resource.js";
import { browserStorage } from "../../ui/browser/storage.js";
import { conversationClosed } from "../state/signals.js";

const MAX_STORED_IDS = 500;
export const MAX_CATCH_UP_MS = 3000;

export class OwnMessages {
  #storageKey;
  #api;
  #onLoaded;
  /** @type {Set<string>} the client ids of messages that were sent from this page */
  #clientIds = new Set();
  /** @type {Resource<number[]>} the agent's messages in the open conversation */
  #seqs = new Resource(
    (conversation) => this.#load(conversation),
    () => this.#seqs.data && this.#onLoaded(this.#seqs.key ?? "", this.#seqs.data),
  );

  /**
   * @param {string} user
   * @param {import("../../net/api.js").Api | null} api null if all agents share one account
   * @param {(conversation: string, seqs: number[]) => void} onLoaded
   */
  constructor(user, api, onLoaded) {
    this.#storageKey = SENT_PREFIX + user;
    this.#api = api;
    this.#onLoaded = onLoaded;
    conversationClosed.subscribe(() => this.#seqs.close());
  }

  /** @param {{clientId?: string}} [data] the data of an outgoing event */
  onSending(data) {
    if (!data?.clientId || this.#clientIds.has(data.clientId)) return;
    this.#clientIds.add(data.clientId);
    if (this.#api === null) return;
    const ids = [...this.#readStoredIds(), data.clientId];
    browserStorage.set(this.#storageKey, ids.slice(-MAX_STORED_IDS).join("\n"));
  }

  /** @param {string} clientId in any tab, also before a reload */
  isFromThisBrowser(clientId) {
    return this.#clientIds.has(clientId) || this.#readStoredIds().includes(clientId);
  }

  /** @param {Message} message */
  isFromThisPage({ clientId }) {
    return this.#clientIds.has(clientId ?? "");
  }

  /** @param {Message} message an answer in the open conversation */
  has(message) {
    return this.#api === null || this.isFromThisPage(message) || Boolean(this.#seqs.data?.includes(message.seq));
  }

  /**
   * @param {string} conversation
   * @param {Message | null} newest as far as the lists know
   */
  open(conversation, newest) {
    if (conversation !== this.#seqs.key) this.#seqs.close();
    const isFirstQuestion = newest?.seq === 1 && newest.sender === conversation;
    if (this.#api && !isFirstQuestion) this.#seqs.open(conversation);
  }

  /** @param {readonly Message[]} thread the open conversation's; it may have got its first answer */
  follow(thread) {
    if (this.#api === null || this.#seqs.key !== null) return;
    const answer = thread.find((one) => one.sender !== one.conversation && !this.isFromThisPage(one));
    if (answer) this.#seqs.open(answer.conversation);
  }

  /** @param {string} conversation one with a new answer that was not sent from this page */
  async reload(conversation) {
    if (conversation === this.#seqs.key) await this.#seqs.refresh();
    else if (this.#api) this.#onLoaded(conversation, await this.#load(conversation));
  }

  /** @returns {Promise<void>} once `has` knows the open conversation's answers, or the node is too slow */
  catchUp() {
    return new Promise((resolve) => {
      setTimeout(resolve, MAX_CATCH_UP_MS);
      this.#seqs.refresh().then(resolve);
    });
  }

  #readStoredIds() {
    return browserStorage.get(this.#storageKey).split("\n").filter(Boolean);
  }

  /** @param {string} user */
  async #load(user) {
    if (this.#api === null) return [];
    const request = this.#api.get("/api/conversations/{user}/own-messages", { params: { user } });
    // The conversation may just have moved to another team.
    return (await nullIfNotFound(request))?.data ?? [];
  }
}
