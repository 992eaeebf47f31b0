/**
 * Sends read marks for the open conversation, but only while the user can see the page. A read mark
 * is the sequence number (seq) of the last message that the user has read.
 *
 * @typedef {{conversation: string, seq: number}} Position
 */

import { KEY } from "../client/protocol.js";
import { isUserActive, isPageVisible, watchUserInput } from "../ui/browser/visibility.js";

export class ReadReporter {
  #send;
  #isAgent;
  #getPosition;
  #isAtEnd;
  #onSent;
  #lastSentSeq = 0;

  /**
   * @param {object} options
   * @param {(event: object) => boolean} options.send
   * @param {boolean} options.isAgent
   * @param {() => Position | null} options.position the newest message that can be marked as read
   * @param {() => boolean} options.isAtEnd whether the thread is scrolled to that message
   * @param {(conversation: string, seq: number) => void} [options.onSent]
   */
  constructor({ send, isAgent, position, isAtEnd, onSent }) {
    this.#send = send;
    this.#isAgent = isAgent;
    this.#getPosition = position;
    this.#isAtEnd = isAtEnd;
    this.#onSent = onSent;
    document.addEventListener("visibilitychange", () => this.report());
    if (isAgent) watchUserInput(() => this.report());
  }

  /** Forget the last mark sent, after switching conversations or reconnecting. */
  reset() {
    this.#lastSentSeq = 0;
  }

  /** Send a read mark if the user has seen newer messages. */
  report() {
    const position = this.#getPosition();
    if (position === null || position.seq <= this.#lastSentSeq) return;
    if (!isPageVisible() || !this.#isAtEnd()) return;
    // An agent may leave the page open and unattended all day.
    if (this.#isAgent && !isUserActive()) return;
    if (!this.#send({ key: KEY.READ, data: position })) return;
    this.#lastSentSeq = position.seq;
    this.#onSent?.(position.conversation, position.seq);
  }
}
