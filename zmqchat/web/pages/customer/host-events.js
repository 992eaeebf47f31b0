/**
 * Reports events to the host page: live messages, the unread count while the frame is hidden, and
 * the connection status.
 *
 * A message is live if it was written after the connection opened, by the database clock. Replayed
 * messages are older than that.
 *
 * @typedef {import("./host.js").Host} Host
 * @typedef {import("../net/api.js").Api} Api
 * @typedef {import("../net/protocol.js").Message} Message
 */

import { KEY } from "../net/protocol.js";
import { Refused, Unreachable } from "../net/rest.js";
import { isInSight } from "../ui/visibility.js";
import { Unread } from "./unread.js";

export class News {
  #host;
  #api;
  #desk;
  #unread;
  #user = "";
  #since = 0; // when the connection began
  #newest = 0; // seq of the newest message handled
  #told = 0;
  /** @type {Record<number, (data: any) => void>} */
  #handlers = {
    [KEY.WELCOME]: ({ user, time }) => {
      this.#user = user;
      this.#since = time;
      this.#catchUp();
    },
    [KEY.MESSAGE]: (message) => {
      this.#unread.add(message);
      this.tellUnread();
      this.#tellMessage(message);
    },
    [KEY.READ]: ({ reader, seq }) => {
      if (reader !== this.#user) return;
      this.#unread.read(seq);
      this.tellUnread();
    },
  };

  /**
   * @param {Host} host
   * @param {Api} api
   * @param {string} desk the desk's account
   */
  constructor(host, api, desk) {
    this.#host = host;
    this.#api = api;
    this.#desk = desk;
    this.#unread = new Unread(desk);
    document.addEventListener("visibilitychange", () => this.tellUnread());
  }

  /** @param {any} event */
  onEvent(event) {
    this.#handlers[event.key]?.(event.data);
  }

  /** @param {import("../net/connection.js").State} state */
  onState(state) {
    this.#host.say("status", { status: state.name });
  }

  tellUnread() {
    const count = isInSight() ? 0 : this.#unread.count;
    if (count === this.#told) return;
    this.#told = count;
    this.#host.say("unread", { count });
  }

  /** @param {Message} message */
  #tellMessage({ seq, sender, agent, msg, createTime }) {
    if (seq <= this.#newest) return; // duplicate
    this.#newest = seq;
    if (Date.parse(createTime) < this.#since) return;
    const from = sender === this.#desk ? "desk" : "customer";
    this.#host.say("message", { message: { seq, from, agent, text: msg, time: createTime } });
  }

  /** Load the customer's read mark and unread messages. */
  async #catchUp() {
    try {
      const { lastSeq, customerReadSeq } = await this.#api.standing(this.#user);
      this.#unread.read(customerReadSeq);
      if (lastSeq > this.#unread.readUpTo) {
        const beyond = { after: this.#unread.readUpTo };
        const { messages } = await this.#api.history(this.#user, beyond);
        for (const message of messages) this.#unread.add(message);
      }
      this.tellUnread();
    } catch (error) {
      // The chat makes the same requests and reports errors. The next connection retries.
      if (!(error instanceof Refused || error instanceof Unreachable)) throw error;
    }
  }
}
