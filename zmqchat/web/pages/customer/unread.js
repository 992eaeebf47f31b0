/**
 * Counts the desk's messages above the customer's read mark. Duplicate, late and reordered events
 * do not affect the count.
 *
 * A seq is a message's sequence number in its conversation.
 */

export class UnreadCounter {
  #desk;
  #readUpTo = 0;
  /** @type {Set<number>} seqs of the desk's messages above the mark */
  #unreadSeqs = new Set();
  /** @type {Set<number>} remembered because a withdrawal may arrive before its message */
  #withdrawnSeqs = new Set();

  /** @param {string} desk the desk's account */
  constructor(desk) {
    this.#desk = desk;
  }

  get count() {
    return this.#unreadSeqs.size;
  }

  get readUpTo() {
    return this.#readUpTo;
  }

  /** @param {import("../net/protocol.js").Message} message */
  add({ sender, seq, withdrawn }) {
    if (withdrawn) this.#withdrawnSeqs.add(seq);
    if (this.#withdrawnSeqs.has(seq)) this.#unreadSeqs.delete(seq);
    else if (sender === this.#desk && seq > this.#readUpTo) this.#unreadSeqs.add(seq);
  }

  /** @param {number} seq the customer's read mark, from any tab */
  markRead(seq) {
    this.#readUpTo = Math.max(this.#readUpTo, seq);
    for (const unread of this.#unreadSeqs) {
      if (unread <= this.#readUpTo) this.#unreadSeqs.delete(unread);
    }
  }
}
