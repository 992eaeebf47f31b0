/**
 * The customers whom the node's count of "waiting" includes although they are with a bot, for pages
 * without rows. That count lags behind CASE events, so a question or an answer takes effect here only
 * with the next count. Otherwise the difference would briefly rise, and sound.
 *
 * @typedef {import("../client/protocol.js").Case} Case
 */

import { serverNow } from "../client/clock.js";
import { isWithBot, makeLapseTimer } from "./bot-work.js";

export const COUNT_LAG_MS = 3000; // no count arrives if the changes cancel each other out

export class CountedBotCases {
  /** @type {Map<string, Case>} */
  #cases = new Map();
  /** @type {string[]} those that were with a bot at the last count */
  #counted = [];
  /** @type {number | undefined} */
  #lagTimer;
  #onChanged;
  #setLapseTimer = makeLapseTimer(() => this.#update());

  /** @param {() => void} onChanged */
  constructor(onChanged) {
    this.#onChanged = onChanged;
  }

  /** The cases to subtract from the count. */
  get all() {
    return this.#counted
      .flatMap((name) => this.#cases.get(name) ?? [])
      .filter((state) => !state.waitingSince || isWithBot(state, serverNow()));
  }

  /** @param {{conversation: string, case: Case}} change */
  onCase({ conversation, case: state }) {
    const known = this.#cases.get(conversation);
    if (known ? known.version > state.version : !isWithBot(state, serverNow())) return;
    this.#cases.set(conversation, state);
    this.#lagTimer ??= setTimeout(() => this.onCount(), COUNT_LAG_MS);
    this.#update();
  }

  onCount() {
    clearTimeout(this.#lagTimer);
    this.#lagTimer = undefined;
    for (const [name, state] of this.#cases) {
      if (!isWithBot(state, serverNow())) this.#cases.delete(name);
    }
    this.#counted = [...this.#cases.keys()];
    this.#update();
  }

  #update() {
    this.#setLapseTimer([...this.#cases.values()], serverNow());
    this.#onChanged();
  }
}
