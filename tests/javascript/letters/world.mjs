/** Tabs with real letter stores, on a simulated clock, network and node. */

import { Refused, Unreachable } from "../../../zmqchat/pages/client/rest.js";
import { SafeStorage } from "../../../zmqchat/pages/client/safe-storage.js";
import { PendingLetters } from "../../../zmqchat/pages/compose/pending-letters.js";
import { LetterRequests } from "../../../zmqchat/pages/desk/letters/state/requests.js";
import { LetterStore } from "../../../zmqchat/pages/desk/letters/state/store.js";
import { Changes } from "../../../zmqchat/pages/net/changes.js";
import { Node } from "./node.mjs";

const TIMEOUT_MS = 4000;

export class World {
  now = 1_000_000;
  node = new Node(this);
  tabs = [];
  /** The share of requests that are late, lost or repeated. */
  faultRate = 0;
  responseDelayMs = 0;
  /** The browser whose changes are all lost. */
  cutOff = null;
  #timers = [];
  #seed;
  #idCount = 0;
  #browsers = new Map();

  constructor(seed = 1) {
    this.#seed = seed * 7919;
  }

  random() {
    this.#seed = (this.#seed * 48271) % 2147483647;
    return this.#seed / 2147483647;
  }

  pick(items) {
    return items[Math.floor(this.random() * items.length)];
  }

  newId() {
    this.#idCount += 1;
    return `i${this.#idCount}`;
  }

  after(ms, run) {
    this.#timers.push({ at: this.now + Math.max(ms, 0), run });
    this.#timers.sort((a, b) => a.at - b.at);
  }

  async pass(ms, afterEvent = () => {}) {
    const end = this.now + ms;
    await new Promise(setImmediate);
    while (this.#timers[0]?.at <= end) {
      const { at, run } = this.#timers.shift();
      this.now = at;
      run();
      await new Promise(setImmediate);
      afterEvent();
    }
    this.now = end;
  }

  getStorage(browser = "laptop") {
    if (!this.#browsers.has(browser)) this.#browsers.set(browser, new SafeStorage(() => null));
    return this.#browsers.get(browser);
  }

  open(browser = "laptop", user = "mia") {
    const tab = new Tab(this, browser, user);
    this.tabs.push(tab);
    return tab;
  }
}

class Tab {
  notices = [];
  #world;
  #isOpen = true;

  constructor(world, browser, user) {
    this.#world = world;
    this.browser = browser;
    const clock = {
      now: () => world.now,
      after: (ms, run) => this.#after(ms, run),
      sleep: () => new Promise((resolve) => this.#after(1000, resolve)),
    };
    const changes = new Changes(
      (request) => this.#post(request),
      () => {},
      clock,
    );
    const api = { changes, get: (route) => this.#get(route) };
    const pending = new PendingLetters(user, this.#watch(world.getStorage(browser)));
    const requests = new LetterRequests(api, "desk");
    this.store = new LetterStore({
      requests,
      getPending: () => pending,
      clock,
      newId: () => world.newId(),
    });
    this.store.onNotice((notice) => this.notices.push(notice));
    this.store.refresh();
  }

  get texts() {
    return this.store
      .list()
      .map(({ content }) => content.msg)
      .sort();
  }

  close() {
    this.#isOpen = false;
    this.store.resource.close();
    this.#world.tabs = this.#world.tabs.filter((tab) => tab !== this);
  }

  reload() {
    this.close();
    return this.#world.open(this.browser);
  }

  #after(ms, run) {
    this.#world.after(ms, () => this.#isOpen && run());
  }

  #watch(storage) {
    const set = (key, text) => {
      if (storage.get(key) === text) return;
      storage.set(key, text);
      for (const tab of this.#world.tabs) {
        if (tab === this || tab.browser !== this.browser) continue;
        tab.#after(this.#getDelay() / 10, () => tab.store.onStorage(key.split("/")[2]));
      }
    };
    return { set, get: (key) => storage.get(key), keys: (prefix) => storage.keys(prefix) };
  }

  #isFaulty() {
    return this.#world.random() < this.#world.faultRate;
  }

  #getDelay() {
    return this.#isFaulty() ? this.#world.random() * 15_000 : 20;
  }

  #get(route) {
    return new Promise((resolve, reject) => {
      const read = () => this.#world.node.get(route);
      this.#deliver(read, resolve, reject);
    });
  }

  #post({ path, body }) {
    const act = () => this.#world.node.post(path, structuredClone(body));
    const ignore = () => {};
    return new Promise((resolve, reject) => {
      this.#after(TIMEOUT_MS, () => reject(new Unreachable("timeout")));
      if (this.#world.cutOff === this.browser || this.#isFaulty()) return;
      if (this.#isFaulty()) this.#deliver(act, ignore, ignore);
      this.#deliver(act, resolve, reject);
    });
  }

  #deliver(act, resolve, reject) {
    this.#world.after(this.#getDelay(), () => {
      try {
        const data = structuredClone(act());
        this.#after(this.#getDelay() + this.#world.responseDelayMs, () => resolve({ data }));
      } catch (error) {
        if (!(error instanceof Refused)) throw error;
        this.#after(this.#getDelay(), () => reject(error));
      }
    });
  }
}
