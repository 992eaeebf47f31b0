/**
 * One customer's chat, on the connection, outbox and conversation that the pages use too. Another
 * person always gets another instance, so no late response or unsent message can reach them.
 *
 * @typedef {import("./state.js").State} State
 * @typedef {import("../protocol.js").Message} Message
 */

import { retryDelayMs } from "../backoff.js";
import { findOffer } from "../buttons.js";
import { CoalescedLoad } from "../coalesced-load.js";
import { Connection } from "../connection.js";
import { OpenConversation } from "../open-conversation.js";
import { Outbox, toStoredMessage } from "../outbox.js";
import { CLOSE_KINDS, KEY, toWellFormed } from "../protocol.js";
import { ReadMarks } from "../read-marks.js";
import { rethrowUnexpected } from "../rest.js";
import { ClientError, toClientError, toCloseError, unreachable } from "./errors.js";
import { RenewingApi } from "./renewing-api.js";
import { toPublicMessage, toPublicUnsent } from "./state.js";
import { Typing } from "./typing.js";

const REPORT_RETRY_MS = 2000;
const NOT_RATED = { mayRate: false, rating: null };

export class CustomerChat {
  user;
  api;
  outbox;
  typing;
  #options;
  #connection;
  /** @type {Pick<State, "status" | "error" | "deskHere" | "teams" | "mayRate" | "rating">} */
  #facts = { status: "connecting", error: null, deskHere: null, teams: [], ...NOT_RATED };
  /** @type {import("../protocol.js").Welcome | undefined} */
  #welcome;
  /** @type {OpenConversation | undefined} */
  #conversation;
  /** @type {ReadMarks | undefined} */
  #readMarks;
  #teamsLoader = new CoalescedLoad(() => this.#loadTeams());
  #seenSeq = 0;
  /** @type {{rating: string, msg: string} | null} until a node confirms it */
  #pendingRating = null;
  /** @type {number | undefined} while online, repeats the reports; otherwise reconnects */
  #retryTimer;
  #rejectionCount = 0; // consecutive connections that ended because of their credentials
  #isClosed = false;

