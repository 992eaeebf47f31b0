/**
 * The agent's colleagues, their availability and their assignments.
 *
 * A conversation is reserved while its assignee is available. Once the node reports that the
 * assignee has been absent for two minutes, any agent may take the conversation. A bot as
 * assignee reserves nothing; see shell/bot-work.js.
 *
 * @typedef {import("../../client/protocol.js").Colleague} Colleague
 * @typedef {import("../../client/protocol.js").Case} Case
 */

import { serverNow } from "../../client/clock.js";
import { Resource } from "../../net/resource.js";
import { isWithBot } from "../../shell/bot-work.js";
import { STAY_MS } from "../../shell/unattended.js";

export class Team {
  /** @type {Map<string, Colleague>} colleagues by account */
  #colleagues = new Map();
  /** @type {Set<string>} */
  #available = new Set();
  /** @type {Set<string>} agents who are available or left only recently */
  #recentlyActive = new Set();
  #discardsOld = false;
  #currentUser;
  #names;
  #resource;
  #onChanged;
  #texts;

  /**
   * @param {string} currentUser the signed-in agent's account
   * @param {import("../../chat/display-names.js").DisplayNames} names the name cache, which is updated
   *   with the team's avatars and bot accounts
   * @param {() => Promise<Colleague[]>} fetchTeam
   * @param {() => void} onChanged
   * @param {Record<"staffName" | "awayName", (name: string) => string>} texts
   */
  constructor(currentUser, names, fetchTeam, onChanged, texts) {
    this.#texts = texts;
    this.#currentUser = currentUser;
    this.#names = names;
    this.#resource = new Resource(() => this.#load(fetchTeam), () => this.#merge());
    this.#onChanged = onChanged;
  }

  get user() {
    return this.#currentUser;
  }

  /** The colleagues whose conversations are reserved. */
  get reserving() {
    return [...this.#recentlyActive].filter((assignee) => this.reservedFor({ assignee })).sort();
  }

  get state() {
    return this.#resource.state;
  }

  get error() {
    return this.#resource.error;
  }

  /** @returns {Colleague[]} the team, with the current availability in `here` */
  get all() {
    return [...this.#colleagues.values()].map((one) => ({ ...one, here: this.#available.has(one.user) }));
  }

  /**
   * @returns {Colleague[]} the team, excluding this agent and bots. Available colleagues come
   *   first, and their field `here` is true.
   */
  get others() {
    return this.all
      .filter(({ user, role }) => user !== this.#currentUser && role !== "bot")
      .sort((left, right) => Number(right.here) - Number(left.here));
  }

  /**
   * @param {string[]} available accounts of the available agents
   * @param {string[]} departed agents who left recently; their conversations are still reserved
   */
  async onTeamEvent(available, departed) {
    this.#available = new Set(available);
    this.#recentlyActive = new Set([...available, ...departed]);
    this.#onChanged();
    const loaded = this.#colleagues;
    if (available.every((user) => loaded.has(user)) && loaded.size > 0) return;
    await this.reload();
  }

  /** @param {string} [bot] one that was created after the last load, and need not connect */
  async reloadIfUnknown(bot) {
    if (bot && !this.#colleagues.has(bot)) await this.reload();
  }

  reload() {
    return this.#resource.open("");
  }

  /** With the next load, forget the colleagues who are no longer listed: they may be erased. */
  discardOld() {
    this.#discardsOld = true;
  }

  /** @param {() => Promise<Colleague[]>} fetchTeam */
  async #load(fetchTeam) {
    const replaces = this.#discardsOld; // a load that is already running may still list them
    return { colleagues: await fetchTeam(), replaces };
  }

  #merge() {
    const { data, error } = this.#resource;
    if (data?.replaces && !error) {
      this.#colleagues.clear();
      this.#discardsOld = false;
    }
    for (const colleague of data?.colleagues ?? []) this.#colleagues.set(colleague.user, colleague);
    this.#names.setTeam([...this.#colleagues.values()]);
    this.#onChanged();
  }

  /** @param {string} user */
  getName(user) {
    return this.#names.agentLabel(this.#texts.staffName(this.#colleagues.get(user)?.displayName ?? user));
  }

  /** @param {Case | null} caseState */
  getAssignee(caseState) {
    return this.#colleagues.get(caseState?.assignee ?? "");
  }

  /** @param {Case | null} caseState */
  isMine(caseState) {
    return caseState?.assignee === this.#currentUser;
  }

  /**
   * @param {Pick<Case, "assignee"> | null} caseState
   * @returns {string | null} the colleague for whom the case is reserved; null if this agent may
   *   take it
   */
  reservedFor(caseState) {
    const assignee = caseState?.assignee ?? "";
    const isColleague = assignee !== this.#currentUser && this.#colleagues.get(assignee)?.role !== "bot";
    return isColleague && this.#recentlyActive.has(assignee) ? assignee : null;
  }

  /**
   * Return who keeps a running chat in sight: its assignee, or else a *stand-in*, who has answered in
   * her place.
   * @param {import("./roster.js").Summary} summary
   * @param {Pick<import("./team-directory.js").TeamDirectory, "isOtherTeam"> | null} directory
   * @returns {string | null} "" if it is with the queue or a bot, and null if with nobody
   */
  findKeeper({ case: caseState, answer, lastTime }, directory) {
    const { waitingSince, team, forPerson } = caseState ?? {};
    if (isWithBot(caseState, serverNow()) || (answer?.automatic && !waitingSince && !forPerson)) return "";
    const role = this.getAssignee(caseState)?.role;
    const assignee = role === "bot" ? null : caseState?.assignee;
    if (assignee && (!role || this.isMine(caseState) || this.reservedFor(caseState))) return assignee;
    if (!assignee && waitingSince) return "";
    // Messages carry only the display name, which colleagues can share.
    const authors = [...this.#colleagues.values()]
      .filter(({ displayName, role }) => displayName === answer?.agent && role !== "bot")
      .map(({ user }) => user);
    if (!assignee && answer && authors.length === 0) return "";
    const isCurrent = Date.parse(lastTime) - Date.parse(answer?.createTime ?? "") < STAY_MS;
    if (!isCurrent || authors.includes(assignee ?? "")) return null;
    if (authors.includes(this.#currentUser)) return this.#currentUser;
    // After a handover, a member of another team may no longer see it.
    return authors.find((user) => this.#recentlyActive.has(user) && !directory?.isOtherTeam(team, user)) ?? null;
  }

  /** @param {Case | null} caseState return the bot that is working on it */
  getWorkingBot(caseState) {
    return isWithBot(caseState, serverNow()) ? this.#colleagues.get(caseState?.bot ?? "") : undefined;
  }

  /**
   * @param {Case | null} caseState
   * @returns {string} the name of the assigned colleague, available or away; "" if there is none
   */
  assigneeName(caseState) {
    const assignee = caseState?.assignee ?? "";
    if (assignee === this.#currentUser || !this.#colleagues.has(assignee)) return "";
    const name = this.getName(assignee);
    return this.#recentlyActive.has(assignee) ? name : this.#texts.awayName(name);
  }
}
