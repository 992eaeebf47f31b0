/**
 * Moves between lists, and between conversations: from a list, a search result, a notification or a
 * shortcut.
 *
 * @typedef {import("./state/query.js").Query} Query
 */

import { byId } from "../ui/dom.js";
import { watchNotificationClicks } from "../ui/browser/service-worker.js";
import { hasTouchKeyboard } from "../ui/enter-key.js";
import { showToast } from "../ui/toasts.js";
import { t } from "../ui/i18n.js";
import { conversationFromPath } from "../shell/address.js";
import { parseFragment, toFragment } from "./state/query.js";

export class Navigation {
  #components;
  #nextButton = byId("case-next", HTMLButtonElement);

  /**
   * @param {object} components
   * @param {import("../chat/chat.js").Chat} components.chat
   * @param {import("./lists/lists.js").Lists} components.lists
   * @param {import("./panes.js").Panes} components.panes
   * @param {import("./search/search.js").Search} components.search
   * @param {(name: string, from?: number) => void} components.select opens a conversation
   */
  constructor(components) {
    this.#components = components;
    this.#nextButton.addEventListener("click", () => this.openNextWaiting());
    byId("open-waiting", HTMLElement).addEventListener("click", () => this.#openAnyWaiting());
    watchNotificationClicks(({ page: path }) => {
      const name = conversationFromPath(path);
      if (name === null) components.panes.showLists();
      else this.goTo(name);
    });
  }

  /**
   * @param {Query} query
   * @param {boolean} [isNew] whether Back returns to the previous query
   */
  setQuery(query, isNew = true) {
    const { lists, panes } = this.#components;
    lists.setQuery(query);
    panes.saveFragment(toFragment(lists.query), isNew);
  }

  /** @param {Query} query shown and focused, also if another pane covers the list */
  openList(query) {
    this.setQuery(query);
    this.#components.panes.showLists();
    this.#components.lists.requestFocus();
  }

  /** Show the query of the URL. If that is the current one, its matches stay. */
  restoreList() {
    const { lists, panes } = this.#components;
    const query = parseFragment(panes.fragment);
    if (toFragment(query) !== toFragment(lists.query)) lists.setQuery(query);
    panes.saveFragment(toFragment(lists.query), false);
  }

  /**
   * @param {string} name
   * @param {boolean} [byPointer] whether it was clicked or tapped; if so, focus the composer
   */
  open(name, byPointer = false) {
    this.#components.select(name);
    this.#components.panes.showChat();
    if (byPointer) focusComposer();
  }

  /**
   * Open a conversation that the agent has chosen from a list.
   * @param {string} name
   * @param {boolean} [byPointer]
   */
  choose(name, byPointer) {
    const match = this.#components.lists.found.byName.get(name);
    this.#skipFor(name);
    if (match) this.#selectAt(name, match.seq ?? 0, match.noteId ?? null);
    this.open(name, byPointer);
  }

  /**
   * Open a conversation and scroll to its row, unless that would move rows under the pointer.
   * @param {string} name
   */
  goTo(name) {
    this.#components.search.palette.close();
    this.open(name);
    if (!this.#components.lists.isPointedAt) this.#components.lists.reveal(name);
  }

  /**
   * Open a conversation at a message or a case entry, ready for a reply.
   * @param {string} name
   * @param {number} [seq] the message to show; 0 for the default position
   * @param {number | null} [entry] id of the case entry to show
   */
  jump(name, seq = 0, entry = null) {
    this.#selectAt(name, seq, entry);
    this.#components.panes.showChat();
    focusComposer();
  }

  /** @type {import("./search/search-groups.js").SearchSources["onJump"]} */
  openMatch({ conversation, seq, noteId }) {
    this.jump(conversation, seq ?? 0, noteId);
    this.#components.lists.reveal(conversation);
  }

  /**
   * @param {string} name
   * @param {number} seq
   * @param {number | null} entry
   */
  #selectAt(name, seq, entry) {
    const { chat, select } = this.#components;
    if (name === chat.name && seq > 0) chat.goTo(seq);
    else select(name, seq);
    if (entry !== null) chat.goToRow(`entry ${entry}`);
  }

  /** @param {1 | -1} delta offset in the current list */
  moveSelection(delta) {
    const { shown } = this.#components.lists;
    const index = shown.indexOf(this.#components.chat.name ?? "");
    const name = index < 0 ? shown[0] : shown[index + delta];
    if (name === undefined) return;
    this.choose(name);
    this.#components.lists.reveal(name);
  }

  /** Open the next conversation of the list; see `AgentQueue.nextWaiting`. */
  openNextWaiting() {
    const { chat, lists } = this.#components;
    const othersWait = toFragment(lists.query) === "" && !this.#nextButton.disabled;
    const name = lists.queue.nextWaiting(chat.name);
    if (name !== null) {
      this.#skipFor(name);
      this.openForReply(name);
    } else showToast(t(othersWait ? "desk.all_viewed" : "desk.list_end"), "bad");
  }

  /** The empty pane counts the whole queue, so its button may have to look beyond the list. */
  #openAnyWaiting() {
    const { queue, running, lastingFilter } = this.#components.lists;
    if (queue.nextWaiting(null) === null) this.setQuery(lastingFilter.query);
    const name = queue.nextWaiting(null) ?? queue.firstFree ?? running.silent[0];
    if (name) this.openForReply(name);
    else showToast(t("desk.all_viewed"), "bad");
  }

  /** @param {string} finished the conversation to leave, which may still be waiting */
  openFirstWaiting(finished) {
    const name = this.#components.lists.queue.nextWaiting(finished, true);
    if (name !== null) this.openForReply(name);
  }

  /** Cycle through this agent's waiting customers, or else running chats. Notifications come first. */
  openOwnWaiting() {
    const { chat, lists } = this.#components;
    const { connected } = lists.queue;
    const isConnected = (/** @type {string} */ name) => Number(connected.includes(name));
    const myWaiting = lists.queue.myWaiting.sort((left, right) => isConnected(right) - isConnected(left));
    const names = myWaiting.some((name) => name !== chat.name) ? myWaiting : [...new Set([...lists.running.names, ...myWaiting])];
    const notified = lists.queue.notified.find((name) => name !== chat.name);
    const name = notified ?? names[names.indexOf(chat.name ?? "") + 1] ?? names[0];
    if (name === undefined) showToast(t("desk.mine_none_waiting"), "good");
    else this.openForReply(name);
  }

  /** @param {string} name the conversation to open, ready for typing */
  openForReply(name) {
    this.goTo(name);
    focusComposer();
  }

  /**
   * Record that the agent skips the open conversation. Following a notification, or turning from
   * other work to a live chat, is only an interruption.
   * @param {string} next
   */
  #skipFor(next) {
    const { chat, lists } = this.#components;
    const turnsToChat = lists.isLive(next) && !lists.isLive(chat.name ?? "");
    const isSkip = chat.name !== next && !turnsToChat && !lists.queue.notified.includes(next);
    if (chat.name !== null && isSkip) lists.queue.skip(chat.name);
  }
}

/** Focus the composer, unless an on-screen keyboard would cover the conversation. */
export function focusComposer() {
  if (hasTouchKeyboard()) return;
  for (const id of ["text", "note-text"]) byId(id, HTMLElement).focus(); // only one is visible
}
