/**
 * The JavaScript client: a customer's chat without a user interface.
 *
 * Other people's programs rely on every name that this module exports. `Client` decides whose chat
 * is open and notifies listeners; `public/customer-chat.js` is the chat of one person.
 */

import { retryDelayMs } from "./backoff.js";
import { NodeList } from "./nodes.js";
import { CustomerChat } from "./public/customer-chat.js";
import { ClientError, toClientError } from "./public/errors.js";
import { Identities } from "./public/identities.js";
import { checkFile, checkOptions, checkRating, toNewMessage } from "./public/input.js";
import { requireApis } from "./public/runtime.js";
import { EMPTY_STATE, reuseUnchanged, toPublicUnsent } from "./public/state.js";
import { ClientStorage } from "./public/storage.js";
import { TokenDetails } from "./public/token-details.js";
import { RateLimited, Refused, rethrowUnexpected, Unreachable } from "./rest.js";
import { checkOnWake } from "./wake.js";

/** @typedef {import("./public/input.js").Options} Options */
/** @typedef {import("./public/state.js").State} State */
/** @typedef {import("./public/state.js").Message} Message */
/** @typedef {import("./public/state.js").Unsent} Unsent */
/** @typedef {import("./protocol.js").ServerEvent} ServerEvent */
/** @typedef {import("./protocol.js").ClientEvent} ClientEvent */

// The methods are arrow functions, so that they work unbound and through a framework's proxy.
export class Client {
  #site;
  #hasSiteUsers;
  #nodes;
  #storage;
  #identities;
  #tokenDetails;
  /** @type {CustomerChat | null} null until the user is known */
  #chat = null;
  /** @type {Pick<State, "status" | "error">} applies while there is no chat */
  #standing = { status: "closed", error: null };
  /** @type {import("./public/input.js").NewMessage[]} written before the guest was created */
  #earlyMessages = [];
  #announcedUser = ""; // the stored user's name, as this tab last saw it
  #attempt = 0; // responses to earlier sign-in attempts are ignored
  /** @type {number | undefined} */
  #retryTimer;
  /** @type {(() => void)[]} */
  #stopWatching = [];
  /** @type {Set<(state: State) => void>} */
  #listeners = new Set();
  #state = EMPTY_STATE;
  #isStateStale = false;
  #notifiedState = EMPTY_STATE;

  /**
   * Nothing is requested, read or stored before `start`.
   * @param {Options} options
   */
  constructor(options) {
    const urls = checkOptions(options);
    requireApis("URL");
    this.#site = options.site;
    this.#hasSiteUsers = options.getToken !== undefined;
    this.#nodes = new NodeList(urls);
    this.#storage = new ClientStorage(this.#nodes.inOrder()[0], options);
    this.#identities = new Identities(this.#nodes, this.#storage, options);
    this.#tokenDetails = new TokenDetails(this.#nodes);
  }

  /**
   * Return the current state. It is the same object until something changes.
   * @returns {State}
   */
  getState = () => {
    if (this.#isStateStale) {
      const unsent = this.#earlyMessages.map((message) => toPublicUnsent(message));
      const next = this.#chat?.describe() ?? { ...EMPTY_STATE, ...this.#standing, unsent };
      this.#state = reuseUnchanged(this.#state, next);
      this.#isStateStale = false;
    }
    return this.#state;
  };

  /**
   * Call a listener now, and after every change of the state.
   * @param {(state: State) => void} listener
   * @returns {() => void} removes the listener
   */
  subscribe = (listener) => {
    this.#listeners.add(listener);
    listener(this.getState());
    return () => {
      this.#listeners.delete(listener);
    };
  };

