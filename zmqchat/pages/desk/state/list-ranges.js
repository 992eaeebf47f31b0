/**
 * Knows how far each list has been loaded. Events keep a loaded range complete, and the range of a
 * list also holds for every narrower one. So a short list needs no request when it is filtered.
 *
 * @typedef {object} ListQuery
 * @property {"waiting" | "mine" | "snoozed" | "all"} list
 * @property {string[]} filters as in the API, and "label:ID"
 *
 * @typedef {object} Range
 * @property {ListQuery} query
 * @property {string} cursor that of the last loaded row; "" at the end of the list
 * @property {number[]} end that row's position, see `comparePositions`
 * @property {number} count the rows that were loaded for this query
 */

const OPEN = "status:open";
const OPEN_LISTS = /** @type {const} */ (["waiting", "mine", "snoozed"]);

export class ListRanges {
  /** @type {Map<string, Range>} */
  #ranges = new Map();

  /**
   * @param {ListQuery} query
   * @param {import("../../net/api.js").HeadPage} page it continues what `find` has returned
   */
  add(query, { heads, hasMore }) {
    const cursor = hasMore ? heads[heads.length - 1].cursor : "";
    const count = this.count(query) + heads.length;
    this.#ranges.set(JSON.stringify(query), { query, cursor, end: getPosition(cursor), count });
  }

  /** @param {ListQuery} query */
  count(query) {
    return this.#ranges.get(JSON.stringify(query))?.count ?? 0;
  }

  /**
   * @param {ListQuery} query
   * @returns {Range | undefined} the longest range that holds for it
   */
  find(query) {
    const ranges = [...this.#ranges.values()].filter((range) => holdsFor(range, query));
    // Many rows can share a position. The query's own range then wins, or it would never advance.
    ranges.sort((left, right) => right.query.filters.length - left.query.filters.length);
    return ranges.sort((left, right) => comparePositions(right.end, left.end))[0];
  }

  /** @param {ListQuery} query */
  isComplete(query) {
    return this.find(query)?.cursor === "";
  }

  /**
   * Shorten the ranges that have lost done rows.
   * @param {(query: ListQuery) => {time: number, count: number}} getRest the time of change from
   *   which a list still has all rows, and at most how many those are
   * @param {ListQuery} [shown] it may keep more than the wider list whose range it has used
   */
  shorten(getRest, shown) {
    if (shown) this.#detach(shown);
    for (const [key, range] of [...this.#ranges]) {
      const { query } = range;
      const { filters } = query;
      if (query.list !== "all" || filters.includes(OPEN)) continue;
      const { time, count } = getRest(query);
      if (range.end[0] <= -time) continue;
      for (const list of OPEN_LISTS) this.#detach({ list, filters });
      this.#detach({ list: "all", filters: [OPEN, ...filters] });
      const cursor = `${time}-0`;
      this.#ranges.set(key, { query, cursor, end: [-time], count: Math.min(count, range.count) });
    }
  }

  /** @param {ListQuery} query give it its own copy of the range that holds for it */
  #detach(query) {
    const range = this.find(query);
    if (range)
      this.#ranges.set(JSON.stringify(query), { ...range, query, count: this.count(query) });
  }
}

/**
 * A position is [rank, time, start of the wait] in the queue, [wake-up time] among the snoozed,
 * and otherwise [-time of last change].
 * @param {number[]} left
 * @param {number[]} right
 */
export function comparePositions(left, right) {
  const index = left.findIndex((value, i) => value !== right[i]);
  return index < 0 ? 0 : left[index] - right[index];
}

/** @param {string} cursor from store/queue/listing.py or store/messages/conversation_lists.py */
function getPosition(cursor) {
  if (cursor === "") return [Infinity];
  if (cursor.startsWith("q")) return cursor.slice(1).split("-", 3).map(Number);
  if (cursor.startsWith("w")) return [Number.parseInt(cursor.slice(1), 10)];
  return [-Number.parseInt(cursor, 10)];
}

/**
 * @param {Range} range
 * @param {ListQuery} other
 */
function holdsFor({ query, cursor }, other) {
  const hasRows = query.list === other.list || (query.list === "all" && cursor === "");
  return hasRows && query.filters.every((filter) => other.filters.includes(filter));
}
