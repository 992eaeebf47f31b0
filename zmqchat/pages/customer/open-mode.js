/**
 * Customer sign-in in open mode, which has no authentication: the name that the customer enters
 * becomes their account name.
 *
 * @typedef {import("../net/api.js").Api} Api
 */

import { Refused, Unreachable } from "../client/rest.js";
import { tabStorage } from "../ui/browser/storage.js";

const NAME_KEY = "zmqchat-name";

export class OpenModeSignIn {
  #api;
  #desk;

  /**
   * @param {Api} api
   * @param {string} desk the desk's account
   */
  constructor(api, desk) {
    this.#api = api;
    this.#desk = desk;
  }

  /** The returning customer, or null. */
  get current() {
    const user = tabStorage.get(NAME_KEY);
    return user ? { user, displayName: user } : null;
  }

  /** Do nothing: unlike an identity token, a name does not expire. */
  async renew() {}

  /**
   * @param {string} name
   * @throws {Refused} if the name is not allowed
   */
  async register(name) {
    if (name === this.#desk) throw new Refused("reserved for the desk", "name_of_the_desk");
    try {
      await this.#api.getSocketAddress(name);
    } catch (error) {
      if (!(error instanceof Unreachable)) throw error; // the connection will check the name later
    }
    tabStorage.set(NAME_KEY, name);
    return { user: name, displayName: name };
  }

  /** Do nothing: no other place has this name. */
  leave() {}

  forget() {
    tabStorage.set(NAME_KEY, "");
  }
}