  /**
   * @param {import("./storage.js").Identity} identity
   * @param {object} options
   * @param {string | undefined} options.site
   * @param {import("../nodes.js").NodeList} options.nodes
   * @param {import("../unsent-storage.js").UnsentStorage} options.storage
   * @param {(rejectedToken: string) => Promise<string>} options.renew
   * @param {() => void} options.onChanged
   * @param {() => void} options.onErased
   */
  constructor({ user, token }, options) {
    const { nodes, storage, renew, onChanged } = options;
    this.user = user;
    this.#options = options;
    this.api = new RenewingApi(nodes, token, renew);
    this.outbox = new Outbox({ user, api: this.api, storage, send: this.#sendMessage, onChanged });
    this.typing = new Typing(this.#send, onChanged);
    this.#connection = new Connection({
      user,
      nodes,
      api: {
        getSocketAddress: (...lookup) => this.#getSocketAddress(...lookup),
        getVerdict: this.api.getVerdict.bind(this.api),
      },
      pollingApi: this.api,
      onEvent: ({ key, data }) => this.#handlers[key]?.(data),
      onState: (state) => this.#onState(state),
    });
    this.#connection.start();
  }

  /** @returns {State} */
  describe() {
    const { messages = [], isLoaded = false, hasOlder = false } = this.#conversation?.state ?? {};
    const unsent = this.outbox.messagesIn(this.user).map((message) => {
      return toPublicUnsent(message, this.outbox.getUpload(message.clientId).fraction);
    });
    const isReplying = unsent.some(({ state }) => state !== "refused");
    const isNew = isLoaded && messages.length === 0 && !isReplying;
    return {
      ...this.#facts,
      user: this.user,
      isLoaded,
      messages: messages.map(toPublicMessage),
      unsent,
      hasOlder,
      unreadCount: this.#countUnread(messages),
      deskReadSeq: this.#readMarks?.otherReadSeq ?? 0,
      deskTyping: this.typing.isDeskTyping,
      buttons: isReplying ? [] : (findOffer(messages)?.buttons ?? []),
      teams: isNew ? this.#facts.teams : [],
    };
  }

  /** @param {import("./input.js").NewMessage} message */
  send({ content, ...message }) {
    const envelope = { conversation: this.user, sender: this.user, receiver: "" };
    this.outbox.add({ ...message, ...envelope }, content);
    this.typing.onMessageWritten();
  }

  markRead() {
    const seq = this.#conversation?.state.contiguousSeq ?? 0;
    if (seq <= this.#seenSeq) return;
    this.#seenSeq = seq;
    this.#sendReadMark();
    this.#options.onChanged();
  }

  /**
   * @param {string} rating
   * @param {string} comment
   */
  rate(rating, comment) {
    this.#pendingRating = { rating, msg: toWellFormed(comment) };
    this.#sendReports();
  }

  loadOlder() {
    this.#conversation?.loadOlder();
  }

  checkNow() {
    this.#connection.checkNow();
  }

  freeze() {
    this.#connection.freeze();
  }

  /** Disconnect for good. Unsent messages stay in storage. */
  close() {
    this.#connection.stop("");
    this.#isClosed = true;
    this.#conversation?.close();
    this.#readMarks?.close();
    this.#teamsLoader.stop();
    this.outbox.close();
  }

  /** @type {(event: object) => boolean} */
  #send = (event) => this.#connection.send(event);

  /** @type {(event: any) => boolean} the receiver is unknown while a message is written offline */
  #sendMessage = ({ key, data }) => {
    return this.#send({ key, data: { ...data, receiver: this.#welcome?.desk } });
  };

  /** @type {Record<number, (data: any) => void>} */
  #handlers = {
    [KEY.WELCOME]: (welcome) => this.#onWelcome(welcome),
    [KEY.MESSAGE]: (message) => this.#onMessage(message),
    [KEY.ACK]: (ack) => {
      const unsent = this.outbox.drop(ack.clientId);
      if (unsent) this.#conversation?.merge(toStoredMessage(unsent, ack, null));
    },
    [KEY.ERROR]: (error) => this.#onError(error),
    [KEY.EDIT]: (message) => this.#conversation?.onEdit(message),
    [KEY.RESUME]: (result) => this.#conversation?.onResumed(result),
    [KEY.READ]: (mark) => this.#readMarks?.onRead(mark),
    [KEY.DESK]: ({ here }) => this.#update({ deskHere: here }),
    [KEY.TYPING]: ({ user, typing }) => {
      if (user !== this.user) this.typing.setDeskTyping(typing);
    },
    [KEY.RATE]: ({ mayRate, rating }) => {
      if (!mayRate || rating === this.#pendingRating?.rating) this.#pendingRating = null;
      this.#update({ mayRate, rating });
    },
    [KEY.ERASED]: ({ conversation }) => {
      if (conversation === this.user) this.#options.onErased();
      else this.#openConversation(); // loading reveals whether this customer was erased
    },
  };

  /** @param {Parameters<RenewingApi["getSocketAddress"]>} lookup */
  async #getSocketAddress(...lookup) {
    try {
      return await this.api.getSocketAddress(...lookup);
    } catch (error) {
      // The connection does not report why it waits. While it polls, a failed lookup is no error.
      if (this.#facts.status !== "online") this.#update({ error: toClientError(error) });
      throw error;
    }
  }

  /** @param {import("../connection.js").State} state */
  #onState(state) {
    if (this.#isClosed) return;
    this.#update({ status: state.name });
    if (state.name === "online") return;
    clearTimeout(this.#retryTimer);
    this.typing.setDeskTyping(false);
    this.#conversation?.disconnected();
    this.outbox.disconnected();
    if (state.name === "closed") this.#onEnded(state);
  }

  /** @param {{cause: string, text: string}} state */
  #onEnded(state) {
    if (state.cause === "erased") return this.#options.onErased();
    const kind = CLOSE_KINDS[state.cause];
    if (kind !== "unknown" && kind !== "signed-out") {
      return this.#update({ error: toCloseError(state) });
    }
    if (kind === "unknown") this.api.markRejected(); // otherwise only a ticket may have expired
    this.#update({ status: "waiting" });
    this.#rejectionCount += 1;
    this.#retryTimer = setTimeout(
      () => this.#connection.start(),
      retryDelayMs(this.#rejectionCount),
    );
  }

  /** @param {import("../protocol.js").Welcome & Partial<import("../polling.js").Poll>} welcome */
  #onWelcome(welcome) {
    const isSameDatabase = welcome.databaseEpoch === this.#welcome?.databaseEpoch;
    this.#welcome = welcome;
    this.#rejectionCount = 0;
    if (isSameDatabase && !welcome.changes?.contradicted) {
      this.#conversation?.connected();
      this.#readMarks?.refresh();
    } else {
      this.#openConversation();
    }
    this.outbox.connected();
    // The outbox has adopted other tabs' messages, which this tab may have received already.
    for (const message of this.#conversation?.state.messages ?? []) this.#markStoredIfOwn(message);
    this.#sendReports();
    // A RATE event follows if the conversation can still be rated.
    this.#update({ error: null, deskHere: welcome.deskHere, ...NOT_RATED });
  }

  /** Load the conversation from scratch. After a restore, every known seq is invalid. */
  #openConversation() {
    const { api } = this;
    const { onChanged } = this.#options;
    this.#conversation?.close();
    this.#readMarks?.close();
    this.#seenSeq = 0;
    this.#conversation = new OpenConversation(this.user, {
      api,
      send: this.#send,
      onChanged,
      onPage: (messages) => this.#onHistoryPage(messages),
      onRefused: ({ code, message }) => this.#connection.stop(code, message),
      onUnreachable: () => this.#update({ error: unreachable() }),
      onContradicted: () => this.#openConversation(),
    });
    const desk = this.#welcome?.desk ?? "";
    this.#readMarks = new ReadMarks({ api, desk, isDeskSide: false, onChanged });
    this.#readMarks.open(this.user);
    onChanged();
  }

  /** @param {Message[]} messages already merged */
  #onHistoryPage(messages) {
    for (const message of messages) this.#markStoredIfOwn(message);
    // Choosing a team is optional, so a refusal is no error.
    if (!this.#conversation?.state.newestSeq) this.#teamsLoader.request().catch(rethrowUnexpected);
    this.#update(this.#facts.status === "online" ? { error: null } : {});
  }

  async #loadTeams() {
    const query = { site: this.#options.site, language: globalThis.navigator?.language };
    const { data } = await this.api.request({ path: "/api/offered-teams", query });
    this.#update({ teams: data });
  }

  /** @param {Message} message */
  #onMessage(message) {
    this.#conversation?.extendTimeout();
    this.#markStoredIfOwn(message);
    this.#conversation?.merge(message);
    if (message.sender !== this.user) return this.typing.setDeskTyping(false);
    // A new question reopens the conversation without a RATE event. A replayed one does not.
    const isNew = Date.parse(message.createTime) >= (this.#welcome?.time ?? 0);
    if (isNew) this.#update(NOT_RATED);
  }

  /** @param {Message} message its ACK may have been lost */
  #markStoredIfOwn({ sender, clientId }) {
    if (sender === this.user && clientId !== null) this.outbox.drop(clientId);
  }

  /** @param {import("../protocol.js").ErrorData} error */
  #onError(error) {
    if (error.clientId) {
      this.outbox.handleError(error);
    } else if (error.retryable) {
      // The error does not name its event. Repeating a read mark or a rating does no harm.
      clearTimeout(this.#retryTimer);
      this.#retryTimer = setTimeout(() => this.#sendReports(), REPORT_RETRY_MS);
    } else {
      this.#pendingRating = null;
      this.#update({ error: new ClientError(error.code, error.msg) });
    }
  }

  /** Send the read mark and the rating, unless a node has confirmed them. */
  #sendReports() {
    this.#sendReadMark();
    if (this.#pendingRating) this.#send({ key: KEY.RATE, data: this.#pendingRating });
  }

  #sendReadMark() {
    if (this.#seenSeq <= (this.#readMarks?.customerReadSeq ?? 0)) return;
    this.#send({ key: KEY.READ, data: { conversation: this.user, seq: this.#seenSeq } });
  }

  /** @param {Message[]} messages */
  #countUnread(messages) {
    if (!this.#readMarks?.unread) return 0; // the marks are not loaded yet
    const readSeq = Math.max(this.#seenSeq, this.#readMarks.customerReadSeq);
    const answers = messages.filter(({ sender, withdrawn }) => sender !== this.user && !withdrawn);
    return answers.filter(({ seq }) => seq > readSeq).length;
  }

  /** @param {Partial<State>} changes */
  #update(changes) {
    Object.assign(this.#facts, changes);
    this.#options.onChanged();
  }
}
