/**
 * The one way in which a page loads something. A resource is loading, loaded or failed, and has
 * data only for its current key, so a late response never shows up under another one.
 *
 * If no node responds, it retries by itself. A refusal stands until the next `refresh`.
 */

import { CoalescedLoad } from "../client/coalesced-load.js";
import { QueryTimeout, rethrowUnexpected } from "../client/rest.js";

// Hundreds of pages may reconnect at once. With more, their requests would time out in the node's
// queue, and be repeated.
const PARALLEL_RELOADS = 2;

/** @type {Set<Resource<any, any>>} */
const openResources = new Set();
/** @type {Set<Resource<any, any>>} those that have begun no load since they became stale */
let staleResources = new Set();

/** Reload everything on the page, after a reconnect or a change with an unknown outcome. */
export function refreshAll() {
  markStale([...openResources])();
}

/**
 * Mark what has failed or may have missed an event.
 * @param {Resource<any, any>} [first]
 * @returns {() => void} reloads those that have begun no load in the meantime
 */
export function markMissed(first) {
  const missed = [...openResources].filter(
    (one) => one.hasEvents || one.error || staleResources.has(one),
  );
  return markStale(first ? [...missed, first] : missed);
}

/** @param {Resource<any, any>[]} resources */
function markStale(resources) {
  const stale = new Set(resources.reverse()); // the last opened are on screen
  staleResources.clear(); // an earlier call may be waiting for a dead node
  staleResources = stale;
  return () => {
    for (let count = 0; count < PARALLEL_RELOADS; count += 1) refreshInTurn(stale);
  };
}

/** @param {Set<Resource<any, any>>} resources is emptied */
async function refreshInTurn(resources) {
  for (const resource of resources) {
    resources.delete(resource);
    await resource.tryRefresh();
  }
}

/** After a reconnect that has missed no event. */
export function refreshFailed() {
  for (const resource of openResources) if (resource.error) resource.refresh();
}

/** After the first connection, reload what has failed or may have missed an event. */
export function refreshMissed() {
  for (const resource of openResources) {
    if (resource.hasEvents || resource.error) resource.refresh();
  }
}

/**
 * @template Data
 * @template [Key=string]
 */
export class Resource {
  /** @type {Key | null} null while closed */
  key = null;
  /** @type {Data | undefined} undefined until loaded; it stays while a refresh runs or fails */
  data = undefined;
  /** @type {Error | null} why the last load failed */
  error = null;
  #load;
  #onChanged;
  /** @type {CoalescedLoad | null} one per key, so that a slow load delays no other key */
  #loader = null;
  #setCount = 0;
  #retriesSlowQuery;
  /** @type {(() => void)[]} the unresolved calls of `refresh`, oldest first */
  #waiters = [];
  #onFailed = () => {};

  /**
   * @param {(key: Key) => Promise<Data>} load must change nothing, since its result may be dropped
   * @param {() => void} onChanged called after a response, a failure and `set`
   * @param {object} [options]
   * @param {boolean} [options.retriesSlowQuery] if false, a `QueryTimeout` stands like a refusal
   * @param {boolean} [options.hasEvents] false if no event ever reports a change of the data
   */
  constructor(load, onChanged, { retriesSlowQuery = true, hasEvents = true } = {}) {
    this.hasEvents = hasEvents;
    this.#retriesSlowQuery = retriesSlowQuery;
    this.#load = load;
    this.#onChanged = onChanged;
  }

  /** @returns {"loading" | "loaded" | "failed"} */
  get state() {
    if (this.data !== undefined) return "loaded";
    return this.error ? "failed" : "loading";
  }

  /**
   * Load the data of a key, and drop that of another one at once.
   * @param {Key | null} key compared by identity; use "" if there is only one, and null to close
   */
  open(key) {
    if (key === this.key) return this.refresh();
    this.close();
    if (key === null) return Promise.resolve();
    /** @type {CoalescedLoad} */
    const loader = new CoalescedLoad(() => this.#loadOnce(key, loader));
    this.key = key;
    this.#loader = loader;
    openResources.add(this);
    return this.refresh();
  }

  close() {
    this.#loader?.stop();
    this.#loader = null;
    this.key = null;
    this.data = undefined;
    this.error = null;
    openResources.delete(this);
    this.#release();
  }

  /** Load again. Resolves once the data is newer than this call, is refused, or is closed. */
  async refresh() {
    const loader = this.#loader;
    if (!loader) return;
    /** @type {Promise<void>} */
    const loaded = new Promise((resolve) => this.#waiters.push(resolve));
    loader.request().catch((error) => {
      if (loader === this.#loader) this.#release();
      rethrowUnexpected(error);
    });
    await loaded;
  }

  /** @returns {Promise<void>} like `refresh`, but does not wait for retries */
  tryRefresh() {
    return new Promise((resolve) => {
      this.#onFailed = resolve;
      this.refresh().then(resolve);
      if (this.error) resolve();
    });
  }

  /**
   * Take newer data from a change's response or an event. A running load is repeated, since its
   * response may be older.
   * @param {Key} key nothing happens unless it is the current one
   * @param {Data} data
   */
  set(key, data) {
    if (key !== this.key) return;
    this.#setCount += 1;
    this.#show(data, null);
  }

  /**
   * @param {Key} key
   * @param {CoalescedLoad} loader
   */
  async #loadOnce(key, loader) {
    staleResources.delete(this);
    const setCount = this.#setCount;
    const waiterCount = this.#waiters.length; // later callers need a later load
    let data;
    try {
      data = await this.#load(key);
    } catch (error) {
      rethrowUnexpected(error);
      if (loader === this.#loader) this.#show(this.data, error);
      if (this.#retriesSlowQuery || !(error instanceof QueryTimeout)) throw error;
      if (loader === this.#loader) this.#release(waiterCount);
      return;
    }
    if (loader !== this.#loader) return;
    if (setCount !== this.#setCount) return loader.request();
    this.#release(waiterCount);
    this.#show(data, null);
  }

  #release(count = Infinity) {
    for (const resolve of this.#waiters.splice(0, count)) resolve();
  }

  /**
   * @param {Data | undefined} data
   * @param {Error | null} error
   */
  #show(data, error) {
    this.data = data;
    this.error = error;
    if (error) this.#onFailed();
    this.#onChanged();
  }
}
