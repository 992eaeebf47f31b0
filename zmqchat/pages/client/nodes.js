/**
 * The known nodes, in the order to try them.
 *
 * A failed node moves to the end of the list but is never removed, since it may recover.
 */

export class NodeList {
  /** @type {string[]} */
  #origins;
  /** @type {Set<string>} origins of load balancers, which WELCOME lists once per node */
  shared = new Set();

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
    this.#origins = [...this.#origins.filter((other) => other !== origin), origin];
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
