/**
 * Decides where a connection goes next. An ordinary lookup names a lightly loaded node, which this
 * client may be unable to reach. A *pinned* one names the node that responds to it.
 *
 *   after                               the next lookup is
 *   a WELCOME                           ordinary
 *   a DRAIN                             ordinary, at the suggested node
 *   a failed handshake, or no pong      pinned, at another node if one is known
 *   a lookup that timed out             pinned
 *   a pinned node that is full or down  ordinary
 *   a verdict                           none: the question was a pinned lookup (verdicts.js)
 *
 * Sockets are *blocked* once three in a row have failed although their node would accept them.
 *
 * @typedef {{address: string, roundTripMs: number, repeats: number}} Target where to connect, how
 *   long that answer took, and how often a handshake that hangs may be repeated
 * @typedef {import("./chat-api.js").ChatApi} ChatApi
 * @typedef {Pick<ChatApi, "getSocketAddress"> & Partial<Pick<ChatApi, "getVerdict">>} Api
 */

import { isAccepting, TimedOut } from "./rest.js";

const BLOCKED_AFTER = 3;

export class NodeChoice {
  #user;
  #api;
  #nodes;
  #isPinned = false;
  #failedUpgradeCount = 0; // consecutive ones that no outage or limit explains

  /**
   * @param {string} user
   * @param {Api} api
   * @param {import("./nodes.js").NodeList} nodes
   */
  constructor(user, api, nodes) {
    this.#user = user;
    this.#api = api;
    this.#nodes = nodes;
  }

  get isBlocked() {
    return this.#failedUpgradeCount >= BLOCKED_AFTER;
  }

  unblock() {
    this.#failedUpgradeCount = 0;
  }

  /** After one lost request, one failed socket is enough to poll again. */
  onPollingFailed() {
    this.#failedUpgradeCount = BLOCKED_AFTER - 1;
  }

  /** The round trip is that of the attempt that was answered: a dead node is no slow network. */
  async lookUp() {
    let startTime = performance.now();
    const address = await this.#api.getSocketAddress(this.#user, this.#isPinned, () => {
      startTime = performance.now();
    });
    return { address, roundTripMs: performance.now() - startTime, repeats: 0 };
  }

  /** @param {unknown} error */
  onLookupFailed(error) {
    this.#isPinned ||= error instanceof TimedOut;
    this.unblock();
  }

  /** @param {string} address of the socket that was welcomed */
  onWelcome(address) {
    this.#isPinned = false;
    this.#nodes.keepVia(httpOrigin(address), readVia(address));
  }

  /** @param {string[]} urls the live nodes */
  onOnline(urls) {
    this.#nodes.promote(urls);
  }

  /**
   * @param {string} address
   * @param {string} url the node that the draining one suggests
   */
  onDrain(address, url) {
    this.#nodes.markFailed(httpOrigin(address));
    this.#nodes.promote([url]);
  }

  /** @param {string} address of a socket that got no pong */
  onSilent(address) {
    this.#isPinned = true;
    this.#nodes.markFailed(httpOrigin(address));
  }

  /**
   * Whether an outage or a limit explains a failed handshake. Browsers hide the cause, so ask its
   * node. One failure is routine when a node dies, and asking that node would delay the failover.
   * @param {string} address
   */
  async isExplained(address) {
    return (
      this.#failedUpgradeCount > 0 && !(await isAccepting(httpOrigin(address), readVia(address)))
    );
  }

  /**
   * @param {string} address
   * @param {boolean} isExplained
   */
  onUpgradeFailed(address, isExplained) {
    this.#isPinned = !(this.#isPinned && isExplained);
    this.#nodes.markFailed(httpOrigin(address));
    this.#failedUpgradeCount = isExplained ? 0 : this.#failedUpgradeCount + 1;
  }
}

/** @param {string} address ws:// or wss:// */
function httpOrigin(address) {
  return new URL(address.replace(/^ws/, "http")).origin;
}

/** @param {string} address */
function readVia(address) {
  return new URL(address).searchParams.get("via") ?? undefined;
}
