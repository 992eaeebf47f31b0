/**
 * Follows the rows and counts that the node sends as LISTS events. A row is requested only if it
 * does not arrive, because every desk would otherwise ask after the same event.
 */

import { KEY } from "../../client/protocol.js";
import { MINE, QUEUE } from "./inbox.js";
import { requestStarted } from "./signals.js";

export const ROW_WAIT_MS = 5000;
const MAX_ONLINE_ROWS = 2000;
const MAX_ARRIVALS = 50;

export class ListFeed {
  #inbox;
  #roster;
  #names;
  #send;
  #requested = "";
  /** @type {Map<string, unknown> | null} the online list whose rows have been loaded */
  #includedOnline = null;
  /** @type {Set<string>} */
  #awaited = new Set();

  /**
   * @param {import("./inbox.js").Inbox} inbox
   * @param {import("./roster.js").Roster} roster
   * @param {import("../../chat/display-names.js").DisplayNames} names
   * @param {(event: object) => boolean} send returns false if disconnected
   */
  constructor(inbox, roster, names, send) {
    this.#inbox = inbox;
    this.#roster = roster;
    this.#names = names;
    this.#send = send;
  }

  connected() {
    this.#requested = "";
    this.#request(false);
  }

  /**
   * Follow what the lists need. Call this after each render.
   * @param {Map<string, unknown>} online the customers; a reloaded list is a new object
   * @param {boolean} showsOnline whether their list is shown
   */
  follow(online, showsOnline) {
    this.#request(showsOnline);
    if (online === this.#includedOnline) return;
    this.#includedOnline = online;
    // A customer who returns may rise from the end of the queue.
    if (!showsOnline && !this.#inbox.hasMore(QUEUE)) return;
    const limit = showsOnline ? MAX_ONLINE_ROWS : MAX_ARRIVALS;
    requestStarted.emit(this.#inbox.include([...online.keys()].slice(-limit)));
  }

  /** @param {import("../../client/protocol.js").ListsChange} event */
  onEvent({ row, displayName, counts }) {
    if (counts) this.#inbox.counts.apply(counts);
    if (!row) return;
    this.#roster.onRow(row);
    // A known name may be from a later event.
    const name = row.conversation;
    if (displayName && !this.#names.has(name)) this.#names.update({ [name]: displayName });
  }

  /** @param {string} name a conversation with a new message or case */
  expect(name) {
    if (this.#awaited.has(name)) return;
    this.#awaited.add(name);
    setTimeout(() => {
      this.#awaited.delete(name);
      if (this.#roster.has(name)) this.catchUp([name]);
    }, ROW_WAIT_MS);
  }

  /** @param {string} name whether its row may still arrive */
  isAwaited(name) {
    return this.#awaited.has(name);
  }

  /** @param {string[]} conversations load those whose name or latest message is missing */
  catchUp(conversations) {
    const roster = this.#roster;
    const lacksName = (/** @type {string} */ name) =>
      !this.#names.has(name) && roster.summary(name).listedAt === 0;
    const missing = conversations.filter((name) => lacksName(name) || roster.hasGap(name));
    requestStarted.emit(this.#inbox.catchUp(missing));
  }

  /** @param {boolean} showsOnline */
  #request(showsOnline) {
    const inbox = this.#inbox;
    const counts = [];
    for (const query of [QUEUE, MINE]) {
      if (inbox.hasMore(query)) counts.push(query.list);
      else inbox.counts.forget(query.list);
    }
    // The node sends a dropped row again only after a new request.
    const state = [showsOnline, inbox.dropCount, ...counts].join();
    if (state === this.#requested) return;
    this.#requested = state;
    this.#includedOnline = null;
    const online = showsOnline || inbox.hasMore(QUEUE);
    this.#send({ key: KEY.LISTS, data: { rows: true, online, counts, checkpoints: true } });
  }
}
