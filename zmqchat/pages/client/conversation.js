/**
 * The loaded messages of one conversation, merged by seq.
 *
 * No network or DOM access. Once `isLoaded` is true, there are no gaps from the oldest loaded
 * message up to `contiguousSeq`.
 *
 * @typedef {import("./protocol.js").Message} Message
 */

export class Conversation {
  name;
  contiguousSeq = 0;
  isLoaded = false; // whether the first page of history has been merged
  hasOlder = false;
  isContradicted = false; // by another id under a known seq, or by a lower head
  /** @type {Map<number, Message>} */
  #bySeq = new Map();
  /** @type {Map<number, Message>} edited and quoted messages, even outside the loaded range */
  #updates = new Map();
  /** @type {Message[] | null} */
  #sorted = null;

  /** @param {string} name the customer's account */
  constructor(name) {
    this.name = name;
  }

  /**
   * Merge a live message. A duplicate seq replaces the earlier copy, but never undoes an edit.
   * @param {Message} message
   */
  add(message) {
    // A late copy of an old message would hide the gap between it and the loaded range.
    if (this.hasOlder && message.seq < this.oldestSeq) return this.update(message);
    this.#insert([message]);
    this.#extendContiguousRange();
  }

  /**
   * Merge a message without extending the loaded range. An edit may arrive before its message.
   * @param {Message} message
   */
  update(message) {
    this.#updates.set(message.seq, this.#chooseVersion(message));
    if (this.#bySeq.has(message.seq)) this.#insert([message]);
  }

  /** @param {number} seq */
  get(seq) {
    return this.#bySeq.get(seq) ?? this.#updates.get(seq);
  }

  /**
   * Record that the node has replayed every message up to `lastSeq`. Any earlier message that is
   * still missing is known not to exist.
   * @param {number} lastSeq
   */
  markResumed(lastSeq) {
    this.contiguousSeq = Math.max(this.contiguousSeq, lastSeq);
    this.#extendContiguousRange();
  }

  /**
   * Mark the conversation for reloading. The current messages stay until the newest page replaces
   * them.
   */
  invalidate() {
    this.isLoaded = false;
    this.contiguousSeq = 0;
    this.#updates.clear();
  }

  /**
   * Merge the newest history page. Drop older messages, since a gap may precede the page.
   * @param {Message[]} page
   * @param {boolean} hasOlder
   * @param {number} knownSeq the newest seq known before the request
   */
  addNewest(page, hasOlder, knownSeq) {
    this.hasOlder = hasOlder;
    this.isLoaded = true;
    const oldest = page[0]?.seq ?? knownSeq + 1;
    for (const seq of this.#bySeq.keys()) if (seq < oldest) this.#bySeq.delete(seq);
    this.#insert(page);
    this.#markContiguous(page, knownSeq);
  }

  /**
   * Merge the history page after `contiguousSeq`. The last page is authoritative: any seq up to
   * `knownSeq` that is still missing does not exist.
   * @param {Message[]} page
   * @param {boolean} hasNewer
   * @param {number} knownSeq the newest seq known before the request
   */
  addMissed(page, hasNewer, knownSeq) {
    this.#insert(page);
    this.#markContiguous(page, hasNewer ? 0 : knownSeq);
  }

  /**
   * Merge the page of history before `oldestSeq`.
   * @param {Message[]} page
   * @param {boolean} hasOlder
   */
  addOlder(page, hasOlder) {
    this.hasOlder = hasOlder;
    this.#insert(page);
  }

  /** Whether a message arrived after a gap. */
  get hasGap() {
    return this.newestSeq > this.contiguousSeq;
  }

  get oldestSeq() {
    return this.messages[0]?.seq ?? 0;
  }

  get newestSeq() {
    return this.messages[this.messages.length - 1]?.seq ?? 0;
  }

  /** @returns {Message[]} the messages, sorted by seq */
  get messages() {
    this.#sorted ??= [...this.#bySeq.values()].sort((left, right) => left.seq - right.seq);
    return this.#sorted;
  }

  /** @param {Message[]} messages */
  #insert(messages) {
    for (const message of messages) {
      this.#bySeq.set(message.seq, this.#chooseVersion(message));
    }
    this.#sorted = null;
  }

  /** @param {Message} incoming return it, or a later version that is already known */
  #chooseVersion(incoming) {
    const known = this.get(incoming.seq) ?? incoming;
    if (known.id !== incoming.id) this.isContradicted = true;
    return (known.version ?? 0) > (incoming.version ?? 0) ? known : incoming;
  }

  /**
   * @param {Message[]} page
   * @param {number} minSeq a seq up to which the range is known to be complete
   */
  #markContiguous(page, minSeq) {
    this.contiguousSeq = Math.max(this.contiguousSeq, minSeq, page[page.length - 1]?.seq ?? 0);
    this.#extendContiguousRange();
  }

  #extendContiguousRange() {
    if (!this.isLoaded) return; // the starting point is unknown until a page is loaded
    while (this.#bySeq.has(this.contiguousSeq + 1)) this.contiguousSeq += 1;
  }
}
