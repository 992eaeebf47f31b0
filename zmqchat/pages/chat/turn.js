/**
 * Whose turn it is, as the node reports it in TURN, and which buttons follow from that. No DOM.
 *
 * @typedef {import("../client/protocol.js").Message} Message
 * @typedef {import("../client/protocol.js").TurnState} TurnState
 */

// TURN follows WELCOME and the customer's messages, but only if it has something new to say.
const CONFIRM_MS = 1000;
const GRACE_MS = 3000; // each question gets 2.5 s without any bot's `take`, and nodes' clocks differ

export class Turn {
  /** @type {TurnState["topic"]} */
  topic = "bot";
  #hasBots = false;
  #isTaken = false;
  #doneSeq = 0; // the last answer of an earlier topic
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

  /** Whether a bot has taken the question, as opposed to the grace in which one may. */
  get isBotTyping() {
    return this.#isTaken && Boolean(this.#botTimer);
  }

  /** @param {TurnState} state */
  set({ topic, botMs }) {
    for (const timer of [this.#botTimer, this.#questionTimer, this.#resetTimer])
      clearTimeout(timer);
    this.topic = topic;
    this.#hasBots = true;
    this.#isTaken = botMs > GRACE_MS;
    this.#questionTimer = 0;
    this.#botTimer = botMs && this.#after(botMs, () => (this.#botTimer = 0));
    this.#onChanged();
  }

  /** A new session gets no event if a bot has answered, or got the topic back, during the gap. */
  connected() {
    clearTimeout(this.#resetTimer);
    if (this.topic !== "bot" || this.#isTaken)
      this.#resetTimer = setTimeout(() => this.set({ topic: "bot", botMs: 0 }), CONFIRM_MS);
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
    if (this.topic === "done") this.#doneSeq = last?.seq ?? 0;
    if (!last?.automatic || this.topic !== "bot") return { person: false, solved: false };
    if (last === said.at(-1)) return { person: true, solved: !last.withdrawn };
    return { person: last.seq > this.#doneSeq, solved: false };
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
