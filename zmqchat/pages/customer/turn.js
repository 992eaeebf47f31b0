/**
 * Whose turn it is, as the node reports it in TURN, and which buttons follow from that. No DOM.
 *
 * @typedef {import("../client/protocol.js").Message} Message
 * @typedef {import("../client/protocol.js").TurnState} TurnState
 */

import { serverNow } from "../client/clock.js";

// TURN follows WELCOME and the customer's messages, but only if it has something new to say.
const CONFIRM_MS = 1000;

export class Turn {
  /** @type {TurnState["topic"]} */
  topic = "bot";
  #hasBots = false;
  #doneAt = 0;
  #botTimer = 0;
  #questionTimer = 0;
  #resetTimer = 0;
  #onChanged;

  /** @param {() => void} onChanged */
  constructor(onChanged) {
    this.#onChanged = onChanged;
  }

  /** Whether a bot is working on the question, or the node is about to say so. */
  get isBotWorking() {
    return Boolean(this.#botTimer || this.#questionTimer);
  }

  /** @param {TurnState} state */
  set({ topic, botMs }) {
    for (const timer of [this.#botTimer, this.#questionTimer, this.#resetTimer])
      clearTimeout(timer);
    this.topic = topic;
    this.#hasBots = true;
    if (topic === "done") this.#doneAt = serverNow();
    this.#questionTimer = 0;
    this.#botTimer = botMs && this.#after(botMs, () => (this.#botTimer = 0));
    this.#onChanged();
  }

  /** A new session gets no event if the topic has returned to the bot during the gap. */
  connected() {
    clearTimeout(this.#resetTimer);
    if (this.topic !== "bot")
      this.#resetTimer = this.#after(CONFIRM_MS, () => (this.topic = "bot"));
  }

  /** Call this when a node has stored a message of the customer. */
  onQuestion() {
    if (!this.#hasBots || this.topic === "person") return;
    clearTimeout(this.#questionTimer);
    this.#questionTimer = this.#after(CONFIRM_MS, () => (this.#questionTimer = 0));
  }

  /**
   * Return whether to offer "Talk to a person" and "That solved it".
   * @param {readonly Message[]} messages
   */
  findExits(messages) {
    const said = messages.filter(({ interim }) => !interim);
    const last = said.filter((one) => one.sender !== one.conversation || one.wantsPerson).at(-1);
    if (!last?.automatic || this.topic !== "bot") return { person: false, solved: false };
    if (last === said.at(-1)) return { person: true, solved: !last.withdrawn };
    return { person: Date.parse(last.createTime) > this.#doneAt, solved: false }; // not for an earlier topic
  }

  /**
   * @param {number} delayMs
   * @param {() => unknown} change
   */
  #after(delayMs, change) {
    return setTimeout(() => {
      change();
      this.#onChanged();
    }, delayMs);
  }
}
