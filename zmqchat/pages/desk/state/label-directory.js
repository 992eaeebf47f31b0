/**
 * Caches all labels, and the setting that asks for a label when a case is closed. No event reports
 * label changes, so the list is reloaded when an unknown id appears, and on use if it is older than
 * `MAX_AGE_MS`.
 *
 * @typedef {import("../../ui/label-chip.js").Label} Label
 */

import { CoalescedLoad } from "../../client/coalesced-load.js";
import { nullIfNotFound } from "../../client/rest.js";
import { api } from "../../chat/session.js";
import { render, reportErrors } from "../components.js";

const MAX_AGE_MS = 60_000;

class LabelDirectory {
  /** @type {Label[]} sorted by name */
  all = [];
  asksOnClose = false;
  isInstalled = true; // until a node without labels says otherwise
  /** @type {Set<() => void>} called after each load */
  watchers = new Set([render]);
  /** @type {Set<number>} ids already looked up; a deleted label must cause only one reload */
  #requested = new Set();
  #requestedAt = performance.now();
  #loader = new CoalescedLoad(() => this.#load());

  reload() {
    this.#requestedAt = performance.now();
    reportErrors(this.#loader.request());
  }

  reloadIfStale() {
    if (performance.now() - this.#requestedAt > MAX_AGE_MS) this.reload();
  }

  /** @param {number[]} [ids] */
  find(ids = []) {
    return ids.flatMap((id) => {
      const hits = this.all.filter((label) => label.id === id);
      if (hits.length === 0 && !this.#requested.has(id)) this.reload();
      this.#requested.add(id);
      return hits;
    });
  }

  async #load() {
    const result = await nullIfNotFound(api.request({ path: "/api/labels" }));
    this.isInstalled = result !== null;
    if (result === null) return;
    this.all = result.data;
    this.asksOnClose = result.askLabel;
    for (const watcher of this.watchers) watcher();
  }
}

export const labels = new LabelDirectory();
