/**
 * A page's copy of the pause of an agent's alerts, which her account stores. The node sends PAUSE to
 * each new connection and after each change, so an alert asks nothing.
 */

import { Resource } from "../net/resource.js";

export class KnownPause {
  onChanged = () => {};
  #end;
  #now;

  /**
   * @param {() => Promise<number>} fetchEnd see `end`
   * @param {() => number} now database time
   */
  constructor(fetchEnd, now) {
    // A gap needs no reload, since the next connection gets the event.
    this.#end = new Resource(fetchEnd, () => this.onChanged(), { hasEvents: false });
    this.#now = now;
  }

  /** Milliseconds since 1970; 0 without a pause. */
  get end() {
    return this.#end.data ?? 0;
  }

  get isActive() {
    return this.end > this.#now();
  }

  /** Call this before `set`. Upgrade from 0.10: only its nodes, which send no PAUSE, need the request. */
  load() {
    return this.#end.open("");
  }

  /** @param {number | null} end from PAUSE, or as this page has stored it; null ends the pause */
  set(end) {
    this.#end.set("", end ?? 0);
  }
}
