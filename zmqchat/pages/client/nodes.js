/**
 * The known nodes, in the order to try them.
 *
 * A failed node moves to the end of the list but is never removed, since it may recover.
 *
 * @typedef {{origin: string, via: number}} Route The shipped proxy configurations send requests with
 *   equal values of `via` to one node.
 */

const VIA_MS = 60_000; // a balancer without health checks keeps using a frozen node until it is killed

export function randomVia() {
  return Math.floor(Math.random() * 1e9);
}

export class NodeList {
  /** @type {string[]} */
  #origins;
  /** @type {Set<string>} origins of load balancers, which WELCOME lists once per node */
  shared = new Set();
  /** @type {{origin: string, via: string, until: number} | null} */
  #kept = null;

  /** @param {string[]} urls the page's own node first */
  constructor(urls) {
    this.#origins = toOrigins(urls);
  }

  /**
   * Put live nodes ahead of all others.
   * @param {string[]} urls the connected node first
   */
  promote(urls) {
    const repeated = urls.filter((url, index) => urls.indexOf(url) < index);
    for (const origin of toOrigins(repeated)) this.shared.add(origin);
    this.#origins = toOrigins([...urls, ...this.#origins]);
  }

  /** @param {string} origin a node that did not respond */
  markFailed(origin) {
    if (origin === this.#kept?.origin) this.#kept = null;
    this.#origins = [...this.#origins.filter((other) => other !== origin), origin];
  }

  /**
   * After a failover behind a balancer, let requests follow the socket to its node for a while.
   * @param {string} origin
   * @param {string} [via]
   */
  keepVia(origin, via) {
    this.#kept = via ? { origin, via, until: performance.now() + VIA_MS } : null;
  }

  /** @param {string} origin */
  getVia(origin) {
    const kept = this.#kept;
    return kept?.origin === origin && performance.now() < kept.until ? kept.via : undefined;
  }

  /** @returns {string[]} a copy, safe to iterate while the order changes */
  inOrder() {
    return [...this.#origins];
  }
}

/** @param {string[]} urls */
function toOrigins(urls) {
  return [...new Set(urls.map((url) => new URL(url).origin))];
}
