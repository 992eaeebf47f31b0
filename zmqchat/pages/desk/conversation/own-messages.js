/**
 * Knows which answers the signed-in agent wrote, on any device. A message names its agent only by
 * display name, which can change and is not unique, so the node is asked.
 *
 * @typedef {import("../../client/protocol.js").Message} Message
 */

import { conversationPath } from "../../client/chat-api.js";
import { CoalescedLoad } from "../../client/coalesced-load.js";
import { nullIfNotFound } from "../../client/rest.js";
import { conversationOpened } from "../state/signals.js";

export class OwnMessages {
  #api;
  #onLoaded;
  /** @type {Set<string>} the client ids of messages that were sent from this page */
  #clientIds = new Set();
  /** @type {string | null} */
  #conversation = null;
  /** @type {number[]} the agent's messages in the open conversation */
  #seqs = [];
  #loader = new CoalescedLoad(() => this.#load(this.#conversation));

  /**
   * @param {import("../../net/api.js").Api | null} api null if all agents share one account
   * @param {(conversation: string, seqs: number[]) => void} onLoaded
   */
  constructor(api, onLoaded) {
    this.#api = api;
    this.#onLoaded = onLoaded;
    conversationOpened.subscribe((name) => this.open(name));
  }

  /** @param {{clientId?: string}} [data] the data of an outgoing event */
  onSending(data) {
    if (data?.clientId) this.#clientIds.add(data.clientId);
  }

  /** @param {Message} message */
  isFromThisPage({ clientId }) {
    return this.#clientIds.has(clientId ?? "");
  }

  /** @param {Message} message an answer in the open conversation */
  has(message) {
    return this.#api === null || this.isFromThisPage(message) || this.#seqs.includes(message.seq);
  }

  /** @param {string | null} conversation the open conversation */
  open(conversation) {
    if (conversation !== this.#conversation) this.#seqs = [];
    this.#conversation = conversation;
    return this.#loader.request();
  }

  /** @param {string} conversation one with a new answer that was not sent from this page */
  reload(conversation) {
    return conversation === this.#conversation ? this.#loader.request() : this.#load(conversation);
  }

  /** @param {string | null} conversation */
  async #load(conversation) {
    if (this.#api === null || conversation === null) return;
    const path = `${conversationPath(conversation)}/own-messages`;
    // The conversation may just have moved to another team.
    const seqs = (await nullIfNotFound(this.#api.request({ path })))?.data ?? [];
    if (conversation === this.#conversation) this.#seqs = seqs;
    this.#onLoaded(conversation, seqs);
  }
}
