/**
 * Remembers which rows an agent has seen. Loaded is not seen: the first lines of a row must have
 * been on screen. No DOM.
 *
 * @typedef {import("./rows.js").Row} Row
 */

const DOUBLE_PRESS_MS = 900; // ends before the pause of the buttons does
const MAX_IDS = 1000;

export class SeenMemory {
  #now;
  #storage;
  /** @type {Set<string>} oldest first */
  #seen;
  /** @type {Set<string>} the rows that were unseen at a warning */
  #warnedOf = new Set();
  /** @type {Map<string, boolean[]>} which lines of an unseen row have been on screen */
  #lines = new Map();
  #pausedAt = -Infinity;

  /**
   * @param {() => number} now in milliseconds
   * @param {{load: () => string[], save: (ids: string[]) => void}} storage outlives a reload
   */
  constructor(now, storage) {
    this.#now = now;
    this.#storage = storage;
    this.#seen = new Set(storage.load());
  }

  /** Whether a warning is too fresh to have been read. */
  get isPaused() {
    return this.#now() - this.#pausedAt < DOUBLE_PRESS_MS;
  }

  pause() {
    this.#pausedAt = this.#now();
  }

  resume() {
    this.#pausedAt = -Infinity;
  }

  /**
   * Record the rows that are on screen. A colleague who answers or takes over while the agent is
   * writing needs a warning even there, since she is looking at her own text.
   * @param {Row[]} rows
   * @param {(row: Row) => boolean} isOnScreen
   * @param {number} writingSince
   */
  look(rows, isOnScreen, writingSince) {
    for (const row of this.#listUnseen(rows)) {
      const collides = ["answer", "takeover"].includes(row.kind) && row.time >= writingSince;
      if (collides && !this.#warnedOf.has(row.id)) continue;
      if (isOnScreen(row)) this.#add(row);
    }
  }

  /**
   * Return whether each of a row's first lines has been on screen. They may not fit there together.
   * @param {string} id
   * @param {boolean[]} areShown empty while the row is hidden
   */
  addLines(id, areShown) {
    if (!areShown.includes(true)) return false;
    const before = this.#lines.get(id) ?? [];
    const lines = areShown.map((isShown, index) => isShown || Boolean(before[index]));
    this.#lines.set(id, lines);
    return !lines.includes(false);
  }

  /**
   * Return the row to show next. A takeover comes last, because the answer after it says more.
   * @param {Row[]} rows
   */
  findUnseen(rows) {
    const unseen = this.#listUnseen(rows);
    return unseen.find(({ kind }) => kind !== "takeover") ?? unseen.at(0);
  }

  /**
   * @param {Row} shown the row that a warning has brought on screen
   * @param {Row[]} rows those that are visible beside it need no warning of their own
   */
  onWarned(shown, rows) {
    this.#warnedOf = new Set(this.#listUnseen(rows).map(({ id }) => id));
    this.#add(shown);
    this.pause();
  }

  /** @param {Row[]} rows */
  #listUnseen(rows) {
    return rows.filter(({ id }) => !this.#seen.has(id));
  }

  /** @param {Row} row */
  #add({ id }) {
    this.#lines.delete(id);
    this.#seen.add(id);
    this.#storage.save([...this.#seen].slice(-MAX_IDS));
  }
}
