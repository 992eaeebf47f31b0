/**
 * The agent's colleagues, their availability and their assignments.
 *
 * A conversation is reserved for its assignee while they are available. After two minutes of
 * absence, as reported by the node, any agent may take it.
 *
 * @typedef {import("../net/protocol.js").Colleague} Colleague
 * @typedef {import("../net/protocol.js").Case} Case
 */

import { t } from "../i18n.js";

export class Team {
  /** @type {Map<string, Colleague>} colleagues by account */
  #colleagues = new Map();
  /** @type {Set<string>} */
  #here = new Set();
  /** @type {Set<string>} agents who are available or left only recently */
  #holders = new Set();
  #own;
  #names;
  #read;
  #changed;

  /**
   * @param {string} own the signed-in agent's account
   * @param {import("../ui/display-names.js").DisplayNames} names receives bots and pictures
   * @param {() => Promise<Colleague[]>} read
   * @param {() => void} changed
   */
  constructor(own, names, read, changed) {
    this.#own = own;
    this.#names = names;
    this.#read = read;
    this.#changed = changed;
  }

  /** @returns {Colleague[]} all except this agent and bots, available ones first */
  get others() {
    return [...this.#colleagues.values()]
      .filter(({ user, role }) => user !== this.#own && role !== "bot")
      .map((colleague) => ({ ...colleague, here: this.#here.has(colleague.user) }))
      .sort((left, right) => Number(right.here) - Number(left.here));
  }

  /**
   * @param {string[]} here accounts of the available agents
   * @param {string[]} gone agents who left recently and still hold their conversations
   */
  async onTeamEvent(here, gone) {
    this.#here = new Set(here);
    this.#holders = new Set([...here, ...gone]);
    this.#changed();
    const known = this.#colleagues;
    if (here.every((user) => known.has(user)) && known.size > 0) return;
    await this.reload();
  }

  async reload() {
    for (const colleague of await this.#read()) this.#colleagues.set(colleague.user, colleague);
    this.#names.setTeam([...this.#colleagues.values()]);
    this.#changed();
  }

  /** @param {string} user */
  nameOf(user) {
    return this.#names.agentLabel(this.#colleagues.get(user)?.displayName ?? user);
  }

  /** @param {Case | null} known */
  isMine(known) {
    return known?.assignee === this.#own;
  }

  /**
   * @param {Case | null} known
   * @returns {string | null} the colleague it is reserved for, null if this agent may take it
   */
  reservedFor(known) {
    const assignee = known?.assignee ?? null;
    return assignee === this.#own || !this.#holders.has(assignee ?? "") ? null : assignee;
  }

  /**
   * @param {Case | null} known
   * @returns {string} the name of the assigned colleague, available or away; "" if there is none
   */
  assigneeName(known) {
    const assignee = known?.assignee ?? "";
    if (assignee === this.#own || !this.#colleagues.has(assignee)) return "";
    const name = this.nameOf(assignee);
    return this.#holders.has(assignee) ? name : t("case.away", { name });
  }
}
