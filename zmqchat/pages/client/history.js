/**
 * Loads the missing messages of one conversation from the history API.
 *
 * At most one load runs in each direction. Responses that arrive after `close` are ignored.
 *
 * @typedef {import("./chat-api.js").ChatApi} Api
 * @typedef {import("./conversation.js").Conversation} Conversation
 * @typedef {import("./protocol.js").Message} Message
 */

import { CoalescedLoad } from "./coalesced-load.js";

export class History {
  #api;
  #conversation;
  #onPage;
  #startSeq;
  #isClosed = false;
  #newerLoader;
  #isLoadingOlder = false;
  #pendingReloads = 0;

  /**
   * @param {Api} api
   * @param {Conversation} conversation
   * @param {(messages: Message[]) => void} onPage called after each page that was merged
   * @param {number} [startSeq] seq of the message to start at instead of the newest
   * @param {() => void} [onFailed]
   */
  constructor(api, conversation, onPage, startSeq = 0, onFailed = undefined) {
    this.#newerLoader = new CoalescedLoad(() => this.#loadToEnd(), onFailed, { isUrgent: true });
    this.#api = api;
    this.#conversation = conversation;
    this.#onPage = onPage;
    this.#startSeq = startSeq;
  }

  get loadState() {
    return this.#newerLoader.getState(this.#conversation.isLoaded);
  }

  /** Stop loading because the conversation is no longer shown. */
  close() {
    this.#isClosed = true;
    this.#newerLoader.stop();
  }

  /**
   * The first call loads the newest page, or everything from `startSeq`. Later calls load missed
   * messages.
   */
  loadNewer() {
    return this.#newerLoader.request();
  }

  /** Like `loadNewer`, but also refetch the messages already loaded, in case they were edited. */
  reload() {
    this.#pendingReloads += 1;
    return this.loadNewer();
  }

  /** Load the page before the oldest message. */
  async loadOlder() {
    const conversation = this.#conversation;
    const { oldestSeq, isLoaded } = conversation;
    if (this.#isLoadingOlder || !isLoaded || !conversation.hasOlder) return;
    this.#isLoadingOlder = true;
    try {
      const page = await this.#api.history(conversation.name, { before: oldestSeq });
      // If the newest page was reloaded in the meantime, merging this page would leave a gap.
      if (this.#isClosed || conversation.oldestSeq !== oldestSeq) return;
      conversation.addOlder(page.messages, page.hasMore);
      this.#onPage(page.messages);
    } finally {
      this.#isLoadingOlder = false;
    }
  }

  /** @param {number} seq a single message to load; it may have been purged */
  async loadOne(seq) {
    const { messages } = await this.#api.history(this.#conversation.name, { before: seq + 1 }, 1);
    if (this.#isClosed) return;
    for (const message of messages) this.#conversation.update(message);
    this.#onPage(messages);
  }

  async #loadToEnd() {
    const { isLoaded, oldestSeq } = this.#conversation;
    const reloads = this.#pendingReloads; // reloads requested after this point need another load
    if (this.#startSeq && !isLoaded) await this.#loadAround(this.#startSeq);
    this.#startSeq = 0; // only now, so that a retry still starts there
    /** @type {number | null} */
    let afterSeq = this.#conversation.contiguousSeq;
    if (isLoaded && oldestSeq > 0 && reloads > 0) afterSeq = Math.min(afterSeq, oldestSeq - 1);
    while (!this.#isClosed && afterSeq !== null) afterSeq = await this.#loadNextPage(afterSeq);
    this.#pendingReloads -= reloads;
  }

  /**
   * Load the history pages on both sides of a message, and merge them at the same time. Otherwise
   * that message would briefly appear to be the newest.
   * @param {number} seq
   */
  async #loadAround(seq) {
    const conversation = this.#conversation;
    const { name, newestSeq } = conversation;
    const [older, newer] = await Promise.all([
      this.#api.history(name, { before: seq + 1 }),
      this.#api.history(name, { after: seq }),
    ]);
    if (this.#isClosed) return;
    conversation.addNewest(older.messages, older.hasMore, 0);
    conversation.addMissed(newer.messages, newer.hasMore, newestSeq);
    this.#onPage([...older.messages, ...newer.messages]);
  }

  /**
   * @param {number} afterSeq ignored if the newest page has yet to be loaded
   * @returns {Promise<number | null>} the seq to continue after, or null at the end
   */
  async #loadNextPage(afterSeq) {
    const conversation = this.#conversation;
    const { isLoaded, newestSeq } = conversation;
    const page = await this.#api.history(conversation.name, isLoaded ? { after: afterSeq } : {});
    const endSeq = page.messages[page.messages.length - 1]?.seq ?? (isLoaded ? afterSeq : 0);
    const hasNewer = isLoaded && page.hasMore;
    if (!hasNewer && endSeq < newestSeq && !this.#isClosed) {
      // A missing message may have been purged. Only the head shows that it was lost.
      const { lastSeq } = await this.#api.getReadState(conversation.name);
      if (lastSeq < newestSeq) conversation.isContradicted = true;
    }
    if (this.#isClosed) return null;
    if (isLoaded) conversation.addMissed(page.messages, page.hasMore, newestSeq);
    else conversation.addNewest(page.messages, page.hasMore, newestSeq);
    this.#onPage(page.messages);
    return hasNewer ? endSeq : null;
  }
}
