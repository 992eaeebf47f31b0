/**
 * What accounts want to be called. Two may have chosen the same name: what tells them apart is
 * the account.
 *
 * @typedef {import("../net/protocol.js").Names} Names
 */

import { say } from "../i18n.js";

export class DisplayNames {
  /** @type {Map<string, string>} */
  #names = new Map();
  /** @type {string[]} what bots are called */
  #bots = [];
  /** @type {(() => void)[]} */
  #watchers = [];

  /** @param {() => void} changed called after each change */
  watch(changed) {
    this.#watchers.push(changed);
  }

  /** @param {Names | undefined} names */
  learn(names = {}) {
    const fresh = Object.entries(names).filter(([name, shown]) => this.#names.get(name) !== shown);
    for (const [name, shown] of fresh) this.#names.set(name, shown);
    if (fresh.length > 0) for (const changed of this.#watchers) changed();
  }

  /** @param {string[]} names what bots are called, all of them */
  learnBots(names) {
    if (names.join("\n") === this.#bots.join("\n")) return;
    this.#bots = names;
    for (const changed of this.#watchers) changed();
  }

  /**
   * @param {string} shownName of somebody at the desk
   * @returns {string} the same, and whether it is a bot, where that is known
   */
  ofAgent(shownName) {
    return this.#bots.includes(shownName) ? say("desk.bot", { name: shownName }) : shownName;
  }

  /**
   * @param {string} account
   * @returns {string} the account's own name where no other is known
   */
  of(account) {
    return this.#names.get(account) ?? account;
  }

  /** @param {string} account */
  has(account) {
    return this.#names.has(account);
  }

  /** @param {string} account of somebody who was erased */
  forget(account) {
    this.#names.delete(account);
  }
}
