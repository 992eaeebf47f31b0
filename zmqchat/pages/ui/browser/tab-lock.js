/**
 * Cross-tab locks, so that only one tab performs an action.
 *
 * Web Locks need a secure origin. On an insecure origin, every attempt to lock succeeds.
 */

/**
 * Try to acquire a lock without waiting.
 * @param {string} name
 * @param {number} holdMs how long to hold the lock
 * @returns {Promise<boolean>} whether this tab got the lock
 */
export function tryLock(name, holdMs) {
  if (!navigator.locks) return Promise.resolve(true);
  return new Promise((resolve) => {
    const request = navigator.locks.request(`zmqchat/${name}`, { ifAvailable: true }, (lock) => {
      resolve(lock !== null);
      return lock && new Promise((done) => setTimeout(done, holdMs));
    });
    request.catch(() => resolve(true)); // cross-origin frames may be denied locks
  });
}

/** A lock that any number of tabs can hold. Others ask for it with `isHeld`. */
export class SharedLock {
  #name;
  /** @type {(() => void) | null} */
  #release = null;

  /** @param {string} name */
  constructor(name) {
    this.#name = `zmqchat/${name}`;
  }

  /** @param {boolean} isHeld by this tab */
  setHeld(isHeld) {
    if (isHeld === (this.#release !== null)) return;
    this.#release?.();
    this.#release = null;
    if (!isHeld) return;
    const released = new Promise((resolve) => {
      this.#release = () => resolve(null);
    });
    navigator.locks?.request(this.#name, { mode: "shared" }, () => released).catch(() => {});
  }

  async isHeld() {
    const state = await navigator.locks?.query().catch(() => null);
    return state?.held?.some(({ name }) => name === this.#name) ?? false;
  }
}
