/**
 * Catches up on conversation changes that the desk missed while disconnected.
 *
 * The first connection loads the full list. Reconnects request only the changes, and fall back to
 * the full list if the node cannot provide the changes.
 *
 * @typedef {import("../../client/protocol.js").DeskChanges} DeskChanges
 * @typedef {import("../../client/protocol.js").ChangedHead} ChangedHead a conversation's latest counters
 *   and handling state
 */

import { PendingResume } from "../../client/pending-resume.js";
import { KEY } from "../../client/protocol.js";

export class ChangeSync {
  #lastSyncAt = 0; // database time of the last sync; 0 before the first connection
  #pendingResume;
  #onHeads;
  #onReload;

  /**
   * @param {object} options
   * @param {(event: object) => boolean} options.send returns false if disconnected
   * @param {(heads: ChangedHead[]) => void} options.onHeads
   * @param {() => void} options.onReload reloads the full list
   */
  constructor({ send, onHeads, onReload }) {
    this.#pendingResume = new PendingResume(send, onReload);
    this.#onHeads = onHeads;
    this.#onReload = onReload;
  }

  /**
   * Handle a new connection.
   * @param {number} time database time
   */
  connected(time) {
    const lastSync = this.#lastSyncAt;
    if (lastSync && this.#pendingResume.send({ key: KEY.RESUME, data: { since: lastSync } })) {
      return;
    }
    this.#lastSyncAt ||= time;
    this.#onReload();
  }

  disconnected() {
    this.#pendingResume.stop();
  }

  /** @param {DeskChanges} response */
  onResponse({ heads, time, complete }) {
    if (!this.#pendingResume.isPending) return;
    this.#pendingResume.stop();
    this.#lastSyncAt = time;
    if (complete) this.#onHeads(heads);
    else this.#onReload();
  }
}