  /** Sign in, connect, and stay connected. If already started, check the connection now. */
  start = () => {
    requireApis("queueMicrotask");
    if (this.getState().status !== "closed") return this.#checkNow();
    this.#close(null);
    this.#announcedUser = this.#storage.readAnnouncedUser();
    this.#stopWatching = [
      checkOnWake({ checkNow: () => this.#checkNow(), freeze: () => this.#chat?.freeze() }),
      this.#storage.watch((change) => this.#onStorage(change)),
    ];
    this.#signIn();
  };

  /** Disconnect and empty the state. A guest's identity and unsent messages stay in storage. */
  stop = () => {
    this.#close(null);
  };

  /** Stop in all tabs, and remove everything from this browser. A guest loses the chat. */
  signOut = () => {
    this.#forgetUser(null);
    this.#storage.clear();
  };

  /**
   * Queue a message, also while offline. It is in `state.unsent` until a node has stored it.
   * @param {string} text may be empty with a file
   * @param {import("./public/input.js").SendOptions} [options]
   * @returns {string} the message's client id
   */
  send = (text, options = {}) => {
    const message = toNewMessage(text, options, this.#site);
    if (this.getState().status === "closed") throw notStarted();
    if (this.#chat) this.#chat.send(message);
    // A text without an author could later be sent in the name of another person.
    else if (this.#hasSiteUsers) throw new ClientError("no_user", "wait until state.user is set");
    else this.#earlyMessages.push(message);
    this.#onChanged();
    return message.clientId;
  };

  /**
   * Send a refused message again.
   * @param {string} clientId
   */
  retry = (clientId) => {
    this.#chat?.outbox.retry(clientId);
  };

  /**
   * Remove an unsent message, and cancel its upload. One that has reached a node still arrives.
   * @param {string} clientId
   */
  discard = (clientId) => {
    this.#earlyMessages = this.#earlyMessages.filter((message) => message.clientId !== clientId);
    this.#chat?.outbox.drop(clientId);
    this.#onChanged();
  };

  /** Show the desk that the customer is typing. Call it for every keystroke. */
  typing = () => {
    this.#chat?.typing.report();
  };

  /** Report that the customer has seen all of `state.messages`. */
  markRead = () => {
    this.#chat?.markRead();
  };

  /** Add up to 100 older messages to `state.messages`. */
  loadOlder = () => {
    this.#chat?.loadOlder();
  };

  /**
   * Rate the conversation while `state.mayRate` is true. Another rating replaces the first.
   * @param {"good" | "bad"} rating
   * @param {string} [comment]
   */
  rate = (rating, comment = "") => {
    checkRating(rating, comment);
    if (!this.getState().mayRate) throw new ClientError("forbidden", "state.mayRate is false");
    this.#chat?.rate(rating, comment);
  };

  /**
   * Load the content of a message's file.
   * @param {{id: string}} file
   * @returns {Promise<Blob>}
   */
  download = async (file) => {
    checkFile(file);
    if (!this.#chat) throw notStarted();
    try {
      return await this.#chat.api.downloadFile(this.#chat.user, file.id);
    } catch (error) {
      throw toClientError(error);
    }
  };

  #checkNow() {
    // A page in the back/forward cache misses storage events.
    const user = this.#storage.readAnnouncedUser();
    if (user !== this.#announcedUser) this.#onUserAnnounced(user);
    const chat = this.#chat;
    if (!chat && this.#standing.status === "waiting") this.#signIn();
    // Without working storage, only the site knows of a sign-out in another tab.
    if (chat && !user && this.#hasSiteUsers) this.#renew(chat, "").catch(rethrowUnexpected);
    chat?.checkNow();
  }

  /**
   * Find out who the user is, and open that chat. Retry until it works or is refused for good.
   * @param {{failures?: number, followsOtherTab?: boolean}} [options]
   */
  async #signIn({ failures = 0, followsOtherTab = false } = {}) {
    this.#leaveChat({ status: "connecting", error: failures ? this.#standing.error : null });
    const attempt = this.#attempt;
    try {
      // Retried like an outage, since a polyfill may still be loading.
      requireApis("AbortController", "Blob", "fetch", "performance.now", "WebSocket");
      const identity = await this.#identities.get();
      if (attempt !== this.#attempt) return;
      // Tabs with different users would otherwise make each other sign in for ever.
      if (!followsOtherTab) this.#storage.announceUser(identity.user);
      this.#announcedUser = this.#storage.readAnnouncedUser();
      this.#tokenDetails.send(identity);
      this.#openChat(identity);
    } catch (cause) {
      if (attempt !== this.#attempt) return;
      const error = cause instanceof ClientError ? cause : toClientError(cause);
      if (cause instanceof Refused) return this.#close(error);
      this.#leaveChat({ status: "waiting", error });
      const minDelayMs = cause instanceof RateLimited ? cause.retryAfterS * 1000 : 0;
      const retry = () => this.#signIn({ failures: failures + 1, followsOtherTab });
      this.#retryTimer = setTimeout(retry, minDelayMs + retryDelayMs(failures + 1));
    }
  }

  /** @param {import("./public/storage.js").Identity} identity */
  #openChat(identity) {
    /** @type {CustomerChat} */
    const chat = new CustomerChat(identity, {
      site: this.#site,
      nodes: this.#nodes,
      storage: this.#storage.openUnsent(identity.user),
      renew: (rejectedToken) => this.#renew(chat, rejectedToken),
      onChanged: () => this.#onChanged(),
      onErased: () => {
        this.#forgetUser(new ClientError("erased", "this person's chat was erased"));
        this.#storage.removeUser(identity.user);
      },
    });
    this.#chat = chat;
    if (!identity.siteToken) this.#identities.scheduleRenewal();
    for (const message of this.#earlyMessages.splice(0)) chat.send(message);
  }

  /**
   * Return a new token for a chat. If the user has changed, open that user's chat instead.
   * @param {CustomerChat} chat
   * @param {string} rejectedToken
   */
  async #renew(chat, rejectedToken) {
    if (chat === this.#chat) {
      const identity = await this.#identities.get(rejectedToken);
      if (chat === this.#chat && identity.user === chat.user) {
        this.#tokenDetails.send(identity);
        return identity.token;
      }
      if (chat === this.#chat) this.#signIn();
    }
    throw new Unreachable("the user has changed");
  }

  /** @param {StorageEvent} change made by another tab */
  #onStorage(change) {
    this.#chat?.outbox.onStorage(change);
    const user = this.#storage.findAnnouncedUser(change);
    if (user !== null) this.#onUserAnnounced(user);
  }

  /** @param {string} user "" after a sign-out */
  #onUserAnnounced(user) {
    this.#announcedUser = user;
    if (user === "") {
      this.#forgetUser(new ClientError("signed_out", "the user has signed out in another tab"));
      this.#storage.clearThisTab();
    } else if (user !== this.#chat?.user) {
      this.#signIn({ followsOtherTab: true });
    }
  }

  /** @param {ClientError | null} error */
  #forgetUser(error) {
    this.#earlyMessages = [];
    this.#identities.cancel();
    this.#close(error);
  }

  /** @param {ClientError | null} error */
  #close(error) {
    for (const stop of this.#stopWatching.splice(0)) stop();
    this.#leaveChat({ status: "closed", error });
  }

  /** @param {Pick<State, "status" | "error">} standing */
  #leaveChat(standing) {
    this.#attempt += 1;
    clearTimeout(this.#retryTimer);
    this.#identities.stopRenewal();
    this.#tokenDetails.cancel();
    this.#chat?.close();
    this.#chat = null;
    this.#standing = standing;
    this.#onChanged();
  }

  #onChanged() {
    if (!this.#isStateStale) queueMicrotask(() => this.#notify());
    this.#isStateStale = true;
  }

  #notify() {
    if (this.getState() === this.#notifiedState) return;
    this.#notifiedState = this.#state;
    if (this.#state.messages.length > 0) this.#tokenDetails.sendDeferred();
    for (const listener of this.#listeners) {
      // One task each, so that a listener that throws does not affect the others.
      queueMicrotask(() => this.#listeners.has(listener) && listener(this.getState()));
    }
  }
}

function notStarted() {
  return new ClientError("closed", "the chat is closed; call start() first");
}
