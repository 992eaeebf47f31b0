/**
 * Caches all labels, and the setting that asks for a label when a case is closed. No event reports
 * label changes, so the list is reloaded when an unknown id appears, and on use if it is older than
 * `MAX_AGE_MS`.
 *
 * @typedef {import("../../ui/label-chip.js").Label} Label
 */

import { Resource } from "../../net/resource.js";
import { nullIfNotFound } from "../../client/rest.js";
import { api } from "../../chat/session.js";
import { render } from "../components.js";

const MAX_AGE_MS = 60_000;

class LabelDirectory {
  /** @type {Set<() => void>} called after each load, even a failed one */
  watchers = new Set([render]);
  /** @type {Set<number>} ids already looked up; a deleted label must cause only one reload */
  #requested = new Set();
  #requestedAt = performance.now();
  #resource = new Resource(
    () => nullIfNotFound(api.get("/api/labels")),
    () => {
      for (const watcher of this.watchers) watcher();
    },
    { hasEvents: false },
  );

  /** @returns {Label[]} sorted by name */
  get all() {
    return this.#resource.data?.data ?? [];
  }

  get asksOnClose() {
    return this.#resource.data?.askLabel ?? false;
  }

  /** True until a node without labels says otherwise. */
  get isInstalled() {
    return this.#resource.data !== null;
  }

  get state() {
    return this.#resource.state;
  }

  get error() {
    return this.#resource.error;
  }

  /** Load for the first time. */
  start() {
    if (this.#resource.key === null) this.reload();
  }

  reload() {
    this.#requestedAt = performance.now();
    this.#resource.open("");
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
}

export const labels = new LabelDirectory();
