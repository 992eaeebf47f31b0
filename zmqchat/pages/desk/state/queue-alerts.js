/**
 * Decides when a live chat or a closing reply window needs an alert.
 *
 * A new message at an unattended desk has its own alert (chat/notices.js). This covers the rest:
 * - the customer already waited when the desk loaded, or wrote during a gap in the connection;
 * - the customer returned to the chat, a snooze ended, or the assignee left;
 * - the agent is working, but the row is out of sight;
 * - the row appeared in sight, but no key or click followed: the agent has just walked away.
 */

export const NO_INPUT_MS = 12_000;

export class QueueAlerts {
  #desk;
  /** @type {Map<string, number>} the argument of the last `update` */
  #pressing = new Map();
  #inputCount = 0;

  /**
   * @param {object} desk
   * @param {() => boolean} desk.isAttended whether it has the focus and recent input
   * @param {(conversation: string) => boolean} desk.isSeen whether it or its row is on the screen
   * @param {(time: number) => boolean} desk.isNewMessage whether one of that time has its own alert
   * @param {(conversation: string) => void} desk.alert
   */
  constructor(desk) {
    this.#desk = desk;
  }

  onInput() {
    this.#inputCount += 1;
  }

  /** @param {Map<string, number>} pressing who needs this agent now, and their last message's time */
  update(pressing) {
    const { isAttended, isSeen, isNewMessage, alert } = this.#desk;
    const missed = [];
    for (const [conversation, time] of pressing) {
      if (this.#pressing.get(conversation) === time) continue;
      if (isAttended() && isSeen(conversation)) this.#awaitInput(conversation, time);
      else if (isAttended() || !isNewMessage(time)) missed.push(conversation);
    }
    this.#pressing = pressing;
    if (missed.length > 0) alert(missed[0]);
  }

  /**
   * @param {string} conversation
   * @param {number} time
   */
  #awaitInput(conversation, time) {
    const inputCount = this.#inputCount;
    setTimeout(() => {
      const isUnchanged = this.#pressing.get(conversation) === time;
      if (isUnchanged && inputCount === this.#inputCount) this.#desk.alert(conversation);
    }, NO_INPUT_MS);
  }
}
