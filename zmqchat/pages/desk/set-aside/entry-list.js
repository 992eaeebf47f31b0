/**
 * The rows of set-aside mail, and their search field.
 *
 * @typedef {import("./entries.js").Entry} Entry
 * @typedef {import("./entries.js").EntryPage} EntryPage
 * @typedef {import("../../ui/listbox.js").ListOption} ListOption
 */

import { api } from "../../chat/session.js";
import { showLoadState } from "../../net/load-state.js";
import { Resource } from "../../net/resource.js";
import { byId, make, setText } from "../../ui/dom.js";
import { currentLocale, t } from "../../ui/i18n.js";
import { watchFinishedText } from "../../ui/ime.js";
import { Listbox } from "../../ui/listbox.js";
import { makeSetAsideHit } from "../search/search-groups.js";
import { fetchEntries, fetchNewEntries } from "./entries.js";

const DEBOUNCE_MS = 250;
const MORE = "more";

/**
 * @param {string} query
 * @param {number} [before] continues the list
 */
async function loadPage(query, before) {
  const isStart = !query && before === undefined;
  let page = await (isStart ? fetchNewEntries(api) : fetchEntries(api, query, before));
  // A request searches only a part of a long list.
  while (page.mails.length === 0 && page.next) page = await fetchEntries(api, query, page.next);
  return page;
}

export class EntryList {
  #field = byId("set-aside-query", HTMLInputElement);
  #status = byId("set-aside-status", HTMLElement);
  #listbox;
  #onSeen;
  /** @type {Entry[]} */
  #entries = [];
  /** @type {EntryPage | null} the page that was loaded last */
  #page = null;
  /** @type {Set<number>} entries stay under "New" until the agent leaves the list */
  #newIds = new Set();
  #openId = 0;
  #query = "";
  #shown = ""; // unchanged rows stay, so that a click that has begun is not lost
  #timer = 0;
  #firstPage = new Resource(loadPage, () => this.#onLoaded(this.#firstPage));
  /** @type {Resource<EntryPage, number>} by its cursor; open only while it loads */
  #nextPage = new Resource(
    (before) => loadPage(this.#query, before),
    () => this.#onLoaded(this.#nextPage),
  );

  /**
   * @param {object} handlers
   * @param {(id: number) => void} handlers.onOpen
   * @param {(mark: number) => void} handlers.onSeen called when all new entries are listed
   */
  constructor({ onOpen, onSeen }) {
    this.#onSeen = onSeen;
    this.#listbox = new Listbox({
      id: "set-aside-list",
      label: "set_aside.title",
      onPick: ({ key }) => {
        this.focus();
        if (key === MORE) this.#loadMore();
        else onOpen(Number(key));
      },
    });
    this.#status.before(this.#listbox.element);
    watchFinishedText(this.#field, () => {
      clearTimeout(this.#timer);
      this.#timer = setTimeout(() => this.reload(), DEBOUNCE_MS);
    });
    this.#field.addEventListener("keydown", (event) => {
      if (event.key !== "ArrowDown" || !this.#listbox.selected) return;
      event.preventDefault();
      this.focus();
    });
  }

  /** @param {string} query */
  find(query) {
    this.#field.value = query;
    this.#showRows();
    this.reload();
  }

  reload() {
    clearTimeout(this.#timer);
    this.#query = this.#field.value.trim();
    this.#nextPage.close();
    this.#firstPage.open(this.#query);
    this.#showState(this.#firstPage);
  }

  clear() {
    clearTimeout(this.#timer);
    this.#firstPage.close();
    this.#nextPage.close();
    this.#entries = [];
    this.#page = null;
    this.#newIds.clear();
    this.#showRows();
    setText(this.#status, "");
  }

  focus() {
    (this.#listbox.selected ? this.#listbox.element : byId("set-aside-title", HTMLElement)).focus();
  }

  /** @param {number} id 0 for none */
  markOpen(id) {
    this.#openId = id;
    this.#showRows(id ? String(id) : undefined);
  }

  /** @param {1 | -1} delta */
  findNeighbour(delta) {
    const index = this.#entries.findIndex(({ id }) => id === this.#openId);
    return this.#entries[index < 0 ? 0 : index + delta]?.id;
  }

  /** @param {number} id */
  remove(id) {
    const next = id === this.#openId && (this.findNeighbour(1) ?? this.findNeighbour(-1));
    this.#entries = this.#entries.filter((entry) => entry.id !== id);
    this.render(next ? String(next) : undefined);
  }

  /** @param {string} [selectedKey] */
  render(selectedKey) {
    if (this.#page === null) return;
    this.#showRows(selectedKey);
    const format = /** @type {const} */ ({ style: "unit", unit: "day", unitDisplay: "long" });
    const time = this.#page.days.toLocaleString(currentLocale(), format);
    setText(byId("set-aside-kept", HTMLElement), t("set_aside.kept", { time }));
    const emptyText = t(this.#query ? "search.nothing" : "set_aside.empty");
    setText(this.#status, this.#listbox.selected || !this.#firstPage.data ? "" : emptyText);
  }

  #loadMore() {
    if (!this.#firstPage.data || !this.#page?.next) return;
    this.#nextPage.open(this.#page.next);
    this.#showState(this.#nextPage);
  }

  /** @param {Resource<EntryPage, any>} resource */
  #onLoaded(resource) {
    const { data, error } = resource;
    this.#showState(resource);
    if (!data || error) return;
    this.#nextPage.close();
    this.#addPage(data, resource === this.#firstPage);
  }

  /** @param {Resource<EntryPage, any>} resource */
  #showState(resource) {
    if (!resource.data) setText(this.#status, "");
    showLoadState(this.#status, resource, t("set_aside.title"));
  }

  /**
   * @param {EntryPage} page
   * @param {boolean} isFirst
   */
  #addPage(page, isFirst) {
    for (const { id, isNew } of page.mails) if (isNew) this.#newIds.add(id);
    const rank = (/** @type {Entry} */ { id }) => (this.#newIds.has(id) ? 0 : 1);
    this.#entries = [...(isFirst ? [] : this.#entries), ...page.mails];
    this.#entries.sort((left, right) => rank(left) - rank(right));
    this.#page = page;
    this.render(String(isFirst ? this.#openId : (page.mails[0] ?? this.#entries.at(-1))?.id));
    if (isFirst && !this.#query) this.#onSeen(page.mark);
    if (document.activeElement?.id === "set-aside-title") this.focus();
  }

  #showRows(selectedKey = this.#listbox.selected?.key) {
    const hasGroups = this.#newIds.has(this.#entries[0]?.id);
    /** @type {ListOption[]} */
    const options = this.#entries.map((entry) => {
      const [label, isNew] = [makeSetAsideHit(entry, this.#query), this.#newIds.has(entry.id)];
      label.classList.toggle("is-new", isNew);
      label.classList.toggle("is-open", entry.id === this.#openId);
      const group = hasGroups ? t(isNew ? "set_aside.new" : "set_aside.earlier") : undefined;
      return { key: String(entry.id), label, group };
    });
    if (this.#page?.next) {
      options.push({ key: MORE, label: make("span", "found-more", t("search.more")) });
    }
    const rows = options.map(({ key, group }) => [key, group]);
    const shown = JSON.stringify([rows, this.#openId, this.#query, currentLocale()]);
    if (shown !== this.#shown) this.#listbox.show(options, selectedKey);
    this.#shown = shown;
  }
}
