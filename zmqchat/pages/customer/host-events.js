/**
 * Reports live messages and the connection status to the host page, which embeds the chat. While
 * the frame is hidden, also reports the unread count and the newest answer.
 *
 * A message is live, rather than replayed, if it was written after the connection opened. Its seq
 * decides that, since the database's clock can be set back.
 *
 * @typedef {import("./host.js").Host} Host
 * @typedef {import("../net/api.js").Api} Api
 * @typedef {import("../client/protocol.js").Message} Message
 */

import { CLOSE_KINDS, KEY } from "../client/protocol.js";
import { rethrowUnexpected } from "../client/rest.js";
import { browserStorage } from "../ui/browser/storage.js";
import { isPageVisible } from "../ui/browser/visibility.js";
import { AnswerPreview } from "./answer-preview.js";
import { LAST_MESSAGE_KEY } from "./ownership.js";
import { getOpeningSeqs, UnreadCounter } from "./unread.js";

/**
 * On later pages, a widget with a recent message connects even to a busy node.
 * @param {{createTime: string}[]} messages
 */
function storeLastMessageTime(messages) {
  const time = Math.max(...messages.map(({ createTime }) => Date.parse(createTime)));
  const stored = Number(browserStorage.get(LAST_MESSAGE_KEY));
  if (time > stored) browserStorage.set(LAST_MESSAGE_KEY, String(time));
}

export class HostEvents {
  #host;
  #api;
  #desk;
  #unread;
  #preview = new AnswerPreview((answer) => this.#host.post("answer", { answer }));
  #user = "";
  #openingSeq = 0; // later messages are live
  #newestSeq = 0;
  /** @type {Set<string>} */
  #reportedIds = new Set();
  #reportedCount = 0;
  #unreadLoaded = Promise.resolve();
  /** @type {Record<number, (data: any) => void>} */
  #handlers = {
    [KEY.WELCOME]: (welcome) => {
      this.#user = welcome.user;
      const lastSeq = welcome.lastSeq ?? welcome.changes?.upTo ?? this.#newestSeq; // `upTo` while polling
      if (lastSeq < this.#newestSeq) this.#forgetSeqs();
      this.#openingSeq = lastSeq;
      this.#newestSeq = lastSeq;
      this.#unreadLoaded = this.#loadUnread(welcome);
    },
    [KEY.ACK]: (ack) => storeLastMessageTime([ack]), // the page may be left before the echo
    [KEY.MESSAGE]: (message) => {
      this.#addMessages([message]);
      this.#reportMessage(message);
    },
    [KEY.EDIT]: async (message) => {
      await this.#unreadLoaded; // without the read mark, replayed edits would look unread
      this.#addMessages([message]);
    },
    [KEY.READ]: ({ reader, seq }) => {
      if (reader !== this.#user) return;
      this.#markRead(seq);
      this.reportUnread();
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
    this.#unread = new UnreadCounter(desk);
    document.addEventListener("visibilitychange", () => this.reportUnread());
  }

  /** @param {any} event */
  onEvent(event) {
    this.#handlers[event.key]?.(event.data);
  }

  /** @param {import("../client/connection.js").State} state */
  onState(state) {
    this.#host.post("status", { status: state.name });
    const kind = state.name === "closed" && CLOSE_KINDS[state.cause];
    if ((kind !== "unknown" && kind !== "banned") || this.#reportedCount === 0) return;
    // The conversation was erased, or is no longer this visitor's. The host outlives this frame.
    this.#reportedCount = 0;
    this.#host.post("unread", { count: 0 });
    this.#host.post("answer", { answer: null });
  }

  onContradicted() {
    this.#forgetSeqs();
    this.#newestSeq = this.#openingSeq;
    this.#unreadLoaded = this.#loadUnread({ user: this.#user });
  }

  #forgetSeqs() {
    this.#unread.reset();
    this.#preview.reset();
  }

  reportUnread() {
    const count = isPageVisible() ? 0 : this.#unread.count;
    if (count === this.#reportedCount) return;
    this.#reportedCount = count;
    this.#host.post("unread", { count });
  }

  /** @param {Message[]} messages in order */
  #addMessages(messages) {
    for (const message of messages) this.#unread.add(message);
    storeLastMessageTime(messages);
    this.reportUnread();
    const answer = messages.filter(({ sender }) => sender === this.#desk).pop();
    if (answer === undefined) return;
    if (isPageVisible()) this.#preview.markRead(answer.seq);
    else this.#preview.add(answer);
  }

  /** @param {number} seq */
  #markRead(seq) {
    this.#unread.markRead(seq);
    this.#preview.markRead(seq);
  }

  /** @param {Message} message */
  #reportMessage({ id, seq, sender, agent, msg, createTime }) {
    if (seq <= this.#openingSeq || this.#reportedIds.has(id)) return;
    this.#reportedIds.add(id);
    this.#newestSeq = Math.max(this.#newestSeq, seq);
    const from = sender === this.#desk ? "desk" : "customer";
    this.#host.post("message", { message: { seq, from, agent, text: msg, time: createTime } });
  }

  /**
   * Load the customer's read mark and unread messages.
   * @param {Parameters<typeof getOpeningSeqs>[1]} welcome
   */
  async #loadUnread(welcome) {
    try {
      const { lastSeq, customerReadSeq } = await getOpeningSeqs(this.#api, welcome);
      this.#markRead(customerReadSeq);
      if (lastSeq > this.#unread.readSeq) {
        const range = { after: this.#unread.readSeq };
        const { messages } = await this.#api.history(this.#user, range);
        this.#addMessages(messages);
      }
      this.reportUnread();
    } catch (error) {
      // Once opened, the chat reports errors itself. The next connection retries.
      rethrowUnexpected(error);
    }
  }
}
