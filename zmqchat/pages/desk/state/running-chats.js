/**
 * The agent's running chats: their open cases whose customer is in the chat, answered or not.
 *
 * They stand at the top of "Waiting", but add to no count. A new one joins at the end, and no
 * message changes the order. The order survives a reload of the tab.
 *
 * @typedef {object} Turn
 * @property {boolean} isAgents whether the customer waits for the agent
 * @property {number} since milliseconds since 1970
 * @property {boolean} isSilent whether the last answer was long ago
 */

/** An answer such as "One moment, please" has no deadline, so its row is marked after this time. */
export const LONG_SILENCE_MS = 2 * 60_000;
/** A customer who leaves may still be owed an answer. The row stays this long after its last message. */
export const STAY_MS = 30 * 60_000;

export class RunningChats {
  /** @type {string[]} as of the last `update` */
  names = [];
  /** @type {string[]} silent chats whose customer is here, and that the agent has not opened since */
  unattended = [];
  /** @type {string[]} silent chats that the agent has opened */
  #revisited = [];
  #sources;
  #storage;
  #key;
  #stored;

  /**
   * @param {Pick<import("../lists/lists.js").ListSources, "inbox" | "roster" | "presence" | "team">} sources
   * @param {import("../../client/safe-storage.js").SafeStorage} storage
   */
  constructor(sources, storage) {
    this.#sources = sources;
    this.#storage = storage;
    this.#key = `zmqchat-running/${sources.team?.user}`;
    this.#stored = storage.get(this.#key);
  }

  /**
   * @param {number} now
   * @param {string | null} open the open conversation
   */
  update(now, open) {
    const { inbox, roster, presence } = this.#sources;
    const known = this.#stored
      .split("\n")
      .filter(Boolean)
      .filter((name) => presence.isHere(name) || now - this.#getLastTime(name) < STAY_MS);
    // The roster begins with the newest message.
    const present = roster.names.filter((name) => presence.isHere(name)).reverse();
    this.names = [...new Set([...known, ...present])].filter((name) => this.#isOwnOpen(name));
    const silent = this.names.filter((name) => now - this.#getLastTime(name) >= LONG_SILENCE_MS);
    this.#revisited = silent.filter((name) => name === open || this.#revisited.includes(name));
    this.unattended = silent.filter(
      (name) => presence.isHere(name) && !this.#revisited.includes(name),
    );
    const order = this.names.join("\n");
    if (inbox.isLoaded && presence.isLoaded && order !== this.#stored) {
      this.#stored = order;
      this.#storage.set(this.#key, order);
    }
  }

  /**
   * @param {string} name
   * @param {import("./queue-order.js").Wait | undefined} wait
   * @param {number} now
   * @returns {Turn | undefined} undefined unless the chat is running
   */
  getTurn(name, wait, now) {
    if (!this.names.includes(name)) return undefined;
    if (wait) return { isAgents: true, since: wait.since, isSilent: false };
    const since = this.#getLastTime(name) || now;
    return { isAgents: false, since, isSilent: now - since >= LONG_SILENCE_MS };
  }

  /** @param {string} name */
  #getLastTime(name) {
    return Date.parse(this.#sources.roster.summary(name).lastTime);
  }

  /** @param {string} name */
  #isOwnOpen(name) {
    const { roster, team } = this.#sources;
    const state = roster.summary(name).case;
    return state?.status === "open" && !state.snoozed && Boolean(team?.isMine(state));
  }
}
