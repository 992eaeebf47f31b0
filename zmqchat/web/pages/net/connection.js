/**
 * A WebSocket to any live node, with address lookup, heartbeats and automatic reconnects.
 *
 * Handles only WELCOME, DRAIN and PING itself; all events except the last two go to `onEvent`.
 * There is at most one socket and one timer: each step replaces the previous timer. The `continue`
 * token from WELCOME, held in memory only, lets a node distinguish a reconnect from a login
 * elsewhere.
 *
 * @typedef {import("./api.js").Api} Api
 * @typedef {import("./nodes.js").NodeList} NodeList
 *
 * @typedef {{name: "connecting"}
 *   | {name: "online", node: string}
 *   | {name: "waiting", delayMs: number}
 *   | {name: "closed", cause: string, text: string}} State
 */

import { Refused, Unreachable } from "./rest.js";
import { retryDelayMs } from "./backoff.js";
import {
  SIGN_IN_AGAIN,
  KEY,
  PROOF_PREFIX,
  SUBPROTOCOL,
  mayReconnect,
} from "./protocol.js";

const WELCOME_DEADLINE_MS = 5000;
const ANSWER_DEADLINE_MS = 5000;
const STEADY_MS = 5000; // a connection that lasts this long resets the backoff
const MOST_NEW_TICKETS = 2; // consecutive retries after a rejected ticket

export class Connection {
  #user;
  #api;
  #nodes;
  #onEvent;
  #onState;
  /** @type {State} */
  #state = { name: "closed", cause: "", text: "" };
  /** @type {WebSocket | null} */
  #socket = null;
  /** @type {number | undefined} */
  #timer;
  #attempt = 0; // the current attempt; responses to older ones are ignored
  #failures = 0;
  #badTickets = 0;
  #onlineSince = 0;
  #awaitsAnswer = false;
  #pingIntervalMs = 0;
  #draining = false; // received DRAIN and waiting to reconnect
  /** @type {string | null} */
  #continue = null; // proves that the next connection continues the same login

  /**
   * @param {object} parts
   * @param {string} parts.user
   * @param {Api} parts.api
   * @param {NodeList} parts.nodes
   * @param {(event: any) => void} parts.onEvent
   * @param {(state: State) => void} parts.onState
   */
  constructor({ user, api, nodes, onEvent, onState }) {
    this.#user = user;
    this.#api = api;
    this.#nodes = nodes;
    this.#onEvent = onEvent;
    this.#onState = onState;
  }

  /** Connect, and stay connected until `stop` or a terminal close code. */
  start() {
    this.#failures = 0;
    this.#badTickets = 0;
    this.#connect();
  }

  /**
   * Disconnect without reconnecting. The next `start` is a new login.
   * @param {string} cause a close code, an error code, or a reason defined by the page
   * @param {string} text the node's explanation, if any
   */
  stop(cause, text = "") {
    this.#leave();
    this.#continue = null;
    this.#enter({ name: "closed", cause, text });
  }

