/**
 * Display names by account. Unlike account names, they are not unique.
 *
 * @typedef {import("../net/protocol.js").Names} Names
 */

import { t } from "../i18n.js";

export class DisplayNames {
  /** @type {Map<string, string>} */
  #names = new Map();
  /** @type {string[]} display names of bots */
  #bots = [];
  /** @type {Map<string, string | null>} agents' picture URLs by display name */
  #pictures = new Map();
  /** @type {(() => void)[]} */
  #watchers = [];

  /** @param {() => void} changed called after each change */
  watch(changed) {
    this.#watchers.push(changed);
  }

  /** @param {Names | undefined} names */
  update(names = {}) {
    const fresh = Object.entries(names).filter(([name, shown]) => this.#names.get(name) !== shown);
    for (const [name, shown] of fresh) this.#names.set(name, shown);
    if (fresh.length > 0) for (const changed of this.#watchers) changed();
  }

  /** @param {import("../net/protocol.js").Colleague[]} team */
  setTeam(team) {
    this.#bots = team.filter(({ role }) => role === "bot").map(({ displayName }) => displayName);
    this.#pictures.clear();
    for (const { displayName, picture = null } of team) {
      // Messages carry only the display name, so agents who share a name get no picture.
      this.#pictures.set(displayName, this.#pictures.has(displayName) ? null : picture);
    }
    for (const changed of this.#watchers) changed();
  }

  /** @param {string | null} shownName an agent's display name */
  agentPicture(shownName) {
    return this.#pictures.get(shownName ?? "") ?? null;
  }

  /**
   * @param {string} shownName an agent's display name
   * @returns {string} the name, with a label if it belongs to a known bot
   */
  agentLabel(shownName) {
    return this.#bots.includes(shownName) ? t("desk.bot", { name: shownName }) : shownName;
  }

  /**
   * @param {string} account
   * @returns {string} the display name, or the account name if none is known
   */
  get(account) {
    return this.#names.get(account) ?? account;
  }

  /** @param {string} account */
  has(account) {
    return this.#names.has(account);
  }

  /** @param {string} account the erased customer's account */
  forget(account) {
    this.#names.delete(account);
  }
}
