/**
 * Display names by account. Unlike account names, display names are not unique.
 *
 * @typedef {import("../client/protocol.js").Names} Names
 * @typedef {import("../client/protocol.js").PublicProfile} PublicProfile
 */

import { metaContent } from "../ui/dom.js";
import { t } from "../ui/i18n.js";

const DESK = metaContent("zmqchat-desk");

export class DisplayNames {
  /** @type {(displayName: string) => void} called when an agent's name is rendered */
  onAgentShown = () => {};
  /** @type {Map<string, string>} agents' public first names by display name */
  #firstNames = new Map();
  /** @type {Map<string, string>} */
  #names = new Map();
  /** @type {string[]} display names of bots */
  #bots = [];
  /** @type {Map<string, string | null>} agents' picture URLs by display name */
  #pictures = new Map();
  /** @type {(() => void)[]} */
  #watchers = [];

  /** @param {() => void} onChanged called after each change */
  watch(onChanged) {
    this.#watchers.push(onChanged);
  }

  /** @param {Names | undefined} names */
  update(names = {}) {
    const updates = Object.entries(names).filter(
      ([name, value]) => this.#names.get(name) !== value,
    );
    for (const [name, value] of updates) this.#names.set(name, value);
    if (updates.length > 0) for (const onChanged of this.#watchers) onChanged();
  }

  /** @param {import("../client/protocol.js").Colleague[]} team */
  setTeam(team) {
    this.#bots = team.filter(({ role }) => role === "bot").map(({ displayName }) => displayName);
    this.#pictures.clear();
    for (const { displayName, picture = null } of team) {
      // Messages carry only the display name, so agents who share a name get no picture.
      this.#pictures.set(displayName, this.#pictures.has(displayName) ? null : picture);
    }
    for (const onChanged of this.#watchers) onChanged();
  }

  /**
   * @param {string} displayName
   * @param {PublicProfile} profile
   */
  setPublicProfile(displayName, { firstName, picture }) {
    this.#firstNames.set(displayName, firstName);
    this.#pictures.set(displayName, picture);
    for (const onChanged of this.#watchers) onChanged();
  }

  /** @param {string | null} displayName an agent's display name */
  agentPicture(displayName) {
    return this.#pictures.get(displayName ?? "") ?? null;
  }

  /**
   * @param {string} displayName an agent's display name
   * @param {boolean} isBot by default, whether a bot of the team has this name
   * @returns {string} the name to display, marked as a bot where applicable
   */
  agentLabel(displayName, isBot = this.#bots.includes(displayName)) {
    if (displayName === DESK) return t("service.name"); // the owner has not chosen a name
    this.onAgentShown(displayName);
    const name = this.#firstNames.get(displayName) ?? displayName;
    return isBot ? t("desk.bot", { name }) : name;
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

  /** @param {(account: string) => boolean} isUsed */
  keepOnly(isUsed) {
    for (const account of this.#names.keys()) if (!isUsed(account)) this.forget(account);
  }

  /** @param {string} account the erased customer's account */
  forget(account) {
    this.#names.delete(account);
  }
}
