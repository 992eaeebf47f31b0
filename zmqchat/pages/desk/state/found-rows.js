/**
 * The rows of a search in the list: each conversation once, at its newest match. A response names up
 * to 500 conversations, whose rows are loaded in parts.
 *
 * @typedef {import("./matches.js").Match} Match
 */

import { Matches } from "./matches.js";

const PAGE_ROWS = 50;
const ROWS_AHEAD = 20; // below the open conversation

export class FoundRows {
  matches;
  /** @type {Map<string, Match>} */
  byName = new Map();
  #wantedCount = PAGE_ROWS;
  #isLoaded;

  /**
   * @param {(name: string) => boolean} isLoaded whether the roster has a row
   * @param {() => void} onChanged
   */
  constructor(isLoaded, onChanged) {
    this.#isLoaded = isLoaded;
    this.matches = new Matches(() => {
      this.#index();
      onChanged();
    });
  }

  get names() {
    return [...this.byName.keys()];
  }

  get shown() {
    return this.names.slice(0, this.#wantedCount).filter(this.#isLoaded);
  }

  /** The rows that the roster must load or keep. One that it dropped would count as erased. */
  get inUse() {
    return this.names.filter((name, index) => index < this.#wantedCount || this.#isLoaded(name));
  }

  get hasMore() {
    return this.byName.size > this.#wantedCount;
  }

  showMore() {
    if (!this.hasMore) this.matches.loadMore();
    this.#wantedCount = Math.min(this.#wantedCount, this.byName.size) + PAGE_ROWS;
  }

  showAll() {
    this.#wantedCount = Math.max(this.#wantedCount, this.byName.size);
  }

  /**
   * Keep the rows below the open conversation ready, at least up to the next one to open.
   * @param {string | null} selected
   * @param {(name: string) => boolean} isNext is called for loaded rows
   */
  follow(selected, isNext) {
    const { names } = this;
    const index = names.indexOf(selected ?? "");
    if (index < 0) return;
    const next = names.findIndex(
      (name, at) => at > index && (!this.#isLoaded(name) || isNext(name)),
    );
    const needed = Math.max(index + ROWS_AHEAD, next + 1);
    while (this.#wantedCount < needed) this.#wantedCount += PAGE_ROWS;
  }

  #index() {
    if (this.matches.page === null) this.#wantedCount = PAGE_ROWS;
    this.byName.clear();
    for (const match of this.matches.all) {
      if (!this.byName.has(match.conversation)) this.byName.set(match.conversation, match);
    }
  }
}
