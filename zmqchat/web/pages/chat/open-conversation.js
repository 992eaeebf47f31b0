/**
 * Keeps the conversation that is open complete: merges what comes live by its seq, asks a node after
 * each reconnect for what was missed, and reads from the history what no node sends.
 *
 * Listens before it reads the history, so that nothing falls between the two.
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
   * @param {(messages: Message[]) => void} parts.onPage of the history, already merged
   * @param {() => void} parts.onChanged
   * @param {(refused: Refused, conversation: string) => void} parts.onRefused by the history
   * @param {() => void} parts.onUnreachable no node tells what is older
   * @param {number} [from] seq of the message to begin with, in place of the newest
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

  /** What is known of it: its messages in order, and whether there are older ones. */
  get known() {
    return this.#conversation;
  }

  /** It is no longer shown. */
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

  /** Something came that may belong to what was asked for. */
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

  /** @param {Message} message of whichever conversation */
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
