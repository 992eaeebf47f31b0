/**
 * The letters that one tab shows, and which of the node's responses may replace them.
 *
 * @typedef {import("./content.js").LetterContent} LetterContent
 * @typedef {import("./requests.js").Change} Change
 * @typedef {import("./requests.js").LetterRecord} LetterRecord
 */

import { Entry } from "./entry.js";

const WRITING_MS = 15_000; // for this long after a key, another device's version is not shown
const LEAVING_MS = 60_000; // a letter that is overdue for longer waits for something else

export class Entries {
  #clock;
  /** @type {Map<string, Entry>} */
  #entries = new Map();
  /** @type {Map<string, number>} by id, the last load that may be older than what is shown */
  #outdatedLoads = new Map();
  #loadCount = 0;
  #appliedLoad = 0;

  /** @param {import("./outbox.js").Clock} clock */
  constructor(clock) {
    this.#clock = clock;
  }

  get all() {
    return [...this.#entries.values()];
  }

  /** Whether a letter should have left, or a newer version may now be shown. */
  get needsLoad() {
    return this.all.some((entry) => {
      if (entry.change || this.#isWriting(entry)) return false;
      const overdueMs = this.#clock.now() - (entry.record?.dueAt ?? Infinity);
      return entry.isStale || (overdueMs > 0 && overdueMs < LEAVING_MS);
    });
  }

  /** @param {string} id */
  get(id) {
    return this.#entries.get(id);
  }

  /** @param {string} id */
  has(id) {
    return this.#entries.has(id);
  }

  /** @param {string} id */
  delete(id) {
    return this.#entries.delete(id);
  }

  /** Return the number for `applyLoad`. */
  startLoad() {
    this.#loadCount += 1;
    return this.#loadCount;
  }

  /**
   * @param {number} number
   * @param {LetterRecord[]} letters all that the node had
   * @returns {boolean} false if this load was applied before
   */
  applyLoad(number, letters) {
    if (number <= this.#appliedLoad) return false;
    this.#appliedLoad = number;
    const records = new Map(letters.map((record) => [record.id, record]));
    for (const id of new Set([...records.keys(), ...this.#entries.keys()])) {
      const entry = this.#entries.get(id);
      const record = records.get(id) ?? null;
      const isOutdated = number <= (this.#outdatedLoads.get(id) ?? 0);
      if (entry && (entry.change || isOutdated || this.#isWriting(entry))) {
        entry.isStale = record?.version !== entry.record?.version;
      } else if (!isOutdated && entry?.version !== "") this.show(id, record);
    }
    return true;
  }

  /**
   * Show something that is newer than any running load.
   * @param {string} id
   * @param {LetterRecord | null} record
   */
  settle(id, record) {
    this.#outdatedLoads.set(id, this.#loadCount);
    this.show(id, record);
  }

  /**
   * @param {string} id
   * @param {LetterRecord | null} record
   */
  show(id, record) {
    if (!record?.content) return void this.#entries.delete(id);
    const entry = this.#entries.get(id) ?? this.add(id, record.content, record.startedAt);
    entry.showRecord(record);
  }

  /**
   * @param {string} id
   * @param {LetterContent} content
   */
  add(id, content, startedAt = this.#clock.now()) {
    const entry = new Entry(id, content, startedAt);
    this.#entries.set(id, entry);
    return entry;
  }

  /** @param {Change} change */
  findShowing({ id, version }) {
    const entry = this.#entries.get(id);
    return entry?.change?.version === version ? entry : undefined;
  }

  /** @param {Entry} entry */
  #isWriting(entry) {
    return this.#clock.now() - entry.typedAt < WRITING_MS;
  }
}
