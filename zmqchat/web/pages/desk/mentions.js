/**
 * Connects the bell (the notification list in the header) to the desk. The lists highlight each
 * conversation with an unread mention or assignment. Opening the conversation marks its
 * notifications as read.
 *
 * A case is a conversation's handling state, such as its assignee and whether it is done.
 *
 * @typedef {import("../net/protocol.js").BellItem} BellItem
 */

import { Bell } from "../ui/bell.js";
import { byId, setText } from "../ui/dom.js";
import { isPageVisible, isUserActive, watchUserInput } from "../ui/visibility.js";
import { t } from "../i18n.js";

// The bell on other pages links here with this fragment. Read it before the desk rewrites the URL.
const link = /^#(entry|reply)-(\d+)$/.exec(location.hash);

const FROM_COLLEAGUE = ["assigned", "mention", "note"]; // kinds of notifications

export class Mentions {
  /** @type {BellItem[]} this agent's notifications about the open conversation, oldest first */
  opened = [];
  #bell;
  #options;
  /** @type {Map<string, string>} the latest author's display name, by conversation */
  #authors = new Map();
  #openConversation = ""; // the open conversation, if it was highlighted when opened
  #isRequested = false; // whether the full list, with read notifications, was requested
  #badge = byId("mentions", HTMLElement);

  /**
   * @param {import("../net/api.js").Api} api
   * @param {object} options
   * @param {() => string | null} options.shown the conversation on the screen
   * @param {import("../ui/bell.js").OpenItem} options.onOpen
   * @param {(item: BellItem) => void} options.onNew
   * @param {() => void} options.onChanged
   */
  constructor(api, options) {
    this.#options = options;
    this.#bell = new Bell(api, { ...options, onChanged: () => this.#update() });
    watchUserInput(() => this.#openIfViewed());
  }

  /** @param {number} time database time at which the connection opened */
  async connected(time) {
    const bell = this.#bell;
    const isLinked = link !== null && bell.since === Infinity;
    bell.since = Math.min(bell.since, time);
    // The node reports unread notifications, but not those that were read in the meantime.
    if (isLinked || bell.items.length > 0) await bell.reload();
    const item = isLinked && bell.items.find(({ entry }) => entry === Number(link[2]));
    if (item) this.#options.onOpen(item, link?.[1] === "reply");
  }

  /** @returns {BellItem[]} oldest first; excludes ratings, which need no reply */
  get unopened() {
    return this.#bell.unread.filter(({ kind }) => kind !== "rating").reverse();
  }

  reload() {
    this.#isRequested = true;
    return this.#bell.reload();
  }

  /** @param {string} conversation the conversation that the agent is viewing */
  open(conversation) {
    if (conversation !== this.#openConversation) {
      this.#openConversation = this.#authors.has(conversation) ? conversation : "";
    }
    const isHere = (/** @type {BellItem} */ item) => item.conversation === conversation;
    const items = this.#bell.unread.filter(isHere).reverse();
    this.opened = [...this.opened.filter(isHere), ...items];
    this.#bell.markRead(items);
  }

  /**
   * @param {string} conversation the agent has dealt with it, so its notification bar is hidden
   */
  dismiss(conversation) {
    this.opened = this.opened.filter((item) => item.conversation !== conversation);
  }

  /** @param {string} conversation */
  onDone(conversation) {
    if (conversation === this.#openConversation) this.#openConversation = "";
  }

  /**
   * @param {string} conversation
   * @returns {string} the colleague who wrote the latest unread mention or assignment, or ""
   */
  getAuthor(conversation) {
    return this.#authors.get(conversation) ?? "";
  }

  /**
   * @param {string} conversation
   * @returns {boolean} whether to list the conversation under "mine" regardless of its assignee;
   *   true until the case is closed or the agent opens another conversation
   */
  isListed(conversation) {
    return this.#authors.has(conversation) || conversation === this.#openConversation;
  }

  /**
   * @param {string} conversation a conversation assigned to this agent
   * @param {import("../net/protocol.js").Message | null} newest its latest message
   * @returns {string | null} the time of the latest handover or note for this agent; null if
   *   anyone but its author has written to the customer since
   */
  addressedAt(conversation, newest) {
    if (!this.#isRequested) this.reload();
    const item = this.#bell.items.find(
      (one) => one.conversation === conversation && FROM_COLLEAGUE.includes(one.kind),
    );
    if (!item?.author || !newest) return null;
    return newest.createTime <= item.time || newest.agent === item.authorName ? item.time : null;
  }

  /** Show the number of highlighted conversations on the "mine" tab, for screen readers. */
  showCount() {
    const count = this.#authors.size;
    this.#badge.hidden = count === 0;
    setText(this.#badge, t("desk.mentions", { count }));
  }

  /** @param {string} conversation an erased or hidden conversation */
  forget(conversation) {
    this.dismiss(conversation);
    this.#bell.forget(conversation);
  }

  #update() {
    const marked = this.unopened.filter(({ author }) => author);
    this.#authors = new Map(marked.map((item) => [item.conversation, item.authorName]));
    queueMicrotask(() => this.#openIfViewed()); // the desk may be switching conversations
    this.#options.onChanged();
  }

  #openIfViewed() {
    if (this.#bell.unread.length === 0) return;
    const shown = this.#options.shown();
    if (shown !== null && isPageVisible() && isUserActive()) this.open(shown);
  }
}
