/**
 * What a page knows of the pause of an agent's alerts, which her account stores. The tabs of a browser
 * report a change to each other. No event reports one from another device, so an alert asks first.
 */

import { Resource } from "../net/resource.js";

export const MAX_WAIT_MS = 2000; // a slow node must not cost an alert
export const REUSE_MS = 2000; // less than the time between two sounds

export class KnownPause {
  onChanged = () => {};
  #end;
  #tabs;
  #now;
  #lastCheck = { time: -Infinity, done: Promise.resolve() };

  /**
   * @param {() => Promise<number>} fetchEnd see `end`
   * @param {BroadcastChannel | null} tabs
   * @param {() => number} now database time
   */
  constructor(fetchEnd, tabs, now) {
    this.#end = new Resource(fetchEnd, () => this.onChanged(), { hasEvents: false });
    this.#tabs = tabs;
    this.#now = now;
    tabs?.addEventListener("message", () => this.#end.refresh());
  }

  /** Milliseconds since 1970; 0 without a pause. */
  get end() {
    return this.#end.data ?? 0;
  }

  get isActive() {
    return this.end > this.#now();
  }

  load() {
    return this.#end.open("");
  }

  /** Ask the node whether alerts are paused. If it is slow or unreachable, return the last result. */
  async check() {
    const time = this.#now();
    if (Math.abs(time - this.#lastCheck.time) >= REUSE_MS)
      this.#lastCheck = { time, done: this.#loadBriefly() };
    await this.#lastCheck.done;
    return this.isActive;
  }

  /** @param {number | null} end report that this page has stored it; null ends the pause */
  announce(end) {
    this.#end.set("", end ?? 0);
    this.#tabs?.postMessage(null);
  }

  /** @returns {Promise<void>} */
  #loadBriefly() {
    return new Promise((resolve) => {
      this.load().then(resolve);
      setTimeout(resolve, this.#end.error ? 0 : MAX_WAIT_MS);
    });
  }
}
