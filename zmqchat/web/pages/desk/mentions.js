/**
 * Conversations that colleagues assigned to this agent or mentioned them in. Each stays marked
 * until this agent opens it, even if others have read it.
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
import { mentionsIn } from "./note-form.js";

const PREFIX = "zmqchat-opened/";

export class Mentions {
  #api;
  #account;
  #colleagues;
  #shown;
  #changed;
  #key;
  /** @type {Map<string, CaseEntry[]>} mentions by conversation, oldest first */
  #unopened = new Map();
  #last = ""; // the open conversation, if it had a mention
  #isCurrent = false;
  #badge = byId("mentions", HTMLElement);
  #reading = new CoalescedLoad(() => this.#read());

  /**
   * @param {Api} api
   * @param {Account} account the signed-in agent
   * @param {object} parts
   * @param {() => Colleague[]} parts.colleagues
   * @param {() => string | null} parts.shown the conversation on the screen
   * @param {() => void} parts.changed
   */
  constructor(api, account, { colleagues, shown, changed }) {
    this.#api = api;
    this.#account = account;
    this.#colleagues = colleagues;
    this.#shown = shown;
    this.#changed = changed;
    this.#key = `${PREFIX}${encodeURIComponent(account.user)}`;
    addEventListener("storage", ({ key }) => {
      if (key === this.#key) this.#drop(this.#opened()); // in another tab
    });
    watchUserInput(() => this.#openIfViewed());
  }

  /** Handle a new connection: events may have been missed. */
  connected() {
    this.#isCurrent = false;
  }

  /** Load the list if events may have been missed. Call after the colleagues' names have loaded. */
  async update() {
    if (!this.#isCurrent) await this.#reading.request();
  }

  /** Reload after a missed entry. */
  reload() {
    return this.#reading.request();
  }

  /**
   * @param {string} conversation
   * @param {CaseEntry} entry
   * @returns {boolean} whether it is addressed to this agent
   */
  add(conversation, entry) {
    if (entry.author === this.#account.user) this.open(conversation); // perhaps on another device
    if (entry.kind === "done" && conversation === this.#last) this.#last = "";
    if (!this.#isForAgent(entry)) return false;
    const known = this.#unopened.get(conversation) ?? [];
    if (known.some(({ id }) => id === entry.id)) return true;
    this.#unopened.set(conversation, [...known, entry]);
    this.#openIfViewed();
    return true;
  }

  /** Mark the visible conversation as opened if the agent is active. */
  #openIfViewed() {
    const shown = this.#shown();
    if (shown !== null && isPageVisible() && isUserActive()) this.open(shown);
  }

  /** @param {string} conversation the conversation that the agent is viewing */
  open(conversation) {
    const entries = this.#unopened.get(conversation);
    if (conversation !== this.#last) this.#last = entries ? conversation : "";
    if (entries === undefined) return;
    this.#unopened.delete(conversation);
    this.#saveOpened([...this.#opened(), ...entries.map(({ id }) => id)]);
    this.#changed();
  }

  /**
   * @param {string} conversation
   * @returns {string} display name of the author of the latest unopened mention, or ""
   */
  authorOf(conversation) {
    return this.#unopened.get(conversation)?.slice(-1)[0].agent ?? "";
  }

  /**
   * @param {string} conversation
   * @returns {boolean} whether to list the conversation under "mine" regardless of its assignee;
   *   true until it is closed or the agent opens another conversation
   */
  isListed(conversation) {
    return this.#unopened.has(conversation) || conversation === this.#last;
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

  async #read() {
    this.#isCurrent = true;
    const found = (await nullIfNotFound(this.#api.mentions())) ?? []; // older nodes lack the route
    const oldest = found[0]?.entry.id ?? 0; // older entries are never listed again
    const opened = this.#opened();
    const kept = opened.filter((id) => id >= oldest);
    if (kept.length < opened.length) this.#saveOpened(kept);
    for (const { conversation, entry } of found) {
      if (!opened.includes(entry.id)) this.add(conversation, entry);
    }
    this.#changed();
  }

  /** @param {CaseEntry} entry */
  #isForAgent({ kind, author, to, msg, reason }) {
    if (reason) return false; // automatic assignments may move on before they are opened
    if (author === this.#account.user) return false;
    if (kind === "give") return to === this.#account.user;
    if (kind !== "note") return false;
    const others = this.#colleagues().filter(({ user }) => user !== author);
    return mentionsIn(msg, [this.#account, ...others]).mentioned.includes(this.#account);
  }

  /** @param {number[]} ids */
  #drop(ids) {
    for (const [conversation, entries] of this.#unopened) {
      const left = entries.filter(({ id }) => !ids.includes(id));
      if (left.length > 0) this.#unopened.set(conversation, left);
      else this.#unopened.delete(conversation);
    }
    this.#changed();
  }

  /** @returns {number[]} the ids of the opened entries */
  #opened() {
    return browserStorage.get(this.#key).split(" ").filter(Boolean).map(Number);
  }

  /** @param {number[]} ids */
  #saveOpened(ids) {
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
