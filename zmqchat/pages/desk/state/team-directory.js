/**
 * The teams that conversations can belong to. No event announces a new or renamed team, so the list
 * is refreshed while the agent works, and whenever a case refers to an unknown team.
 *
 * @typedef {import("../../client/protocol.js").TeamInfo} TeamInfo
 */

import { Resource } from "../../net/resource.js";
import { isOtherTeam } from "../../shell/unattended.js";
import { conversationOpened } from "./signals.js";

const MAX_AGE_MS = 30_000;

export class TeamDirectory {
  #user;
  #resource;
  #t;
  #requestedAt = -Infinity;
  /** @type {Set<string>} unknown ids that already caused a reload; they may be deleted teams */
  #requestedIds = new Set();

  /**
   * @param {string} user the signed-in agent's account
   * @param {import("../../net/api.js").Api} api
   * @param {() => void} onChanged
   * @param {typeof import("../../ui/i18n.js").t} t
   */
  constructor(user, api, onChanged, t) {
    this.#t = t;
    this.#user = user;
    this.#resource = new Resource(() => api.teams(), onChanged);
    conversationOpened.subscribe(() => this.reloadIfStale());
  }

  /** @returns {TeamInfo[]} */
  get all() {
    return this.list.teams;
  }

  /** @returns {TeamInfo[]} also deleted teams that still have conversations */
  get withDeleted() {
    const deleted = (this.list.deleted ?? []).map((id) => ({
      id,
      name: this.#t("routing.deleted", { id: this.list.deletedNames?.[id] ?? id }),
      members: [],
    }));
    return [...this.all, ...deleted];
  }

  /** @returns {import("../../shell/unattended.js").TeamList} */
  get list() {
    return this.#resource.data ?? { teams: [], restricted: false };
  }

  get state() {
    return this.#resource.state;
  }

  get error() {
    return this.#resource.error;
  }

  /** Load for the first time. `Resync` covers later connections. */
  start() {
    if (this.#resource.key === null) this.reload();
  }

  reload() {
    this.#requestedAt = performance.now();
    return this.#resource.open("");
  }

  async reloadIfStale() {
    if (performance.now() - this.#requestedAt > MAX_AGE_MS) await this.reload();
  }

  /** @param {string | null} [id] */
  async reloadIfUnknown(id) {
    if (!id || this.#find(id) || this.#requestedIds.has(id)) return;
    this.#requestedIds.add(id);
    await this.reload();
  }

  /**
   * @param {string | null} [id]
   * @returns {string} "" if there is no such team
   */
  getName(id) {
    return this.#find(id)?.name ?? "";
  }

  /**
   * Whether the team has members and the agent is not one of them.
   * @param {string | null} [id]
   */
  isOtherTeam(id, agent = this.#user) {
    return isOtherTeam(this.#find(id), agent);
  }

  /** @param {string | null} [id] */
  #find(id) {
    return this.withDeleted.find((team) => team.id === id);
  }
}
