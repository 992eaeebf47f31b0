/**
 * Knows which answers the signed-in agent wrote, on any device. A message names its agent only by
 * display name, which can change and is not unique, so the node is asked.
 *
 * @typedef {import("../../client/protocol.js").Message} Message
 */

import { nullIfNotFound } from "../../client/rest.js";
import { Resource } from "../../net/resource.js";
import { conversationClosed, conversationOpened } from "../state/signals.js";

export class OwnMessages {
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
   * @param {import("../../net/api.js").Api | null} api null if all agents share one account
   * @param {(conversation: string, seqs: number[]) => void} onLoaded
   */
  constructor(api, onLoaded) {
    this.#api = api;
    this.#onLoaded = onLoaded;
    conversationOpened.subscribe((name) => this.open(name));
    conversationClosed.subscribe(() => this.#seqs.close());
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
    return this.#api === null || this.isFromThisPage(message) || Boolean(this.#seqs.data?.includes(message.seq));
  }

  /** @param {string | null} conversation the open conversation */
  open(conversation) {
    return this.#seqs.open(this.#api ? conversation : null);
  }

  /** @param {string} conversation one with a new answer that was not sent from this page */
  async reload(conversation) {
    if (conversation === this.#seqs.key) await this.#seqs.refresh();
    else if (this.#api) this.#onLoaded(conversation, await this.#load(conversation));
  }

  /** @param {string} user */
  async #load(user) {
    if (this.#api === null) return [];
    const request = this.#api.get("/api/conversations/{user}/own-messages", { params: { user } });
    // The conversation may just have moved to another team.
    return (await nullIfNotFound(request))?.data ?? [];
  }
}
