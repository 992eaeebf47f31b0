/**
 * Rules for unanswered, skipped and snoozed conversations. The order is in queue-order.js.
 *
 * @typedef {import("../../client/protocol.js").Case} Case
 * @typedef {(name: string) => Case | null} CaseLookup
 */

export const SKIP_MS = 10 * 60_000;

/**
 * Whether a case's snooze has ended and the case is still waiting.
 * @param {Case | null} caseState
 */
export function isWoken(caseState) {
  return Boolean(caseState?.waitingSince) && typeof caseState?.reminder === "string";
}

/**
 * Whether the customer's last question has no answer. A case can also be waiting because a snooze
 * has ended, and it can be snoozed without an answer.
 * @param {import("./roster.js").Summary} summary
 * @param {string | null} [failure] from `Roster.getFailure`; such an answer does not stand
 */
export function isUnanswered({ case: caseState, newest }, failure = null) {
  const isAnswer = !failure && newest !== null && newest.receiver === newest.conversation && !newest.withdrawn && !newest.interim;
  if (!caseState?.waitingSince) return Boolean(caseState?.snoozed) && !isAnswer;
  if (!isAnswer || isWoken(caseState)) return !isAnswer;
  // An answer arrives a moment before the case that it changes. A case that has changed since the
  // answer has resumed its wait, which keeps its old start.
  return newest.createTime <= caseState.waitingSince || caseState.version >= Date.parse(newest.createTime);
}

/** The waiting customers whom the agent has opened and then left for another one. */
export class SkippedCustomers {
  #getSummary;
  /** @type {Map<string, {state: string, at: number}>} */
  #skips = new Map();

  /** @param {(name: string) => import("./roster.js").Summary} getSummary */
  constructor(getSummary) {
    this.#getSummary = getSummary;
  }

  /**
   * @param {string} name
   * @param {number} now milliseconds
   */
  add(name, now) {
    for (const other of this.#skips.keys()) if (!this.has(other, now)) this.#skips.delete(other);
    this.#skips.set(name, { state: this.#getState(name), at: now });
  }

  /**
   * A skip ends when the conversation changes. It also expires, since a queue may never be empty.
   * @param {string} name
   * @param {number} now milliseconds
   */
  has(name, now) {
    const skip = this.#skips.get(name);
    return skip?.state === this.#getState(name) && now - skip.at < SKIP_MS;
  }

  /** @param {string} name */
  #getState(name) {
    const { lastSeq, case: caseState } = this.#getSummary(name);
    return JSON.stringify([lastSeq, caseState?.waitingSince, caseState?.urgent, caseState?.assignee]);
  }
}

/**
 * @param {string[]} names
 * @param {CaseLookup} getCase
 * @returns {string[]} snoozed conversations by wake-up time; those without a time come last
 */
export function sortSnoozed(names, getCase) {
  return sortByKey(names, (name) => {
    const caseState = getCase(name);
    return caseState?.snoozed ? (caseState.snoozedUntil ?? "never") : null;
  });
}

/**
 * @param {string[]} names
 * @param {(name: string) => string | null | undefined} getKey names without a key are dropped
 */
function sortByKey(names, getKey) {
  return names
    .map((name) => ({ name, key: getKey(name) ?? "" }))
    .filter(({ key }) => key !== "")
    .sort((left, right) => (left.key < right.key ? -1 : 1))
    .map(({ name }) => name);
}
