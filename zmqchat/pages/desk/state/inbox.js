/**
 * Loads the conversation lists into the roster (the desk's summary of each conversation): the first
 * page of each, and more on demand.
 *
 * Changes during a load arrive as events, which the roster merges. A full load replaces the
 * roster's contents, and all other loads are merged into it. In the API, a row is called a "head".
 *
 * @typedef {import("../../net/api.js").Api} Api
 * @typedef {import("../../net/api.js").HeadPage} HeadPage
 * @typedef {import("./list-ranges.js").ListQuery} ListQuery
 * @typedef {import("./roster.js").Roster} Roster
 * @typedef {import("../../chat/display-names.js").DisplayNames} DisplayNames
 *
 * @typedef {object} InboxHooks
 * @property {(removed: string[]) => void} [onLoaded] called after a full load
 * @property {(page: HeadPage, isTop: boolean) => void} [onQueue] gets each page of the queue
 * @property {() => string[]} [listInUse] the rows that a full load must include, however old
 */

import { CoalescedLoad } from "../../client/coalesced-load.js";
import { rethrowUnexpected } from "../../client/rest.js";
import { ListCounts } from "../../shell/list-counts.js";
import { ListRanges } from "./list-ranges.js";
import { fetchPage } from "./list-requests.js";
import { requestStarted } from "./signals.js";

const PAGE_ROWS = 50;
const QUEUE_ROWS = 150; // most queues fit, and then need neither totals nor further pages
const MORE_ROWS = 200;
export const MAX_AUTOMATIC_ROWS = 2000; // per query
const MAX_KEPT_ROWS = 200; // beyond the pages of a full load
const CATCH_UP_ROWS = 50; // the most conversations that a request may name

/** @type {ListQuery} */
export const QUEUE = { list: "waiting", filters: [] };
/** @type {ListQuery} */
export const MINE = { list: "mine", filters: [] };
/** @type {ListQuery} */
const ALL = { list: "all", filters: [] };

export class Inbox {
  hasQueue = false; // before that, only events add rows
  finishedLoads = 0;
  dropCount = 0; // how often rows were dropped, by a full load or by `forget`
  counts = new ListCounts();
  #api;
  #roster;
  #names;
  #onChanged;
  #hooks;
  #ranges = new ListRanges();
  /** The ranges of the newest full load. Responses for any others are dropped. */
  #newestRanges = this.#ranges;
  #loadCount = 0;
  #runningRests = 0; // calls of `loadRest`
  #discardOld = false;
  /** @type {{query: ListQuery, count: number} | null} the list that the agent last made longer */
  #extended = null;
  /** @type {Map<string, CoalescedLoad>} further pages that are loading, or were refused */
  #pageLoaders = new Map();
  /** @type {Set<string>} the rows that `catchUp` has yet to request */
  #wanted = new Set();
  /** @type {Set<string>} the rows that `include` has requested */
  #included = new Set();
  /** @type {(() => void)[]} */
  #waiters = [];
  #loader = new CoalescedLoad(() => this.#load(), () => this.#onChanged());
  #catchUpLoader = new CoalescedLoad(() => this.#loadNamed(this.#wanted));

  /**
   * @param {Api} api
   * @param {Roster} roster
   * @param {DisplayNames} names
   * @param {() => void} onChanged
   * @param {InboxHooks} [hooks]
   */
  constructor(api, roster, names, onChanged, hooks = {}) {
    this.#api = api;
    this.#roster = roster;
    this.#names = names;
    this.#onChanged = onChanged;
    this.#hooks = hooks;
  }

