/** Follows reply windows and the deadline rules, and loads those that no event has reported. */

import { usesMessenger } from "../conversation/channels.js";
import { conversationErased } from "./signals.js";

const REFRESH_MS = 60_000;
const REFRESH_ROWS = 50;
const MAX_NAMES = 50; // per request
const MIN_INTERVAL_MS = 1000;

export class QueueDetails {
  /** @type {Map<string, {seq: number, closingAt?: number, windowEndsAt?: number}>} as of `seq` */
  windows = new Map();
  #api;
  #roster;
  #presence;
  #onChanged;
  /** @type {string | undefined} */
  #rulesVersion;
  /** @type {string | undefined} that of the connected node */
  #reportedVersion;
  #refreshedAt = Infinity;
  #isPaused = false;

  /**
   * @param {import("../../net/api.js").Api} api
   * @param {import("./roster.js").Roster} roster
   * @param {import("./presence.js").Presence} presence
   * @param {() => void} onChanged must lead to a call of `follow`
   */
  constructor(api, roster, presence, onChanged) {
    this.#api = api;
    this.#roster = roster;
    this.#presence = presence;
    this.#onChanged = onChanged;
    conversationErased.subscribe((name) => void this.windows.delete(name));
  }

  /**
   * @param {import("../../net/api.js").HeadPage} page a page of the queue
   * @param {boolean} isTop whether it begins a full load
   */
  onPage({ heads, rulesVersion }, isTop) {
    if (isTop) {
      this.#rulesVersion = rulesVersion;
      this.#refreshedAt = performance.now();
      this.windows.clear();
    }
    for (const head of heads) {
      this.#setWindow(head);
      if (head.queue?.here) this.#presence.markRecent(head.conversation, head.queue.leftAgoMs);
    }
  }

  /** @param {{row?: import("../../client/protocol.js").Head, rulesVersion?: string}} event */
  onEvent({ row, rulesVersion }) {
    if (row) this.#setWindow(row);
    if (!rulesVersion || rulesVersion === this.#reportedVersion) return;
    this.#reportedVersion = rulesVersion;
    this.#refreshedAt = -Infinity;
  }

  /**
   * @param {string[]} waiting
   * @param {import("./inbox.js").Inbox} inbox
   * @param {import("./list-feed.js").ListFeed} feed
   */
  async follow(waiting, inbox, feed) {
    if (this.#isPaused || waiting.length === 0) return;
    const getSeq = (/** @type {string} */ name) => this.#roster.summary(name).lastSeq;
    const stale = waiting
      .filter((name) => usesMessenger(name) && (this.windows.get(name)?.seq ?? -1) < getSeq(name))
      .filter((name) => !feed.isAwaited(name))
      .slice(0, MAX_NAMES);
    const hasRules = this.#reportedVersion === this.#rulesVersion;
    const isDue = !hasRules && performance.now() - this.#refreshedAt >= REFRESH_MS;
    if (stale.length === 0 && !isDue) return;
    const seqs = stale.map(getSeq);
    this.#isPaused = true;
    this.#refreshedAt = performance.now();
    try {
      const { heads, hasMore, rulesVersion } = await this.#api.queue(
        stale.length || REFRESH_ROWS,
        stale,
      );
      // A page of long messages ends early.
      const answered = hasMore ? [] : stale;
      for (const [index, name] of answered.entries()) this.windows.set(name, { seq: seqs[index] });
      for (const head of heads.filter(({ conversation }) => this.#roster.has(conversation))) {
        this.#roster.merge(head);
        this.#setWindow(head);
      }
      this.#onChanged();
      if (rulesVersion !== this.#rulesVersion) await inbox.reload();
    } finally {
      setTimeout(() => {
        this.#isPaused = false;
        this.#onChanged();
      }, MIN_INTERVAL_MS);
    }
  }

  /** @param {import("../../client/protocol.js").Head} head */
  #setWindow({ conversation, lastSeq: seq, queue }) {
    if (!usesMessenger(conversation)) return;
    const times = [queue?.closingTime, queue?.windowEndTime];
    const [closingAt, windowEndsAt] = times.map((time) => (time ? Date.parse(time) : undefined));
    this.windows.set(conversation, { seq, closingAt, windowEndsAt });
  }
}
