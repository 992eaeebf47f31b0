/**
 * The agent's running chats: their open cases whose customer is in the chat, whoever wrote last.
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

export class RunningChats {
  /** @type {string[]} as of the last `update` */
  names = [];
  #sources;
  #storage;
  #key;

  /**
   * @param {Pick<import("../lists/lists.js").ListSources, "inbox" | "roster" | "presence" | "team">} sources
   * @param {import("../../client/safe-storage.js").SafeStorage} storage
   */
  constructor(sources, storage) {
    this.#sources = sources;
    this.#storage = storage;
    this.#key = `zmqchat-running-${sources.team?.user}`;
  }

  update() {
    const { inbox, roster, presence } = this.#sources;
    const stored = this.#storage.get(this.#key);
    // The roster begins with the newest message.
    const running = new Set(roster.names.filter((name) => this.#isRunning(name)).reverse());
    const known = stored.split("\n").filter((name) => running.has(name));
    this.names = [...new Set([...known, ...running])];
    const order = this.names.join("\n");
    if (inbox.isLoaded && presence.isLoaded && order !== stored) {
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
    const since = Date.parse(this.#sources.roster.summary(name).lastTime) || now;
    return { isAgents: false, since, isSilent: now - since >= LONG_SILENCE_MS };
  }

  /** @param {string} name */
  #isRunning(name) {
    const { roster, presence, team } = this.#sources;
    if (!presence.isHere(name)) return false;
    const state = roster.summary(name).case;
    return state?.status === "open" && !state.snoozed && Boolean(team?.isMine(state));
  }
}
