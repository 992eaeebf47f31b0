/**
 * Knows whether "Spam" can block a chat's customer, which needs all nodes to be upgraded. The list of
 * the team carries that flag, so a desk with accounts needs no further request.
 * Upgrade from 0.10: delete this file.
 */

import { rethrowUnexpected } from "../../client/rest.js";
import { conversationOpened } from "./signals.js";

export class SpamGate {
  /** @type {"unknown" | "open" | "closed"} */
  state = "unknown";
  #api;

  /**
   * @param {import("../../net/api.js").Api} api
   * @param {boolean} loadsTeam whether the desk calls `listTeam` when it starts
   * @param {() => void} onChanged
   */
  constructor(api, loadsTeam, onChanged) {
    this.#api = api;
    // No event announces the end of an upgrade.
    conversationOpened.subscribe(() => {
      if (this.state === "closed" || (this.state === "unknown" && !loadsTeam))
        this.listTeam().then(onChanged, rethrowUnexpected);
    });
  }

  get isOpen() {
    return this.state === "open";
  }

  /** @returns {Promise<import("../../client/protocol.js").Colleague[]>} */
  async listTeam() {
    const { data, canBlockSpam } = await this.#api.request({ path: "/api/team" });
    this.state = canBlockSpam ? "open" : "closed";
    return data;
  }
}
