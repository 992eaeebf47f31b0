/**
 * A page's copy of the pause of an agent's alerts, which her account stores. The node sends PAUSE to
 * each new connection and after each change, so an alert asks nothing.
 */

export class KnownPause {
  onChanged = () => {};
  /** Milliseconds since 1970; 0 without a pause. */
  end = 0;
  #now;

  /** @param {() => number} now database time */
  constructor(now) {
    this.#now = now;
  }

  get isActive() {
    return this.end > this.#now();
  }

  /** @param {number | null} end from PAUSE, or as this page has stored it; null ends the pause */
  set(end) {
    this.end = end ?? 0;
    this.onChanged();
  }
}
