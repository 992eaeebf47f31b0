/** The reply windows of waiting customers that end soon, for their rows. */

import { api } from "../../chat/session.js";
import { CoalescedLoad } from "../../net/coalesced-load.js";
import { nullIfNotFound, rethrowUnexpected } from "../../net/rest.js";
import { serverNow } from "../../ui/browser/clock.js";
import { usesMessenger } from "../conversation/channels.js";

const REFRESH_MS = 600_000; // the node lists the next two hours
const MIN_INTERVAL_MS = 3000;

export class EndingWindows {
  /** @type {Map<string, number>} by conversation */
  ends = new Map();
  #loader;
  #loadedFor = "";
  #isPaused = false;
  #onChanged;

  /** @param {() => void} onChanged must lead to a call of `follow` */
  constructor(onChanged) {
    this.#onChanged = onChanged;
    this.#loader = new CoalescedLoad(() => this.#load());
  }

  /**
   * Reload if a messenger's customer has begun to wait, or has written again.
   * @param {string[]} waiting
   * @param {(name: string) => string} getLastTime
   */
  follow(waiting, getLastTime) {
    const customers = this.#isPaused ? [] : waiting.filter(usesMessenger);
    const state = [Math.floor(serverNow() / REFRESH_MS), ...customers.map(getLastTime)].join();
    if (customers.length === 0 || state === this.#loadedFor) return;
    this.#loadedFor = state;
    this.#isPaused = true;
    setTimeout(() => {
      this.#isPaused = false;
      this.#onChanged();
    }, MIN_INTERVAL_MS);
    this.#loader.request().catch(rethrowUnexpected);
  }

  async #load() {
    /** @type {{conversation: string, endTime: string}[]} */
    const windows = (await nullIfNotFound(api.request({ path: "/api/reply-windows" })))?.data ?? [];
    this.ends = new Map(windows.map(({ conversation, endTime }) => [conversation, Date.parse(endTime)]));
    this.#onChanged();
  }
}
