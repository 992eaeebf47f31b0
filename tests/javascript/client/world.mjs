/**
 * Simulated time, chance and browser tabs. A `World` replaces the globals that the client uses.
 *
 * Every timer, request and socket belongs to the tab that was running when it was created. A closed
 * tab runs nothing more, so a reload gives the client no chance to clean up.
 */

import { setImmediate as drainPromises } from "node:timers/promises";

import { Client } from "../../../zmqchat/pages/client/client.js";
import { Cluster, NODE_URLS } from "./cluster.mjs";
import { Network } from "./network.mjs";

export class World {
  now = Date.UTC(2026, 0, 1);
  /** The tab whose code is running. */
  tab = null;
  tabs = [];
  storage = new SharedStorage(this);
  cluster = new Cluster(this);
  network = new Network(this);
  #events = []; // in the order of their times
  #seed;

  constructor(seed = 1) {
    this.#seed = (seed * 7919) % 2_147_483_647;
    Date.now = () => this.now;
    performance.now = () => this.now;
    Math.random = () => this.random();
    Object.assign(globalThis, {
      setTimeout: (action, delayMs) => this.later(delayMs, action, this.tab),
      clearTimeout: (event) => {
        this.#events = this.#events.filter((other) => other !== event);
      },
      addEventListener: (_, listener) => this.tab.listeners.add(listener),
      removeEventListener: (_, listener) => this.tab.listeners.delete(listener),
      fetch: (url, options) => this.network.fetch(url, options),
      WebSocket: this.network.WebSocket,
    });
  }

  /** Lehmer's generator. */
  random() {
    this.#seed = (this.#seed * 48_271) % 2_147_483_647;
    return this.#seed / 2_147_483_647;
  }

  pick(choices) {
    return choices[Math.floor(this.random() * choices.length)];
  }

  later(delayMs, action, tab = null) {
    const event = { time: this.now + Math.ceil(delayMs), action, tab };
    const index = this.#events.findLastIndex(({ time }) => time <= event.time);
    this.#events.splice(index + 1, 0, event);
    return event;
  }

  get isIdle() {
    return this.#events.length === 0;
  }

  async run(durationMs) {
    const end = this.now + Math.ceil(durationMs);
    while (this.#events[0]?.time <= end) {
      const { time, action, tab } = this.#events.shift();
      this.now = time;
      if (tab === null) action();
      else if (!tab.isClosed) await tab.act(action);
    }
    this.now = end;
  }

  async openTab(options = {}) {
    const tab = new Tab(this, { url: NODE_URLS, site: "shop", storage: this.storage, ...options });
    this.tabs.push(tab);
    await tab.act((client) => client.start());
    return tab;
  }
}

class Tab {
  isClosed = false;
  listeners = new Set();
  #world;

  constructor(world, options) {
    this.#world = world;
    this.client = new Client(options);
    // Only what a listener was given counts, so a missing notification fails a test.
    this.client.subscribe((state) => {
      this.state = state;
    });
  }

  get texts() {
    return this.state.messages.map(({ msg }) => msg);
  }

  async act(action) {
    this.#world.tab = this;
    action(this.client);
    await drainPromises();
    this.afterEachStep?.(this.state);
  }

  send(text, options) {
    return this.act((client) => client.send(text, options));
  }

  close() {
    this.isClosed = true;
    this.#world.tabs = this.#world.tabs.filter((other) => other !== this);
  }
}

/** Like `localStorage`, it notifies the other tabs later, and only of real changes. */
class SharedStorage {
  isFull = false;
  values = new Map();
  #world;

  constructor(world) {
    this.#world = world;
  }

  get length() {
    return this.values.size;
  }

  key(index) {
    return [...this.values.keys()][index];
  }

  getItem(key) {
    return this.values.get(key) ?? null;
  }

  setItem(key, value) {
    if (this.getItem(key) === value) return;
    if (this.isFull) throw new DOMException("full", "QuotaExceededError");
    this.values.set(key, value);
    this.#notify(key, value);
  }

  removeItem(key) {
    if (this.values.delete(key)) this.#notify(key, null);
  }

  #notify(key, newValue) {
    for (const tab of this.#world.tabs) {
      const dispatch = () => {
        for (const listener of [...tab.listeners]) listener({ key, newValue, storageArea: this });
      };
      if (tab !== this.#world.tab) this.#world.later(2, dispatch, tab);
    }
  }
}
