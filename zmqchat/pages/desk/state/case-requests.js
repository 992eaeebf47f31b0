/**
 * Sends case actions, and remembers recent handovers (assignments to a colleague or team) so that
 * the desk can explain why a conversation disappeared.
 *
 * @typedef {{act: string, to?: string, team?: string, until?: string | null, msg?: string,
 *   thanks?: boolean, noAnswerNeeded?: boolean, spam?: boolean, duplicateOf?: string}} Action The
 *   field `act` names the action. A handover is named "give".
 *
 * @typedef {object} CaseSnapshot What the agent saw; the node refuses actions based on stale state.
 * @property {string} conversation
 * @property {string | null} seen the assignee that the agent saw
 * @property {number} seq the newest message's seq
 * @property {string} [seenTime] the time of the newest message or edit
 */

import { conversationPath } from "../../client/chat-api.js";

const HANDOVER_MS = 5000; // how long after a handover its conversation may still disappear

export class CaseRequests {
  #api;
  #getName;
  #onChanged;
  /** @type {Map<string, Promise<string>>} the recipients of recent handovers, by conversation */
  #handovers = new Map();

  /**
   * @param {import("../../net/api.js").Api} api
   * @param {import("../conversation/entries.js").NameLookup} getName
   * @param {(change: import("../../client/protocol.js").CaseChange) => void} onChanged
   */
  constructor(api, getName, onChanged) {
    this.#api = api;
    this.#getName = getName;
    this.#onChanged = onChanged;
  }

  /**
   * @param {CaseSnapshot} target
   * @param {Action} action
   */
  async send(target, action) {
    const { conversation } = target;
    const request = this.#post(target, action);
    if (action.act === "give") this.#trackHandover(conversation, action, request);
    this.#onChanged({ conversation, ...(await request) });
  }

  /**
   * @param {CaseSnapshot} target
   * @param {Action} action
   */
  #post({ conversation, ...state }, { spam, duplicateOf, ...action }) {
    const post = async (/** @type {string} */ route, /** @type {object} */ body) =>
      (await this.#api.request({ path: `${conversationPath(conversation)}/${route}`, body })).data;
    if (duplicateOf) return post("duplicate", { of: duplicateOf, seq: state.seq, seenTime: state.seenTime });
    if (spam) return action.act === "done" ? post("spam", state) : post("not-spam", {});
    return this.#api.updateCase(conversation, { ...action, ...state });
  }

  /**
   * @param {string} conversation
   * @returns {Promise<string>} the recipient of this agent's recent handover, or ""
   */
  async popRecipient(conversation) {
    const name = this.#handovers.get(conversation);
    this.#handovers.delete(conversation);
    return name ?? "";
  }

  /** @param {Action} action */
  recipientName({ to, team = "" }) {
    return to ? this.#getName.agent(to) : this.#getName.team(team);
  }

  /**
   * @param {string} conversation
   * @param {Action} action
   * @param {Promise<unknown>} request the pending request; the caller reports any error
   */
  #trackHandover(conversation, action, request) {
    const result = request.then(() => this.recipientName(action)).catch(() => "");
    this.#handovers.set(conversation, result);
    const expire = () => {
      if (this.#handovers.get(conversation) === result) this.#handovers.delete(conversation);
    };
    result.then(() => setTimeout(expire, HANDOVER_MS));
  }
}
