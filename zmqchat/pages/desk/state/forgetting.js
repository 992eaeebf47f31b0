/**
 * Forgets old, done rows and unused names, so that a long shift neither fills the page nor makes
 * the roster too large for a replay. A forgotten row is like one that was never loaded.
 *
 * @typedef {object} ShownList "all", while it is the current list
 * @property {import("./list-ranges.js").ListQuery} query
 * @property {string[]} rows
 * @property {string[]} reached those from its top to well below the agent's place
 *
 * @typedef {{names: string[], list?: ShownList}} InUse
 */

export const KEPT_DONE_ROWS = 200;
export const PERIOD_MS = 600_000;
export const MAX_GROWTH = 500; // in rows, within a period

export class Forgetting {
  #sources;
  #findInUse;
  /** @type {number | undefined} */
  #period;
  #rowCount = 0;

  /**
   * @param {Pick<import("../lists/lists.js").ListSources, "inbox" | "roster" | "presence" | "names">} sources
   * @param {() => InUse} findInUse
   */
  constructor(sources, findInUse) {
    this.#sources = sources;
    this.#findInUse = findInUse;
  }

  /**
   * After one desk has forgotten, its node sends each active row again to all. So all desks forget
   * at the same time.
   * @param {number} now database time
   * @returns {Set<string>} the forgotten rows
   */
  runIfDue(now) {
    const { inbox, roster, presence } = this.#sources;
    const period = Math.floor(now / PERIOD_MS);
    this.#period ??= period;
    this.#rowCount = Math.min(this.#rowCount, roster.names.length);
    const isDue = period !== this.#period || roster.names.length >= this.#rowCount + MAX_GROWTH;
    if (!isDue || !inbox.isSettled || !presence.isCurrent) return new Set();
    const forgotten = this.#run();
    this.#period = period;
    this.#rowCount = roster.names.length;
    return forgotten;
  }

  #run() {
    const { inbox, roster, presence, names } = this.#sources;
    const inUse = this.#findInUse();
    const used = new Set([...inUse.names, ...this.#listReached(inUse.list)]);
    const isUsed = (/** @type {string} */ name) => used.has(name) || presence.isHere(name);
    const old = roster.names
      .filter((name) => roster.summary(name).case?.status === "done")
      .sort((left, right) => inbox.getChangeTime(right) - inbox.getChangeTime(left))
      .slice(KEPT_DONE_ROWS);
    const forgotten = new Set(old.filter((name) => !isUsed(name)));
    if (forgotten.size > 0) inbox.forget(forgotten, inUse.list);
    names.keepOnly((name) => roster.has(name) || isUsed(name));
    return forgotten;
  }

  /**
   * The list is sorted by last message, but ends at a time of change. Forgetting any row that
   * changed later would cut a reached one off.
   * @param {ShownList} [list]
   */
  #listReached(list) {
    if (!list) return [];
    const { inbox } = this.#sources;
    const oldest = Math.min(...list.reached.map((name) => inbox.getChangeTime(name)));
    return list.rows.filter((name) => inbox.getChangeTime(name) >= oldest);
  }
}
