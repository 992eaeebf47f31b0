/** Distinguishes customers who have the same display name. */

import { getCustomerChannel } from "../conversation/channels.js";

export class Namesakes {
  /** @type {Map<string, {chats: number, contacts?: Set<string>}>} the customers by display name */
  #groups = new Map();
  #sources;

  /** @param {Pick<import("../lists/lists.js").ListSources, "roster" | "presence" | "names">} sources */
  constructor(sources) {
    this.#sources = sources;
  }

  update() {
    const { roster, presence, names } = this.#sources;
    this.#groups.clear();
    for (const name of new Set([...roster.names, ...presence.people.keys()])) {
      const displayName = names.get(name);
      const { contact } = roster.summary(name);
      const group = this.#groups.get(displayName) ?? { chats: 0 };
      if (contact) group.contacts = (group.contacts ?? new Set()).add(contact);
      else if (getCustomerChannel(name) === "") group.chats += 1;
      this.#groups.set(displayName, group);
    }
  }

  /**
   * Return the address or the chat account of a customer who has a namesake, and otherwise "".
   * @param {string} name the customer's account
   */
  getDistinction(name) {
    const displayName = this.#sources.names.get(name);
    const { chats = 0, contacts } = this.#groups.get(displayName) ?? {};
    if (getCustomerChannel(name) === "") return chats > 1 ? name : "";
    const { contact } = this.#sources.roster.summary(name);
    return (contacts?.size ?? 0) > 1 && contact !== displayName ? contact : "";
  }
}
