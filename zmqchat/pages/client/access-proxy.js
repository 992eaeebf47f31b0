/**
 * Notices that the session at an access proxy has ended. Only loading the page again can renew it.
 *
 * Only requests that carry cookies to the page's own origin count, since such a proxy turns all
 * others away even during a session.
 *
 * @typedef {import("./rest.js").Auth} Auth
 */

const HIDDEN_REDIRECT = 0; // the status of a redirect that was not followed
const UNAUTHORIZED = 401;

class AccessProxy {
  /** @type {((hasEnded: boolean) => void) | null} only the staff's pages set it */
  onSession = null;

  /**
   * A followed redirect to the proxy's sign-in page would fail just like a dead network.
   * @param {string} node the node's origin
   * @param {Auth} auth
   * @returns {RequestRedirect}
   */
  redirectMode(node, auth) {
    return this.#watches(node, auth) ? "manual" : "follow";
  }

  /**
   * @param {string} node the node's origin
   * @param {Auth} auth
   * @param {number} status
   * @param {boolean} isFromNode
   */
  onResponse(node, auth, status, isFromNode) {
    if (!this.#watches(node, auth)) return;
    if (isFromNode) this.onSession?.(false);
    else if (status === HIDDEN_REDIRECT || status === UNAUTHORIZED) this.onSession?.(true);
  }

  /**
   * @param {string} node
   * @param {Auth} auth
   */
  #watches(node, { credentials }) {
    const isOwnOrigin = node === globalThis.location?.origin;
    return this.onSession !== null && credentials !== "omit" && isOwnOrigin;
  }
}

export const accessProxy = new AccessProxy();
