/**
 * Who is online, from one node's numbered changes.
 *
 * Another node, or a change that does not follow the last one, means: read that node's whole list
 * again. Changes that come meanwhile are kept and applied on top, so the result is the node's own.
 *
 * @typedef {import("../net/protocol.js").PresenceChange} PresenceChange
 *
 * @typedef {object} OnlineList
 * @property {string[]} names of all who are not offline
 * @property {string[]} unknown those of them whose node may be dead
 * @property {import("../net/protocol.js").Names} displayNames
 * @property {number} listVersion
 */

import { Reading } from "../net/coalesced-load.js";

export class Presence {
  /** Names by what is known of them: "online", or "unknown" where their node may be dead. */
  people = /** @type {Map<string, "online" | "unknown">} */ (new Map());
  known = false; // whether a list was ever read
  #node = "";
  /** @type {number | null} the version of `people`, null while the list is read */
  #version = null;
  /** @type {PresenceChange[]} */
  #early = [];
  #readList;
  #names;
  #changed;
  #reading = new Reading(() => this.#read());

  /**
   * @param {(node: string) => Promise<OnlineList>} readList
   * @param {import("../ui/display-names.js").DisplayNames} names learns what it is told
   * @param {() => void} changed
   */
  constructor(readList, names, changed) {
    this.#readList = readList;
    this.#names = names;
    this.#changed = changed;
  }

  /**
   * There is a connection to a node: its list counts from now on.
   * @param {string} node
   */
  follow(node) {
    this.#node = node;
    return this.#readAgain([]);
  }

  /** Somebody may have gone of whom no change tells: read the list again. */
  readAgain() {
    return this.#readAgain([]);
  }

  /** @param {PresenceChange} change */
  async onChange(change) {
    this.#names.learn(change.displayNames);
    if (this.#version === null) {
      this.#early.push(change);
    } else if (change.listVersion === this.#version + 1) {
      this.#apply(change);
      this.#changed();
    } else if (change.listVersion > this.#version) {
      await this.#readAgain([change]);
    }
  }

  /** @param {string} name of somebody who was erased */
  forget(name) {
    this.people.delete(name);
  }

  /** @param {PresenceChange[]} early */
  #readAgain(early) {
    this.#version = null;
    this.#early = early;
    return this.#reading.want();
  }

  async #read() {
    const node = this.#node;
    const { names, unknown, displayNames, listVersion } = await this.#readList(node);
    if (node !== this.#node) return; // the page moved on; another reading follows
    this.#names.learn(displayNames);
    this.people = new Map(names.map((name) => [name, "online"]));
    for (const name of unknown) this.people.set(name, "unknown");
    this.known = true;
    this.#version = listVersion;
    for (const change of this.#early) {
      if (change.listVersion > this.#version) this.#apply(change);
    }
    this.#early = [];
    this.#changed();
  }

  /** @param {PresenceChange} change */
  #apply({ opened, unknown, closed, listVersion }) {
    for (const name of opened) this.people.set(name, "online");
    for (const name of unknown) this.people.set(name, "unknown");
    for (const name of closed) this.people.delete(name);
    this.#version = listVersion;
  }
}