  /**
   * Load the top of the queue while the page connects. The full load must wait for the connection,
   * or it would miss changes.
   * @param {string} user colleagues' customers are left out, since nobody knows yet who is available
   */
  async preview(user) {
    try {
      const page = await fetchPage(this.#api, QUEUE, PAGE_ROWS);
      if (this.#loadCount > 0) return;
      const heads = page.heads.filter((head) => (head.case.assignee ?? user) === user);
      this.#mergePage(QUEUE, { ...page, heads }, true);
    } catch (error) {
      rethrowUnexpected(error); // the full load retries and reports
    }
  }

  /**
   * Start a full load.
   * @param {boolean} [discardOld] whether to discard the data loaded earlier
   */
  reload(discardOld = false) {
    this.#newestRanges = new ListRanges();
    this.#discardOld ||= discardOld;
    return this.#loader.request();
  }

  /** @returns {Promise<void>} resolves when a full load next finishes, whoever started it */
  waitForLoad() {
    return new Promise((resolve) => this.#waiters.push(resolve));
  }

  /** Whether a full load has finished. */
  get isLoaded() {
    return this.finishedLoads > 0;
  }

  /** Whether the last full load has finished. */
  get isCurrent() {
    return this.isLoaded && this.#ranges === this.#newestRanges;
  }

  /** Whether no page is loading, except in retries. `forget` would make it useless. */
  get isSettled() {
    const isPaging = [...this.#pageLoaders.values()].some((loader) => loader.getState(false).state === "loading");
    return this.isCurrent && !isPaging && this.#runningRests === 0;
  }

  /** @returns {import("../../net/load-state.js").LoadState} */
  get loadState() {
    return this.#loader.getState(this.isLoaded);
  }

  /**
   * @param {ListQuery} query
   * @returns {import("../../net/load-state.js").LoadState | undefined} that of its next page
   */
  getPageState(query) {
    return this.#pageLoaders.get(JSON.stringify(query))?.getState(false);
  }

  /** @param {ListQuery} query */
  hasMore(query) {
    return this.isLoaded && !this.#ranges.isComplete(query);
  }

  /** @param {ListQuery} query return the position up to which it is loaded */
  getEnd(query) {
    return (this.isLoaded ? this.#ranges : this.#newestRanges).find(query)?.end;
  }

  /** @param {string} name return the time by which the node sorts "all" and "mine" */
  getChangeTime(name) {
    const { listedAt, lastTime, case: state } = this.#roster.summary(name);
    return Math.max(listedAt, Date.parse(lastTime) || 0, state?.version ?? 0);
  }

  /** @param {string} name return the time by which the node sorts "snoozed" */
  getWakeTime(name) {
    const until = this.#roster.summary(name).case?.snoozedUntil;
    return until ? Date.parse(until) : Number.MAX_SAFE_INTEGER;
  }

  /**
   * Return the length of a list, or undefined while it is unknown.
   * @param {ListQuery} query
   * @param {number} known how many of its rows the roster has
   */
  getTotal(query, known) {
    if (!this.hasMore(query)) return known;
    const total = this.counts.get(query);
    return total === undefined ? undefined : Math.max(total, known);
  }

  /**
   * Load the next page at the agent's request.
   * @param {ListQuery} query
   * @param {number} shownCount
   */
  loadMore(query, shownCount) {
    this.#extended = { query, count: Math.min(shownCount + MORE_ROWS, MAX_AUTOMATIC_ROWS) };
    if (this.getPageState(query)?.state !== "loading") this.#startPage(query, MORE_ROWS);
  }

  /**
   * Load the rest of a list, up to `MAX_AUTOMATIC_ROWS`.
   * @param {ListQuery} query
   */
  async loadRest(query) {
    this.#extended = { query, count: MAX_AUTOMATIC_ROWS };
    let ranges;
    do {
      ranges = this.#newestRanges;
      this.#runningRests += 1;
      await this.#restoreExtended(ranges).finally(() => (this.#runningRests -= 1));
    } while (ranges !== this.#newestRanges);
  }

  /** @param {string[]} conversations resolves once the roster has those that still exist */
  loadRows(conversations) {
    return this.#loadNamed(new Set(conversations.filter((name) => !this.#roster.has(name))));
  }

  /** @param {ListQuery} query whether only "Load more" continues it */
  isAtLimit(query) {
    return this.#ranges.count(query) >= MAX_AUTOMATIC_ROWS;
  }

  /** @param {ListQuery} query a list that has too few rows */
  topUp(query) {
    const count = this.#ranges.count(query);
    if (this.getPageState(query) || count >= MAX_AUTOMATIC_ROWS) return;
    this.#startPage(query, count > 0 ? MORE_ROWS : PAGE_ROWS);
  }

  /** @param {string[]} conversations rows that are needed even if no loaded page has them */
  async include(conversations) {
    if (!this.hasMore(ALL)) return;
    const missing = conversations.filter((name) => !this.#roster.has(name) && !this.#included.has(name));
    for (const name of missing) this.#included.add(name);
    await this.catchUp(missing);
  }

  /** @param {string[]} conversations rows to load, for the data that events do not include */
  async catchUp(conversations) {
    for (const name of conversations) this.#wanted.add(name);
    if (conversations.length > 0) await this.#catchUpLoader.request();
  }

  /**
   * Drop done rows. Their lists then end above them, and load them again on demand.
   * @param {Set<string>} conversations
   * @param {{query: ListQuery, rows: string[]}} [shown] a list that only its own rows shorten
   */
  forget(conversations, shown) {
    const getRest = (/** @type {ListQuery} */ query) => {
      const isShown = shown && JSON.stringify(query) === JSON.stringify(shown.query);
      const rows = isShown ? shown.rows : this.#roster.names;
      const lost = rows.filter((name) => conversations.has(name));
      const time = Math.max(...lost.map((name) => this.getChangeTime(name))) + 1;
      return { time, count: rows.length - lost.length };
    };
    this.#ranges.shorten(getRest, shown?.query);
    const extended = this.#extended;
    if (extended?.query.list === "all") extended.count = Math.min(extended.count, getRest(extended.query).count);
    for (const name of conversations) {
      this.#roster.forget(name);
      this.#included.delete(name);
    }
    this.dropCount += 1;
  }

  /**
   * @param {ListQuery} query
   * @param {number} limit
   */
  #startPage(query, limit) {
    const ranges = this.#ranges;
    if (ranges !== this.#newestRanges) return; // a full load is running
    const key = JSON.stringify(query);
    const load = async () => {
      await this.#loadPage(ranges, query, limit);
      if (this.#pageLoaders.get(key) === loader) this.#pageLoaders.delete(key);
      this.#onChanged();
    };
    const loader = new CoalescedLoad(load, this.#onChanged);
    this.#pageLoaders.get(key)?.stop();
    this.#pageLoaders.set(key, loader);
    requestStarted.emit(loader.request());
    this.#onChanged();
  }

  async #load() {
    const ranges = new ListRanges();
    this.#newestRanges = ranges;
    this.#loadCount += 1;
    this.#roster.startFullLoad(this.#discardOld);
    // The others are merged after the queue, or their waiting rows would briefly be its top.
    const queue = this.#loadPage(ranges, QUEUE, QUEUE_ROWS);
    await Promise.all([queue, ...[MINE, ALL].map((query) => this.#loadPage(ranges, query, PAGE_ROWS, queue))]);
    await this.#restoreExtended(ranges);
    if (!ranges.isComplete(ALL)) await this.#loadNamed(this.#listKept());
    if (ranges !== this.#newestRanges) return; // a new full load follows
    this.#ranges = ranges;
    this.#finishFullLoad();
  }

  /** @param {ListRanges} ranges */
  async #restoreExtended(ranges) {
    if (!this.#extended) return;
    const { query, count } = this.#extended;
    while (ranges === this.#newestRanges && !ranges.isComplete(query) && ranges.count(query) < count) {
      await this.#loadPage(ranges, query, MORE_ROWS);
    }
  }

  /** A row that the first pages lack may be only older, so the node is asked for it by name. */
  #listKept() {
    const isMissing = (/** @type {string} */ name) => !this.#roster.isReloaded(name);
    const inUse = this.#hooks.listInUse?.() ?? [];
    return new Set([...inUse.filter(isMissing), ...this.#roster.names.filter(isMissing).slice(0, MAX_KEPT_ROWS)]);
  }

  #finishFullLoad() {
    const removed = this.#roster.finishFullLoad();
    if (this.#discardOld) for (const name of removed) this.#names.forget(name);
    this.#discardOld = false;
    this.finishedLoads += 1;
    this.dropCount += 1;
    this.#pageLoaders.clear();
    this.#included.clear();
    for (const resolve of this.#waiters.splice(0)) resolve();
    this.#hooks.onLoaded?.(removed);
    this.#onChanged();
  }

  /**
   * @param {ListRanges} ranges
   * @param {ListQuery} query
   * @param {number} limit
   * @param {Promise<void>} [earlier] a load to merge first
   */
  async #loadPage(ranges, query, limit, earlier) {
    if (ranges.isComplete(query)) return;
    const cursor = ranges.find(query)?.cursor;
    const { dropCount } = this;
    const page = await fetchPage(this.#api, query, limit, cursor);
    await earlier;
    if (ranges !== this.#newestRanges) return;
    if (dropCount !== this.dropCount && cursor !== ranges.find(query)?.cursor) return; // it would leave a gap
    ranges.add(query, page);
    this.#mergePage(query, page, cursor === undefined);
  }

  /** @param {Set<string>} wanted is emptied */
  async #loadNamed(wanted) {
    while (wanted.size > 0) {
      const only = [...wanted].slice(0, CATCH_UP_ROWS);
      for (const name of only) wanted.delete(name); // an event during the request adds it again
      let rest = only;
      try {
        const page = await this.#api.conversations(undefined, CATCH_UP_ROWS, undefined, undefined, only);
        this.#merge(page);
        rest = only.filter((name) => page.heads.every((head) => head.conversation !== name));
        // Only a page of long messages, which ends early, leaves something to ask for again.
        if (!page.hasMore || rest.length === only.length) rest = [];
      } finally {
        for (const name of rest) wanted.add(name);
      }
    }
  }

  /**
   * @param {ListQuery} query
   * @param {HeadPage} page
   * @param {boolean} isTop
   */
  #mergePage(query, page, isTop) {
    if (query.list === "waiting") {
      this.hasQueue = true;
      this.#hooks.onQueue?.(page, isTop);
    }
    this.#merge(page);
  }

  /** @param {HeadPage} page */
  #merge({ heads, displayNames }) {
    for (const head of heads) {
      this.#roster.merge(head);
      if (!displayNames?.[head.conversation]) this.#names.forget(head.conversation); // it has expired
    }
    this.#names.update(displayNames);
    this.#onChanged();
  }
}
