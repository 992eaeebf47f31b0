/**
 * Counts the customers of the desk's lists, including those that are not loaded.
 *
 * @typedef {import("./query.js").Tab} ListName
 * @typedef {import("./filter-rules.js").ListFilter} ListFilter
 * @typedef {{count: number, isExact: boolean}} Total otherwise there are at least that many
 */

import { makeQuery } from "../lists/paging.js";
import { matchesFilter } from "./filter-rules.js";

export class ListTotals {
  showsReserved = false; // whether "waiting" includes the customers of colleagues and bots
  /** @type {string[]} rows that the node counts as waiting, but that are with a bot */
  withBots = [];
  #sources;
  /** @type {import("./queue.js").CaseLookup} */
  #getCase = (name) => this.#sources.roster.summary(name).case;

  /** @param {Pick<import("../lists/lists.js").ListSources, "inbox" | "roster" | "team">} sources */
  constructor(sources) {
    this.#sources = sources;
  }

  /** The filters that leave out the customers of available colleagues. */
  get unreserved() {
    return this.#sources.team?.reserving.map((user) => `-assignee:${user}`) ?? [];
  }

  /** The further filters of "waiting" as it is shown. */
  get shownFilters() {
    return this.showsReserved ? [] : this.unreserved;
  }

  /**
   * @param {ListFilter} filter
   * @param {string[]} names
   */
  select(filter, names) {
    return names.filter((name) => matchesFilter(filter, name, this.#getCase(name)));
  }

  /**
   * @param {ListFilter} filter a part of the queue
   * @param {string[]} known its rows in the roster, with tasks, which the node does not count
   * @param {string[]} [more] further filters
   */
  countUnloaded(filter, known, more) {
    const loaded = new Set([...known, ...this.select(filter, this.withBots)]);
    const count = [...loaded].filter((name) => this.#getCase(name)?.waitingSince).length;
    const total = this.#sources.inbox.getTotal(makeQuery("waiting", filter, more), count);
    return total === undefined ? undefined : total - count;
  }

  /**
   * Return the number on a list's tab.
   * @param {ListName} list
   * @param {ListFilter} filter
   * @param {{known: string[], listedCount: number, hasMore: boolean}} rows `known` are in the roster
   * @returns {Total}
   */
  countList(list, filter, { known, listedCount, hasMore }) {
    let total = hasMore ? undefined : known.length;
    if (list === "mine") {
      const awake = known.filter((name) => !this.#getCase(name)?.snoozed);
      const query = makeQuery(list, { ...filter, status: "open" });
      total = this.#sources.inbox.getTotal(query, awake.length);
    } else if (list === "waiting") {
      total = this.#countWaiting(filter, known) ?? total;
    }
    return { count: total ?? listedCount, isExact: total !== undefined };
  }

  /**
   * Count the customers whom the filter of "waiting" hides, and those without the filter.
   * @param {ListFilter} filter
   * @param {string[]} known its rows in the roster
   * @param {string[]} unfiltered
   * @param {string[]} running the running chats, which the filter does not hide
   * @returns {{hidden: Total, all: Total}}
   */
  countHidden(filter, known, unfiltered, running) {
    const total = this.#countWaiting({}, unfiltered);
    const listed = this.#countWaiting(filter, known);
    const atLeast = unfiltered.length - known.length;
    const isExact = total !== undefined && listed !== undefined;
    const unmatched = isExact ? Math.max(atLeast, total - listed) : atLeast;
    const stillShown = running.filter((name) => unfiltered.includes(name) && !known.includes(name));
    return {
      hidden: { count: unmatched - stillShown.length, isExact },
      all: { count: total ?? unfiltered.length, isExact: total !== undefined },
    };
  }

  /**
   * Count the customers within the filter who wait for colleagues.
   * @param {ListFilter} filter
   * @param {string[]} waiting
   * @param {string[]} others
   */
  countReserved(filter, waiting, others) {
    const [free, reserved] = [this.select(filter, waiting), this.select(filter, others)];
    const allUnloaded = this.countUnloaded(filter, [...free, ...reserved]) ?? 0;
    const freeUnloaded = this.countUnloaded(filter, free, this.unreserved) ?? allUnloaded;
    return reserved.length + Math.max(0, allUnloaded - freeUnloaded);
  }

  /**
   * @param {ListFilter} filter
   * @param {string[]} known its rows of "waiting" in the roster
   */
  #countWaiting(filter, known) {
    const unloaded = this.countUnloaded(filter, known, this.shownFilters);
    return unloaded === undefined ? undefined : known.length + unloaded;
  }
}
