/**
 * Set-aside mail at the desk: the count below the lists, and the panes that replace the lists and
 * the conversation. Showing them closes the conversation, so no command can act on it unseen.
 */

import { api, observers } from "../../chat/session.js";
import { KEY } from "../../client/protocol.js";
import { nullIfNotFound, rethrowUnexpected } from "../../client/rest.js";
import { Resource } from "../../net/resource.js";
import { byId, setText } from "../../ui/dom.js";
import { t, watchLanguage } from "../../ui/i18n.js";
import { showToast } from "../../ui/toasts.js";
import { closeConversation, lists, panes, render, renderers, search } from "../components.js";
import { blockLifted, gapReplayed } from "../state/signals.js";
import { fetchEntries } from "./entries.js";
import { EntryList } from "./entry-list.js";
import { EntryView } from "./entry-view.js";

const MISSED_DELAY_MS = 500; // a bulk "Undo" lifts many blocks, and needs only one request
const MISSED_TOAST_MS = 10_000;

async function countNew() {
  const response = await nullIfNotFound(api.get("/api/set-aside/counts"));
  return response?.data.new ?? 0;
}

export class SetAside {
  #opener = byId("set-aside-open", HTMLButtonElement);
  #side = byId("set-aside", HTMLElement);
  #main = byId("set-aside-mail", HTMLElement);
  #arrived = byId("set-aside-arrived", HTMLButtonElement);
  #list = new EntryList({
    onOpen: (id) => this.#select(id),
    onSeen: (mark) => this.#markSeen(mark),
  });
  #view = new EntryView({ onBack: () => this.#select(0), onGone: (id) => this.#remove(id) });
  #counts = new Resource(countNew, render);
  /** The entries with the list's text. */
  #found = new Resource((text) => fetchEntries(api, text), render, { retriesSlowQuery: false });
  #missedTimer = 0;

  constructor() {
    this.#opener.hidden = false;
    this.#watchControls();
    renderers.push(() => this.#renderCounts());
    observers.push({ onEvent: (event) => this.#onEvent(event) });
    // A new connection gets SET_ASIDE only if the count is not zero.
    gapReplayed.subscribe(() => (this.#counts.data ? this.#counts.refresh() : undefined));
    blockLifted.subscribe(() => {
      clearTimeout(this.#missedTimer);
      this.#missedTimer = setTimeout(() => this.#reportMissed(), MISSED_DELAY_MS);
    });
    watchLanguage(() => {
      this.#list.render();
      this.#view.show(panes.setAside ?? 0);
    });
    search.palette.sources.openSetAside = (query, id) => this.open(query, id);
    panes.watchSetAside(() => this.#show());
    this.#counts.open("");
  }

  get isOpen() {
    return !this.#side.hidden;
  }

  open(query = "", id = 0) {
    if (!this.isOpen) {
      lists.endSelection();
      panes.addHistoryEntry();
      closeConversation();
      this.#setVisible(true);
    }
    this.#list.find(query);
    this.#select(id);
  }

  /** @param {1 | -1} delta */
  moveSelection(delta) {
    const id = this.#list.findNeighbour(delta);
    if (id !== undefined) this.#select(id);
  }

  #watchControls() {
    this.#opener.addEventListener("click", () =>
      this.open(this.#describeFound() && lists.query.text),
    );
    this.#arrived.addEventListener("click", () => this.open());
    byId("set-aside-close", HTMLElement).addEventListener("click", () => this.#close());
    byId("set-aside-waiting", HTMLElement).addEventListener("click", () => {
      byId("waiting-tab", HTMLElement).click();
      lists.requestFocus();
    });
    // Commands choose a list by clicking its tab.
    byId("tabs", HTMLElement).addEventListener("click", () => this.isOpen && panes.showLists());
    for (const pane of [this.#side, this.#main]) {
      pane.addEventListener("keydown", ({ key, target }) => {
        if (key !== "Escape" || (target instanceof HTMLInputElement && target.value)) return;
        if (pane === this.#side) this.#close();
        else this.#select(0);
      });
    }
  }

  #close() {
    panes.showLists();
    (lists.isVisible ? this.#opener : byId("search-open", HTMLElement)).focus();
  }

  /** @param {number} id 0 for none */
  #select(id) {
    panes.showSetAside(id);
    (this.#side.clientHeight > 0 ? this.#list : this.#view).focus();
  }

  /** @param {number} id */
  #remove(id) {
    this.#list.remove(id);
    if (panes.setAside === id) this.#select(0);
    this.#searchAgain();
  }

  #show() {
    const id = panes.setAside;
    if (id === null) this.#list.clear();
    else if (!this.isOpen) this.#list.find("");
    this.#setVisible(id !== null);
    this.#list.markOpen(id ?? 0);
    this.#view.show(id ?? 0);
  }

  /** @param {boolean} isVisible */
  #setVisible(isVisible) {
    this.#side.hidden = this.#main.hidden = !isVisible;
    byId("desk", HTMLElement).classList.toggle("shows-set-aside", isVisible);
    render();
  }

  /** @param {{key: number, data?: any}} event */
  #onEvent({ key, data }) {
    const isAccessChange = key === KEY.HIDDEN && data.conversation === null;
    const mayBeOutdated = key === KEY.ERASED || isAccessChange;
    if (key === KEY.SET_ASIDE) this.#counts.set("", data.new);
    if (mayBeOutdated && this.#counts.data !== 0) this.#counts.refresh();
    if (key === KEY.ERASED) this.#searchAgain();
    if (!mayBeOutdated || !this.isOpen) return;
    this.#list.reload();
    this.#view.reload();
  }

  /** @param {number} mark */
  async #markSeen(mark) {
    // After a failure the entries stay new.
    await api.changes
      .send("/api/set-aside/seen", { body: { mark }, repeat: "safe", isBackground: true })
      .catch(rethrowUnexpected);
    await this.#counts.refresh();
  }

  /** After a failure, only the count below the lists shows these mails. */
  async #reportMissed() {
    const response = await api.get("/api/set-aside/counts").catch(rethrowUnexpected);
    if (!response?.data.missed) return;
    this.#counts.refresh();
    const text = t("set_aside.missed", { count: response.data.missed });
    document.querySelector(".missed-mail")?.remove();
    showToast(text, "good", MISSED_TOAST_MS).classList.add("missed-mail");
  }

  #searchAgain() {
    search.palette.matches.refresh();
    this.#found.refresh();
  }

  /** @returns {string} "" unless the list's text may be in set-aside mail */
  #describeFound() {
    const count = this.#found.data?.mails.length ?? 0;
    if (this.#found.data?.hasMore) return t("search.found_so_far", { count });
    return count > 0 ? t("search.found", { count }) : "";
  }

  #renderCounts() {
    const words = lists.query.text || null;
    if (words !== this.#found.key) this.#found.open(words);
    const newCount = this.#counts.data ?? 0;
    const text = newCount > 0 ? t("set_aside.new_count", { count: newCount }) : "";
    setText(byId("set-aside-count", HTMLElement), this.#describeFound() || text);
    if (!this.isOpen) return;
    // Arriving mail waits for a click, so that no row moves under the pointer.
    setText(this.#arrived, text);
    this.#arrived.hidden = text === "";
    const count = lists.queue.connected.length;
    setText(byId("set-aside-here", HTMLElement), count > 0 ? t("queue.here_count", { count }) : "");
  }
}
