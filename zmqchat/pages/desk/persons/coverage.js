/**
 * Which conversations a download or an erasure covers. The node adds those that are proven to be
 * the same person's, so the desk must neither offer to leave them out, nor count them twice.
 *
 * @typedef {{conversation: string, channel: string, address: string}} Candidate
 * @typedef {{proven: string[], addresses: string[]}} Scope the node's preview for one conversation
 */

export class Coverage {
  #candidates;
  #scopes;

  /**
   * @param {Candidate[]} candidates the conversations that the admin can add
   * @param {Map<string, Scope>} scopes of those, and of the open one
   */
  constructor(candidates, scopes) {
    this.#candidates = new Map(candidates.map((one) => [one.conversation, one]));
    this.#scopes = scopes;
  }

  /**
   * @param {string} name
   * @param {string} other whether a request for `name` includes it; any thread stands for its address
   */
  covers(name, other) {
    const [scope, candidate] = [this.#scopes.get(name), this.#candidates.get(other)];
    if (!scope || name === other) return false;
    const isMail = candidate?.channel === "email" && scope.addresses.includes(candidate.address);
    return isMail || scope.proven.includes(other);
  }

  /**
   * @param {string[]} chosen
   * @returns {string[]} those that need their own request
   */
  listRequests(chosen) {
    /** @type {string[]} */
    let requests = [];
    for (const name of chosen) {
      if (requests.some((one) => this.covers(one, name))) continue;
      requests = [...requests.filter((one) => !this.covers(name, one)), name];
    }
    return requests;
  }
}
