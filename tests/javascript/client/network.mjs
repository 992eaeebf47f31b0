/** Carries requests and frames between tabs and the cluster, and loses, delays or repeats them. */

import { KEY } from "../../../zmqchat/pages/client/protocol.js";

// A node repairs the loss of its other events before they reach a socket. They can only be late,
// repeated, or lost together with their connection.
const LOSABLE_KEYS = [KEY.ACK, KEY.ERROR, KEY.RESUME, KEY.PING];
const REORDERED_KEYS = [KEY.MESSAGE, KEY.EDIT, KEY.ACK, KEY.READ];
const LATE_MS = 15_000; // longer than all of the client's timeouts

export class Network {
  faultRate = 0;
  refusesUpgrades = false;
  ignoresUpgrades = false;
  deadNodes = new Set();
  sockets = new Set();
  requests = [];

  constructor(world) {
    this.world = world;
    const network = this;
    this.WebSocket = class extends Socket {
      constructor(url) {
        super(network, url);
      }
    };
  }

  hasFault() {
    return this.world.random() < this.faultRate;
  }

  delayMs() {
    return 5 + this.world.random() * (this.hasFault() ? LATE_MS : 50);
  }

  /** A node that is killed closes its sockets; one that is cut off leaves them silent. */
  kill(node, { isSilent = false } = {}) {
    this.deadNodes.add(node);
    for (const socket of this.sockets) {
      if (socket.node !== node) continue;
      if (isSilent) this.sockets.delete(socket);
      else socket.end(1006);
    }
  }

  fetch(url, options) {
    const { world } = this;
    const { tab } = world;
    this.requests.push(url.pathname);
    return new Promise((resolve, reject) => {
      const fail = () => reject(new TypeError("fetch failed"));
      options.signal.addEventListener("abort", fail);
      if (this.hasFault()) return; // lost before the node acted
      world.later(this.delayMs(), () => {
        if (this.deadNodes.has(url.origin)) return world.later(0, fail, tab);
        const { status = 200, ...body } = structuredClone(world.cluster.respond(url, options));
        if (this.hasFault()) return; // lost after the node acted
        const headers = new Map(status === 429 ? [["Retry-After", "2"]] : []);
        world.later(
          this.delayMs(),
          () => resolve({ status, headers, json: async () => body }),
          tab,
        );
      });
    });
  }
}

class Socket {
  static OPEN = 1;
  readyState = 1;
  #network;
  #world;
  #tab;

  constructor(network, url) {
    const { host, pathname } = new URL(url);
    this.url = url;
    this.node = `http://${host}`;
    this.user = pathname.slice(1);
    this.#network = network;
    this.#world = network.world;
    this.#tab = network.world.tab;
    this.#world.later(network.delayMs(), () => {
      if (network.ignoresUpgrades) return;
      if (network.deadNodes.has(this.node) || network.refusesUpgrades) return this.end(1006);
      network.sockets.add(this);
      this.#world.cluster.welcome(this);
    });
  }

  send(text) {
    const network = this.#network;
    const deliver = () =>
      network.sockets.has(this) && this.#world.cluster.receive(this, JSON.parse(text));
    if (network.hasFault()) return;
    this.#world.later(network.delayMs(), deliver);
    if (network.hasFault()) this.#world.later(network.delayMs(), deliver);
  }

  /** Frames that are on their way can still reach the node. */
  close() {
    this.readyState = 3;
    this.#world.later(LATE_MS, () => this.#network.sockets.delete(this));
  }

  /** Send an event from the node. A replay keeps its order. */
  push(key, data, { isReplay = false } = {}) {
    const network = this.#network;
    const text = JSON.stringify({ key, data });
    const deliver = () => this.onmessage?.({ data: text });
    if (LOSABLE_KEYS.includes(key) && network.hasFault()) return;
    const mayReorder = REORDERED_KEYS.includes(key) && !isReplay;
    this.#world.later(mayReorder ? network.delayMs() : 5, deliver, this.#tab);
    if (mayReorder && network.hasFault()) this.#world.later(network.delayMs(), deliver, this.#tab);
  }

  end(code) {
    this.#network.sockets.delete(this);
    this.#world.later(5, () => this.onclose?.({ code, reason: "" }), this.#tab);
  }
}