  /** Reconnect immediately, or ping if online. Call when the page or the network wakes up. */
  nudge() {
    if (this.#state.name === "waiting" || this.#draining) this.#connect();
    else if (this.#state.name === "online" && !this.#awaitsAnswer) this.#ping();
  }

  /**
   * @param {object} event
   * @returns {boolean} false if there is no connection to send it on
   */
  send(event) {
    if (this.#state.name !== "online" || this.#socket?.readyState !== WebSocket.OPEN) return false;
    this.#socket.send(JSON.stringify(event));
    return true;
  }

  async #connect() {
    this.#leave();
    const attempt = this.#attempt;
    this.#enter({ name: "connecting" });
    try {
      const address = await this.#api.socketAddress(this.#user);
      if (attempt === this.#attempt) this.#open(address);
    } catch (error) {
      if (attempt !== this.#attempt) return;
      if (error instanceof Refused) this.stop(error.code, error.message);
      else if (error instanceof Unreachable) this.#retry();
      else throw error;
    }
  }

  /** @param {string} address */
  #open(address) {
    const proof = this.#continue === null ? [] : [PROOF_PREFIX + this.#continue];
    const socket = new WebSocket(address, [SUBPROTOCOL, ...proof]);
    socket.onmessage = (message) => this.#received(JSON.parse(message.data));
    socket.onclose = (close) => this.#closed(close.code, close.reason);
    this.#socket = socket;
    this.#later(() => this.#retry(), WELCOME_DEADLINE_MS);
  }

  /** @param {any} event */
  #received(event) {
    if (event.key === KEY.DRAIN) return this.#drained(event.data);
    if (event.key === KEY.WELCOME) this.#welcomed(event.data);
    if (this.#awaitsAnswer) this.#pingLater(); // any event counts as a heartbeat
    if (event.key !== KEY.PING) this.#onEvent(event);
  }

  /** @param {import("./protocol.js").Welcome} welcome */
  #welcomed(welcome) {
    this.#badTickets = 0;
    this.#nodes.learn(welcome.nodes);
    this.#continue = welcome.continue;
    this.#onlineSince = Date.now();
    this.#pingIntervalMs = welcome.pingIntervalMs;
    this.#pingLater();
    this.#enter({ name: "online", node: welcome.node });
  }

  /**
   * Move from a draining node to the suggested one after the given delay.
   * @param {{url: string, afterMs: number}} drain
   */
  #drained({ url, afterMs }) {
    if (this.#socket) this.#nodes.failed(httpOrigin(this.#socket.url));
    this.#nodes.learn([url]);
    this.#awaitsAnswer = false;
    this.#draining = true;
    this.#later(() => this.#connect(), afterMs);
  }

  #pingLater() {
    this.#awaitsAnswer = false;
    this.#later(() => this.#ping(), this.#pingIntervalMs);
  }

  #ping() {
    this.#awaitsAnswer = true;
    this.send({ key: KEY.PING, data: {} });
    this.#later(() => this.#unanswered(), ANSWER_DEADLINE_MS);
  }

  #unanswered() {
    if (this.#socket) this.#nodes.failed(httpOrigin(this.#socket.url));
    this.#retry();
  }

  /**
   * @param {number} code
   * @param {string} reason
   */
  #closed(code, reason) {
    if (mayReconnect(code) || this.#mayTryNewTicket(code)) this.#retry();
    else this.stop(String(code), reason);
  }

  /**
   * A ticket lasts only seconds, and a node forgets all of them when it restarts.
   * @param {number} code
   */
  #mayTryNewTicket(code) {
    if (code !== SIGN_IN_AGAIN || this.#state.name === "online") return false;
    this.#badTickets += 1;
    return this.#badTickets <= MOST_NEW_TICKETS;
  }

  #retry() {
    const lasted = this.#state.name === "online" && Date.now() - this.#onlineSince >= STEADY_MS;
    if (lasted) this.#failures = 0;
    this.#leave();
    const delayMs = retryDelayMs(this.#failures);
    this.#failures += 1;
    this.#enter({ name: "waiting", delayMs });
    this.#later(() => this.#connect(), delayMs);
  }

  /** Drop the socket and the timer, and ignore any pending address lookup. */
  #leave() {
    this.#attempt += 1;
    this.#draining = false;
    this.#awaitsAnswer = false;
    clearTimeout(this.#timer);
    if (!this.#socket) return;
    this.#socket.onmessage = null;
    this.#socket.onclose = null;
    this.#socket.close();
    this.#socket = null;
  }

  /**
   * @param {() => void} step
   * @param {number} delayMs
   */
  #later(step, delayMs) {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(step, delayMs);
  }

  /** @param {State} state */
  #enter(state) {
    this.#state = state;
    this.#onState(state);
  }
}

/** @param {string} address ws:// or wss:// */
function httpOrigin(address) {
  return new URL(address.replace(/^ws/, "http")).origin;
}
