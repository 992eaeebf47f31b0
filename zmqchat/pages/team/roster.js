/**
 * The staff accounts and their team memberships.
 *
 * @typedef {import("../net/staff.js").Colleague} Colleague
 * @typedef {import("../net/staff.js").TeamList} TeamList
 */

import { Resource } from "../net/resource.js";
import { reportLoad } from "../shell/forms/loading.js";

export class Roster {
  /** @type {Colleague[]} */
  colleagues = [];
  /** @type {TeamList["teams"]} */
  teams = [];
  isRestricted = false; // whether a team's conversations are hidden from agents outside the team
  #staff;
  /** @type {Resource<[Colleague[], TeamList]>} */
  #stored = new Resource(
    () => Promise.all([this.#staff.list(), this.#staff.teams()]),
    () => this.#update(),
  );
  /** @type {(() => void)[]} */
  #watchers = [];

  /** @param {import("../net/staff.js").StaffApi} staff */
  constructor(staff) {
    this.#staff = staff;
  }

  /** @param {() => void} listener called after each load or change */
  watch(listener) {
    this.#watchers.push(listener);
  }

  load() {
    const loaded = this.#stored.open("");
    reportLoad(this.#stored);
    return loaded;
  }

  /**
   * @param {string} team
   * @param {import("../net/staff.js").MembershipChange} change
   */
  async setMember(team, change) {
    const list = await this.#staff.setMember(team, change);
    this.#stored.set("", [this.colleagues, list]);
  }

  /**
   * @param {string} team
   * @returns {(Colleague & {lead: boolean})[]} sorted by display name
   */
  members(team) {
    const members = this.teams.find(({ id }) => id === team)?.members ?? [];
    return this.colleagues.flatMap((colleague) => {
      const member = members.find(({ user }) => user === colleague.user);
      return member ? [{ ...colleague, lead: member.lead }] : [];
    });
  }

  /** @param {string} team */
  activeMembers(team) {
    return this.members(team).filter(isActiveAgent);
  }

  /**
   * List the teams in which this account is the only active member, if visibility is restricted.
   * Removing the account would leave those teams' conversations to the admins.
   * @param {string} user
   */
  teamsLeftUnstaffedWithout(user) {
    return this.teams.filter(({ id }) => {
      const members = this.activeMembers(id);
      return this.isRestricted && members.length === 1 && members[0].user === user;
    });
  }

  #update() {
    reportLoad(this.#stored);
    if (!this.#stored.data) return;
    const [colleagues, { teams, restricted }] = this.#stored.data;
    this.colleagues = colleagues;
    this.teams = teams;
    this.isRestricted = restricted;
    for (const listener of this.#watchers) listener();
  }
}

/** @param {Colleague} colleague */
export function isActiveAgent({ disabled, auditor }) {
  return !disabled && !auditor;
}
