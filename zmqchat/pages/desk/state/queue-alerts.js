/**
 * Decides when a live chat or a closing reply window needs an alert.
 *
 * A new message at an unattended desk has its own alert (chat/notices.js). This covers the rest:
 * - the customer already waited when the desk loaded, or wrote during a gap in the connection;
 * - the customer returned to the chat, a snooze ended, or the assignee left;
 * - the agent is working, but the row is out of sight;
 * - the row appeared in sight, but no key or click followed: the agent has just walked away.
 *
 * @typedef {import("./queue-order.js").Wait} Wait
 */

export const NO_INPUT_MS = 12_000;

export class QueueAlerts {
  #desk;
  /** @type {Map<string, number | undefined>} the newest handled message's time, by conversation */
  #handled = new Map();

  /**
   * @param {object} desk
   * @param {(withinMs?: number) => boolean} desk.hasRecentInput
   * @param {(time: number) => boolean} desk.isNewMessage whether one of that time has its own alert
   * @param {(conversation: string) => void} desk.alert
   */
  constructor(desk) {
    this.#desk = desk;
  }

  /**
   * @param {Wait[]} waits all that are this agent's to answer
   * @param {(wait: Wait) => boolean} isPressing
   * @param {(conversation: string) => boolean} isSeen whether it or its row is on the screen
   */
  update(waits, isPressing, isSeen) {
    const { hasRecentInput, isNewMessage, alert } = this.#desk;
    const previous = this.#handled;
    this.#handled = new Map();
    const missed = [];
    for (const wait of waits) {
      const { conversation, here, writtenAt } = wait;
      const isKnown = previous.has(conversation);
      if (!isKnown && !isPressing(wait)) continue;
      this.#handled.set(conversation, writtenAt);
      if (isKnown && (!here || Object.is(previous.get(conversation), writtenAt))) continue;
      if (!hasRecentInput()) {
        if (!isNewMessage(writtenAt ?? 0)) missed.push(conversation);
      } else if (isKnown || isSeen(conversation)) this.#awaitInput(conversation, writtenAt);
      else missed.push(conversation);
    }
    if (missed.length > 0) alert(missed[0]);
  }

  /**
   * @param {string} conversation
   * @param {number | undefined} writtenAt
   */
  #awaitInput(conversation, writtenAt) {
    setTimeout(() => {
      const isUnchanged = this.#handled.get(conversation) === writtenAt;
      if (isUnchanged && !this.#desk.hasRecentInput(NO_INPUT_MS)) this.#desk.alert(conversation);
    }, NO_INPUT_MS);
  }
}
