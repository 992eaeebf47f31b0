/**
 * Tracks mentions of this agent and assignments from colleagues. A conversation stays marked until
 * this agent opens it, even if other agents have read it.
 *
 * The node lists the last week's entries. The browser stores only the ids of opened entries, and no
 * customer data.
 *
 * @typedef {import("../net/api.js").Api} Api
 * @typedef {import("../net/protocol.js").Account} Account
 * @typedef {import("../net/protocol.js").CaseEntry} CaseEntry
 * @typedef {import("../net/protocol.js").Colleague} Colleague
 */

import { CoalescedLoad } from "../net/coalesced-load.js";
import { nullIfNotFound } from "../net/rest.js";
import { byId, setText } from "../ui/dom.js";
import { browserStorage } from "../ui/storage.js";
import { isUserActive, isPageVisible, watchUserInput } from "../ui/visibility.js";
import { showToast } from "../ui/toasts.js";
import { t } from "../i18n.js";
import { parseMentions } from "./note-form.js";

const PREFIX = "zmqchat-opened/";

export class Mentions {
  #api;
  #account;
  #colleagues;
  #getVisibleConversation;
  #onChanged;
  #key;
  /** @type {Map<string, CaseEntry[]>} mentions by conversation, oldest first */
  #unopened = new Map();
  #openConversation = ""; // the open conversation, if it had a mention
  #isUpToDate = false;
  #badge = byId("mentions", HTMLElement);
  #loader = new CoalescedLoad(() => this.#load());

  /**
   * @param {Api} api
   * @param {Account} account the signed-in agent
   * @param {object} options
   * @param {() => Colleague[]} options.colleagues
   * @param {() => string | null} options.shown the conversation on the screen
   * @param {() => void} options.onChanged
   */
  constructor(api, account, { colleagues, shown, onChanged }) {
    this.#api = api;
    this.#account = account;
    this.#colleagues = colleagues;
    this.#getVisibleConversation = shown;
    this.#onChanged = onChanged;
    this.#key = `${PREFIX}${encodeURIComponent(account.user)}`;
    addEventListener("storage", ({ key }) => {
      if (key === this.#key) this.#drop(this.#loadOpenedIds()); // opened in another tab
    });
    watchUserInput(() => this.#openIfViewed());
  }

  /** Handle a new connection: events may have been missed. */
  connected() {
    this.#isUpToDate = false;
  }

  /** Load the list if events may have been missed. Call after the colleagues' names have loaded. */
  async update() {
    if (!this.#isUpToDate) await this.#loader.request();
  }

  /** Reload after a missed entry. */
  reload() {
    return this.#loader.request();
  }

  /**
   * @param {string} conversation
   * @param {CaseEntry} entry
   * @returns {boolean} whether the entry is addressed to this agent
   */
  add(conversation, entry) {
    if (entry.author === this.#account.user) this.open(conversation); // perhaps on another device
    if (entry.kind === "done" && conversation === this.#openConversation) {
      this.#openConversation = "";
    }
    if (!this.#isForAgent(entry)) return false;
    const existing = this.#unopened.get(conversation) ?? [];
    if (existing.some(({ id }) => id === entry.id)) return true;
    this.#unopened.set(conversation, [...existing, entry]);
    this.#openIfViewed();
    return true;
  }

  /** Mark the visible conversation as opened if the agent is active. */
  #openIfViewed() {
    const shown = this.#getVisibleConversation();
    if (shown !== null && isPageVisible() && isUserActive()) this.open(shown);
  }

  /** @param {string} conversation the conversation that the agent is viewing */
  open(conversation) {
    const entries = this.#unopened.get(conversation);
    if (conversation !== this.#openConversation) {
      this.#openConversation = entries ? conversation : "";
    }
    if (entries === undefined) return;
    this.#unopened.delete(conversation);
    this.#saveOpenedIds([...this.#loadOpenedIds(), ...entries.map(({ id }) => id)]);
    this.#onChanged();
  }

  /**
   * @param {string} conversation
   * @returns {string} display name of the author of the latest unopened mention, or ""
   */
  getAuthor(conversation) {
    return this.#unopened.get(conversation)?.slice(-1)[0].agent ?? "";
  }

  /**
   * @param {string} conversation
   * @returns {boolean} whether to list the conversation under "mine" regardless of its assignee;
   *   true until the case is closed or the agent opens another conversation
   */
  isListed(conversation) {
    return this.#unopened.has(conversation) || conversation === this.#openConversation;
  }

  /** Show a badge on the "mine" tab while there are unopened mentions. */
  showCount() {
    const count = this.#unopened.size;
    this.#badge.hidden = count === 0;
    const label = /** @type {HTMLElement} */ (this.#badge.firstElementChild);
    setText(label, t("desk.mentions", { count }));
  }

  /** @param {string} conversation an erased or hidden conversation */
  forget(conversation) {
    this.#unopened.delete(conversation);
  }

  async #load() {
    this.#isUpToDate = true;
    // Older nodes lack the route.
    const mentions = (await nullIfNotFound(this.#api.listMentions())) ?? [];
    const oldest = mentions[0]?.entry.id ?? 0; // older entries are never listed again
    const opened = this.#loadOpenedIds();
    const retained = opened.filter((id) => id >= oldest);
    if (retained.length < opened.length) this.#saveOpenedIds(retained);
    for (const { conversation, entry } of mentions) {
      if (!opened.includes(entry.id)) this.add(conversation, entry);
    }
    this.#onChanged();
  }

  /** @param {CaseEntry} entry */
  #isForAgent({ kind, author, to, msg, reason }) {
    if (reason) return false; // an auto-assigned case may be reassigned before it is opened
    if (author === this.#account.user) return false;
    if (kind === "give") return to === this.#account.user;
    if (kind !== "note") return false;
    const others = this.#colleagues().filter(({ user }) => user !== author);
    return parseMentions(msg, [this.#account, ...others]).mentioned.includes(this.#account);
  }

  /** @param {number[]} ids */
  #drop(ids) {
    for (const [conversation, entries] of this.#unopened) {
      const remaining = entries.filter(({ id }) => !ids.includes(id));
      if (remaining.length > 0) this.#unopened.set(conversation, remaining);
      else this.#unopened.delete(conversation);
    }
    this.#onChanged();
  }

  /** @returns {number[]} the ids of the opened entries */
  #loadOpenedIds() {
    return browserStorage.get(this.#key).split(" ").filter(Boolean).map(Number);
  }

  /** @param {number[]} ids */
  #saveOpenedIds(ids) {
    browserStorage.set(this.#key, ids.join(" "));
  }
}

/**
 * @param {CaseEntry} entry
 * @param {string} name the customer's display name
 * @param {() => void} onOpen
 */
export function showMention({ kind, agent, reason }, name, onOpen) {
  const assigned = reason ? "desk.auto_assigned" : "desk.assigned";
  const text = t(kind === "give" ? assigned : "desk.mentioned", { agent, name });
  showToast(text, "good", onOpen);
}
