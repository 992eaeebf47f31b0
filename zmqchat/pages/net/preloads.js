/**
 * Holds loads that were sent just before the components ask for them. This is no cache: each
 * response serves one request, and only for a moment. Less urgent loads can be postponed, so that
 * they leave the connections free.
 *
 * @typedef {Pick<import("../client/rest.js").RestRequest, "path" | "query">} Load
 */

const MAX_AGE_MS = 3000; // a stalled connection reports no changes
const MAX_POSTPONED_MS = 3000;

export class Preloads {
  /** @type {Map<string, Promise<any>>} by path and query */
  #responses = new Map();
  #isCollecting = false;
  #startedAt = 0;
  #now;
  /** @type {{prefixes: string[], resumed: Promise<void>} | null} */
  #postponed = null;
  #resume = () => {};

  constructor(now = () => Date.now()) {
    this.#now = now;
  }

  get isEmpty() {
    return this.#responses.size === 0 || this.#now() - this.#startedAt > MAX_AGE_MS;
  }

  /**
   * Replace the held loads.
   * @param {() => Promise<unknown>[]} sendAll must send them synchronously
   */
  collect(sendAll) {
    this.clear();
    this.#startedAt = this.#now();
    this.#isCollecting = true;
    try {
      Promise.allSettled(sendAll()); // the caller that takes a response handles its failure
    } finally {
      this.#isCollecting = false;
    }
  }

  /**
   * @param {Load} load
   * @param {() => Promise<any>} send called unless the load is held
   */
  request(load, send) {
    const response = this.take(load) ?? this.#sendInTurn(load, send);
    if (this.#isCollecting) this.#responses.set(toKey(load), response);
    return response;
  }

  /** @param {Load} load return its response, or undefined if it is not held */
  take(load) {
    if (this.isEmpty) this.clear();
    const key = toKey(load);
    const response = this.#responses.get(key);
    this.#responses.delete(key);
    return response;
  }

  /** The components have begun to take the responses, so give them time for the rest. */
  renew() {
    this.#startedAt = this.#now();
  }

  clear() {
    this.#responses.clear();
  }

  /** @param {string[]} prefixes the paths of the loads that wait for `resume` */
  postpone(prefixes) {
    this.resume();
    const timer = setTimeout(() => this.resume(), MAX_POSTPONED_MS);
    /** @type {Promise<void>} */
    const resumed = new Promise((resolve) => {
      this.#resume = resolve;
    });
    resumed.then(() => clearTimeout(timer));
    this.#postponed = { prefixes, resumed };
  }

  resume() {
    this.#postponed = null;
    this.#resume();
  }

  /**
   * @param {Load} load
   * @param {() => Promise<any>} send
   */
  #sendInTurn({ path }, send) {
    if (!this.#postponed?.prefixes.some((prefix) => path.startsWith(prefix))) return send();
    return this.#postponed.resumed.then(send);
  }
}

/** @param {Load} load */
function toKey({ path, query = {} }) {
  return JSON.stringify([path, query]);
}
