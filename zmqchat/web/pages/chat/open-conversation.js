/**
 * Keeps the open conversation complete: merges live messages by seq, sends RESUME after each
 * reconnect, and fills remaining gaps from the history.
 *
 * Live messages are accepted before the history is loaded, so none is lost in between.
 *
 * @typedef {import("../net/api.js").Api} Api
 * @typedef {import("../net/protocol.js").Message} Message
 * @typedef {import("../net/protocol.js").Resumed} Resumed
 */

import { Asking } from "../net/pending-resume.js";
import { Conversation } from "./conversation.js";
import { History } from "./history.js";
import { KEY } from "../net/protocol.js";
import { Refused, Unreachable } from "../net/rest.js";

export class OpenConversation {
  #conversation;
  #history;
  #resuming;
  #onChanged;
  #onRefused;
  #onUnreachable;

  /**
   * @param {string} name
   * @param {object} parts
   * @param {Api} parts.api
   * @param {(event: object) => boolean} parts.send
   * @param {(messages: Message[]) => void} parts.onPage gets each history page after merging
   * @param {() => void} parts.onChanged
   * @param {(refused: Refused, conversation: string) => void} parts.onRefused loading history
   *   failed
   * @param {() => void} parts.onUnreachable no node could be reached for older messages
   * @param {number} [from] seq of the message to start at instead of the newest
   */
  constructor(name, { api, send, onPage, onChanged, onRefused, onUnreachable }, from = 0) {
    this.#conversation = new Conversation(name);
    this.#history = new History(api, this.#conversation, onPage, from);
    this.#resuming = new Asking(send, () => this.#readOn());
    this.#onChanged = onChanged;
    this.#onRefused = onRefused;
    this.#onUnreachable = onUnreachable;
    this.#readOn();
  }

  get name() {
    return this.#conversation.name;
  }

  /** The loaded messages and their paging state. */
  get known() {
    return this.#conversation;
  }

  /** Stop loading and resuming. */
  close() {
    this.#history.close();
    this.#resuming.stop();
  }

  connected() {
    const { name, loaded, upTo } = this.#conversation;
    const resume = { key: KEY.RESUME, data: { conversation: name, after: upTo } };
    if (!loaded || !this.#resuming.ask(resume)) this.#readOn();
  }

  disconnected() {
    this.#resuming.stop();
  }

  /** Extend the RESUME timeout after a message that may be part of the reply. */
  heard() {
    this.#resuming.heard();
  }

  /** @param {Resumed} resumed */
  resumed({ conversation, upTo, complete }) {
    if (!this.#resuming.waits || conversation !== this.name) return;
    this.#resuming.stop();
    if (complete) this.#conversation.resumed(upTo);
    else this.#conversation.loadAnew();
    if (!complete || this.#conversation.incomplete) this.#readOn();
    this.#onChanged();
  }

  /** @param {Message} message ignored if it belongs to another conversation */
  merge(message) {
    if (message.conversation !== this.name) return;
    this.#conversation.add(message);
    const { loaded, incomplete } = this.#conversation;
    if (loaded && incomplete && !this.#resuming.waits) this.#readOn();
    this.#onChanged();
  }

  readBack() {
    this.#reading(this.#history.readBack());
  }

  #readOn() {
    this.#reading(this.#history.readOn());
  }

  /** @param {Promise<void>} reading */
  async #reading(reading) {
    try {
      await reading;
    } catch (error) {
      if (error instanceof Refused) this.#onRefused(error, this.name);
      else if (error instanceof Unreachable) this.#onUnreachable();
      else throw error;
      this.#onChanged();
    }
  }
}
