/**
 * Catches up on conversation changes that the desk missed while disconnected.
 *
 * The first connection loads the full list. Later ones request only the changes, and fall back to
 * the full list if the node cannot provide them.
 *
 * @typedef {import("../net/protocol.js").Changed} Changed
 * @typedef {import("../net/protocol.js").ChangedHead} ChangedHead
 */

import { PendingResume } from "../net/pending-resume.js";
import { KEY } from "../net/protocol.js";

export class Changes {
  #since = 0; // database time of the last sync; 0 before the first connection
  #asking;
  #onHeads;
  #onReadAll;

  /**
   * @param {object} parts
   * @param {(event: object) => boolean} parts.send returns false if disconnected
   * @param {(heads: ChangedHead[]) => void} parts.onHeads
   * @param {() => void} parts.onReadAll reloads the full list
   */
  constructor({ send, onHeads, onReadAll }) {
    this.#asking = new PendingResume(send, onReadAll);
    this.#onHeads = onHeads;
    this.#onReadAll = onReadAll;
  }

  /**
   * Handle a new connection.
   * @param {number} time database time
   */
  connected(time) {
    const known = this.#since;
    if (known && this.#asking.send({ key: KEY.RESUME, data: { since: known } })) return;
    this.#since ||= time;
    this.#onReadAll();
  }

  disconnected() {
    this.#asking.stop();
  }

  /** @param {Changed} changed */
  onResponse({ heads, time, complete }) {
    if (!this.#asking.isPending) return;
    this.#asking.stop();
    this.#since = time;
    if (complete) this.#onHeads(heads);
    else this.#onReadAll();
  }
}
